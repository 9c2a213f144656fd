/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/core/admin/bridge_line.h"

#include "filter/subfilter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_TEXT "\"\""

/* ---- reading ---- */

/* A # begins a comment, except in the topic. */
static struct sf_text take_word(const char **rest) {
    const char *start = *rest + strspn(*rest, " ");
    const struct sf_text word = {start, start[0] == '#' ? 0 : strcspn(start, " ")};
    *rest = start + word.bytes;
    return sf_text_is_word(word, NO_TEXT) ? sf_text_of("") : word;
}

/* The broker looks for a closing quote only after the first blank. */
static struct sf_text take_topic(const char **rest) {
    const struct sf_text word = {*rest, strcspn(*rest, " ")};
    const bool is_quoted = word.data[0] == '"' && word.data[1] != '"';
    const char *quote = is_quoted ? strchr(word.data + word.bytes, '"') : NULL;
    if (quote != NULL) {
        *rest = quote + 1;
        return (struct sf_text){word.data + 1, (size_t)(quote - word.data) - 1};
    }
    *rest += word.bytes;
    return sf_text_is_word(word, NO_TEXT) ? sf_text_of("") : word;
}

struct bridge_line bridge_line_read(const char *value) {
    struct bridge_line line = {.topic = take_topic(&value)};
    const struct sf_text direction = take_word(&value);
    line.sends = !sf_text_is_word(direction, "in");
    line.fetches = !line.sends || sf_text_is_word(direction, "both");
    line.qos = (int)strtol(take_word(&value).data, NULL, 10);
    line.local_prefix = take_word(&value);
    line.remote_prefix = take_word(&value);
    return line;
}

/* ---- the subscription ---- */

/* What a line subscribes to at the remote broker. */
struct remote {
    char *sent;               /* the remote prefix and the topic */
    char *topic_filter;       /* without escapes */
    struct sf_schema *schema; /* in which equal filters are one object */
    struct sf_filter *filter; /* NULL: there is no valid one after the topic filter, or memory has run out */
};

/* `parts` needs as many bytes as `sent`, and gets its topic filter. NULL: there is no valid filter. */
static struct sf_filter *compile(struct sf_schema *schema, const char *sent, char *parts) {
    struct sf_subscription split;
    struct sf_filter *filter = NULL;
    const bool is_valid =
        sf_subscription_read(sent, strlen(sent), parts, &split, NULL) == SF_OK && split.expression_bytes > 0 &&
        sf_compile_delivery(schema, NULL, parts + split.expression_offset, split.expression_bytes, &filter, NULL) ==
            SF_OK;
    return is_valid ? filter : NULL;
}

static struct remote remote_of(const struct bridge_line *line) {
    const size_t bytes = line->remote_prefix.bytes + line->topic.bytes;
    struct remote remote = {malloc(bytes + 1), malloc(bytes + 1), sf_schema_new()};
    if (remote.sent == NULL || remote.topic_filter == NULL || remote.schema == NULL) {
        return remote;
    }
    snprintf(remote.sent, bytes + 1, "%.*s%.*s", (int)line->remote_prefix.bytes, line->remote_prefix.data,
             (int)line->topic.bytes, line->topic.data);
    if (sf_subscription_prefix(remote.sent, bytes, NULL) == 0) {
        remote.filter = compile(remote.schema, remote.sent, remote.topic_filter);
    }
    return remote;
}

static void remote_deinit(struct remote *remote) {
    sf_filter_unref(remote->filter);
    sf_schema_free(remote->schema);
    free(remote->topic_filter);
    free(remote->sent);
}

bool bridge_line_loses_prefixes(const struct bridge_line *line) {
    if (!line->fetches || sf_text_equal(line->local_prefix, line->remote_prefix)) {
        return false;
    }
    struct remote remote = remote_of(line);
    const bool has_filter = remote.filter != NULL; /* a real topic can have a '?' too, as ask/why? has */
    remote_deinit(&remote);
    return has_filter;
}

/* ---- the correction ---- */

/* Write "?<filter>/", with `space` for each space: a prefix cannot be quoted. false: it is too long. */
static bool write_prefix(const char *sent, const char *space, char out[BRIDGE_LINE_BYTES]) {
    size_t n = 0;
    for (const char *c = strchr(sent, '?'); *c != '\0' && n < BRIDGE_LINE_BYTES; c++) {
        const char *text = *c == '/' ? "%2F" : *c == ' ' ? space : (char[]){*c, '\0'};
        n += (size_t)snprintf(out + n, BRIDGE_LINE_BYTES - n, "%s", text);
    }
    return n < BRIDGE_LINE_BYTES - 1 && snprintf(out + n, BRIDGE_LINE_BYTES - n, "/") > 0;
}

static bool means_the_same(const struct remote *remote, const char *prefix) {
    char sent[2 * BRIDGE_LINE_BYTES], parts[sizeof sent];
    if (snprintf(sent, sizeof sent, "%s%s", prefix, remote->topic_filter) >= (int)sizeof sent) {
        return false;
    }
    struct sf_filter *filter = compile(remote->schema, sent, parts);
    const bool is_same = filter == remote->filter;
    sf_filter_unref(filter);
    return is_same;
}

/* A space can be needless, or be in a value of the key-value dialect. In SQL, an empty comment separates words. */
static bool find_prefix(const struct remote *remote, char out[BRIDGE_LINE_BYTES]) {
    static const char *const spaces[] = {"", "%20", "%2F**%2F"};
    for (size_t i = 0; i < sizeof spaces / sizeof spaces[0]; i++) {
        if (write_prefix(remote->sent, spaces[i], out) && means_the_same(remote, out)) {
            return true;
        }
    }
    return false;
}

/* What stands around a topic or a local prefix. */
static const char *quote_for(struct sf_text text) {
    return text.bytes == 0 || sf_text_has(text, ' ') ? "\"" : "";
}

static bool write_line(const struct bridge_line *line, const struct remote *remote, char out[BRIDGE_LINE_BYTES]) {
    const struct sf_text stripped = sf_text_before(line->remote_prefix, '?');
    char prefix[BRIDGE_LINE_BYTES];
    if (strncmp(remote->topic_filter, stripped.data, stripped.bytes) != 0 || !find_prefix(remote, prefix)) {
        return false;
    }
    const char *topic = remote->topic_filter + stripped.bytes;
    const char *quote = quote_for(sf_text_of(topic)), *local_quote = quote_for(line->local_prefix);
    return snprintf(out, BRIDGE_LINE_BYTES, "topic %s%s%s in %d %s%.*s%s %s%.*s", quote, topic, quote, line->qos,
                    local_quote, (int)line->local_prefix.bytes, line->local_prefix.data, local_quote, prefix,
                    (int)stripped.bytes, stripped.data) < BRIDGE_LINE_BYTES;
}

bool bridge_line_correct(const struct bridge_line *line, char out[BRIDGE_LINE_BYTES]) {
    struct remote remote = remote_of(line);
    /* The prefix of a shared subscription would have to follow its group. */
    const bool is_written = remote.filter != NULL && !sf_text_starts_with(sf_text_of(remote.sent), "$share/") &&
                            write_line(line, &remote, out);
    remote_deinit(&remote);
    return is_written;
}
