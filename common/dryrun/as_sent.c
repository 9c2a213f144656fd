/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/as_sent.h"

#include "filter/base/error.h"
#include "filter/base/subscription.h"
#include "filter/base/utf8.h"

#include <string.h>

/* Limits of clients and brokers for any subscription string. */
enum { MAX_SLASHES = 200, MAX_BYTES = 65535 };

/* Why MQTT does not allow a character in strings; NULL: it does. */
static const char *fault_of_character(uint32_t code) {
    if (code > SF_UTF8_LAST) {
        return "bytes that are not UTF-8 end the connection";
    }
    if (code < 0x20 || (code >= 0x7F && code < 0xA0)) {
        return "a control character here ends the connection";
    }
    if ((code >= 0xFDD0 && code <= 0xFDEF) || (code & 0xFFFE) == 0xFFFE) {
        return "a code point that is not a character ends the connection";
    }
    return NULL;
}

/* Whether the wildcard at text[i] can be escaped: in an expression, and in the level before its '?'. An expression
 * before the topic filter ends at the next slash. */
static bool can_be_escaped(const char *text, size_t bytes, size_t i) {
    const char *mark = memchr(text, '?', bytes);
    if (mark == NULL) {
        return false;
    }
    size_t n_marked = (size_t)(mark - text);
    if (sf_subscription_has_filter_first((struct sf_text){text, bytes})) {
        return i > n_marked && memchr(mark, '/', i - n_marked) == NULL;
    }
    return i > n_marked || (i + 1 == n_marked && (i == 0 || text[i - 1] == '/'));
}

/* Why clients and brokers do not accept the wildcard at text[i], which is in the wrong place. */
static const char *fault_of_wildcard(const char *text, size_t bytes, size_t i) {
    bool can_be = can_be_escaped(text, bytes, i);
    if (text[i] == '+') {
        return can_be ? "a + that is not a whole level ends the connection; write %2B"
                      : "a + that is not a whole level ends the connection";
    }
    return can_be ? "a # that is not the last level ends the connection; write %23"
                  : "a # that is not the last level ends the connection";
}

enum sf_status as_sent_check(const char *text, size_t bytes, struct sf_error *error) {
    size_t wrong_wildcard = sf_topic_wrong_wildcard((struct sf_text){text, bytes}, false);
    size_t n_slashes = 0;
    size_t length = 0;
    if (bytes == 0) {
        return sf_error_set(error, SF_E_TOPIC, 0, 0, "a topic filter has at least one character");
    }
    for (size_t i = 0; i < bytes; i += length) {
        uint32_t code = 0;
        length = sf_utf8_next(text + i, bytes - i, &code);
        const char *fault = fault_of_character(code);
        if (i == wrong_wildcard) {
            fault = fault_of_wildcard(text, bytes, i);
        }
        n_slashes += code == '/' ? 1 : 0;
        if (!fault && n_slashes > MAX_SLASHES) {
            fault = "more than 200 slashes end the connection, even in the expression";
        }
        if (fault) {
            return sf_error_set(error, SF_E_TOPIC, i, length, "%s", fault);
        }
    }
    return bytes <= MAX_BYTES ? SF_OK
                              : sf_error_set(error, SF_E_TOPIC, MAX_BYTES, bytes - MAX_BYTES,
                                             "more than 65535 bytes cannot be sent as a subscription");
}
