/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The parts of subscription strings: the dialect prefix of expressions, and the wildcards of topic filters. */
#ifndef SUBFILTER_SUBSCRIPTION_H
#define SUBFILTER_SUBSCRIPTION_H

#include "filter/base/text.h"
#include "filter/subfilter.h"

/* The dialect of an expression. *body_out is the offset after its prefix. */
enum sf_dialect sf_dialect_of(struct sf_text expression, size_t *body_out);

/* Whether a subscription string has its expression in the share name. */
bool sf_subscription_has_share_spelling(struct sf_text sent);

/* Whether its expression stands before the topic filter: in the share name, or as a prefix. */
bool sf_subscription_has_filter_first(struct sf_text sent);

/* Whether it does, and the '/' that ends the expression was probably meant as a part of it. */
bool sf_subscription_seems_cut(struct sf_text sent);

/* Whether that is merely possible, so that a correction might cover only a part of the filter. `ends_with_word`: the
 * expression ends with a text without quotes, as in ?unit=m/s/wind. */
bool sf_subscription_may_be_cut(struct sf_text sent, bool ends_with_word);

/* What to do about that, for the spelling of `sent`. Static, NUL-terminated. */
const char *sf_subscription_cut_note(struct sf_text sent);

/* Where the first wildcard is that MQTT does not allow: one that is not a whole level, or a # that is not the last one. The length
 * of `topic`: there is none. `has_escapes`: %2B and %23 are wildcards too. */
size_t sf_topic_wrong_wildcard(struct sf_text topic, bool has_escapes);

/* sf_topic_decode for a text of any length: a broker may have put a mount point before it. */
SF_MUST_CHECK enum sf_status sf_topic_decode_mounted(char *text, size_t bytes,
                                                     size_t *decoded_bytes_out,
                                                     struct sf_error *error);

#endif
