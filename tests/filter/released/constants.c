/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a compiler puts into a program that includes subfilter.h. This file is compiled with the released header and with
 * today's, and program.c compares both. */
#include <subfilter.h>

extern const size_t CONSTANTS[];

const size_t CONSTANTS[] = {
    sizeof(struct sf_error),
    offsetof(struct sf_error, offset),
    offsetof(struct sf_error, length),
    offsetof(struct sf_error, text),
    sizeof(struct sf_subscription),
    offsetof(struct sf_subscription, topic_bytes),
    offsetof(struct sf_subscription, share_offset),
    offsetof(struct sf_subscription, share_bytes),
    offsetof(struct sf_subscription, expression_offset),
    offsetof(struct sf_subscription, expression_bytes),
    offsetof(struct sf_subscription, dialect),
    offsetof(struct sf_subscription, body_offset),
    sizeof(struct sf_options),
    offsetof(struct sf_options, max_expression_bytes),
    offsetof(struct sf_options, strict_integers),
    offsetof(struct sf_options, tag_key),
    offsetof(struct sf_options, is_rule),
    SF_E_NOMEM,
    SF_E_TOPIC,
    SF_E_DIALECT,
    SF_E_ESCAPE,
    SF_E_EMPTY,
    SF_E_OPERATOR,
    SF_E_SYNTAX,
    SF_E_UNCLOSED,
    SF_E_NAME,
    SF_E_NUMBER,
    SF_E_KIND,
    SF_E_PATTERN,
    SF_E_BOUNDS,
    SF_E_LIMIT,
    SF_DIALECT_KV,
    SF_DIALECT_SQL,
    SF_DIALECT_TAG,
    SF_FALSE,
    SF_TRUE,
    SF_UNKNOWN,
    SIZE_MAX, /* the end */
};
