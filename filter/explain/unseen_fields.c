/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Which fields of a filter no message has had. A set of fields has a bit for each of the first 64: those of the
 * condition, and then those of the delivery options. */
#include "filter/eval/elements.h"
#include "filter/eval/filter.h"
#include "filter/eval/implied_quality.h"
#include "filter/explain/notes.h"

static uint32_t slot_at(const struct sf_filter *filter, size_t i) {
    return i < filter->n_slots ? filter->slots[i] : filter->delivery->slots[i - filter->n_slots];
}

/* The other options have notes of their own, or need not find their fields. */
static bool needs_field(const struct sf_delivery *options, size_t i) {
    static const enum sf_option_list lists[] = {SF_LIST_CHANGED, SF_LIST_GET, SF_LIST_SPIKE};
    bool is_needed = false;
    for (size_t n = 0; n < sizeof lists / sizeof lists[0]; n++) {
        is_needed |= i >= options->starts[lists[n]] && i < options->starts[lists[n] + 1];
    }
    return is_needed;
}

/* Whether field i is a path or a User Property that the filter names. The list of a path with [*] is none. */
static bool is_named(const struct sf_filter *filter, size_t i) {
    const struct sf_fields *fields = &filter->schema->fields;
    const uint32_t slot = slot_at(filter, i);
    const struct sf_field field = sf_fields_at(fields, slot);
    for (size_t other = 0; other < filter->n_slots; other++) {
        const uint32_t own = filter->slots[other];
        if ((own == slot && other < i) || (sf_fields_source(fields, own) == SF_SOURCE_ELEMENTS &&
                                           sf_fields_argument(fields, own) == slot)) {
            return false;
        }
    }
    return (field.source == SF_SOURCE_PROPERTY || sf_field_is_path(&field)) &&
           (i < filter->n_slots || needs_field(filter->delivery, i - filter->n_slots));
}

uint64_t sf_filter_named_fields(const struct sf_filter *filter) {
    const size_t n =
        filter->n_slots + (filter->delivery == NULL ? 0u : filter->delivery->starts[SF_N_LISTS]);
    uint64_t named = 0;
    for (size_t i = 0; i < n && i < 64; i++) {
        named |= (uint64_t)is_named(filter, i) << i;
    }
    return named;
}

/* A string with these words only costs some needless searches. */
static bool may_test_presence(const struct sf_filter *filter) {
    const char *text = sf_filter_text(filter, NULL);
    return sf_filter_dialect(filter) == SF_DIALECT_SQL &&
           (strstr(text, " IS ") != NULL || strstr(text, "EXISTS(") != NULL);
}

uint64_t sf_filter_optional_fields(const struct sf_filter *filter) {
    const bool tests_presence = may_test_presence(filter);
    uint64_t optional = 0;
    for (size_t i = 0; i < filter->n_slots && i < 64; i++) {
        const enum sf_source source = sf_fields_source(&filter->schema->fields, filter->slots[i]);
        if ((tests_presence || source == SF_SOURCE_ELEMENTS) && is_named(filter, i)) {
            optional |= UINT64_C(1) << i;
        }
    }
    return optional;
}

uint32_t sf_filter_take_field(const struct sf_filter *filter, uint64_t *fields) {
    const size_t i = (size_t)__builtin_ctzll(*fields);
    *fields &= *fields - 1;
    return slot_at(filter, i);
}

bool sf_notes_reads_field(const struct sf_filter *filter, const struct sf_field *field) {
    const uint32_t slot = sf_fields_find(&filter->schema->fields, field);
    uint32_t i = slot == SF_NO_SLOT ? filter->n_slots : 0;
    while (i < filter->n_slots && filter->slots[i] != slot) {
        i++;
    }
    return i < filter->n_slots;
}

bool sf_filter_reads_property(const struct sf_filter *filter, struct sf_text name) {
    const struct sf_field field = sf_field_of_property(name);
    return sf_notes_reads_field(filter, &field);
}

/* An unreadable payload may have any field, and an empty list any member. An object in place of a list
 * has its own note. */
static bool lacks(struct sf_message *message, uint32_t slot) {
    if (sf_field_content(message, slot) != SF_CONTENT_MISSING ||
        sf_message_implies(message, slot)) {
        return false;
    }
    if (sf_fields_source(&message->schema->fields, slot) != SF_SOURCE_ELEMENTS) {
        return true;
    }
    const struct sf_elements *list = sf_elements_read(message, slot);
    if (!list->is_list) {
        return lacks(message, sf_fields_argument(&message->schema->fields, slot));
    }
    return list->n_elements > 0 && list->n == 0 && (list->gaps & SF_GAP_NULL) == 0;
}

static bool is_absent(struct sf_message *message, uint32_t slot) {
    const enum sf_content content = sf_field_content(message, slot);
    if (content != SF_CONTENT_MISSING) {
        return content == SF_CONTENT_UNREADABLE;
    }
    if (sf_fields_source(&message->schema->fields, slot) != SF_SOURCE_ELEMENTS) {
        return true;
    }
    const struct sf_elements *list = sf_elements_read(message, slot);
    return list->n == 0 && (list->gaps & SF_GAP_NULL) == 0;
}

static uint64_t keep(const struct sf_filter *filter, struct sf_message *message, uint64_t fields,
                     bool (*fits)(struct sf_message *message, uint32_t slot)) {
    for (uint64_t left = fields; left != 0; left &= left - 1) {
        const unsigned i = (unsigned)__builtin_ctzll(left);
        fields &= ~((uint64_t)!fits(message, slot_at(filter, i)) << i);
    }
    return fields;
}

uint64_t sf_filter_keep_unseen(const struct sf_filter *filter, struct sf_message *message,
                               uint64_t fields) {
    return keep(filter, message, fields, lacks);
}

uint64_t sf_filter_keep_absent(const struct sf_filter *filter, struct sf_message *message,
                               uint64_t fields) {
    return keep(filter, message, fields, is_absent);
}

struct sf_sentence sf_filter_list_fields(const struct sf_filter *filter, uint64_t fields) {
    enum { MAX_NAMED = 4 };
    SF_ARENA_ON_STACK(arena, SF_NOTE_ARENA_BYTES);
    struct sf_sentence list = {""};
    for (unsigned n = 0; fields != 0 && n < MAX_NAMED; n++) {
        const size_t i = (size_t)__builtin_ctzll(fields);
        const struct sf_field field = sf_fields_at(&filter->schema->fields, slot_at(filter, i));
        const bool is_of_option = i >= filter->n_slots;
        const enum sf_dialect dialect = is_of_option ? SF_DIALECT_KV : sf_filter_dialect(filter);
        fields &= fields - 1;
        const char *joint = n == 0 ? "" : fields == 0 ? " or " : ", ";
        list = sf_sentence("%s%s%s%s", list.text, joint,
                           field.source == SF_SOURCE_PROPERTY ? "the User Property " : "",
                           sf_notes_show_field(&arena, dialect, is_of_option, &field).text);
    }
    sf_arena_deinit(&arena);
    return fields == 0 ? list
                       : sf_sentence("%s or %d more", list.text, __builtin_popcountll(fields));
}
