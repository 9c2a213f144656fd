/* SPDX-License-Identifier: BSD-3-Clause
 *
 * rule_decision: whether a rule allows a message.
 *
 * The expression of its part, `read` or `write`, must be true. That is not enough, because a subscriber may read the
 * message differently than the expression does: it may take the first of two values, or find a field in an array or in
 * binary data. So a part that is true can still *object*. An objection only ever denies.
 *
 * Each `message` belongs to the rules' schema, and is bound with the client's names.
 */
#ifndef CONFIG_RULE_DECISION_H
#define CONFIG_RULE_DECISION_H

#include "common/config/rules.h"

enum rule_objection {
    RULE_OBJECTION_NONE,
    RULE_OBJECTION_FAULT,       /* the part is certainly wrong (rule_faults.h) */
    RULE_OBJECTION_OTHER_VALUE, /* `read` does not hold for each value of a User Property */
    RULE_OBJECTION_REPEAT,      /* the message repeats a field of the payload, or for `write` a User Property */
    RULE_OBJECTION_HISTORY,     /* `read` reads a metric that has a historical value (rule_history.h) */
    RULE_OBJECTION_SHAPE,       /* the part takes a field for missing, but the payload has another shape */
    RULE_OBJECTION_ARRAY,       /* an array or object in the payload may hide a value from the part */
    RULE_OBJECTION_ELEMENT,     /* an array in a User Property may hide a value from the part, or its elements fail */
};

/* Why a part denies a message although its expression is true. `read` does not object to the payload if the client may
 * read any payload, as an administrator may. */
enum rule_objection rule_part_objection(const struct rule *rule, struct sf_message *message, bool is_write);

/* Whether `read` may object to a repeat, the history, the shape or an array of a payload. false: it does so for no client. This
 * reads the payload, if `read` has a path. */
bool rule_read_may_object_to_payload(const struct rule *rule, struct sf_message *message);

/* Whether sf_message_is_plain_object is enough to show that `read` does not object to a payload. One call of that
 * function then serves all such rules. */
static inline bool rule_read_accepts_plain_objects(const struct rule *rule) {
    return !rule->inputs[false].has_list_path && rule->no_history == NULL;
}

#define RULE_FALSE_PUBLISHER                                                                                           \
    "the User Property " PROPERTY_PUBLISHER " or " PROPERTY_PUBLISHER_USER                                             \
    " names another client or user than the one that publishes"

/* Which rule denies a message, and why. */
struct rule_denial {
    const struct rule *rule;      /* NULL: all rules allow the message */
    const struct sf_filter *part; /* the expression that explains the denial; NULL: only `reason` does */
    struct sf_sentence reason;    /* what the expression does not explain, or "" */
};

/* Apply all rules to a message on `topic`. Afterwards the message has the $topic of the rule that denies it, which is
 * borrowed from `topic`. */
struct rule_denial rules_find_denial(const struct rules *rules, struct sf_message *message, const char *topic,
                                     bool is_write);

#endif
