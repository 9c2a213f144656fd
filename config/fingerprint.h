/* SPDX-License-Identifier: BSD-3-Clause
 *
 * fingerprint: a number by which operators see whether brokers treat clients alike.
 */
#ifndef CONFIG_FINGERPRINT_H
#define CONFIG_FINGERPRINT_H

#include "config/rules.h"
#include "config/settings.h"

#include <stdint.h>

/* Equal if the rules and default filters (NULL: none) are equal, and all settings that matter for clients. Names, the order of rules,
 * comments and white space do not matter. */
uint32_t config_fingerprint(const struct settings *settings, const struct rules *rules,
                            const struct default_filters *default_filters);

/* Equal if the `read` rules (NULL: none) are equal, and in the same order. They then make the same share groups. State files
 * have this number. */
uint32_t config_read_fingerprint(const struct rules *rules);

#endif
