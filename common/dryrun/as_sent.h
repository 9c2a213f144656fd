/* SPDX-License-Identifier: BSD-3-Clause
 *
 * as_sent: what clients and brokers check in a subscription string before the plugin sees it.
 */
#ifndef DRYRUN_AS_SENT_H
#define DRYRUN_AS_SENT_H

#include "filter/subfilter.h"

/* Check the characters, wildcards and length of the whole string. SF_OK; SF_E_TOPIC: `error` says why it cannot be sent. */
enum sf_status as_sent_check(const char *text, size_t bytes, struct sf_error *error);

#endif
