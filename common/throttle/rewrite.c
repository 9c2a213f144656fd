/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/rewrite.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- numbers ----------------------------------------------------------------------------------------------------- */

enum { MORE_DECIMALS = 2 };

uint8_t rewrite_count_decimals(struct sf_text number) {
    size_t decimals = 0;
    bool is_after_point = false;
    for (size_t i = 0; i < number.bytes; i++) {
        const char c = number.data[i];
        if (sf_is_digit(c)) {
            decimals += is_after_point;
        } else if (c == '.') {
            is_after_point = true;
        } else if (c == 'e' || c == 'E') {
            return REWRITE_ANY_DECIMALS;
        }
    }
    return decimals < REWRITE_ANY_DECIMALS ? (uint8_t)decimals : REWRITE_ANY_DECIMALS;
}

/* The number digits / scale. */
struct fixed {
    uint64_t digits;
    uint64_t scale; /* 10 to the power of `decimals` */
    unsigned decimals;
};

/* Round a magnitude below 1e18 to `decimals`, or to as many as a double has exactly. */
static struct fixed round_to(double magnitude, unsigned decimals) {
    struct fixed fixed = {.scale = 1};
    while (fixed.decimals < decimals && magnitude * (double)fixed.scale < 1e14) {
        fixed.scale *= 10;
        fixed.decimals++;
    }
    const double scaled = magnitude * (double)fixed.scale;
    fixed.digits = (uint64_t)scaled;
    fixed.digits += scaled - (double)fixed.digits >= 0.5;
    return fixed;
}

static size_t write_fixed(struct fixed fixed, bool is_negative, bool keeps_point,
                          char out[SF_NUMBER_TEXT_BYTES]) {
    while (fixed.decimals > 0 && fixed.digits % 10 == 0) {
        fixed = (struct fixed){fixed.digits / 10, fixed.scale / 10, fixed.decimals - 1};
    }
    const char *sign = is_negative && fixed.digits > 0 ? "-" : "";
    if (fixed.decimals == 0) {
        return (size_t)snprintf(out, SF_NUMBER_TEXT_BYTES, "%s%" PRIu64 "%s", sign, fixed.digits,
                                keeps_point ? ".0" : "");
    }
    return (size_t)snprintf(out, SF_NUMBER_TEXT_BYTES, "%s%" PRIu64 ".%0*" PRIu64, sign,
                            fixed.digits / fixed.scale, (int)fixed.decimals,
                            fixed.digits % fixed.scale);
}

double rewrite_set_number(struct rewrite_edit *edit, double number, unsigned decimals,
                          bool keeps_point) {
    const double magnitude = fabs(number);
    const bool may_round = decimals < REWRITE_ANY_DECIMALS;
    if (magnitude < 1e18) {
        const struct fixed fixed =
            round_to(magnitude, may_round ? decimals + MORE_DECIMALS : REWRITE_ANY_DECIMALS);
        const double rounded = (double)fixed.digits / (double)fixed.scale;
        if (rounded == magnitude || (may_round && fixed.decimals >= decimals)) {
            edit->text_bytes = write_fixed(fixed, number < 0, keeps_point, edit->text);
            return number < 0 ? -rounded : rounded;
        }
    }
    edit->text_bytes = sf_number_write(sf_number_real(number), edit->text);
    return number;
}

/* ---- payloads ---------------------------------------------------------------------------------------------------- */

/* Edits of the same place keep their order, which qsort does not promise. */
static void sort_edits(struct rewrite_edit *edits, size_t n) {
    for (size_t i = 1; i < n; i++) {
        const struct rewrite_edit edit = edits[i];
        size_t k = i;
        for (; k > 0 && edits[k - 1].at > edit.at; k--) {
            edits[k] = edits[k - 1];
        }
        edits[k] = edit;
    }
}

size_t rewrite_plan(size_t payload_bytes, struct rewrite_edit *edits, size_t *n) {
    size_t n_kept = 0, end = 0, length = payload_bytes;
    sort_edits(edits, *n);
    for (size_t i = 0; i < *n; i++) {
        const struct rewrite_edit edit = edits[i];
        if (edit.at >= end && edit.at <= payload_bytes && edit.bytes <= payload_bytes - edit.at &&
            edit.text_bytes <= sizeof edit.text) {
            edits[n_kept++] = edit;
            end = edit.at + edit.bytes;
            length = length - edit.bytes + edit.text_bytes;
        }
    }
    *n = n_kept;
    return length;
}

/* Copy the bytes of `text` between two offsets. Returns the end of the copy. */
static char *append(char *out, const char *text, size_t from, size_t to) {
    if (from < to) {
        memcpy(out, text + from, to - from);
    }
    return out + (to - from);
}

void rewrite_apply(struct sf_text payload, const struct rewrite_edit *edits, size_t n, char *out) {
    size_t from = 0;
    for (size_t i = 0; i < n; i++) {
        out = append(out, payload.data, from, edits[i].at);
        out = append(out, edits[i].text, 0, edits[i].text_bytes);
        from = edits[i].at + edits[i].bytes;
    }
    (void)append(out, payload.data, from, payload.bytes);
}
