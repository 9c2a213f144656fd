/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How the filter languages of other brokers and clouds spell what this one can do. They are refused here, and the error
 * says what to write instead. */
#ifndef SUBFILTER_FOREIGN_H
#define SUBFILTER_FOREIGN_H

#include "filter/base/text.h"

/* For a function or operator such as IS_DEFINED or hasPrefix: the end of an error text, from its semicolon on. Letter
 * case and underscores do not count. NULL: the word is not known. */
const char *sf_foreign_advice(struct sf_text word);

/* Whether a name is the present time in other languages. */
bool sf_foreign_is_clock(struct sf_text word);

/* Whether a name is $username or $clientid without its $. */
bool sf_foreign_is_client(struct sf_text name);

/* The name of the function that `text` begins to call. Empty: there is none, as in temp(C). */
struct sf_text sf_foreign_function(struct sf_text text);

#define SF_NO_CLOCK                                                                                \
    "; filters do not know the time. A publisher's Message Expiry Interval drops old messages, "   \
    "and silent:15m reports a quiet topic"
#define SF_NO_MEAN                                                                                 \
    "filters cannot calculate over several messages, so the publisher or a consumer must; "        \
    "every:1m delivers the newest of each minute"

#endif
