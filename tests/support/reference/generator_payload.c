/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Random paths, and payloads that mostly have values there. */
#include <stdio.h>
#include <string.h>

#include "tests/support/reference/generator_internal.h"
#include "tests/support/runner.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* clang-format off */
static const struct {
    const char *name;
    bool plain; /* in sql */
} steps[] = {
    {"a", true}, {"a", true}, {"b", true}, {"b", true}, {"c", true}, {"and", true}, {"5", true}, {"$x", true},
    {"\xE6\xB8\xA9\xE5\xBA\xA6", true}, {"device-type", false}, {"x.y", false}, {"k=v&", false}, {"q\"q", false},
    {"\"q", false}, {" sp ", false}, {"[0]", false}, {"%41", false}, {"a name of many letters", false},
    {"", false},
};

static const char *const numbers[] = {
    "0", "1", "2", "3", "5", "5.0", "0.5", "1e3", "1000", "1E+3", "1e-3", "26.5", "-5", "-0", "25", "7",
    "9007199254740993", "9007199254740993.5", "9223372036854775808", "1e400", "0.30000000000000004",
};

/* The values of selectors. */
static const struct {
    const char *kv;
    const char *sql;
    const char *json;
} labels[] = {
    {"5", "5", "5.0"}, {"5", "'5'", "\"5\""}, {"5.0", "5.0", "\"5.0\""}, {"x", "'x'", "\"\\u0078\""}, {"null", "'null'", "null"},
    {"%27a.b:%5D\"", "'''a.b:]\"'", "\"'a.b:]\\\"\""},
};
/* clang-format on */

/* ---- paths ----------------------------------------------------------------------------------- */

/* `is_bare`: nothing stands before it. SQL refuses a [] that has nothing after it either. */
static void put_index(struct generator *g, bool is_bare) {
    if (gen_chance(g, 20)) {
        gen_put(g, is_bare ? "$[]" : "[]");
        return;
    }
    bool is_any = gen_chance(g, 40);
    bool is_from_end = !is_any && gen_chance(g, 30);
    gen_put(g, is_from_end ? "[-" : "[");
    gen_put(g, !is_any && gen_spell_chance(g, 10) ? "0" : "");
    if (is_from_end) {
        gen_put(g, gen_chance(g, 70) ? "1" : "2");
    } else {
        gen_put(g, is_any ? "*" : gen_chance(g, 70) ? "0" : "1");
    }
    gen_put(g, "]");
}

/* In double quotes, those inside doubled. */
static void put_quoted(struct generator *g, const char *name) {
    gen_put(g, "\"");
    for (const char *c = name; *c != '\0'; c++) {
        gen_put(g, *c == '"' ? "\"" : "");
        gen_put_bytes(g, c, 1);
    }
    gen_put(g, "\"");
}

static void put_kv_name(struct generator *g, const char *name, const char *not_first) {
    size_t bytes = strlen(name);
    for (size_t i = 0; i < bytes; i++) {
        bool at_end = i == 0 || i + 1 == bytes;
        bool must = strchr(".[]&=<>%", name[i]) != NULL ||
                    (i == 0 && strchr(not_first, name[i]) != NULL) ||
                    (at_end && strchr(" !", name[i]) != NULL);
        if (must || gen_spell_chance(g, 5)) {
            char escape[4];
            snprintf(escape, sizeof escape, "%%%02X", (unsigned)(unsigned char)name[i]);
            gen_put(g, escape);
        } else {
            gen_put_bytes(g, name + i, 1);
        }
    }
}

/* `is_like_number`: a digit at its start would be misread. */
static void put_name(struct generator *g, bool is_sql, bool is_like_number) {
    size_t step = gen_chance(g, 60) ? gen_pick(g, 4) : gen_pick(g, COUNT(steps));
    const char *name = steps[step].name;
    if (!is_sql) {
        put_kv_name(g, name[0] == '\0' ? "a" : name, is_like_number ? "\"5" : "\"");
    } else if (!steps[step].plain || (is_like_number && name[0] == '5') ||
               gen_spell_chance(g, 15)) {
        put_quoted(g, name);
    } else {
        gen_put(g, name);
    }
}

static void put_selector(struct generator *g, bool is_sql) {
    size_t label = gen_pick(g, COUNT(labels));
    gen_put(g, "[");
    if (gen_chance(g, 70)) {
        gen_put(g, "a"); /* the key of add_labelled */
    } else {
        put_name(g, is_sql, true);
    }
    gen_put(g, ":");
    gen_put(g, is_sql ? labels[label].sql : labels[label].kv);
    gen_put(g, "]");
}

const char *gen_element(struct generator *g) {
    static const char *const paths[] = {".a[*]",    ".b[*]",   "[*]",        ".a[*][*]",
                                        "[*].b[*]", ".a.b[*]", ".a[*].a[*]", "[*][a:5].b[*]"};
    static const char *const of_members[] = {".a[]",  ".b[]",    "$payload[]",
                                             "[][*]", ".a[*][]", "[].b[]"};
    static const char *const in_strings[] = {".a[json][*]", ".b[json][]", "[json].a[*]",
                                             ".a[json].b[json][*]"};
    if (gen_chance(g, 10)) {
        return in_strings[gen_pick(g, COUNT(in_strings))];
    }
    if (gen_chance(g, 25)) {
        return of_members[gen_pick(g, COUNT(of_members))];
    }
    return paths[gen_pick(g, gen_chance(g, 70) ? 2 : COUNT(paths))];
}

const char *gen_member(struct generator *g) {
    static const char *const members[] = {".a",   ".b",      "",       ".c",       "[0]",
                                          ".b.a", "[a:5].b", "[json]", "[json].b", ".b[json].a"};
    return members[gen_pick(g, gen_chance(g, 80) ? 3 : COUNT(members))];
}

void gen_path(struct generator *g, bool is_sql) {
    if (gen_chance(g, 15)) { /* other paths hardly ever reach the value of a chosen element */
        gen_put(g, gen_chance(g, 50) ? ".a" : ".b");
        put_selector(g, is_sql);
        gen_put(g, ".b");
        return;
    }
    size_t n = gen_chance(g, 10) ? 0 : 1 + (gen_chance(g, 40) ? gen_pick(g, 3) : 0);
    bool has_prefix = n == 0 || gen_spell_chance(g, 20);
    gen_put(g, has_prefix ? "$" : "");
    gen_put(g, n == 0 || (has_prefix && gen_spell_chance(g, 50)) ? "payload" : "");
    const bool has_inner = n > 0 && gen_chance(g, 20);
    for (size_t i = 0; i < n; i++) {
        if (has_inner && gen_chance(g, i == 0 ? 25 : 70)) {
            gen_put(g, "[json]");
            has_prefix = true; /* as far as the next name is concerned */
        }
        if (gen_chance(g, 15)) {
            put_index(g, i == 0 && !has_prefix && is_sql);
            continue;
        }
        if (gen_chance(g, i == 0 ? 8 : 25)) {
            put_selector(g, is_sql);
        }
        gen_put(g, ".");
        put_name(g, is_sql, is_sql && i == 0 && !has_prefix);
    }
    gen_put(g, has_inner && gen_chance(g, 40) ? "[json]" : "");
}

/* ---- payloads -------------------------------------------------------------------------------- */

struct writer {
    uint64_t *state;
    char *text;
    size_t bytes;
};

static size_t pick(struct writer *writer, size_t n) {
    return test_random(writer->state) % n;
}

static void add(struct writer *writer, const char *text) {
    size_t bytes = strlen(text);
    if (writer->bytes + bytes <= GENERATOR_MAX_PAYLOAD) {
        memcpy(writer->text + writer->bytes, text, bytes);
        writer->bytes += bytes;
    }
}

static void add_string(struct writer *writer, const char *text) {
    bool is_escaped = pick(writer, 8) == 0;
    add(writer, "\"");
    for (const char *c = text; *c != '\0'; c++) {
        char part[16] = {*c};
        if ((unsigned char)*c < 0x20 || (is_escaped && (unsigned char)*c < 0x80)) {
            snprintf(part, sizeof part, "\\u%04x", (unsigned)(unsigned char)*c);
        } else if (*c == '"' || *c == '\\') {
            snprintf(part, sizeof part, "\\%c", *c);
        }
        add(writer, part);
    }
    add(writer, "\"");
}

static void add_value(struct writer *writer, size_t depth);

/* An object that selectors may choose, or a list of them. */
static void add_labelled(struct writer *writer, size_t depth) {
    size_t n = 1 + pick(writer, 5);
    add(writer, n > 1 ? "[" : "");
    for (size_t i = 0; i < n; i++) {
        add(writer, i == 0 ? "{" : ",{");
        add(writer, pick(writer, 3) == 0 ? "\"c\":" : "\"b\":"); /* members differ, for ANY */
        add_value(writer, depth + 2);
        add(writer, ",\"a\":");
        add(writer, labels[pick(writer, COUNT(labels))].json);
        add(writer, "}");
    }
    add(writer, n > 1 ? "]" : "");
}

/* A string that holds a value, or sometimes only a part of one. */
static void add_value_in_string(struct writer *writer, size_t depth) {
    char text[GENERATOR_MAX_PAYLOAD + 1];
    struct writer inner = {.state = writer->state, .text = text};
    add(&inner, pick(writer, 10) == 0 ? "\xEF\xBB\xBF " : "");
    add_value(&inner, depth);
    add(&inner, pick(writer, 4) == 0 ? "\r\n" : "");
    text[pick(writer, 8) == 0 ? pick(writer, inner.bytes + 1) : inner.bytes] = '\0';
    add_string(writer, text);
}

static void add_value(struct writer *writer, size_t depth) {
    static const char *const words[] = {"true",      "false", "null", "nan",
                                        "-Infinity", "+INF",  "ovf",  "\"5 \xB0\""};
    static const char *const identifiers[] = {"18446744073709551614", "18446744073709551615",
                                              "-18446744073709551615", "\"18446744073709551614\""};
    size_t kind = pick(writer, depth < 3 ? 10 : 5);
    if (depth < 3 && pick(writer, 10) == 0) {
        add_value_in_string(writer, depth);
    } else if (kind >= 8) {
        add_labelled(writer, depth);
    } else if (kind < 2) {
        add(writer, numbers[pick(writer, pick(writer, 2) == 0 ? 6 : COUNT(numbers))]);
    } else if (kind == 2 && pick(writer, 3) == 0) {
        add_string(writer, gen_times[pick(writer, GEN_N_TIMES)]);
    } else if (kind < 4) {
        const char *const *pool = pick(writer, 2) == 0 ? gen_texts : gen_numbers;
        add_string(writer, pool[pick(writer, pool == gen_texts ? GEN_N_TEXTS : GEN_N_NUMBERS)]);
    } else if (kind == 4) {
        add(writer, pick(writer, 3) == 0 ? identifiers[pick(writer, COUNT(identifiers))]
                                         : words[pick(writer, COUNT(words))]);
    } else {
        size_t n = pick(writer, 5);
        add(writer, kind == 5 ? "[" : "{");
        for (size_t i = 0; i < n; i++) {
            add(writer, i == 0 ? "" : pick(writer, 2) == 0 ? "," : " , ");
            if (kind != 5) {
                add_string(writer,
                           steps[pick(writer, pick(writer, 2) == 0 ? 4 : COUNT(steps))].name);
                add(writer, pick(writer, 2) == 0 ? ":" : ": ");
            }
            add_value(writer, depth + 1);
        }
        add(writer, kind == 5 ? "]" : "}");
    }
}

/* Mostly an object with the first steps. */
struct ref_text generate_payload(uint64_t *state, char text[GENERATOR_MAX_PAYLOAD]) {
    struct writer writer = {.state = state, .text = text};
    size_t kind = pick(&writer, 10);
    if (kind == 0) {
        return (struct ref_text){NULL, 0};
    }
    add(&writer, pick(&writer, 20) == 0 ? "\xEF\xBB\xBF" : "");
    if (kind == 1) {
        add(&writer, gen_texts[pick(&writer, GEN_N_TEXTS)]);
    } else if (kind < 4) {
        add_value(&writer, 0);
    } else {
        add(&writer, "{\"a\":");
        add_value(&writer, 1);
        add(&writer, ",\"b\":");
        add_value(&writer, 1);
        add(&writer, pick(&writer, 3) == 0 ? ",\"\":" : ", \"c\" : ");
        add_value(&writer, 1);
        add(&writer, pick(&writer, 20) == 0 ? "" : "}");
    }
    if (pick(&writer, 20) == 0 && writer.bytes < GENERATOR_MAX_PAYLOAD) {
        text[writer.bytes++] = '\0';
    }
    return (struct ref_text){text, writer.bytes};
}
