/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A misspelt name in EXISTS or IS NULL gives a result, just as a rare field does. So it gets a note only if a message
 * has a similar name that the filter does not read. */
#include "common/dryrun/notes.h"

#include "filter/host_explain.h"

enum { MAX_SEARCHES = 16 }; /* each reads all properties */

/* The User Properties of a message, without those that a filter reads. */
struct others {
    const struct sf_filter *filter;
    struct property_names all;
    sf_write_fn *write;
    void *user;
};

static void write_if_other(void *user, const char *name, size_t bytes) {
    const struct others *others = user;
    if (!sf_filter_reads_property(others->filter, (struct sf_text){name, bytes})) {
        others->write(others->user, name, bytes);
    }
}

static void write_others(const void *properties, sf_write_fn *write, void *user) {
    struct others others = *(const struct others *)properties;
    others.write = write;
    others.user = user;
    others.all.write_names(others.all.properties, write_if_other, &others);
}

void unseen_notes_write(const struct sf_filter *filter, uint64_t fields, struct sf_message *message,
                        struct sf_text payload, struct property_names names, sf_note_fn *write, void *user) {
    const struct property_names others = {write_others, &(struct others){filter, names}, names.has_correlation_data};
    uint64_t unseen = sf_filter_keep_absent(filter, message, fields);
    if (unseen == 0) {
        return;
    }
    sf_filter_write_unseen(filter, unseen, message, payload, write, user);
    property_notes_prefixes(filter, message, others, write, user);
    for (size_t n = 0; unseen != 0 && n < MAX_SEARCHES; n++) {
        property_notes_field(filter, message, sf_filter_take_field(filter, &unseen), others, write, user);
    }
}
