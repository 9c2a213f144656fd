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

/* What a name with a $ means, such as $contentType or $body.temperature: a system attribute or a path. Without data: it
 * is not known. */
struct sf_text sf_foreign_field(struct sf_text name);

#endif
