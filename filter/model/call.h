/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Functions around one field make a *call*: FLOOR(AGE(.t)) is the field .t and the *stages* AGE and FLOOR. A call is a
 * field itself, with one slot. So it is calculated once for all filters, guards can use it, and rules and alarms see
 * the one field that it reads. A function of arithmetic is a node of the tree instead (SF_NODE_FUNCTION).
 *
 * The stages that give a text come first. One stage may then read that text as a number, and all later ones take
 * numbers. */
#ifndef SUBFILTER_MODEL_CALL_H
#define SUBFILTER_MODEL_CALL_H

#include "filter/model/function.h"

enum { SF_MAX_CALL_DEPTH = 8 };

struct sf_zone;

struct sf_stage {
    const struct sf_function *function;
    /* The literals after the first argument: for SPLIT_PART, the separator and the number of the part. */
    struct sf_text string;
    int64_t integer;
    const struct sf_zone *zone; /* of AT TIME ZONE, or NULL. `string` is its name */
};

struct sf_call {
    const struct sf_stage *stages; /* the innermost first */
    uint32_t n_stages;
    uint32_t argument; /* the slot of the field; only in the copy that struct sf_fields keeps */
    /* The function that makes a number of the text. If there is none, the last one. */
    const struct sf_function *reader;
    enum sf_letters letters; /* of the LOWER or UPPER among the stages; 0: there is none */
    bool takes_part;         /* a stage has part_of */
};

/* The call that key-value applies to $payload. If the payload is one JSON number or string, it gives that value, as
 * a path would. It gives any other payload unchanged. No filter can spell its name. */
#define SF_BARE_VALUE "$payload as a value"
extern const struct sf_call sf_bare_value;

/* A copy with its stages and their strings, for free(). NULL: out of memory. */
struct sf_call *sf_call_copy(const struct sf_call *call);

/* The result of the stages from `reader` on, which reads `text` and gives a number. It has the kind SF_NUMBER_NONE if
 * there is none. Only `reads_clock` needs the last two arguments: with `is_fresh`, each age is 0. */
struct sf_number sf_call_number(const struct sf_call *call, const struct sf_stage *reader,
                                struct sf_text text, int64_t now_us, bool is_fresh);

#endif
