/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The marked examples of the manual, as tests/README.md describes them. A case may change the texts that it gets. They
 * are valid until the case ends. */
#ifndef TEST_MANUAL_H
#define TEST_MANUAL_H

#include <stddef.h>

struct manual_block {
    struct manual_block *next;
    char *page;
    size_t line; /* of the marker */
    char *fence; /* what follows the opening ```. NULL: the block has no fences */
    char *text;  /* without fences and indentation */
};

/* All blocks with this name, in the order of their page. The case fails if there is none. */
struct manual_block *manual_examples(const char *name);

/* The text of the only block with this name. */
char *manual_example(const char *name);

/* The recommended configuration of docs/how-to/alarms.md, for a test that has its own plugin settings, listeners,
 * logins and folder. */
char *manual_recommended_lines(void);

/* Cut the next text between backquotes out of `*text`, and move `*text` past it. NULL: there is none. */
char *manual_code_span(char **text);

#endif
