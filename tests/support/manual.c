/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See manual.h. */
#include "tests/support/manual.h"
#include "tests/support/runner.h"
#include "tests/support/test_paths.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct page {
    const char *path;
    FILE *file;
    size_t number; /* of `line` */
    char line[4096];
};

static bool next_line(struct page *page) {
    page->number++;
    return fgets(page->line, sizeof page->line, page->file) != NULL;
}

/* What follows the indentation and `start` in the line. NULL: the line begins differently. */
static const char *after(const struct page *page, const char *start) {
    const char *text = page->line + strspn(page->line, " ");
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : NULL;
}

static bool is_marker(const struct page *page, const char *name) {
    const char *names = strstr(page->line, "<!-- test:");
    if (names == NULL) {
        return false;
    }
    char word[100];
    snprintf(word, sizeof word, " %s ", name);
    return strstr(names, word) != NULL;
}

static struct manual_block *read_block(struct page *page) {
    struct manual_block *block = malloc(sizeof *block);
    REQUIRE(block != NULL, "out of memory");
    *block = (struct manual_block){.page = strdup(page->path), .line = page->number};
    size_t bytes;
    FILE *text = open_memstream(&block->text, &bytes);
    REQUIRE(text != NULL && next_line(page), "%s:%zu: no block", block->page, block->line);
    size_t indentation = strspn(page->line, " ");
    const char *fence = after(page, "```");
    if (fence != NULL) {
        block->fence = strndup(fence, strcspn(fence, "\n"));
    } else {
        fputs(page->line + indentation, text);
    }
    const char *end = fence != NULL ? "```" : "\n";
    while (next_line(page) && after(page, end) == NULL) {
        bool is_indented = strspn(page->line, " ") >= indentation;
        fputs(page->line + (is_indented ? indentation : 0), text);
    }
    fclose(text);
    return block;
}

static void free_blocks(void *first) {
    for (struct manual_block *block = first, *next; block != NULL; block = next) {
        next = block->next;
        free(block->page);
        free(block->fence);
        free(block->text);
        free(block);
    }
}

static void find_pages(glob_t *paths) {
    static const char *const patterns[] = {
        TEST_SOURCE_DIR "/README.md",   TEST_SOURCE_DIR "/docs/README.md",
        TEST_SOURCE_DIR "/docs/*/*.md", TEST_SOURCE_DIR "/docs/man/*.scd",
        TEST_SOURCE_DIR "/addon/*.md",  TEST_SOURCE_DIR "/examples/*/README.md",
    };
    for (size_t i = 0; i < N_ROWS(patterns); i++) {
        REQUIRE(glob(patterns[i], i == 0 ? 0 : GLOB_APPEND, NULL, paths) == 0, "%s", patterns[i]);
    }
}

struct manual_block *manual_examples(const char *name) {
    struct manual_block *first = NULL, **end = &first;
    glob_t paths;
    find_pages(&paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        struct page page = {.path = paths.gl_pathv[i], .file = fopen(paths.gl_pathv[i], "re")};
        REQUIRE(page.file != NULL, "%s", page.path);
        while (next_line(&page)) {
            if (is_marker(&page, name)) {
                *end = read_block(&page);
                end = &(*end)->next;
            }
        }
        fclose(page.file);
    }
    globfree(&paths);
    REQUIRE(first != NULL, "the manual has no <!-- test: %s -->", name);
    test_defer(free_blocks, first);
    return first;
}

char *manual_example(const char *name) {
    struct manual_block *block = manual_examples(name);
    REQUIRE(block->next == NULL, "the manual has several examples named %s", name);
    return block->text;
}

static void print_broker_lines(FILE *out, char *block) {
    char *rest;
    for (char *line = strtok_r(block, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        if (!strstr(line, "plugin") && !strstr(line, "listener") &&
            !strstr(line, "allow_anonymous") && !strchr(line, '/')) {
            fprintf(out, "%s\n", line);
        }
    }
}

char *manual_recommended_lines(void) {
    char *lines;
    size_t bytes;
    FILE *out = open_memstream(&lines, &bytes);
    REQUIRE(out != NULL, "out of memory");
    print_broker_lines(out, manual_example("operations-configuration"));
    print_broker_lines(out, manual_example("operations-addition"));
    fclose(out);
    test_defer(free, lines);
    return lines;
}

char *manual_code_span(char **text) {
    char *start = strchr(*text, '`');
    char *end = start ? strchr(start + 1, '`') : NULL;
    if (!end) {
        return NULL;
    }
    *end = '\0';
    *text = end + 1;
    return start + 1;
}
