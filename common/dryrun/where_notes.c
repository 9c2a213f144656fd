/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A where: with a misspelt field selects nothing, and its alarm looks like one that has no fault to report. */
#include "common/dryrun/notes.h"

#include "filter/host_explain.h"

struct first_note {
    const char *entry;
    struct sf_sentence text;
};

/* An sf_note_fn. Each where: is a filter of its own, so its correction is not the user's whole filter. */
static void keep_first(void *user, const struct sf_note *note) {
    struct first_note *first = user;
    const bool is_correction = note->kind == SF_NOTE_CORRECTION && note->proposal != NULL;
    if (first->text.text[0] == '\0') {
        first->text =
            sf_sentence("%s%s", sf_note_sentence_for(note, first->entry).text, is_correction ? " after where:" : "");
    }
}

static struct where_note note_missing(const struct sf_filter *where, struct sf_message *message) {
    uint32_t field;
    for (size_t i = 0; (field = sf_filter_field(where, i)) != SF_NO_FIELD; i++) {
        const enum sf_content content = sf_field_content(message, field);
        const struct sf_text name = sf_filter_field_name(where, field);
        if (content == SF_CONTENT_UNREADABLE) {
            return (struct where_note){WHERE_LACKS_FIELD, sf_sentence("the payload cannot be read as JSON")};
        }
        if (content == SF_CONTENT_MISSING || content == SF_CONTENT_NULL) {
            return (struct where_note){
                WHERE_LACKS_FIELD,
                sf_sentence("%s%.*s is %s", sf_filter_is_property(where, field) ? "the User Property " : "",
                            (int)name.bytes, name.data, content == SF_CONTENT_NULL ? "null" : "missing")};
        }
    }
    return (struct where_note){WHERE_MAY_BE_RIGHT};
}

static struct where_note examine(const struct sf_filter *where, struct sf_message *message, struct sf_text payload,
                                 struct property_names names, const char *entry) {
    const enum sf_truth truth = sf_eval(where, message);
    if (truth == SF_TRUE) {
        return (struct where_note){WHERE_MAY_BE_RIGHT};
    }
    struct first_note first = {entry};
    if (truth == SF_FALSE) {
        sf_filter_write_case_note(where, message, keep_first, &first);
    }
    sf_filter_write_value_note(where, message, keep_first, &first);
    if (first.text.text[0] != '\0') {
        return (struct where_note){WHERE_MISREADS, first.text};
    }
    if (payload.bytes > 0) {
        sf_filter_write_missing_for(where, message, payload, true, keep_first, &first);
    }
    property_notes_write(where, message, names, keep_first, &first);
    if (first.text.text[0] != '\0') {
        return (struct where_note){WHERE_MISSPELT, first.text};
    }
    const struct where_note missing = note_missing(where, message);
    return missing.kind == WHERE_MAY_BE_RIGHT && truth == SF_UNKNOWN
               ? (struct where_note){WHERE_LACKS_FIELD, sf_sentence(NOTES_NO_RESULT)}
               : missing;
}

/* A misspelt field makes IS NOT NULL false, not unknown. */
static bool lacks_all_fields(const struct sf_filter *where, struct sf_message *message) {
    const uint64_t named = sf_filter_named_fields(where);
    return named != 0 && sf_filter_keep_unseen(where, message, named) == named;
}

bool where_notes_finds_fields(const struct sf_filter *filter, struct sf_message *message) {
    const struct sf_filter *where;
    for (size_t i = 0; (where = sf_filter_where(filter, i)) != NULL; i++) {
        if (sf_judge(where, message) == SF_UNKNOWN || lacks_all_fields(where, message)) {
            return false;
        }
    }
    return true;
}

struct where_note where_notes_find(const struct sf_filter *filter, struct sf_message *message, struct sf_text payload,
                                   struct property_names names, const char *entry) {
    struct where_note best = {WHERE_MAY_BE_RIGHT};
    const struct sf_filter *where;
    for (size_t i = 0; (where = sf_filter_where(filter, i)) != NULL; i++) {
        const struct where_note note = examine(where, message, payload, names, entry);
        if (note.kind > best.kind) {
            best = note;
        }
    }
    return best;
}
