/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes about rules that are valid, but do not do what their author probably wants. */
#ifndef CONFIG_RULE_LINT_H
#define CONFIG_RULE_LINT_H

#include "config/rules.h"

/* The notes about one rule: sentences without their ends, which say what to write. New; an empty list if there are none. NULL:
 * out of memory. `empty` is a message of the rule's schema, without content. */
json_t *rule_lint(const struct rule *rule, struct sf_message *empty) __attribute__((warn_unused_result));

/* Add a note to each rule that reads Sparkplug metrics on topics that `formats` (NULL: none) lack. */
void rule_lint_formats(struct rules *rules, const struct format_topics *formats);

/* Add notes about the topic filter of a rule or another entry (entries.h). `sent`: as its author wrote it. `place`: where
 * conditions belong. */
void rule_lint_topic(json_t *list, const char *sent, const char *topic, const char *place);

#endif
