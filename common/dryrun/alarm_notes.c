/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notices an alarm that goes on only because a message lacks a list. Some devices, such as Shelly's, leave
 * out their list of errors when they are healthy. A missing field ends no alarm, so the next fault would be missed. */
#include "common/dryrun/notes.h"

#include "filter/host_explain.h"

bool alarm_notes_write(const struct simulator *simulator, struct sf_message *message, sf_note_fn *write, void *user) {
    const struct sf_delivery *options = simulator->throttle == NULL ? NULL : sf_filter_delivery(simulator->filter);
    if (options == NULL || !options->has_becomes || options->keeps_results) {
        return false; /* with `partial`, fields are meant to be missing */
    }
    uint64_t comparisons[SF_MAX_COMPARISON_WORDS];
    if (!sf_comparisons_lack_lists(options, message, comparisons) ||
        !throttle_alarm_rests_on(simulator->throttle, simulator->last_key, comparisons)) {
        return false;
    }
    sf_filter_write_list_note(simulator->filter, message, write, user);
    return true;
}
