/* SPDX-License-Identifier: BSD-3-Clause
 *
 * grep for filters with options: replays a log by its time stamps, and prints what a subscriber would have got. */
#ifndef CLI_REPLAY_H
#define CLI_REPLAY_H

#include "cli/cli.h"
#include "cli/log_record.h"
#include "dryrun/simulator.h"

struct replay {
    const struct sf_filter *filter; /* has options */
    struct simulator simulator;
    bool has_printed;
};

/* False: out of memory. */
bool replay_begin(struct replay *replay, struct sf_filter *filter);

/* A line of the log. `message` is bound to `raw`, which has read it. CLI_DATA: its time cannot be read, which was not
 * reported. */
enum cli_exit replay_line(struct replay *replay, const struct line *line,
                          const struct log_record *record, struct sf_message *message);

/* The end of the log: print what still waits for every:. */
enum cli_exit replay_finish(struct replay *replay);

void replay_end(struct replay *replay);

/* match: whether the options of a filter can let a message through that satisfies its expression. Call print_options
 * after the answer was written: it says what they do with the message. */
bool options_allow(struct sf_filter *filter, struct sf_message *message);
void print_options(struct sf_filter *filter, struct sf_message *message);

#endif
