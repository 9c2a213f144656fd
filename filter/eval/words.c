/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/words.h"

#include "filter/eval/comparison.h"
#include "filter/json/json_scan.h"

bool sf_text_is_no_reading(struct sf_text text) {
    return sf_json_is_not_finite(text) || sf_text_is_word(text, "unavailable") ||
           sf_text_is_word(text, "unknown");
}

bool sf_payload_is_no_reading(struct sf_text payload) {
    return sf_text_is_no_reading(sf_text_trim(sf_json_strip(payload)));
}

unsigned sf_find_word(struct sf_text text) {
    if (sf_text_is_word(text, "offline")) {
        return FOUND_OFFLINE;
    }
    if (sf_text_is_word(text, "unavailable")) {
        return FOUND_UNAVAILABLE;
    }
    if (sf_text_is_word(text, "unknown")) {
        return FOUND_UNKNOWN;
    }
    if (sf_text_is_word(text, "null")) {
        return FOUND_NULL_TEXT;
    }
    return sf_json_is_not_finite(text) ? FOUND_NOT_FINITE : 0;
}
