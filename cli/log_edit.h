/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A line of a log as the subscriber would have recorded it: with the value of get:, and the User Property of silent:.
 */
#ifndef CLI_LOG_EDIT_H
#define CLI_LOG_EDIT_H

#include "cli/log_message.h"

/* Append the line of `message` to `out`, without its line feed. `content` is bound to it, and `filter` has delivery
 * options. `is_deferred`: the message was deferred, so with silent: it is an alarm. If `rewritten` has data, the
 * message arrives with this payload, and `content` has it too. */
void log_edit_write(const struct log_message *message, const struct sf_filter *filter,
                    struct sf_message *content, bool is_deferred, struct sf_text rewritten,
                    struct json_text *out);

#endif
