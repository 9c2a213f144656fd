/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The option where:, which selects the messages that the other options see. Each where: is a filter of its own, in the
 * same schema. filter.c compiles them. */
#include "filter/eval/filter.h"
#include "filter/host.h"

const struct sf_filter *sf_filter_where(const struct sf_filter *filter, size_t index) {
    const struct sf_delivery *delivery = filter == NULL ? NULL : filter->delivery;
    return delivery != NULL && index < delivery->n_where ? delivery->where[index] : NULL;
}

bool sf_holds_for_kept(const struct sf_filter *filter, struct sf_message *message) {
    return sf_judge(filter, message) == SF_TRUE ||
           (filter->reads_clock && sf_eval_as_fresh(filter, message) == SF_TRUE);
}

bool sf_selects_kept(const struct sf_filter *filter, struct sf_message *message) {
    const struct sf_filter *where;
    for (size_t i = 0; (where = sf_filter_where(filter, i)) != NULL; i++) {
        if (filter->delivery->silent_s == 0 && !sf_holds_for_kept(where, message)) {
            return false;
        }
    }
    return true;
}

static bool has_where(const struct sf_delivery *delivery, const struct sf_filter *where) {
    for (size_t i = 0; i < delivery->n_where; i++) {
        if (delivery->where[i] == where) {
            return true;
        }
    }
    return false;
}

bool sf_keeps_where(const struct sf_delivery *older, const struct sf_delivery *newer) {
    for (size_t i = 0; i < older->n_where; i++) {
        if (!has_where(newer, older->where[i])) {
            return false;
        }
    }
    return true;
}
