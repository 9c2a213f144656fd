/* SPDX-License-Identifier: BSD-3-Clause
 *
 * option_lines: warns at SIGHUP of plugin_opt_ lines that were edited, because the broker skips them (docs/broker.md,
 * F19). That holds for the lines of all plugins, so they are not told apart.
 *
 * The plugin does not apply them itself. Log rotation sends SIGHUP too, and would put an unfinished edit in force.
 */
#ifndef PLUGIN_OPTION_LINES_H
#define PLUGIN_OPTION_LINES_H

#include <jansson.h>

/* Read the broker's configuration. Returns a new object, which has a hash of the values for each name.
 * NULL: a file could not be read, or memory has run out. */
json_t *option_lines_read(void) __attribute__((warn_unused_result));

/* Read it again, and log each name whose lines differ from `at_start`. Logs nothing if either reading has failed. */
void option_lines_warn_of_edits(json_t *at_start);

#endif
