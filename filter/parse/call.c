/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/parse/call.h"

#include <inttypes.h>

#include "filter/base/error.h"
#include "filter/base/split.h"
#include "filter/base/tzdata.h"
#include "filter/parse/canonical.h"

/* Why a function does not take an operand. NULL: it does. */
static const char *find_fault(const struct sf_function *function, const struct sf_node *operand) {
    const enum sf_kind kind = sf_node_kind(operand);
    const struct sf_call *inner = operand->field.call;
    if (function->of_number != NULL) {
        return kind == SF_KIND_NAME || kind == SF_KIND_NUMBER ? NULL : "takes a name or a number";
    }
    if (kind != SF_KIND_NAME) {
        return "takes a name, or a function that gives a text";
    }
    if (function->letters != 0 && inner != NULL && inner->letters != 0) {
        return "cannot be around another LOWER or UPPER; keep one of them";
    }
    return NULL;
}

/* The canonical text of a call, which is the name of its field. */
static struct sf_text name_of(struct sf_parse *parse, const struct sf_field *inner,
                              const struct sf_stage *stage) {
    struct sf_buffer name = {.arena = parse->arena};
    sf_buffer_add_string(&name, stage->function->word);
    sf_buffer_add_char(&name, '(');
    if (stage->function->unit != NULL) {
        sf_buffer_print(&name, "%s FROM ", stage->function->unit);
    }
    sf_canonical_write_field(&name, inner);
    if (stage->zone != NULL) {
        sf_buffer_add_string(&name, " AT TIME ZONE ");
        sf_buffer_add_quoted(&name, stage->string, '\'');
    }
    if (stage->function->part_of != NULL) {
        sf_buffer_add_string(&name, ", ");
        sf_buffer_add_quoted(&name, stage->string, '\'');
        sf_buffer_print(&name, ", %" PRId64, stage->integer);
    }
    sf_buffer_add_char(&name, ')');
    if (name.failed) {
        sf_parse_no_memory(parse);
    }
    return sf_buffer_text(&name);
}

/* `inner` is NULL for a field without functions. NULL: out of memory. */
static const struct sf_call *add_stage(struct sf_parse *parse, const struct sf_call *inner,
                                       const struct sf_stage *stage) {
    const struct sf_function *function = stage->function;
    const struct sf_call old = inner != NULL ? *inner : (struct sf_call){.reader = function};
    struct sf_call *call = sf_parse_alloc(parse, sizeof *call + (old.n_stages + 1) * sizeof *stage);
    if (call == NULL) {
        return NULL;
    }
    struct sf_stage *stages = (void *)(call + 1);
    sf_copy(stages, old.stages, old.n_stages * sizeof *stage);
    stages[old.n_stages] = *stage;
    *call = (struct sf_call){stages, old.n_stages + 1,
                             .reader = sf_function_gives_number(old.reader) ? old.reader : function,
                             .letters = old.letters | function->letters,
                             .takes_part = old.takes_part || function->part_of != NULL};
    return call;
}

static const char *why_no_zone(enum sf_tzdata_outcome outcome, struct sf_text name) {
    if (outcome == SF_TZDATA_UNREADABLE) {
        return "has a file that cannot be read; check the package tzdata";
    }
    return sf_text_has(name, '%')
               ? "is unknown; SQL decodes %2F only in a prefix or share name, so write /"
               : "is unknown; write 'UTC' or a name from the package tzdata in its exact "
                 "letter case, such as 'Europe/Berlin'";
}

bool sf_set_zone(struct sf_parse *parse, const struct sf_node *name, struct sf_stage *stage) {
    stage->string = name->text;
    const enum sf_tzdata_outcome outcome = sf_tzdata_find(name->text, &stage->zone);
    if (outcome == SF_TZDATA_NO_MEMORY) {
        sf_parse_no_memory(parse);
    } else if (outcome != SF_TZDATA_FOUND) {
        sf_parse_refuse(parse, SF_E_NAME, name->start, name->bytes, "the time zone '%s' %s",
                        sf_quote(name->text).text, why_no_zone(outcome, name->text));
    }
    return outcome == SF_TZDATA_FOUND;
}

struct sf_node *sf_refuse_call_depth(struct sf_parse *parse, const struct sf_node *node) {
    return sf_parse_refuse(
        parse, SF_E_LIMIT, node->start, node->bytes,
        "functions can be nested at most %d deep, and a comparison with a time adds EPOCH",
        SF_MAX_CALL_DEPTH);
}

static struct sf_node *apply_to_field(struct sf_parse *parse, struct sf_node *node,
                                      const struct sf_stage *stage) {
    const struct sf_call *inner = node->field.call;
    if (inner != NULL && inner->n_stages == SF_MAX_CALL_DEPTH) {
        return sf_refuse_call_depth(parse, node);
    }
    /* Each stage that reads a text is a search. sf_check counts the first one. */
    if (inner != NULL && sf_node_kind(node) == SF_KIND_NAME &&
        !sf_parse_count_search(parse, node->start, node->bytes)) {
        return NULL;
    }
    if (stage->function->part_of != NULL && stage->string.bytes > SF_SHORT_SEPARATOR &&
        !sf_parse_count_search(parse, node->start, node->bytes)) {
        return NULL;
    }
    if (inner == NULL) {
        struct sf_node *argument = sf_parse_node(parse, SF_NODE_FIELD, node->start, node->bytes);
        if (argument == NULL) {
            return NULL;
        }
        argument->field = node->field;
        node->first = sf_node_has_elements(argument) ? argument : NULL;
        node->field.argument = &argument->field;
    }
    node->field = (struct sf_field){.source = SF_SOURCE_FUNCTION,
                                    .name = name_of(parse, &node->field, stage),
                                    .argument = node->field.argument,
                                    .call = add_stage(parse, inner, stage)};
    parse->reads_clock |= stage->function->reads_clock;
    return parse->status == SF_OK ? node : NULL;
}

struct sf_node *sf_apply_function(struct sf_parse *parse, struct sf_node *operand,
                                  const struct sf_stage *stage) {
    const char *fault = find_fault(stage->function, operand);
    if (fault != NULL) {
        return sf_parse_refuse(parse, SF_E_KIND, operand->start, operand->bytes, "%s %s",
                               stage->function->word, fault);
    }
    if (sf_node_kind(operand) == SF_KIND_NAME || operand->field.call != NULL) {
        return apply_to_field(parse, operand, stage);
    }
    struct sf_node *node = sf_parse_node(parse, SF_NODE_FUNCTION, operand->start, operand->bytes);
    if (node == NULL || !sf_parse_count(parse, operand->start, operand->bytes, "operators")) {
        return NULL;
    }
    node->function = stage->function;
    node->first = operand;
    return node;
}
