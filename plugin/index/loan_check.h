/* SPDX-License-Identifier: BSD-3-Clause
 *
 * loan_check: the part of the self-check that only the index needs. It tests how the broker treats share groups that come
 * and go during a delivery (docs/internals/broker.md, F117 and F118).
 *
 *     a kick                the will of a hidden session is published, on a topic to which that session subscribes
 *     READ for it           this session and a second one each join a new share group
 *     READ for each group   do both come, in that order? At the second, the first group is removed
 *
 * Share groups get no topics that begin with $, so a bridge for # would forward the test message. The check therefore runs
 * in a child process. That also protects the broker if it crashes on the removed group.
 */
#ifndef PLUGIN_LOAN_CHECK_H
#define PLUGIN_LOAN_CHECK_H

#include "plugin/broker/broker.h"

#include <stdbool.h>

/* Call this only while the plugin is being loaded, before it registers its events. false: the check has failed, or could
 * not run. */
bool loan_check_passes(mosquitto_plugin_id_t *id) __attribute__((warn_unused_result));

#endif
