/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/tzdata.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "filter/base/tzif.h"

/* The longest name has 32 bytes, and the largest file 4 KB. */
enum { MAX_NAME_BYTES = 63, MAX_FILE_BYTES = 16384 };

struct entry {
    struct entry *next;
    char name[MAX_NAME_BYTES + 1];
    struct sf_zone zone;
    struct sf_zone_transition transitions[];
};

/* Too large for the stack of a thread under musl. */
struct scratch {
    char path[PATH_MAX];
    char file[MAX_FILE_BYTES];
    struct sf_zone zone;
    struct sf_zone_transition transitions[SF_TZIF_MAX_TRANSITIONS];
};

/* Entries are only added at the front, and never change, so the list needs no lock. */
static _Atomic(struct entry *) entries;

/* The priority puts this after the destructors of a program that links the library statically. */
__attribute__((destructor(101))) static void free_entries(void) {
    struct entry *next;
    for (struct entry *entry = atomic_exchange(&entries, NULL); entry != NULL; entry = next) {
        next = entry->next;
        free(entry);
    }
}

static const struct entry *find_entry(const struct entry *entry, struct sf_text name) {
    while (entry != NULL && !sf_text_equal(name, sf_text_of(entry->name))) {
        entry = entry->next;
    }
    return entry;
}

/* If another thread has added the same name meanwhile, its entry counts, and `entry` is freed. */
static const struct entry *add_entry(struct entry *entry) {
    const struct entry *other;
    entry->next = atomic_load(&entries);
    while ((other = find_entry(entry->next, sf_text_of(entry->name))) == NULL) {
        if (atomic_compare_exchange_weak(&entries, &entry->next, entry)) {
            return entry;
        }
    }
    free(entry);
    return other;
}

/* Each level of a zone's name begins with a capital. That leaves one spelling for each file. It also rules out ..,
 * an absolute path, the tables beside the zones, and the link localtime, which leads to /etc. */
static bool is_name(struct sf_text name) {
    bool begins_level = true;
    for (size_t i = 0; i < name.bytes; i++) {
        const char c = name.data[i];
        const bool is_part =
            sf_is_letter(c) || sf_is_digit(c) || sf_text_has(sf_text_of("/_+-"), c);
        if (begins_level ? !sf_is_capital(c) : !is_part) {
            return false;
        }
        begins_level = c == '/';
    }
    return !begins_level && name.bytes <= MAX_NAME_BYTES;
}

static enum sf_tzdata_outcome read_file(struct sf_text name, struct scratch *scratch) {
    const char *directory = getenv("TZDIR");
    const int path_bytes =
        snprintf(scratch->path, sizeof scratch->path, "%s/%.*s",
                 directory == NULL || directory[0] == '\0' ? "/usr/share/zoneinfo" : directory,
                 (int)name.bytes, name.data);
    if ((size_t)path_bytes >= sizeof scratch->path) {
        return SF_TZDATA_UNKNOWN;
    }
    /* A FIFO must not stall us. */
    const int file = open(scratch->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return errno == ENOENT || errno == ENOTDIR ? SF_TZDATA_UNKNOWN : SF_TZDATA_UNREADABLE;
    }
    const ssize_t bytes = read(file, scratch->file, sizeof scratch->file);
    const bool is_directory = bytes < 0 && errno == EISDIR;
    close(file);
    if (bytes < 0) {
        return is_directory ? SF_TZDATA_UNKNOWN : SF_TZDATA_UNREADABLE;
    }
    const struct sf_text text = {scratch->file, (size_t)bytes};
    return sf_tzif_read(text, &scratch->zone, scratch->transitions) ? SF_TZDATA_FOUND
                                                                    : SF_TZDATA_UNREADABLE;
}

/* NULL: out of memory. */
static struct entry *new_entry(struct sf_text name, const struct sf_zone *zone) {
    const size_t bytes = zone->n_transitions * sizeof *zone->transitions;
    struct entry *entry = calloc(1, sizeof *entry + bytes);
    if (entry != NULL) {
        sf_copy(entry->name, name.data, name.bytes);
        sf_copy(entry->transitions, zone->transitions, bytes);
        entry->zone = *zone;
        entry->zone.transitions = entry->transitions;
    }
    return entry;
}

static enum sf_tzdata_outcome load(struct sf_text name, const struct sf_zone **zone_out) {
    struct scratch *scratch = malloc(sizeof *scratch);
    if (scratch == NULL) {
        return SF_TZDATA_NO_MEMORY;
    }
    const enum sf_tzdata_outcome outcome = read_file(name, scratch);
    struct entry *entry = outcome == SF_TZDATA_FOUND ? new_entry(name, &scratch->zone) : NULL;
    free(scratch);
    if (entry == NULL) {
        return outcome == SF_TZDATA_FOUND ? SF_TZDATA_NO_MEMORY : outcome;
    }
    *zone_out = &add_entry(entry)->zone;
    return SF_TZDATA_FOUND;
}

enum sf_tzdata_outcome sf_tzdata_find(struct sf_text name, const struct sf_zone **zone_out) {
    static const struct entry utc = {.name = "UTC"};
    const bool is_utc = sf_text_is_word(name, utc.name);
    const struct entry *entry = is_utc ? &utc : find_entry(atomic_load(&entries), name);
    if (entry == NULL) {
        return is_name(name) ? load(name, zone_out) : SF_TZDATA_UNKNOWN;
    }
    *zone_out = &entry->zone;
    return SF_TZDATA_FOUND;
}
