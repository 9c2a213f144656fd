/* SPDX-License-Identifier: BSD-3-Clause
 *
 * charge: counts the memory of an object against the limits. Read outbox.h first.
 *
 * An object's size changes with its message, and its payer with an edit or a share group's first member. If each such
 * change adjusted the counters by hand, one mistake would leave a client with too little room for good. So an object has
 * a *charge*, which remembers what it has added to which *account*, and takes back exactly that.
 *
 * A watchdog would grow by a charge for its message and another for its deferral. So these two remember only their bytes
 * and find their budget otherwise: see deferred_message.c, and set_charge in common/throttle/records.c.
 */
#ifndef PLUGIN_CHARGE_H
#define PLUGIN_CHARGE_H

#include <stddef.h>
#include <stdint.h>

/* The sum of some charges. It keeps two larger sums up to date; either pointer can be NULL. Zeroed, it is empty. */
struct account {
    size_t bytes;
    size_t *of_client; /* gets all bytes */
    size_t *of_all;    /* gets all but the shared bytes */
};

/* Zeroed, it charges nothing. */
struct charge {
    struct account *account;
    uint32_t own_bytes;
    /* Of a message that subscribers share. Each client pays for it in full, but the message counts itself only once
     * against the limit of all clients (deferred_message.h). */
    uint32_t shared_bytes;
};

/* Take back what the charge has added. Call this before its object is freed. */
static inline void charge_refund(struct charge *charge) {
    struct account *account = charge->account;
    if (account == NULL) {
        return;
    }
    const size_t bytes = (size_t)charge->own_bytes + charge->shared_bytes;
    account->bytes -= bytes;
    if (account->of_client != NULL) {
        *account->of_client -= bytes;
    }
    if (account->of_all != NULL) {
        *account->of_all -= charge->own_bytes;
    }
    charge->account = NULL;
}

/* Replace the charge by another, even beyond a limit. `account` must outlive it. */
static inline void charge_set(struct charge *charge, struct account *account, size_t own_bytes, size_t shared_bytes) {
    charge_refund(charge);
    charge->account = account;
    charge->own_bytes = own_bytes < UINT32_MAX ? (uint32_t)own_bytes : UINT32_MAX;
    charge->shared_bytes = shared_bytes < UINT32_MAX ? (uint32_t)shared_bytes : UINT32_MAX;
    const size_t bytes = (size_t)charge->own_bytes + charge->shared_bytes;
    account->bytes += bytes;
    if (account->of_client != NULL) {
        *account->of_client += bytes;
    }
    if (account->of_all != NULL) {
        *account->of_all += charge->own_bytes;
    }
}

/* Let another client pay for an account that has one. */
static inline void account_set_client(struct account *account, size_t *of_client) {
    *account->of_client -= account->bytes;
    account->of_client = of_client;
    *account->of_client += account->bytes;
}

#endif
