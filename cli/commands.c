/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The commands check, explain, match and split. Answers go to standard output, errors to standard error. */
#include "cli/cli.h"
#include "cli/replay.h"
#include "dryrun/property_lint.h"
#include "dryrun/topic_lint.h"

#include <stdlib.h>
#include <string.h>

static void write_to_stdout(void *user, const char *text, size_t bytes) {
    (void)user;
    fwrite(text, 1, bytes, stdout);
}

static void print_line(const char *label, const char *text, size_t bytes) {
    printf("%-12s", label);
    text_print(stdout, text, bytes);
    putchar('\n');
}

/* ---- check ---- */

static void print_note(void *user, const char *text, size_t bytes) {
    (void)user;
    complain("note: %.*s", (int)bytes, text);
}

/* Say on standard error why a valid argument may not be what was meant. */
static void print_notes(const struct subject *subject, const struct cli *cli, bool all) {
    if (cli->subscription) {
        topic_lint(subject->sent, true, print_note, NULL);
    }
    if (subject->filter) {
        sf_filter_write_notes(subject->filter, subject->text + subject->split.expression_offset,
                              subject->split.expression_bytes, all, print_note, NULL);
    }
}

void print_missing(const struct sf_filter *filter, struct sf_message *message,
                   const struct cli *cli) {
    for (size_t i = 0; i < N_ATTRIBUTES; i++) {
        if (cli->attributes[i] && strcmp(attributes[i].name, "$payload") == 0) {
            sf_filter_write_missing(filter, message, cli->attributes[i], strlen(cli->attributes[i]),
                                    true, print_note, NULL);
        }
    }
}

static bool has_property(const void *user, const char *name) {
    const struct cli *cli = user;
    size_t bytes = strlen(name);
    for (size_t i = 1; i < cli->n_arguments; i++) {
        if (strncmp(cli->arguments[i], name, bytes) == 0 && cli->arguments[i][bytes] == '=') {
            return true;
        }
    }
    return false;
}

enum cli_exit command_check(const struct cli *cli) {
    struct subject subject = {0};
    enum cli_exit result = subject_compile(&subject, cli, CLI_NO);
    if (result == CLI_OK) {
        puts(subject.filter ? "valid" : "valid, without a filter");
        print_notes(&subject, cli, true);
    }
    subject_free(&subject);
    return result;
}

/* ---- explain ---- */

typedef const char *name_fn(const struct sf_filter *filter, size_t index, size_t *bytes_out);

/* Write a line with all names. False: there are none. */
static bool print_names(const char *label, const struct sf_filter *filter, name_fn *name_at) {
    const char *name;
    size_t bytes;
    size_t i = 0;
    for (; (name = name_at(filter, i, &bytes)) != NULL; i++) {
        if (i == 0) {
            printf("%-12s", label);
        } else {
            fputs(", ", stdout);
        }
        text_print(stdout, name, bytes);
    }
    fputs(i > 0 ? "\n" : "", stdout);
    return i > 0;
}

static void print_fields(const struct sf_filter *filter) {
    bool has_properties = print_names("reads", filter, sf_filter_property);
    bool has_paths = print_names("payload", filter, sf_filter_path);
    if (!has_properties && !has_paths) {
        puts("reads       no properties");
    }
}

static enum cli_exit explain_filter(const struct sf_filter *filter) {
    size_t bytes;
    const char *text = sf_filter_text(filter, &bytes);
    print_line("canonical", text, bytes);
    printf("%-12s%s\n", "dialect", sf_dialect_name(sf_filter_dialect(filter)));
    print_fields(filter);
    puts("program");
    if (sf_filter_write_program(filter, write_to_stdout, NULL) != SF_OK) {
        complain("out of memory");
        return CLI_NOMEM;
    }
    return CLI_OK;
}

enum cli_exit command_explain(const struct cli *cli) {
    struct subject subject = {0};
    enum cli_exit result = subject_compile(&subject, cli, CLI_NO);
    if (subject.filter) {
        result = explain_filter(subject.filter);
    } else if (result == CLI_OK) {
        puts("no filter: every message on the topic is delivered");
    }
    subject_free(&subject);
    return result;
}

/* ---- match ---- */

enum cli_exit bind_arguments(struct sf_message *message, const struct cli *cli) {
    for (size_t i = 0; i < N_ATTRIBUTES; i++) {
        if (cli->attributes[i] && strcmp(attributes[i].name, "$payload") == 0) {
            /* --attr can still change this */
            sf_message_set_payload_bytes(message, strlen(cli->attributes[i]));
        }
    }
    for (size_t i = 0; i < N_ATTRIBUTES; i++) {
        if (cli->attributes[i] && !attribute_set(message, &attributes[i], cli->attributes[i])) {
            complain("--attr '%s=%s': %s is expected", attributes[i].name, cli->attributes[i],
                     attribute_values(&attributes[i]));
            return CLI_USAGE;
        }
    }
    for (size_t i = 1; i < cli->n_arguments; i++) {
        const char *name = cli->arguments[i];
        const char *equals = strchr(name, '=');
        if (!equals) {
            complain("'%s' is not a property: NAME=VALUE is expected%s", name,
                     strchr("{[", name[0]) ? "; a payload follows --payload" : "");
            return CLI_USAGE;
        }
        sf_message_add(message, name, (size_t)(equals - name), equals + 1, strlen(equals + 1));
    }
    return CLI_OK;
}

static enum cli_exit explain_match(struct sf_filter *filter, struct sf_message *message) {
    /* write the answer before the reasons */
    enum sf_truth truth = sf_eval(filter, message);
    bool arrives = truth == SF_TRUE && options_allow(filter, message);
    puts(arrives ? "match" : "nomatch");
    if (sf_explain(filter, message, write_to_stdout, NULL, &truth) != SF_OK) {
        return out_of_memory();
    }
    if (truth == SF_TRUE) {
        print_options(filter, message);
    }
    return arrives ? CLI_OK : CLI_NO;
}

enum cli_exit command_match(const struct cli *cli) {
    if (cli->jsonl) {
        return match_lines(cli, stdin);
    }
    struct subject subject = {0};
    struct sf_message *message = NULL;
    enum cli_exit result = subject_compile(&subject, cli, CLI_BAD_FILTER);
    if (result == CLI_OK) {
        message = sf_message_new(subject.schema);
        if (message && sf_message_reset(message) == SF_OK) {
            result = bind_arguments(message, cli);
        } else {
            result = out_of_memory();
        }
    }
    if (result == CLI_OK && subject.filter) {
        result = explain_match(subject.filter, message);
        print_notes(&subject, cli, false); /* a filter can match more than was meant */
        print_missing(subject.filter, message, cli);
        if (result == CLI_NO) {
            property_lint(subject.filter, message, has_property, cli, print_note, NULL);
        }
    } else if (result == CLI_OK) {
        puts("match\nno filter: every message on the topic is delivered");
    }
    sf_message_free(message);
    subject_free(&subject);
    return result;
}

/* ---- split ---- */

/* Write the topic filter without $share/<group>/, and the group. */
static void print_topic(const struct subject *subject) {
    const char *topic = subject->text;
    const char *end = topic + subject->topic_bytes;
    if (subject->split.share_bytes > 0) {
        /* Escapes never decode to a '/', so the same slashes surround the group as before. */
        const char *group = topic + subject->split.share_offset;
        const char *slash = memchr(group, '/', (size_t)(end - group));
        topic = slash ? slash + 1 : end;
        print_line("topic", topic, (size_t)(end - topic));
        print_line("group", group, (size_t)(slash ? slash - group : end - group));
    } else {
        print_line("topic", topic, subject->topic_bytes);
    }
}

static void print_expression(const struct subject *subject) {
    const struct sf_subscription *split = &subject->split;
    if (!split->has_expression) {
        puts("no filter: every message on the topic is delivered");
        return;
    }
    size_t prefix = split->body_offset - split->expression_offset;
    printf("%-12s%s\n", "dialect", sf_dialect_name(split->dialect));
    print_line("expression", subject->text + split->body_offset, split->expression_bytes - prefix);
    if (subject->filter) {
        size_t bytes;
        const char *text = sf_filter_text(subject->filter, &bytes);
        print_line("canonical", text, bytes);
    }
}

enum cli_exit command_split(const struct cli *cli) {
    struct cli whole = *cli;
    struct subject subject = {0};
    whole.subscription = true;
    enum cli_exit result = subject_compile(&subject, &whole, CLI_NO);
    if (result == CLI_OK || (result == CLI_NO && subject.schema)) {
        /* The topic filter is worth showing even if the expression is wrong. */
        print_topic(&subject);
        print_expression(&subject);
    }
    subject_free(&subject);
    return result;
}
