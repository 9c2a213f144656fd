/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/model/function.h"

#include "filter/base/utf8.h"

static struct sf_number length_of(struct sf_text text) {
    return sf_number_integer((int64_t)sf_utf8_count(text));
}

static const struct sf_function functions[] = {
    {"LOWER", .letters = SF_VALUE_LOWER},
    {"UPPER", .letters = SF_VALUE_UPPER},
    {"LENGTH", .number_of = length_of},
};

const struct sf_function *sf_function_find(struct sf_text name) {
    const char *end = name.bytes == 0 ? NULL : memchr(name.data, '(', name.bytes);
    struct sf_text word = {name.data, end == NULL ? name.bytes : (size_t)(end - name.data)};
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        if (sf_text_is_word(word, functions[i].word)) {
            return &functions[i];
        }
    }
    return NULL;
}
