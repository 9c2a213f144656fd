/* SPDX-License-Identifier: BSD-3-Clause
 *
 * status: everything that the control API and the $SYS topics read.
 */
#ifndef PLUGIN_STATUS_H
#define PLUGIN_STATUS_H

#include "config/settings.h"
#include "plugin/access/permissions.h"
#include "plugin/admin/reload.h"
#include "plugin/deliver/delivery.h"
#include "plugin/report/note_queue.h"
#include "plugin/report/refusals.h"
#include "plugin/store/store.h"
#include "plugin/subscribe/defaults.h"

struct status {
    const struct settings *settings;
    const struct store *store;
    const struct delivery_counts *counts;
    const struct throttle_counts *throttle_counts; /* of options before an expression */
    const struct refusals *refusals;
    const struct note_queue *notes;
    const struct permissions *permissions;
    const struct defaults *defaults;
    const struct sf_schema *schema;
    const char *self_check_failure; /* NULL: none */
    const struct reload *reload;
};

#endif
