/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Each cache puts CACHE_HIT around its test whether an entry is still valid. In a build with WITHOUT_CACHES, every such
 * test fails, and tests/random/caches/ checks that this build delivers the same. Its README.md lists the caches. */
#ifndef SUBFILTER_CACHE_H
#define SUBFILTER_CACHE_H

#ifdef WITHOUT_CACHES
#define CACHE_HIT(is_valid) ((void)(is_valid), 0)
#else
#define CACHE_HIT(is_valid) (is_valid)
#endif

#endif
