/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/core/broker/database_path.h"

#include "plugin/core/broker/broker.h"
#include "plugin/core/broker/conf_files.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char configured[2 * PATH_MAX];

struct lines {
    char location[PATH_MAX];
    char file[PATH_MAX];
};

static void take_line(void *user, const struct conf_line *line) {
    struct lines *lines = user;
    if (strcmp(line->name, "persistence_location") == 0) {
        snprintf(lines->location, sizeof lines->location, "%s", line->value);
    } else if (strcmp(line->name, "persistence_file") == 0) {
        snprintf(lines->file, sizeof lines->file, "%s", line->value);
    }
}

void database_path_read(void) {
    struct lines lines = {.file = "mosquitto.db"};
    const bool is_complete = conf_files_read(take_line, &lines, &(struct conf_failure){0});
    const bool is_overridden = is_complete && getenv("MOSQUITTO_PERSISTENCE_LOCATION") != NULL;
    const char *folder = is_overridden ? lines.location : mosquitto_persistence_location();
    if (folder == NULL || folder[0] == '\0') {
        snprintf(configured, sizeof configured, "%s", lines.file);
    } else {
        snprintf(configured, sizeof configured, "%s/%s", folder, lines.file);
    }
}

const char *database_path(void) {
    static char usual[PATH_MAX];
    if (access(configured, F_OK) == 0) {
        return configured;
    }
    const char *folder = mosquitto_persistence_location();
    snprintf(usual, sizeof usual, "%s/mosquitto.db", folder == NULL ? "." : folder);
    return usual;
}
