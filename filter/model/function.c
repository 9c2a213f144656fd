/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/model/function.h"

#include <stdio.h>

#include "filter/base/utf8.h"
#include "filter/model/operator.h"

static struct sf_number length_of(struct sf_text text) {
    return sf_number_integer((int64_t)sf_utf8_count(text));
}

static const struct sf_function functions[] = {
    {"LOWER", .letters = SF_VALUE_LOWER},
    {"UPPER", .letters = SF_VALUE_UPPER},
    {"LENGTH", .number_of = length_of},
};
enum { N_FUNCTIONS = sizeof functions / sizeof functions[0] };

const struct sf_function *sf_function_find(struct sf_text name) {
    const char *end = name.bytes == 0 ? NULL : memchr(name.data, '(', name.bytes);
    struct sf_text word = {name.data, end == NULL ? name.bytes : (size_t)(end - name.data)};
    for (size_t i = 0; i < N_FUNCTIONS; i++) {
        if (sf_text_is_word(word, functions[i].word)) {
            return &functions[i];
        }
    }
    return NULL;
}

/* The word at `index` among the functions, and then the operators that look like one. NULL: there are no more. */
static const char *word_at(size_t index) {
    if (index < N_FUNCTIONS) {
        return functions[index].word;
    }
    index -= N_FUNCTIONS;
    for (size_t i = 0; i < sf_n_operators; i++) {
        if (sf_operator_is_call(&sf_operators[i]) && index-- == 0) {
            return sf_operators[i].word;
        }
    }
    return NULL;
}

struct sf_function_names sf_function_names(void) {
    struct sf_function_names names = {""};
    for (size_t i = 0; word_at(i) != NULL; i++) {
        const char *joint = word_at(i + 1) == NULL ? " and " : ", ";
        const size_t used = strlen(names.text);
        snprintf(names.text + used, sizeof names.text - used, "%s%s", i == 0 ? "" : joint,
                 word_at(i));
    }
    return names;
}
