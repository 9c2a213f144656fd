/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs the messages of one log through the simulator, and prints those that a subscriber gets, or with -v the others.
 */
#ifndef CLI_REPLAY_H
#define CLI_REPLAY_H

#include "cli/cli.h"
#include "cli/log/log_clock.h"
#include "cli/log/log_message.h"
#include "dryrun/simulator.h"

struct replay {
    const struct cli *cli;
    const struct subject *subject;
    const char *label; /* before each line; NULL: nothing */
    struct simulator simulator;
    struct log_options log_options;
    struct log_clock clock;
    struct formats formats;
    struct log_message message; /* the last message; the next four members are about it too */
    struct json_text topic;     /* with a NUL */
    struct format_input input;
    struct sf_message *content;
    bool is_subscribed;           /* the topic filter matches its topic */
    bool has_matched;             /* any message was delivered or deferred */
    struct sf_message *rewritten; /* only with mean:, min: and max:, for get: to read the results */
    size_t n_selected;
    bool failed; /* out of memory */
};

/* All arguments are kept. CLI_OK, or CLI_NOMEM, which was reported. Call replay_end in both cases. */
enum cli_exit replay_begin(struct replay *replay, const struct cli *cli,
                           const struct subject *subject, const char *label);

/* The next line, in the format that message.format has. CLI_NO: it has no message. CLI_DATA: message.fault says why it is left out. */
enum cli_exit replay_line(struct replay *replay, const struct line *line);

/* Whether all lines are selected that -m or -q asks for. */
bool replay_is_complete(const struct replay *replay);

/* Return when `fd` has input, or the replay is complete. In a live pipe, deferred messages arrive meanwhile. */
void replay_wait(struct replay *replay, int fd);

/* End of the log: deliver the messages that every: has deferred, and free the replay. Afterwards only n_selected and
 * simulator.reason_for_no_results can be read. */
void replay_end(struct replay *replay);

#endif
