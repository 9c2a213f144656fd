/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/report/slips.h"

#include "dryrun/format_lint.h"
#include "dryrun/property_lint.h"
#include "dryrun/topic_lint.h"
#include "filter/host.h"
#include "plugin/access/cluster.h"
#include "plugin/access/permissions.h"
#include "plugin/broker/broker.h"
#include "plugin/broker/log.h"
#include "plugin/broker/user_property.h"
#include "plugin/message/decoding.h"
#include "plugin/report/client_topics.h"
#include "plugin/report/per_levels.h"
#include "plugin/store/subscription_text.h"
#include "plugin/store/subscriptions.h"
#include "util/clock.h"
#include "util/text_hash.h"
#include "util/topics.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    NOTE_BYTES = 768,
    MOST_WORK = 60000, /* between two TICKs: a few ms, as a payload is read several times */
    LEAST_WORK = 1000, /* for a short payload */
    OVERLAP_WORK = 10, /* to compare two subscriptions */
    /* Say "no message has matched" no earlier than this: the first messages may be old retained ones. */
    FIRST_MS = 3000,
    MOST_TIPS = 100,   /* of all clients between two TICKs */
    MOST_GROUPS = 100, /* that a new member is compared with */
    ENOUGH = 20,       /* messages without a value, until the operator is told */
    EVERYBODY = NOTE_FOR_CLIENT | NOTE_FOR_OPERATOR,
    SILENCE_MS = 10000, /* without a message on the topic */
};

/* The subscription that notes are about, and who gets them. */
struct slip {
    struct slips *slips;
    const char *client_id;
    const char *entry; /* NULL: out of memory; there are no notes */
    unsigned audience; /* sum of enum note_audience */
    unsigned n;        /* notes so far */
};

static void add_note(void *user, const char *text, size_t bytes) {
    struct slip *slip = user;
    char note[NOTE_BYTES];
    snprintf(note, sizeof note, "%.*s", (int)bytes, text);
    if (slip->entry != NULL) {
        note_queue_add(&slip->slips->notes, slip->client_id, slip->entry, note, slip->audience);
    }
    slip->n++;
}

__attribute__((format(printf, 2, 3))) static void write_note(struct slip *slip, const char *format, ...) {
    char text[NOTE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    add_note(slip, text, strlen(text));
}

/* What the client could have sent for a subscription. New; NULL: out of memory. */
static char *entry_of(const struct subscription *subscription) {
    char *plain = strdup(subscription->section->text);
    char *entry = NULL;
    if (plain != NULL) {
        subscription_write_plain(plain, plain);
        entry = subscription_entry(NULL, plain, sf_filter_text(subscription->terms.filter, NULL));
    }
    free(plain);
    return entry;
}

/* Add one note with a fixed text. */
static void tell(struct slips *slips, const struct subscription *subscription, unsigned audience, const char *text) {
    char *entry = entry_of(subscription);
    if (entry != NULL) {
        note_queue_add(&slips->notes, subscription->session->id, entry, text, audience);
    }
    free(entry);
}

/* Who may get a note that depends on messages. */
static unsigned allowed_audience(const struct slips *slips) {
    return slips->settings->notes_from_messages ? EVERYBODY : NOTE_FOR_OPERATOR;
}

/* Who gets a note on the text of a filter. A client is not told of its default filters. */
static unsigned authors(const struct subscription *subscription) {
    return subscription->terms.default_number == 0 ? EVERYBODY : NOTE_FOR_OPERATOR;
}

/* Whether the filter has found its values in a message that it held back while it was watched. */
static bool has_judged(const struct subscription *subscription) {
    return (uint32_t)subscription_dropped(subscription) != subscription->unjudged;
}

/* ---- tips: notes on filters that are probably right, only for clients that subscribe to their notes ---- */

static void give_tip(struct slips *slips, const struct subscription *subscription) {
    if (++slips->n_tips > MOST_TIPS || subscription->state != SUBSCRIPTION_HELD ||
        subscription->terms.default_number != 0) {
        return;
    }
    char *entry = entry_of(subscription);
    struct slip slip = {
        .slips = slips, .client_id = subscription->session->id, .entry = entry, .audience = NOTE_FOR_CLIENT};
    sf_filter_write_tips(subscription->terms.filter, add_note, &slip);
    free(entry);
}

/* A client subscribes to its notes. Give it the tips for the filters that it has already, and remember it for later
 * ones. */
static void add_reader(struct slips *slips, const struct mosquitto *client) {
    uint32_t hash = mosquitto_client_id_hashv(client);
    const struct session *session = session_find(slips->subscriptions, mosquitto_client_id(client), hash);
    const struct subscription *s = session == NULL ? NULL : session->subscriptions;
    for (; s != NULL && slips->n_tips < MOST_TIPS; s = s->next_of_session) {
        give_tip(slips, s);
    }
    slips->readers[hash % SLIPS_READERS] = true;
}

/* ---- SUBSCRIBE ---- */

void slips_note_filter(struct slips *slips, const char *client_id, const char *entry, const struct sf_filter *filter,
                       const char *expression, size_t expression_bytes) {
    struct slip slip = {.slips = slips, .client_id = client_id, .entry = entry, .audience = EVERYBODY};
    topic_lint(entry, false, add_note, &slip);
    uint32_t hash = TEXT_HASH_START;
    for (size_t i = 0; i < expression_bytes; i++) {
        hash = text_hash_add(hash, (uint8_t)expression[i]);
    }
    uint32_t *flawless = &slips->flawless[hash % SLIPS_FLAWLESS];
    if (*flawless != hash) {
        sf_filter_write_notes(filter, expression, expression_bytes, false, add_note, &slip);
        *flawless = slip.n == 0 ? hash : *flawless;
    }
}

void slips_note_plain(struct slips *slips, const char *client_id, const char *entry, const char *why) {
    struct slip slip = {.slips = slips, .client_id = client_id, .entry = entry, .audience = EVERYBODY};
    const char *mark = strchr(entry, '?');
    bool looks_like_filter = mark != NULL && strpbrk(mark, "=<>:") != NULL;
    const struct mosquitto *reader = client_topics_covers_notes(entry) ? mosquitto_client(client_id) : NULL;
    if (reader != NULL && !slips->settings->notes_from_messages) {
        add_reader(slips, reader);
    }
    if (mark == NULL) {
        topic_lint(entry, false, add_note, &slip);
    } else if (looks_like_filter && why != NULL) {
        write_note(&slip, "%s", why);
    }
}

void slips_note_missed_default(struct slips *slips, const struct default_filters *default_filters,
                               const struct mosquitto *client, const char *text) {
    const char *id = mosquitto_client_id(client);
    if (strpbrk(text, "+#") == NULL || slips->work > MOST_WORK) {
        return;
    }
    slips->work += default_filters->n;
    const struct default_filter *missed =
        default_filters_find_missed(default_filters, text, mosquitto_client_username(client), id);
    if (missed != NULL) {
        struct slip slip = {.slips = slips, .client_id = id, .entry = text, .audience = NOTE_FOR_OPERATOR};
        write_note(&slip,
                   "it does not get the default filter \"%s\", because it has more topics than %s. Subscribe to those "
                   "only, or widen \"topic\" in the config_file",
                   missed->name, missed->topic);
    }
}

/* Whether the subscriber is another node of the cluster. Nodes get no warning about filters on Sparkplug topics: they
 * have to use the filter `cluster IS NULL`, which holds back nothing that they need. */
static bool is_other_node(const struct slips *slips, const struct subscription *subscription) {
    return slips->settings->cluster != NULL && cluster_is_node(mosquitto_client(subscription->session->id));
}

static void note_format(struct slips *slips, const struct subscription *subscription) {
    const struct format_topics *topics = decoding_formats()->topics;
    const char *topic = section_topic(subscription->section);
    const bool has_format = format_topics_overlap(topics, topic);
    if (subscription->takes_all || (!has_format && strstr(topic, "spBv1.0/") == NULL) ||
        is_other_node(slips, subscription) || ++slips->n_tips > MOST_TIPS) {
        return;
    }
    char *entry = entry_of(subscription);
    struct slip slip = {
        .slips = slips, .client_id = subscription->session->id, .entry = entry, .audience = authors(subscription)};
    format_lint(topics, topic, subscription->terms.filter, add_note, &slip);
    if (has_format && slips->settings->per_topic == PER_TOPIC_ON && subscription->remembers) {
        format_lint_per_topic(topic, subscription->terms.filter, add_note, &slip);
    }
    free(entry);
}

/* Add notes on delivery options that would miss alarms here. */
static void note_options(struct slips *slips, const struct subscription *subscription) {
    const struct sf_filter *filter = subscription->terms.filter;
    const struct sf_delivery *options = sf_filter_delivery(filter);
    const char *unsaved = NULL;
    if (options != NULL && (options->silent_s > 0 || options->becomes_s > 0)) {
        const struct mosquitto *client = mosquitto_client(subscription->session->id);
        unsaved = unsaved_note(&slips->unsaved, client, subscription->section->shared != NULL);
    }
    bool has_per = options != NULL && sf_delivery_n(options, SF_LIST_PER) > 0;
    if ((unsaved == NULL && !has_per) || ++slips->n_tips > MOST_TIPS) {
        return;
    }
    char *entry = entry_of(subscription);
    struct slip slip = {
        .slips = slips, .client_id = subscription->session->id, .entry = entry, .audience = authors(subscription)};
    if (unsaved != NULL) {
        add_note(&slip, unsaved, strlen(unsaved));
    }
    per_levels_lint(section_topic(subscription->section), filter, slips->settings->per_topic != PER_TOPIC_OFF, add_note,
                    &slip);
    free(entry);
}

/* Another subscription of the client's own that has a different get: for some of these topics. NULL: there is none. */
static const struct subscription *find_other_get(struct slips *slips, const struct subscription *subscription) {
    const char *topic = section_topic(subscription->section);
    const struct subscription *s = subscription->session->subscriptions;
    for (; s != NULL && slips->work <= MOST_WORK; s = s->next_of_session) {
        slips->work += OVERLAP_WORK;
        if (s->has_value && s->state == SUBSCRIPTION_HELD && s->terms.default_number == 0 &&
            topic_filters_overlap(topic, section_topic(s->section)) &&
            replacements_gets_differ(s->terms.filter, subscription->terms.filter)) {
            return s;
        }
    }
    return NULL;
}

/* Add a note if another subscription of the client has a different get: for some of the same topics. If their topic
 * filters differ, that may be intended, as the more specific one decides. Then only the client gets the note. */
static void note_other_get(struct slips *slips, const struct subscription *subscription) {
    const struct subscription *other = find_other_get(slips, subscription);
    if (other == NULL) {
        return;
    }
    const bool is_same = strcmp(section_topic(other->section), section_topic(subscription->section)) == 0;
    tell(slips, subscription, is_same ? EVERYBODY : NOTE_FOR_CLIENT,
         "another subscription of this client has a different get:, and on a topic of both, both will "
         "carry the same value. To have both values, " REPLACEMENTS_ONE_GET);
}

/* A member of the same share name and topic filter that has another filter, if possible of the same user. NULL: there is
 * none in the newest groups. */
static const struct subscription *find_other_filter(const struct subscription *member) {
    const struct section *own = member->section, *oldest = own->shared->groups, *group = oldest;
    const struct subscription *found = NULL;
    for (int n = 0; oldest != NULL && n < MOST_GROUPS && (n == 0 || group != oldest); n++) {
        group = group->prev;
        const struct subscription *other = group->members;
        if (group->share_hash == own->share_hash && other != NULL && other->terms.filter != member->terms.filter &&
            (found == NULL || other->session->user == member->session->user) && share_is_same(group->text, own->text)) {
            found = other;
        }
    }
    return found;
}

/* A client learns nothing of another user's members: it could guess their filter by when the note is missing. The
 * operator does, unless rules may give the two users different messages. */
static void note_other_filter(struct slips *slips, const struct subscription *member) {
    const struct subscription *other = find_other_filter(member);
    bool is_same_user = other != NULL && other->session->user == member->session->user;
    if (other == NULL || (!is_same_user && slips->permissions->has_read) || ++slips->n_tips > MOST_TIPS) {
        return;
    }
    tell(slips, member, is_same_user ? EVERYBODY : NOTE_FOR_OPERATOR,
         "another member of this share name has a different filter. Both get a message that matches both "
         "filters, so a job can run twice. Give all members the same filter; to change it, stop the old "
         "members and end their sessions first");
}

/* ---- newcomers: subscriptions that have got nothing yet ---- */

static void forget(struct newcomer *newcomer) {
    free(newcomer->client);
    free(newcomer->text);
    *newcomer = (struct newcomer){0};
}

static void add_newcomer(struct slips *slips, const struct subscription *subscription) {
    struct newcomer *newcomer = &slips->newcomers[slips->next_newcomer++ % SLIPS_NEWCOMERS];
    forget(newcomer);
    newcomer->client = strdup(subscription->session->id);
    newcomer->text = strdup(subscription->section->text);
    newcomer->hash = subscription->session->hash;
    newcomer->since_ms = clock_ms();
    if (newcomer->client == NULL || newcomer->text == NULL) {
        forget(newcomer);
    }
}

/* The subscription of a newcomer. NULL: it no longer exists. */
static const struct subscription *find(const struct slips *slips, const struct newcomer *newcomer) {
    const struct session *session = session_find(slips->subscriptions, newcomer->client, newcomer->hash);
    const struct subscription *s = session == NULL ? NULL : session->subscriptions;
    while (s != NULL && (s->state != SUBSCRIPTION_HELD || strcmp(s->section->text, newcomer->text) != 0)) {
        s = s->next_of_session;
    }
    return s;
}

/* Whether a filter can rightly deliver nothing for a long time, whatever the messages are. */
static bool is_patient(const struct sf_filter *filter) {
    const struct sf_delivery *delivery = sf_filter_delivery(filter);
    return delivery != NULL && sf_delivery_has_alarms(delivery);
}

static void tell_silence(struct slip *slip, const struct section *section) {
    char topic[LOG_TEXT_BYTES];
    write_note(slip,
               "nothing has come on %s so far that this client may read. Letter case, slashes and blanks of a topic "
               "matter; mosquitto_sub -v -t '#' shows the topics in use",
               log_text(topic, section->text + section->topic_offset));
    topic_lint(slip->entry, true, add_note, slip);
}

/* Tell the client why it has got nothing yet. If a value was missing, slips_watch has said it. */
static void look_at(struct slips *slips, struct newcomer *newcomer) {
    const struct subscription *subscription = newcomer->client == NULL ? NULL : find(slips, newcomer);
    if (subscription == NULL || subscription->passed > 0 || subscription->watched == 0) {
        forget(newcomer);
        return;
    }
    int64_t age_ms = clock_ms() - newcomer->since_ms;
    uint64_t n_held_back = subscription_dropped(subscription);
    bool is_false = has_judged(subscription) && age_ms >= FIRST_MS && !is_patient(subscription->terms.filter);
    bool is_silent = n_held_back == 0 && age_ms >= SILENCE_MS && !newcomer->is_told;
    char *entry = is_false || is_silent ? entry_of(subscription) : NULL;
    struct slip slip = {.slips = slips, .client_id = newcomer->client, .entry = entry, .audience = NOTE_FOR_CLIENT};
    if (entry != NULL && is_false) {
        write_note(&slip, "no message has matched so far, which may be right. Letter case matters");
        forget(newcomer);
    } else if (entry != NULL) {
        tell_silence(&slip, subscription->section);
        newcomer->is_told = true;
    }
    free(entry);
}

void slips_begin(struct slips *slips, struct subscription *subscription) {
    bool is_own = subscription->terms.default_number == 0; /* the client has written the filter */
    subscription->watched = is_own ? SLIPS_WATCHED : 0;
    subscription->unjudged = (uint32_t)subscription_dropped(subscription);
    note_format(slips, subscription);
    note_options(slips, subscription);
    if (is_own && subscription->has_value && subscription->session->n_values > 1) {
        note_other_get(slips, subscription);
    }
    if (subscription->section->shared != NULL) {
        note_other_filter(slips, subscription);
    }
    if (slips->readers[subscription->session->hash % SLIPS_READERS]) {
        give_tip(slips, subscription);
    }
    if (is_own && !subscription->takes_all && slips->settings->notes_from_messages) {
        add_newcomer(slips, subscription);
    }
}

/* ---- get: ---- */

void slips_note_value(struct slips *slips, const struct subscription *subscription, bool has_value) {
    char *entry = entry_of(subscription);
    struct slip slip = {
        .slips = slips, .client_id = subscription->session->id, .entry = entry, .audience = allowed_audience(slips)};
    write_note(
        &slip,
        "get: holds for all messages that this client gets on these topics. One for another of its subscriptions %s. "
        "To get whole messages too, use a second connection",
        has_value ? "had only the value" : "was held back, because the value is missing");
    free(entry);
}

/* ---- messages that are delivered ---- */

void slips_first_delivery(struct slips *slips, const struct subscription *subscription, struct sf_message *message) {
    if (slips->work > MOST_WORK || !sf_filter_may_misread(subscription->terms.filter, message)) {
        return;
    }
    slips->work += LEAST_WORK;
    char *entry = entry_of(subscription);
    struct slip slip = {.slips = slips,
                        .client_id = subscription->session->id,
                        .entry = entry,
                        .audience =
                            subscription->terms.default_number == 0 ? allowed_audience(slips) : NOTE_FOR_OPERATOR};
    sf_filter_write_value_note(subscription->terms.filter, message, add_note, &slip);
    free(entry);
}

/* ---- messages that are held back ---- */

/* Add a note if the payload has the field that was probably meant. `all`: see sf_filter_write_missing. */
static void note_missing(struct slip *slip, const struct subscription *subscription, struct sf_message *message,
                         const struct mosquitto_evt_acl_check *check, bool all) {
    slip->slips->work += check->payloadlen + LEAST_WORK;
    if (check->payloadlen > 0) {
        sf_filter_write_missing(subscription->terms.filter, message, check->payload, check->payloadlen, all, add_note,
                                slip);
    }
}

/* Write why a filter is unknown for a message. No values: another plugin may hide the message from the client. */
static void write_reason(const struct sf_filter *filter, struct sf_message *message, bool is_too_long,
                         char reason[NOTE_BYTES]) {
    bool is_true = sf_eval(filter, message) == SF_TRUE;
    uint32_t field;
    snprintf(reason, NOTE_BYTES, "%s",
             is_true ? "a value that get: or changed: names is missing"
                     : "a value is not a number, or is missing in a list; mosquitto_filter match says which");
    for (size_t i = 0; !is_true && (field = sf_filter_field(filter, i)) != SF_NO_FIELD; i++) {
        const char *text;
        size_t bytes;
        enum sf_content content = sf_read_text(message, field, &text, &bytes);
        if (content == SF_CONTENT_UNREADABLE) {
            snprintf(reason, NOTE_BYTES, "%s",
                     is_too_long ? "the payload is longer than plugin_opt_max_payload_bytes"
                                 : "the payload cannot be read as JSON; mosquitto_filter match says why");
            return;
        }
        if (content == SF_CONTENT_MISSING || content == SF_CONTENT_NULL) {
            bool is_property;
            const struct sf_text name = sf_filter_field_name(filter, field, &is_property);
            snprintf(reason, NOTE_BYTES, "%s%.*s is %s", is_property ? "the User Property " : "", (int)name.bytes,
                     name.data, content == SF_CONTENT_NULL ? "null" : "missing");
        }
    }
}

static bool has_property(const void *properties, const char *name) {
    return user_property_find(properties, &name, 1) != NULL;
}

/* Name the field that was probably meant. If there is none, write `opening` (NULL: nothing) and the reason. */
static void explain(struct slip *slip, const struct subscription *subscription, struct sf_message *message,
                    const struct mosquitto_evt_acl_check *check, const char *opening) {
    const struct sf_filter *filter = subscription->terms.filter;
    note_missing(slip, subscription, message, check, true);
    property_lint(filter, message, has_property, check->properties, add_note, slip);
    const char *fault = sf_message_decoding_fault(message);
    if (slip->n == 0 && fault != NULL) {
        write_note(slip, "a message could not be decoded: %s", fault);
    } else if (slip->n == 0 && opening != NULL && !has_judged(subscription)) {
        char reason[NOTE_BYTES];
        write_reason(filter, message, check->payloadlen > slip->slips->settings->max_payload_bytes, reason);
        write_note(slip, "%s: %s", opening, reason);
    }
}

/* Add a note about a message that was held back for a missing value. One message may rightly lack a field, so for the
 * first one the operator is told only of a forgotten dot. Below a wildcard, many messages may rightly lack it, so there
 * a later note needs a similar field or a decoding fault. */
static void examine(struct slips *slips, struct subscription *subscription, struct sf_message *message,
                    const struct mosquitto_evt_acl_check *check, bool is_first) {
    char *entry = entry_of(subscription);
    struct slip slip = {
        .slips = slips, .client_id = subscription->session->id, .entry = entry, .audience = allowed_audience(slips)};
    if (is_first) {
        note_missing(&slip, subscription, message, check, false);
    } else {
        bool has_wildcard = strpbrk(section_topic(subscription->section), "+#") != NULL;
        explain(&slip, subscription, message, check,
                has_wildcard ? NULL : "all messages were held back so far, the last one for this reason");
    }
    if (slip.n > 0) {
        subscription->watched = 0;
    } else if (is_first && slips->settings->notes_from_messages) {
        slip.audience = NOTE_FOR_CLIENT;
        explain(&slip, subscription, message, check, "the first message was held back");
    }
    free(entry);
}

void slips_watch(struct slips *slips, struct subscription *subscription, struct sf_message *message,
                 const struct mosquitto_evt_acl_check *check) {
    unsigned nth = SLIPS_WATCHED + 1u - subscription->watched;
    bool is_spelt_right = has_judged(subscription) && sf_filter_field(subscription->terms.filter, 1) == SF_NO_FIELD &&
                          sf_eval(subscription->terms.filter, message) == SF_UNKNOWN;
    if (subscription->passed > 0) {
        subscription->watched = 0;
    } else if (is_spelt_right || (nth > 1 && nth < ENOUGH)) {
        subscription->watched--;
    } else if (slips->work <= MOST_WORK) { /* over the limit of work, a later message is examined instead */
        subscription->watched--;
        examine(slips, subscription, message, check, nth == 1);
    }
    subscription->unjudged++;
}

void slips_tick(struct slips *slips, time_t now_s) {
    replacements_tick(&slips->replacements);
    slips->work = 0;
    slips->n_tips = 0;
    look_at(slips, &slips->newcomers[slips->looked_at++ % SLIPS_NEWCOMERS]);
    note_queue_tick(&slips->notes, now_s);
}

void slips_deinit(struct slips *slips) {
    for (size_t i = 0; i < SLIPS_NEWCOMERS; i++) {
        forget(&slips->newcomers[i]);
    }
    note_queue_deinit(&slips->notes);
}
