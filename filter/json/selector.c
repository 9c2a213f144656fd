/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/json/selector.h"

#include "filter/base/number.h"
#include "filter/json/json_walk.h"

struct search {
    const struct sf_json *json;
    const struct sf_step *selector;
    struct sf_number number; /* the selector's value, if that is a number */
    struct sf_selection selection;
};

/* Equal as in kv: the same string, or a number of JSON with the same value. */
static bool is_equal(const struct search *search, const char *start, const char *end) {
    const struct sf_text text = sf_json_value_text(search->json, start, end);
    if (search->number.kind != SF_NUMBER_NONE && sf_json_is_number(start)) {
        const struct sf_number number = sf_number_parse(text);
        return number.kind != SF_NUMBER_NONE &&
               sf_number_compare(number, search->number) == SF_EQUAL;
    }
    return *start != 'n' && sf_equals_doubled(text, search->selector->value, '\'');
}

/* Choose the object at `at` if it fits. Returns its end. */
static const char *try_object(struct search *search, const char *at) {
    struct sf_json_cursor member = sf_json_enter(at);
    size_t n_keys = 0;
    bool fits = false;
    while (sf_json_next(search->json, &member)) {
        const char *end = sf_json_skip_value(member.at);
        if (sf_step_has_name(search->selector, member.name)) {
            fits = is_equal(search, member.at, end);
            n_keys++;
        }
        member.at = end;
    }
    search->selection.is_repeated |= n_keys > 1 || (fits && search->selection.element != NULL);
    if (fits) {
        search->selection.element = at;
    }
    return member.at;
}

struct sf_selection sf_select(const struct sf_json *json, const char *at,
                              const struct sf_step *selector) {
    if (!sf_json_is_container(at)) {
        return (struct sf_selection){.end = sf_json_skip_value(at)};
    }
    struct search search = {
        .json = json, .selector = selector, .number = sf_number_parse(selector->value)};
    struct sf_json_cursor item = sf_json_enter(at);
    struct sf_text chosen_name = {0};
    while (sf_json_next(json, &item)) {
        const char *start = item.at;
        item.at = *start == '{' ? try_object(&search, start) : sf_json_skip_value(start);
        if (search.selection.element == start) {
            chosen_name = item.name;
        } else if (chosen_name.data != NULL && sf_text_equal(item.name, chosen_name)) {
            /* Most JSON readers would replace the chosen member by this later one of the same name. */
            search.selection.is_repeated = true;
        }
    }
    search.selection.end = item.at;
    return search.selection;
}
