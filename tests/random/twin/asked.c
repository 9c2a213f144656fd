/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Beside our plugin, no access check may name a client or a topic that none names without it (see twin.h).
 * plugins/backend.c has recorded the checks. Clients and topics are compared separately, because the members of a share
 * group can take their turns in another order.
 */
#include "tests/random/twin/twin.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

enum { LINE_BYTES = 1024 };

/* Without the plugin, the name of a group has the number of its filter: $share/g-3/t stands for $share/g/t. */
static void remove_filter_number(char *topic) {
    int from = 0, to = 0;
    if (sscanf(topic, "$share/%*[^-/]%n-%*u%n", &from, &to) == 0 && to > 0) {
        memmove(topic + from, topic + to, strlen(topic + to) + 1);
    }
}

/* It also has another topic filter for each prefix. */
static void remove_twin_root(char *topic) {
    if (has(PREFIXES) && strspn(topic, "r+/") >= strlen(ROOT)) {
        write_twin_root(topic, NO_FILTER);
    }
}

static void add(json_t *names, const char *first, const char *second) {
    char name[2 * LINE_BYTES];
    snprintf(name, sizeof name, "%s %s", first, second);
    REQUIRE(json_object_set_nocheck(names, name, json_null()) == 0, "out of memory");
}

/* A new object whose keys are each "client user" and each "ACCESS topic". */
static json_t *read_names(enum side side) {
    char path[256], access[16], client[256], user[256], topic[LINE_BYTES];
    snprintf(path, sizeof path, "%s/asked", broker_dir(run.brokers[side]));
    json_t *names = json_object();
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return names; /* a short history can have no check */
    }
    while (fscanf(file, "%15s %255[^\t] %255[^\t] %1023[^\n]", access, client, user, topic) == 4) {
        if (side == PLAIN) {
            remove_filter_number(topic);
            remove_twin_root(topic);
        }
        add(names, client, user);
        add(names, access, topic);
    }
    CHECK(feof(file), "%s has a line that cannot be read", path);
    fclose(file);
    return names;
}

void allow_check(const char *access, const char *topic) {
    char path[256];
    snprintf(path, sizeof path, "%s/asked", broker_dir(run.brokers[PLAIN]));
    FILE *file = fopen(path, "ae");
    REQUIRE(file != NULL, "%s cannot be written", path);
    fprintf(file, "%s -\t-\t%s\n", access, topic);
    fclose(file);
}

void compare_checks(void) {
    json_t *without = read_names(PLAIN);
    json_t *with = read_names(FILTERING);
    const char *name;
    json_t *unused;
    json_object_foreach(with, name, unused) {
        if (json_object_get(without, name) == NULL) {
            fail("another access check", "only with the plugin, a check names '%s'", name);
        }
    }
    json_decref(without);
    json_decref(with);
}
