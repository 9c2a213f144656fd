/* SPDX-License-Identifier: BSD-3-Clause
 *
 * database_path: where the broker keeps its own database, usually mosquitto.db.
 *
 * No function returns the persistence_file. Also, mosquitto_persistence_location() follows the environment variable
 * MOSQUITTO_PERSISTENCE_LOCATION, although the database stays where the configuration says (docs/internals/broker.md,
 * F18). So the path comes from the configuration files.
 */
#ifndef PLUGIN_DATABASE_PATH_H
#define PLUGIN_DATABASE_PATH_H

/* Find the path. Call this at the start and at each reload. By the time the broker stops, the files may have been
 * edited. */
void database_path_read(void);

/* The path that was found, if that file exists. Otherwise that of mosquitto.db: the broker ignores a configuration that
 * it cannot reload, and tells no plugin. */
const char *database_path(void);

#endif
