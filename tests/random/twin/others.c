/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What other plugins do at random, to both brokers alike (see twin.h): plugins/command.c, and dynamic security.
 */
#include "tests/random/twin/twin.h"

#include <stdio.h>
#include <string.h>

/* The name that a subscription has for other plugins. */
static void write_name(enum side side, const struct subscription *subscription,
                       char out[TEXT_BYTES]) {
    write_subscription(side, subscription, side == PLAIN ? subscription->filter : NO_FILTER, out);
}

/* ---- kicks ----------------------------------------------------------------------------------------------------- */

/* One of all subscriptions, or 0. */
static unsigned choose_any(void) {
    unsigned chosen = 0;
    size_t n = 0;
    for (int i = 0; i < CLIENTS && chosen == 0; i++) {
        chosen = choose_subscription((int)(below(n_clients())), &n);
    }
    return chosen;
}

/* A denied topic filter ends the client's subscriptions to it, whatever their prefixes. Without the plugin they have other
 * topic filters, and a kick denies only one. */
static void remove_other_prefixes(unsigned denied) {
    for (unsigned i = 1; i < run.n_subscriptions; i++) {
        struct subscription *other = &run.subscriptions[i];
        if (i != denied && other->gone == 0 && is_same_topic(other, &run.subscriptions[denied])) {
            char name[TEXT_BYTES];
            write_name(PLAIN, other, name);
            command(PLAIN, "remove %s %s", name_of(other->client), name);
            other->gone = ++run.time;
        }
    }
}

/* Disconnect a client, who may be offline; often one of its subscriptions is not allowed any more. */
void do_kick(int unused) {
    (void)unused;
    unsigned denied = often(70) ? choose_any() : 0;
    int client = denied != 0 ? run.subscriptions[denied].client : (int)below(n_clients());
    struct pair *pair = &run.clients[client];
    bool with_will = often(50);
    if (denied != 0 && allows_several(&run.subscriptions[denied])) {
        remove_other_prefixes(denied);
    }
    for (enum side side = 0; side < SIDES; side++) {
        char name[TEXT_BYTES] = "";
        if (denied != 0) {
            write_name(side, &run.subscriptions[denied], name);
        }
        command(side, "kick %s %d %s", name_of(client), with_will, name);
        if (side == FILTERING) {
            note("a plugin kicks c%d%s%s%s", client, with_will ? " with its will" : "",
                 denied != 0 ? " and denies " : "", name);
        }
    }
    if (pair->online) {
        notice_kick(client, with_will);
    }
    if (denied != 0 && run.subscriptions[denied].gone == 0) {
        run.subscriptions[denied].gone = ++run.time;
    }
}

/* Whether the planned kick has come. */
static bool has_kicked(enum side side) {
    const struct wire *admin = &run.admins[side];
    for (size_t i = 0; i < admin->n_received; i++) {
        if (strcmp(admin->received[i].topic, "kicked") == 0) {
            return true;
        }
    }
    return false;
}

/* Disconnect a client while a message is handed to its subscribers; it may be the publisher. */
void do_kick_in_delivery(int client) {
    int victim = (int)below(n_clients());
    unsigned n = 1 + below(3);
    bool with_will = often(50);
    if (!run.clients[victim].online) {
        do_publish(client);
        return;
    }
    run.victim = victim;
    note("a plugin will kick c%d%s in the delivery, after %u; ", victim,
         with_will ? " with its will" : "", n);
    for (enum side side = 0; side < SIDES; side++) {
        command(side, "kick-at %u %s %d", n, name_of(victim), with_will);
    }
    do_publish(client);
    for (enum side side = 0; side < SIDES; side++) {
        command(side, "kick-at 0");
    }
    if (has_kicked(PLAIN) != has_kicked(FILTERING)) {
        fail("a plain subscription", "the admin gets another number of messages with the plugin");
    } else if (has_kicked(PLAIN)) {
        run.messages[run.clients[victim].will].is_nested =
            with_will && run.clients[victim].will != 0;
        notice_kick(victim, with_will);
    }
}

/* ---- dynamic security ------------------------------------------------------------------------------------------ */

enum { ROLES_N = 2, PAYLOAD_BYTES = 4096 };

void write_roles(enum side side) {
    static const char config[] =
        "{\"defaultACLAccess\":{\"publishClientSend\":true,\"publishClientReceive\":true,"
        "\"subscribe\":true,\"unsubscribe\":true},"
        "\"roles\":[{\"rolename\":\"r0\",\"acls\":[]},{\"rolename\":\"r1\",\"acls\":[]},"
        "{\"rolename\":\"admin\",\"acls\":[{\"acltype\":\"publishClientSend\","
        "\"topic\":\"$CONTROL/#\",\"allow\":true}]}],"
        "\"clients\":[{\"username\":\"admin\",\"roles\":[{\"rolename\":\"admin\"}]}";
    char text[PAYLOAD_BYTES];
    int used = snprintf(text, sizeof text, "%s", config);
    for (int i = 0; i < CLIENTS; i++) {
        used += snprintf(text + used, sizeof text - (size_t)used,
                         ",{\"username\":\"%s\",\"roles\":[{\"rolename\":\"r%d\"}]}", name_of(i),
                         i % ROLES_N);
    }
    snprintf(text + used, sizeof text - (size_t)used, "]}");
    broker_write_file(run.brokers[side], "dynsec.json", text);
}

/* A rule of a role. */
struct rule {
    int role;
    const char *type;
    struct subscription about; /* its topic and its group */
    bool allows;
    bool removes; /* there is no such rule any more */
};

/* The commands for one name: the rule is always removed first, so that there is always a change. */
static void put_rule(const struct rule *rule, const char *name, char out[PAYLOAD_BYTES]) {
    static const char format[] = "%s{\"command\":\"%s\",\"rolename\":\"r%d\",\"acltype\":\"%s\","
                                 "\"topic\":\"%s\",\"allow\":%s}";
    static const char *const commands[] = {"removeRoleACL", "addRoleACL"};
    for (int i = 0; i <= 1 + rule->removes; i++) {
        size_t used = strlen(out);
        snprintf(out + used, PAYLOAD_BYTES - used, format, used == 0 ? "" : ",", commands[i % 2],
                 rule->role, rule->type, name, rule->allows ? "true" : "false");
    }
}

static void send_rule(enum side side, struct rule *rule) {
    char commands[PAYLOAD_BYTES] = "";
    char payload[PAYLOAD_BYTES + 32];
    /* Without the plugin there is a group for each filter, and a topic filter for each prefix. */
    rule->about.has_prefix = allows_several(&rule->about);
    unsigned n =
        side == PLAIN && (rule->about.group[0] != '\0' || rule->about.has_prefix) ? n_filters : 1;
    for (rule->about.filter = 0; rule->about.filter < n; rule->about.filter++) {
        char name[TEXT_BYTES];
        write_name(side, &rule->about, name);
        put_rule(rule, name, commands);
    }
    snprintf(payload, sizeof payload, "{\"commands\":[%s]}", commands);
    tell(side,
         &(struct publish){.topic = "$CONTROL/dynamic-security/v1", .payload = payload, .qos = 1});
}

/* A rule about reading replaces the role's earlier one for that topic filter. */
static void note_reading_rule(const struct rule *rule) {
    run.denies_reading = true;
    for (size_t i = 0; i < run.n_denials; i++) {
        struct denial *old = &run.denials[i];
        if (old->gone == 0 && old->role == rule->role &&
            strcmp(old->topic, rule->about.topic) == 0) {
            old->gone = ++run.time;
        }
    }
    if (!rule->allows && !rule->removes) {
        REQUIRE(run.n_denials < MAX_DENIALS, "too many rules");
        struct denial *denial = &run.denials[run.n_denials++];
        *denial = (struct denial){.role = rule->role};
        strcpy(denial->topic, rule->about.topic);
    }
}

bool may_be_denied(int client, unsigned message) {
    for (size_t i = 0; i < run.n_denials; i++) {
        const struct denial *denial = &run.denials[i];
        if (denial->role == client % ROLES_N && matches(denial->topic, message) &&
            (denial->gone == 0 || denial->gone > run.messages[message].time)) {
            return true;
        }
    }
    return false;
}

/* Change what half of the clients may do; they are disconnected. */
static void change_role(struct rule *rule) {
    if (strcmp(rule->type, "publishClientReceive") == 0) {
        note_reading_rule(rule);
    }
    note("r%d: %s %s %s%s%s", rule->role, rule->type,
         rule->removes  ? "has no rule for"
         : rule->allows ? "is allowed for"
                        : "is denied for",
         rule->about.group, rule->about.group[0] == '\0' ? "" : ": ", rule->about.topic);
    for (enum side side = 0; side < SIDES; side++) {
        send_rule(side, rule);
    }
    for (int i = rule->role; i < CLIENTS && !run.failed; i += ROLES_N) {
        if (run.clients[i].online) {
            notice_kick(i, false);
        }
    }
}

void deny_reading(int client, const char *topic) {
    struct rule rule = {.role = client % ROLES_N, .type = "publishClientReceive"};
    snprintf(rule.about.topic, sizeof rule.about.topic, "%s", topic);
    change_role(&rule);
}

void do_change_role(int unused) {
    (void)unused;
    static const char *const types[] = {
        "subscribeLiteral", "subscribeLiteral",     "subscribeLiteral",
        "subscribePattern", "publishClientReceive", "publishClientSend",
    };
    struct rule rule = {
        .role = (int)below(ROLES_N),
        .type = types[below(N_ROWS(types))],
        .allows = often(40),
        .removes = often(30),
    };
    unsigned known = often(70) ? choose_any() : 0;
    strcpy(rule.about.topic, known != 0 ? run.subscriptions[known].topic : pool_topic_filter(5));
    strcpy(rule.about.group, strncmp(rule.type, "subscribe", 9) != 0 ? ""
                             : known != 0 ? run.subscriptions[known].group
                                          : pool_group());
    change_role(&rule);
}

/* ---- messages and subscriptions -------------------------------------------------------------------------------- */

/* A plugin publishes to everybody, or sends a message to one client, whatever it has subscribed to. */
void do_publish_by_plugin(int client) {
    unsigned number = new_message(5);
    bool to_all = often(70);
    note("a plugin publishes to %s", to_all ? "all" : name_of(client));
    note_message(number);
    run.messages[number].time = ++run.time;
    run.messages[number].retain = run.messages[number].retain && to_all;
    struct publish publish = publish_of(number);
    char text[TEXT_BYTES];
    snprintf(text, sizeof text, "publish %s %d %d %s %s", to_all ? "*" : name_of(client),
             publish.qos, publish.retain, publish.topic, publish.payload);
    publish = (struct publish){
        .topic = "$CONTROL/test/v1", .payload = text, .qos = 1, .user = publish.user};
    for (enum side side = 0; side < SIDES; side++) {
        tell(side, &publish);
    }
    if (to_all) {
        notice_delivery(number);
    }
}

/* With ADDS, only this share name has members with filters. */
static bool is_hidden(const struct subscription *subscription) {
    return strcmp(subscription->group, "g") == 0 && excuse("hidden-group");
}

static bool may_be_indexed(const struct subscription *subscription) {
    return run.is_indexed && subscription->filter != NO_FILTER && !subscription->no_local &&
           excuse("kept-by-index");
}

void remove_by_plugin(unsigned chosen) {
    struct subscription *subscription = &run.subscriptions[chosen];
    if (is_hidden(subscription) || may_be_indexed(subscription)) {
        return;
    }
    char name[TEXT_BYTES];
    write_name(FILTERING, subscription, name);
    note("a plugin removes c%d's subscription to %s (s%u)", subscription->client, name, chosen);
    for (enum side side = 0; side < SIDES; side++) {
        write_name(side, subscription, name);
        command(side, "remove %s %s", name_of(subscription->client), name);
    }
    subscription->gone = ++run.time;
    subscription->removed_at = run.n_messages;
    subscription->is_unseen = subscription->filter != NO_FILTER;
}

/* A subscription with a filter, as the client asked for it. A plugin cannot ask for all options. */
static void add_again(unsigned chosen) {
    const struct subscription *subscription = &run.subscriptions[chosen];
    if (subscription->no_local || subscription->as_published) {
        return;
    }
    char name[TEXT_BYTES];
    write_name(FILTERING, subscription, name);
    note("a plugin adds c%d's subscription to %s again (s%u)", subscription->client, name, chosen);
    for (enum side side = 0; side < SIDES; side++) {
        command(side, "add %s %u %d %s", name_of(subscription->client), chosen, subscription->qos,
                name);
    }
}

void notice_delivery(unsigned message) {
    for (size_t i = 1; i < run.n_subscriptions; i++) {
        struct subscription *old = &run.subscriptions[i];
        if (old->is_unseen && !old->no_local && matches(old->topic, message)) {
            old->is_unseen = false;
        }
    }
}

bool may_be_miscounted(int client) {
    size_t n_unfiltered = 0;
    size_t n_unseen = 0;
    for (size_t i = 1; i < run.n_subscriptions; i++) {
        const struct subscription *subscription = &run.subscriptions[i];
        if (subscription->client == client) {
            n_unfiltered += subscription->filter == NO_FILTER && subscription->gone == 0;
            n_unseen += subscription->is_unseen;
        }
    }
    return n_unseen >= n_unfiltered;
}

/* Whether the removal of the last subscription at this place is unseen. */
static bool may_keep_filter(unsigned id) {
    for (unsigned i = id - 1; i > 0; i--) {
        const struct subscription *old = &run.subscriptions[i];
        if (is_same_place(old, &run.subscriptions[id])) {
            return old->is_unseen;
        }
    }
    return false;
}

void add_by_plugin(unsigned id) {
    struct subscription *subscription = &run.subscriptions[id];
    const int client = subscription->client;
    unsigned old = find_subscription(subscription);
    if ((may_keep_filter(id) && excuse("added-after-removal")) || is_hidden(subscription)) {
        subscription->client = NOBODY;
        return;
    }
    if (old != 0 && run.subscriptions[old].filter != NO_FILTER && excuse("added-over-filter")) {
        subscription->client = NOBODY;
        add_again(old);
        return;
    }
    char name[TEXT_BYTES];
    write_name(FILTERING, subscription, name);
    note("a plugin subscribes c%d to %s as s%u, qos %d", client, name, id, subscription->qos);
    for (enum side side = 0; side < SIDES; side++) {
        command(side, "add %s %u %d %s", name_of(client), id, subscription->qos, name);
    }
    subscription->time = ++run.time;
    subscription->gone = 0;
    if (old != 0) {
        run.subscriptions[old].gone = run.time;
    }
}

/* `again`: one of its subscriptions, to be replaced; 0: whatever comes. */
static unsigned invent_for_plugin(int client, unsigned again) {
    unsigned id = new_subscription();
    struct subscription *subscription = &run.subscriptions[id];
    const struct subscription *like = &run.subscriptions[again];
    subscription->qos = (int)below(3);
    strcpy(subscription->topic, again != 0 ? like->topic : pool_topic_filter(5));
    strcpy(subscription->group, again != 0 ? like->group : pool_group());
    subscription->client = client;
    subscription->gone = 1; /* until it is made */
    return id;
}

/* Subscribe a client without its knowledge, or unsubscribe it. Where it has a filter, it keeps that. */
void do_subscribe_by_plugin(int client) {
    size_t n = 0;
    unsigned chosen = choose_subscription(client, &n);
    if (run.clients[client].protocol != 5) {
        do_publish(client);
    } else if (chosen != 0 && often(50)) {
        remove_by_plugin(chosen);
    } else {
        add_by_plugin(invent_for_plugin(client, often(50) ? chosen : 0));
    }
}
