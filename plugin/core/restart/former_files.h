/* SPDX-License-Identifier: BSD-3-Clause
 *
 * former_files: notices that the restored sessions have their filters in another file than the state file.
 *
 * A start drops each saved filter whose session the broker lacks. So one start without the database, as with
 * `persistence false`, would erase them all, and the sessions would later return unfiltered. Such a start therefore
 * renames the state file to <path>.old, the *kept file*, and begins a new one with the next *generation*.
 *
 * Clients also subscribe during that run. If the next start has no sessions either, their filters must not replace the
 * kept file. So the new state file mentions a hidden client, until a new database has filters of its own.
 *
 * The mark in mosquitto.db has the place and generation of its state file (database_mark.h). The file with that
 * generation may since have been kept, or left at that place. It is then the *former file*. A start with a mark is
 * refused if the default state file is missing, or if only the former file has the filter of a restored subscription.
 *
 * A database that was begun anew on purpose has the next generation, so its clients can subscribe without their former
 * filters. The mark of persist-sqlite has no generation (sqlite_mark.h). There, only a missing default state file refuses
 * the start, and we log what the kept file has.
 */
#ifndef PLUGIN_FORMER_FILES_H
#define PLUGIN_FORMER_FILES_H

#include "plugin/core/restart/restore.h"

/* Call this when the restored subscriptions are listed, and before restore_filters. false: the broker must not start, and
 * `error` names the file to move. */
bool former_files_check(struct restore *restore, char error[STATE_FILE_ERROR_BYTES])
    __attribute__((warn_unused_result));

/* Call state_file_start. Before that, keep the state file if this run has none of its sessions, and log that. */
void former_files_start_anew(const struct restore *restore, struct state_source *source);

#endif
