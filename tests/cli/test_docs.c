/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs the manual's examples that are marked cli-docs, and all in this folder's documents.
 *
 * In the manual, an example is a row of a table. A column is known by the beginning of its title, and others are ignored:
 *
 *   Filter            the expression
 *   Payload           the payload
 *   Message, or User Properties
 *                     code spans. Each is name=value as below, or else the payload
 *   Delivered?        yes or no, and perhaps a reason. If the reason has the word "unknown", the expression must be unknown.
 *                     Without this column, the message must match.
 *
 * Blocks between ``` have a simple form. The first two are only for this folder's documents:
 *
 *   filter        expression | message -> outcome. A message is name=value, separated by ", ". A name that begins with $ is
 *                 a system attribute, unless it is quoted. A JSON payload may stand first. The outcome is match, nomatch,
 *                 unknown (where the point is that it is not false), or the code and offset of an error.
 *   subscription  subscription string -> the decoded topic filter, or an error
 *   console       commands, and exactly what they print
 *   json NAME     a file for these commands, and for those of later documents in the same test
 *
 * In this folder's documents, the table after <!-- truth: message --> has expressions and their values,
 * the one after <!-- errors --> error codes. */
#include "cli/cli.h"
#include "tests/cli/cli_runner.h"
#include "tests/support/manual.h"
#include "tests/support/runner.h"
#include "tests/support/test_paths.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_CELLS = 8, MAX_LINE = 1024, MAX_OUTPUT = 4096 };

/* The position in a document. */
struct place {
    const char *name;
    size_t line;
    struct sf_options options;
    enum { TEXT, FILTER, SUBSCRIPTION, CONSOLE, JSON_FILE, OTHER } block;
    FILE *file; /* that a block is written to */
    enum { NO_TABLE, TRUTH, ERRORS } table;
    char properties[MAX_LINE]; /* of a truth table's message */
    char command[MAX_LINE];    /* the last one of a console block, and … */
    char printed[MAX_OUTPUT];  /* … what follows it */
    size_t n_run;
};

/* ---- expressions ---- */

/* A compiled example, or its error. */
struct example {
    struct sf_schema *schema;
    struct sf_filter *filter;
    struct sf_message *message;
    struct sf_error error;
};

static void close_example(struct example *example) {
    sf_message_free(example->message);
    sf_filter_unref(example->filter);
    sf_schema_free(example->schema);
}

static bool open_example(const struct place *place, const char *text, struct example *example) {
    memset(example, 0, sizeof *example);
    example->schema = sf_schema_new();
    REQUIRE(example->schema, "out of memory");
    enum sf_status status = sf_compile(example->schema, &place->options, text, strlen(text),
                                       &example->filter, &example->error);
    example->message = sf_message_new(example->schema);
    REQUIRE(example->message && sf_message_reset(example->message) == SF_OK, "out of memory");
    return status == SF_OK;
}

/* name=value, or $name=value for a system attribute, or "$name"=value for a property of such a name. */
static void bind_property(const struct place *place, struct sf_message *message, char *text) {
    char *equals = strchr(text, '=');
    REQUIRE(equals, "%s:%zu: no '=' in %s", place->name, place->line, text);
    *equals = '\0';
    const struct attribute *attribute = attribute_find(text);
    if (attribute) {
        CHECK(attribute_set(message, attribute, equals + 1), "%s:%zu: %s", place->name, place->line,
              text);
        return;
    }
    bool quoted = text[0] == '"' && equals[-1] == '"' && equals - text > 2;
    const char *name = quoted ? text + 1 : text;
    size_t bytes = (size_t)(equals - text) - (quoted ? 2 : 0);
    sf_message_add(message, name, bytes, equals + 1, strlen(equals + 1));
}

/* Take the JSON payload that `text` begins with. Returns what follows it. */
static char *bind_payload(struct sf_message *message, char *text) {
    char *end = strrchr(text, text[0] == '{' ? '}' : ']') + 1;
    (void)sf_message_set_payload(message, text, (size_t)(end - text));
    return strncmp(end, ", ", 2) == 0 ? end + 2 : end;
}

/* Bind properties separated by ", ", perhaps after a payload. The message keeps parts of the text. */
static void bind_properties(const struct place *place, struct sf_message *message, char *text) {
    if (text[0] == '{' || text[0] == '[') {
        text = bind_payload(message, text);
    }
    while (text && *text) {
        char *next = strstr(text, ", ");
        if (next) {
            *next = '\0';
            next += 2;
        }
        bind_property(place, message, text);
        text = next;
    }
}

static bool is_outcome(enum sf_truth truth, const char *word) {
    if (strcmp(word, "match") == 0 || strcmp(word, "true") == 0) {
        return truth == SF_TRUE;
    }
    if (strcmp(word, "nomatch") == 0) {
        return truth != SF_TRUE;
    }
    return strcmp(word, truth == SF_UNKNOWN ? "unknown" : "false") == 0 && truth != SF_TRUE;
}

static const char *truth_name(enum sf_truth truth) {
    if (truth == SF_UNKNOWN) {
        return "unknown";
    }
    return truth == SF_TRUE ? "true" : "false";
}

static void check_expression(struct place *place, const char *expression, const char *properties,
                             const char *outcome) {
    struct example example;
    char pairs[MAX_LINE];
    snprintf(pairs, sizeof pairs, "%s", properties);
    if (open_example(place, expression, &example)) {
        bind_properties(place, example.message, pairs);
        enum sf_truth truth = sf_eval(example.filter, example.message);
        CHECK(is_outcome(truth, outcome), "%s:%zu: %s | %s: is %s, not %s", place->name,
              place->line, expression, properties, truth_name(truth), outcome);
    } else {
        char actual[64];
        snprintf(actual, sizeof actual, "%s at offset %zu", sf_status_name(example.error.code),
                 example.error.offset);
        CHECK(strcmp(actual, outcome) == 0, "%s:%zu: %s: is %s, not %s", place->name, place->line,
              expression, actual, outcome);
    }
    close_example(&example);
    place->n_run++;
}

/* Cut `line` at its last " -> ". Returns what follows. */
static char *take_outcome(const struct place *place, char *line) {
    char *arrow = NULL;
    for (char *next = line; (next = strstr(next, " -> ")) != NULL; next++) {
        arrow = next;
    }
    REQUIRE(arrow, "%s:%zu: no outcome in %s", place->name, place->line, line);
    *arrow = '\0';
    return arrow + strlen(" -> ");
}

static void check_filter_line(struct place *place, char *line) {
    char *outcome = take_outcome(place, line);
    char *properties = strstr(line, " | ");
    if (properties) {
        *properties = '\0';
        properties += strlen(" | ");
    }
    check_expression(place, line, properties ? properties : "", outcome);
}

/* ---- subscription strings ---- */

/* SF_OK, and the decoded topic filter in `topic`; or what is wrong, as a host reports it. */
static enum sf_status take_subscription(const struct place *place, const char *sent,
                                        char topic[MAX_LINE], struct sf_error *error) {
    struct sf_subscription split;
    enum sf_status status = sf_subscription_read(sent, strlen(sent), topic, &split, error);
    if (status != SF_OK) {
        return status;
    }
    struct example example;
    if (!open_example(place, topic + split.expression_offset, &example)) {
        *error = example.error;
        sf_subscription_locate(sent, strlen(sent), error);
        status = error->code;
    }
    close_example(&example);
    return status;
}

static void check_subscription_line(struct place *place, char *line) {
    char *outcome = take_outcome(place, line);
    char topic[MAX_LINE];
    struct sf_error error;
    if (take_subscription(place, line, topic, &error) != SF_OK) {
        snprintf(topic, sizeof topic, "%s at offset %zu", sf_status_name(error.code), error.offset);
    }
    CHECK(strcmp(topic, outcome) == 0, "%s:%zu: %s: is %s, not %s", place->name, place->line, line,
          topic, outcome);
    place->n_run++;
}

/* ---- tables ---- */

static char *trim(char *text) {
    text += strspn(text, " ");
    size_t bytes = strlen(text);
    while (bytes > 0 && text[bytes - 1] == ' ') {
        bytes--;
    }
    text[bytes] = '\0';
    return text;
}

/* The bar that ends a cell, or NULL. Each \| before it becomes a bar in the cell's text. */
static char *end_of_cell(char *cell) {
    char *bar = strchr(cell, '|');
    while (bar != NULL && bar > cell && bar[-1] == '\\') {
        memmove(bar - 1, bar, strlen(bar) + 1);
        bar = strchr(bar, '|');
    }
    return bar;
}

static size_t take_cells(char *line, char *cells[MAX_CELLS]) {
    size_t n = 0;
    char *cell = line + 1;
    for (char *bar; n < MAX_CELLS && (bar = end_of_cell(cell)) != NULL; cell = bar + 1) {
        *bar = '\0';
        cells[n++] = trim(cell);
    }
    return n;
}

/* | expressions | value | expressions | value | */
static void check_truth_row(struct place *place, char *cells[], size_t n_cells) {
    for (size_t i = 0; i + 1 < n_cells; i += 2) {
        char *rest = cells[i];
        for (char *code; (code = manual_code_span(&rest)) != NULL;) {
            char expression[MAX_LINE];
            snprintf(expression, sizeof expression, "sql:%s", code);
            check_expression(place, expression, place->properties, cells[i + 1]);
        }
    }
}

/* | code | when | subscription string | and perhaps: offset, length and text | */
static void check_error_row(struct place *place, char *cells[], size_t n_cells) {
    REQUIRE(n_cells == 3 || n_cells == 4, "%s:%zu: %zu cells", place->name, place->line, n_cells);
    char *code = manual_code_span(&cells[0]);
    if (!code) {
        return; /* the head of the table */
    }
    char *subscription = manual_code_span(&cells[2]);
    REQUIRE(subscription, "%s:%zu: no example", place->name, place->line);
    struct place here = *place;
    here.options.dialects = strcmp(code, "dialect") == 0 ? SF_DIALECT_KV : SF_DIALECT_ALL;
    char topic[MAX_LINE];
    struct sf_error error = {.code = SF_OK};
    take_subscription(&here, subscription, topic, &error);
    char says[MAX_LINE];
    snprintf(says, sizeof says, "%zu, %zu: %s", error.offset, error.length, error.text);
    CHECK(strcmp(sf_status_name(error.code), code) == 0, "%s:%zu: %s: is %s", place->name,
          place->line, subscription, sf_status_name(error.code));
    CHECK(n_cells == 3 || strcmp(says, cells[3]) == 0, "%s:%zu: %s: says: %s", place->name,
          place->line, subscription, says);
    place->n_run++;
}

static void check_table_line(struct place *place, char *line) {
    char *cells[MAX_CELLS];
    size_t n_cells = take_cells(line, cells);
    if (place->table == TRUTH) {
        check_truth_row(place, cells, n_cells);
    } else if (place->table == ERRORS) {
        check_error_row(place, cells, n_cells);
    }
}

/* ---- the manual's tables of examples ---- */

struct row {
    char *cells[MAX_CELLS];
    size_t n_cells;
};

/* Cut the first line out of `*text`. Returns whether there was one. */
static bool take_row(struct place *place, char **text, struct row *row) {
    char *end = strchr(*text, '\n');
    if (end == NULL) {
        return false;
    }
    *end = '\0';
    row->n_cells = take_cells(*text, row->cells);
    *text = end + 1;
    place->line++;
    return true;
}

/* The row's cell in the column whose title begins with `title`. NULL: the table has no such column. */
static char *cell_below(const struct row *head, const char *title, const struct row *row) {
    for (size_t i = 0; i < head->n_cells; i++) {
        if (strncmp(head->cells[i], title, strlen(title)) == 0) {
            return row->cells[i];
        }
    }
    return NULL;
}

/* Bind the code spans of a cell, which may be NULL. Returns their number. */
static size_t bind_cell(const struct place *place, struct sf_message *message, char *cell,
                        bool is_payload) {
    size_t n = 0;
    for (char *code; cell != NULL && (code = manual_code_span(&cell)) != NULL; n++) {
        if (is_payload || code[0] == '{' || code[0] == '[' || strchr(code, '=') == NULL) {
            (void)sf_message_set_payload(message, code, strlen(code));
        } else {
            bind_property(place, message, code);
        }
    }
    return n;
}

/* The outcome that a cell below "Delivered?" states. */
static const char *outcome_in(const struct place *place, const char *cell) {
    if (cell == NULL || strncmp(cell, "yes", 3) == 0) {
        return "match";
    }
    REQUIRE(strncmp(cell, "no", 2) == 0, "%s:%zu: neither yes nor no", place->name, place->line);
    return strstr(cell, "unknown") != NULL ? "unknown" : "nomatch";
}

static void check_example_row(struct place *place, const struct row *head, const struct row *row) {
    REQUIRE(row->n_cells == head->n_cells, "%s:%zu: %zu cells", place->name, place->line,
            row->n_cells);
    char *cell = cell_below(head, "Filter", row);
    const char *filter = cell != NULL ? manual_code_span(&cell) : NULL;
    REQUIRE(filter != NULL, "%s:%zu: no filter", place->name, place->line);
    const char *outcome = outcome_in(place, cell_below(head, "Delivered?", row));
    struct example example;
    if (open_example(place, filter, &example)) {
        struct sf_message *message = example.message;
        size_t n_parts = bind_cell(place, message, cell_below(head, "Payload", row), true);
        n_parts += bind_cell(place, message, cell_below(head, "Message", row), false);
        n_parts += bind_cell(place, message, cell_below(head, "User Properties", row), false);
        CHECK(n_parts > 0, "%s:%zu: no message", place->name, place->line);
        enum sf_truth truth = sf_eval(example.filter, message);
        CHECK(is_outcome(truth, outcome), "%s:%zu: %s: is %s, not %s", place->name, place->line,
              filter, truth_name(truth), outcome);
    } else {
        CHECK(false, "%s:%zu: %s: %s", place->name, place->line, filter, example.error.text);
    }
    close_example(&example);
    place->n_run++;
}

static void check_example_table(struct place *place, const struct manual_block *block) {
    place->name = block->page;
    place->line = block->line;
    place->options = (struct sf_options)SF_OPTIONS_INIT;
    char *text = block->text;
    struct row head, dashes, row;
    REQUIRE(text[0] == '|' && take_row(place, &text, &head) && take_row(place, &text, &dashes),
            "%s:%zu: cannot be run", place->name, place->line);
    while (take_row(place, &text, &row)) {
        check_example_row(place, &head, &row);
    }
}

/* ---- files ---- */

/* Where the blocks that have a file's name are, and where commands run. */
static char files[] = "/tmp/subfilter-docs-XXXXXX";

static void remove_files(void *user) {
    struct cli_result result;
    struct cli_call call = {.program = "/bin/rm", .arguments = {"-r", user}};
    if (cli_run(&call, &result)) {
        cli_result_free(&result);
    }
}

static void open_files(void) {
    memcpy(strstr(files, "docs-") + strlen("docs-"), "XXXXXX", 6);
    REQUIRE(mkdtemp(files), "%s", files);
    test_defer(remove_files, files);
}

/* A block that begins with ```json NAME is a file of that name. */
static void open_block_file(struct place *place, const char *name) {
    char path[MAX_LINE];
    snprintf(path, sizeof path, "%s/%.100s", files, name);
    place->file = fopen(path, "w");
    REQUIRE(place->file, "%s", path);
    place->block = JSON_FILE;
}

/* ---- commands ---- */

static void check_command(struct place *place) {
    if (place->command[0] == '\0') {
        return;
    }
    char script[2 * MAX_LINE];
    int folder = (int)(strrchr(TEST_CLI, '/') - TEST_CLI);
    snprintf(script, sizeof script, "exec 2>&1; cd %s; PATH='%.*s':$PATH; %s", files, folder,
             TEST_CLI, place->command);
    struct cli_result result;
    REQUIRE(cli_run(&(struct cli_call){.program = "/bin/sh", .arguments = {"-c", script}}, &result),
            "%s", place->command);
    CHECK(strcmp(result.out, place->printed) == 0, "%s:%zu: before this line, %s\nprints:\n%s",
          place->name, place->line, place->command, result.out);
    cli_result_free(&result);
    place->command[0] = '\0';
    place->printed[0] = '\0';
    place->n_run++;
}

static void take_console_line(struct place *place, const char *line) {
    if (strncmp(line, "$ ", 2) == 0) {
        check_command(place);
        snprintf(place->command, sizeof place->command, "%s", line + 2);
        return;
    }
    size_t used = strlen(place->printed);
    snprintf(place->printed + used, sizeof place->printed - used, "%s\n", line);
}

/* ---- documents ---- */

static void take_fence(struct place *place, const char *info) {
    if (place->block == CONSOLE) {
        check_command(place);
    }
    if (place->block == JSON_FILE) {
        REQUIRE(fclose(place->file) == 0, "%s:%zu: cannot be written", place->name, place->line);
    }
    if (place->block != TEXT) {
        place->block = TEXT;
        return;
    }
    if (strncmp(info, "json ", 5) == 0) {
        open_block_file(place, info + 5);
        return;
    }
    place->options = (struct sf_options)SF_OPTIONS_INIT;
    place->options.strict_integers = strstr(info, "strict_integers") != NULL;
    place->block = strncmp(info, "filter", 6) == 0          ? FILTER
                   : strncmp(info, "subscription", 12) == 0 ? SUBSCRIPTION
                   : strncmp(info, "console", 7) == 0       ? CONSOLE
                                                            : OTHER;
}

/* If the line is `before`, a message and `after`, a truth table for that message follows. */
static bool take_message(struct place *place, const char *line, const char *before,
                         const char *after) {
    if (strncmp(line, before, strlen(before)) != 0) {
        return false;
    }
    const char *message = line + strlen(before);
    const char *end = strstr(message, after);
    REQUIRE(end, "%s:%zu: %s", place->name, place->line, line);
    snprintf(place->properties, sizeof place->properties, "%.*s", (int)(end - message), message);
    return true;
}

static void take_text_line(struct place *place, char *line) {
    if (take_message(place, line, "<!-- truth: ", " -->")) {
        place->table = TRUTH;
    } else if (strcmp(line, "<!-- errors -->") == 0) {
        place->table = ERRORS;
    } else if (line[0] == '|') {
        check_table_line(place, line);
    } else if (line[0] != '\0') {
        place->table = NO_TABLE;
    }
}

static void take_line(struct place *place, char *line) {
    if (strncmp(line, "```", 3) == 0) {
        take_fence(place, line + 3);
    } else if (place->block == FILTER) {
        check_filter_line(place, line);
    } else if (place->block == SUBSCRIPTION) {
        check_subscription_line(place, line);
    } else if (place->block == CONSOLE) {
        take_console_line(place, line);
    } else if (place->block == JSON_FILE) {
        fprintf(place->file, "%s\n", line);
    } else if (place->block == TEXT) {
        take_text_line(place, line);
    }
}

static void close_file(void *file) {
    fclose(file);
}

/* Run all examples of a document. There must be at least `min_examples`. */
static void check_document(const char *name, size_t min_examples) {
    struct place place = {.name = name, .options = SF_OPTIONS_INIT};
    char path[MAX_LINE];
    char line[MAX_LINE];
    snprintf(path, sizeof path, "%s/%s", TEST_SOURCE_DIR, name);
    FILE *file = fopen(path, "r");
    REQUIRE(file, "%s", path);
    test_defer(close_file, file);
    while (fgets(line, sizeof line, file)) {
        place.line++;
        size_t bytes = strcspn(line, "\n");
        REQUIRE(line[bytes] == '\n', "%s:%zu: the line is too long", name, place.line);
        line[bytes] = '\0';
        take_line(&place, line);
    }
    REQUIRE(place.block == TEXT, "%s: a block without an end", name);
    CHECK(place.n_run >= min_examples, "%s: only %zu examples", name, place.n_run);
}

static void take_block(struct place *place, const struct manual_block *block) {
    place->name = block->page;
    place->line = block->line;
    if (block->fence) {
        place->line++;
        take_fence(place, block->fence);
        CHECK(place->block != OTHER, "%s:%zu: cannot be run", place->name, place->line);
    }
    for (char *line = block->text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        *end = '\0';
        place->line++;
        take_line(place, line);
    }
    if (block->fence) {
        take_fence(place, "");
    }
}

/* The documents use the manual's files. */
static void test_the_manual_and_more_commands(void) {
    struct place place = {.options = SF_OPTIONS_INIT};
    open_files();
    for (struct manual_block *block = manual_examples("cli-docs"); block; block = block->next) {
        if (block->fence != NULL) {
            take_block(&place, block);
        } else {
            check_example_table(&place, block);
        }
    }
    test_note("%zu examples", place.n_run);
    CHECK(place.n_run >= 28, "only %zu examples", place.n_run);
    check_document("tests/cli/played-logs.md", 13);
    check_document("tests/cli/rules.md", 20);
    check_document("tests/cli/options.md", 10);
}

static void test_more_examples_of_the_language(void) {
    open_files();
    check_document("tests/cli/language.md", 370);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_the_manual_and_more_commands),
        TEST(test_more_examples_of_the_language),
    };
    text_init();
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
