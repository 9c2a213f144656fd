/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sys_clients: the topics below $SYS/broker/subscription-filter/clients/<client identifier>/ (docs/reference/monitoring.md). The
 * watchdogs are read anew each time, so their list cannot drift from what is armed.
 */
#ifndef PLUGIN_SYS_CLIENTS_H
#define PLUGIN_SYS_CLIENTS_H

struct named_client;
struct subscriptions;

/* Publish what has changed for each client of the list. */
void sys_clients_publish(struct named_client *list, const struct subscriptions *subscriptions);

#endif
