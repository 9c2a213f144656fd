/* SPDX-License-Identifier: BSD-3-Clause
 *
 * table: uthash, which normally ends the program if memory runs out. Here each element has a member `bool in_table`
 * instead. Set it to true before HASH_ADD. If it is false afterwards, memory ran out and the element was not added.
 */
#ifndef UTIL_TABLE_H
#define UTIL_TABLE_H

#define HASH_NONFATAL_OOM            1
#define uthash_nonfatal_oom(element) ((element)->in_table = false)

#include <uthash.h>

#endif
