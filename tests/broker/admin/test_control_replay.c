/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The command replayFilter. tests/web compares its counts with those of real subscribers.
 */
#include "tests/broker/harness/admin.h"
#include "tests/broker/harness/scenario.h"

#include <stdio.h>

#define BEGIN "'expression':'every:1m','messages':[{'time':10},{'time':20}]"
#define GO_ON "'offset':2,'messages':[],'until':99"
#define ENDED "this client has no replay at this offset; begin again with offset 0"

/* `expected` is the error, or "<index> <state> <arrives> <payload>;" for each result. */
static void check_replay(struct client *client, const char *keys, const char *expected) {
    char text[512];
    snprintf(text, sizeof text, "{'command':'replayFilter',%s}", keys);
    const json_t *response = admin_ask(client, text);
    size_t index, used = (size_t)snprintf(text, sizeof text, "%s", text_in(response, "error"));
    json_t *result;
    json_array_foreach(json_object_get(json_object_get(response, "data"), "results"), index,
                       result) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%ld %s %g %s;",
                                 number_in(result, "index"), text_in(result, "state"),
                                 json_number_value(json_object_get(result, "arrives")),
                                 text_in(result, "payload"));
    }
    CHECK(strcmp(text, expected) == 0, "%s: %s", keys, text);
}

static void begin(struct client *client) {
    check_replay(client, BEGIN, "0 delivered 0 ;1 waits 0 ;");
}

static void test_state_lasts_between_commands(void) {
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    begin(admin);
    check_replay(admin, "'offset':2,'messages':[{'time':30}]", "1 held back 0 ;2 waits 0 ;");
    check_replay(admin, "'offset':3,'messages':[],'until':40", "2 waits 70 ;");
    check_replay(admin, "'offset':3,'messages':[{'time':500}]", "2 delivered 70 ;3 delivered 0 ;");
    check_replay(admin, "'expression':'get:[1]','messages':[{'payload':'[4,5]'},{'payload':'[4]'}]",
                 "0 delivered 0 5;1 held back 0 ;");
}

/* Replay messages on one topic, a second apart. `payloads` are JSON strings with | between them. */
static const json_t *replay_payloads(struct client *client, const char *expression,
                                     const char *payloads) {
    char text[2000];
    size_t used = (size_t)snprintf(
        text, sizeof text, "{'command':'replayFilter','until':999,'expression':'%s','messages':[",
        expression);
    for (int time = 1; *payloads != '\0'; time++) {
        size_t bytes = strcspn(payloads, "|");
        used += (size_t)snprintf(
            text + used, sizeof text - used,
            "%s{'topic':'t','time':%d,'attributes':{'$retain':true},'payload':'%.*s'}",
            time == 1 ? "" : ",", time, (int)bytes, payloads);
        payloads += bytes + (payloads[bytes] == '|');
    }
    snprintf(text + used, sizeof text - used, "]}");
    return admin_data(client, text);
}

static void test_unreadable_messages_are_marked(void) {
    static const struct {
        const char *expression, *payloads, *marks;
    } rows[] = {
        {"[1]>5", "[0,6]|[0,1]|[0]|[0,6|[0,null]", "--???"},
        {"sql:([1] > 5) IS NOT FALSE", "[0]|[0,1]", "--"},
        {"becomes&[1]>5", "[0,6]|[0,7]|[0]", "--?"},
        {"get:[1]&[0]>5", "[6,1]|[6]|[1]", "-?-"},
        {"changed:[1]", "[0,1]|[0,1]|[0]|[0,1]", "--?-"},
        {"silent:1m&changed:[1]", "[0]", "?"},
    };
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const json_t *data = replay_payloads(admin, rows[i].expression, rows[i].payloads);
        const json_t *results = json_object_get(data, "results");
        char marks[8] = "";
        for (size_t n = 0; n < json_array_size(results) && n < sizeof marks - 1; n++) {
            marks[n] =
                json_is_true(json_object_get(json_array_get(results, n), "unknown")) ? '?' : '-';
        }
        CHECK(strcmp(marks, rows[i].marks) == 0, "%s: %s", rows[i].expression, marks);
    }
}

struct reason_row {
    const char *expression, *payloads;
    long index;
    const char *reason;
};

/* Check `key` in the last result for the message of each row. */
static void check_reasons(const char *key, const struct reason_row *rows, size_t n_rows) {
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (size_t i = 0; i < n_rows; i++) {
        const json_t *data = replay_payloads(admin, rows[i].expression, rows[i].payloads);
        const char *reason = "no result";
        size_t n;
        const json_t *result;
        json_array_foreach(json_object_get(data, "results"), n, result) {
            bool is_forecast = strcmp(text_in(result, "state"), "waits") == 0 &&
                               json_object_get(result, "arrives") != NULL;
            if (number_in(result, "index") == rows[i].index && !is_forecast) {
                reason = text_in(result, key);
            }
        }
        CHECK(strcmp(reason, rows[i].reason) == 0, "%s with %s: %s", rows[i].expression,
              rows[i].payloads, reason);
    }
}

static void test_options_say_why_they_hold_back(void) {
    static const struct reason_row rows[] = {
        {"changed:[0]&by:0.2", "[22.82]|[22.7]|[22.9]", 2,
         "[0]: 22.9 differs by 0.08 from 22.82, the last value that passed"},
        {"changed:[0]&by:10%", "[100]|[200]|[190]", 2,
         "[0]: 190 differs by 10 from 200, the last value that passed"},
        {"changed:[0],[1],[2]&by:1", "[true,2,3]|[true,2.5]", 1,
         "[0] is the same as the last value that passed; [1]: 2.5 differs by 0.5 from 2, the last "
         "value that passed"},
        {"changed:[0],[1],[2],[3],[4]", "[1,2,3,4,5]|[1,2,3,4,5]", 1,
         "[0] is the same as the last value that passed; [1] is the same as the last value "
         "that passed; "
         "[2] is the same as the last value that passed; and so on"},
        {"changed:[0]", "[1]|offline", 1, "it has none of the fields that changed: compares"},
        {"changed", "ON|ON", 1, "it is the same as the last message that passed"},
        {"changed&except:[0]", "[1,5]|[2,5]", 1,
         "apart from the fields of except:, it is the same as the last message that passed"},
        {"get:[1]", "[1]", 0, "it has none of the fields that get: asks for"},
        {"becomes&[0]>5", "[6]|[7]", 1, "the alarm is already raised"},
        {"becomes&[0]>5", "[6]|[1]", 1, ""},
        {"becomes:1m&[0]>5", "[6]|[1]", 0,
         "the condition ended before the time of becomes: was over"},
        {"becomes:1m&[0]>5", "[6]|[7]", 0, "while it waited, a newer message replaced it"},
        {"becomes:1h&[0]>5", "[6]", 0,
         "the alarm waits until the condition has lasted long enough"},
        {"every:1m", "1|2|3", 1, "while it waited, a newer message replaced it"},
        {"every:1m", "1|2|3", 2, ""},
        {"every:1m&changed", "1|2|1", 2,
         "at the end of its wait, it did not count as changed from the last message that passed"},
        {"silent:1m", "1|2", 0, "another message followed in time, so there is no alarm"},
        {"silent:1m", "1||2", 0, "while it waited, an empty retained message retired the topic"},
        {"silent:1m", "1||2", 1, "an empty retained message retires its topic, and is no alarm"},
        {"silent:1m&per:[0]", "[nan,", 0, "the fields of per: cannot be read"},
        {"silent:1m&changed", "1|1", 1, "nothing has changed, so it is not a sign of life"},
        {"silent:1m&changed:[0]", "[1]|[nan,", 1,
         "the payload cannot be read, so it is not a sign of life"},
        {"silent:1m&changed", "1|2", 0, "a change followed in time, so there is no alarm"},
        {"silent:1h&changed", "1", 0, "it arrives as an alarm unless a change follows in time"},
        {"becomes&skip:first&[0]>5", "[6]", 0,
         "skip:first raises no alarm until a message has shown that there is none"},
        {"becomes&partial&[0]>5&[1]>5", "[6]", 0,
         "it does not complete the condition, even with the fields of earlier messages"},
        {"becomes&partial&[0]>5&[1]>5", "[6,6]|[7]", 1, "the alarm is already raised"},
        {"becomes:1m&partial&[0]>5&[1]>5", "[6,6]|[7]", 0,
         "while it waited, a newer message replaced it"},
    };
    check_reasons("optionsReason", rows, N_ROWS(rows));
}

static void test_options_say_why_they_deliver(void) {
    static const struct reason_row rows[] = {
        {"[0]>5", "[6]", 0, ""},
        {"get:[0]", "[6]", 0, ""},
        {"changed", "ON", 0, "there is no earlier message to compare it with"},
        {"changed", "ON|OFF", 1, "it differs from the last message that passed"},
        {"changed", "ON|ON", 1, ""},
        {"changed", "ON||ON", 1, "an empty retained message retires its topic, and never waits"},
        {"changed&refresh:1s", "ON|ON", 1,
         "nothing has changed, but the time of refresh: has passed"},
        {"changed:[0],[1],[2]&by:1", "[1,2,3]|[2,2.5,4]", 1, "[0] has changed; [2] has changed"},
        {"changed:[0]", "[nan,", 0, "the options cannot read the payload, so they let it through"},
        {"every:1m", "1|2|3", 0, "it is the first message of its interval"},
        {"every:1m", "1|2|3", 2, "it is the newest message of its interval"},
        {"every:1m&unless:[1]", "[1]|[1,1]", 1, "a field that unless: names is set"},
        {"every:1m&changed:[0]&unless:changed:[1]", "[1,1]|[2,2]", 1, "[1] has changed"},
        {"every:1m&only:[0]", "[1,1]|[1,2]", 1, "a field other than [0] has changed"},
        {"every:1m&only:[0],[2]", "[1,1]|[1,2]", 1, "a field other than [0] or [2] has changed"},
        {"every:1m&only:[0],[2],[3],[4]", "[1,1]|[1,2]", 1,
         "a field has changed that is not among the 4 fields after only:"},
        {"every:1m&only:[0]", "[1,1]|ON", 1, "it is an event, which does not wait"},
        {"becomes&[0]>5", "[6]|[1]|[7]", 2, "the alarm begins"},
        {"becomes&partial&[0]>5&[1]>5", "[1,6]|[6]", 1, "the alarm begins"},
        {"becomes&refresh:1s&[0]>5", "[6]|[7]", 1,
         "the alarm still stands, and the time of refresh: has passed"},
        {"becomes&by:2&refresh:1s&[0]>5", "[6]|[4]", 1,
         "the alarm still stands within by:, and the time of refresh: has passed"},
        {"becomes&sql:[0] > 5 OR [1] > 5", "[6,1]|[6,6]", 1,
         "the alarm begins again: another branch of an OR has become true"},
        {"becomes:1m&[0]>5", "[6]", 0, "the alarm begins: the condition has lasted long enough"},
        {"silent:1m", "1", 0, "the alarm begins: no message has followed this one in time"},
        {"silent:1m&changed", "1|1", 0, "the alarm begins: nothing has changed since this message"},
    };
    check_reasons("deliveryReason", rows, N_ROWS(rows));
}

static void test_reasons_name_only_the_messages_of_the_replay(void) {
    struct broker *broker = start_plugin(CONTROL);
    struct client *admin = admin_open(broker, "admin"), *other = admin_open(broker, "other");
    replay_payloads(other, "changed:[0]&by:9999", "[4711]");
    const json_t *results =
        json_object_get(replay_payloads(admin, "changed:[0]&by:9999", "[1]|[2]"), "results");
    const char *reason = text_in(json_array_get(results, 1), "optionsReason");
    CHECK(strcmp(reason, "[0]: 2 differs by 1 from 1, the last value that passed") == 0, "%s",
          reason);
}

static void test_the_hint_comes_from_any_message(void) {
#define WITH(name) "{\\'" name "\\':50}"
    static const char *const rows[][3] = {
        {"battery<20", "4.5|" WITH("battery") "|7",
         "the message has no User Property battery; its payload has .battery"},
        {".batery<20", "online|" WITH("battery"), "the payload has no .batery; it has .battery"},
        {"changed:battery", "online|" WITH("battery"),
         "the message has no User Property battery; its payload has .battery"},
        {".battery<20", WITH("Battery") "|" WITH("battery"), ""},
        {"sql:EXISTS(.battery)", WITH("Battery"), "the payload has no .battery; it has .Battery"},
        {"sql:EXISTS(.battery)", WITH("other"), ""},
        {".battery<90&.battery>1", WITH("Battery") "|" WITH("battery"), ""},
    };
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        const char *hint = text_in(replay_payloads(admin, rows[i][0], rows[i][1]), "hint");
        CHECK(strcmp(hint, rows[i][2]) == 0, "%s: %s", rows[i][0], hint);
    }
}

static void test_many_due_messages_are_reported_in_parts(void) {
    enum { N = 5000, BATCH = 50, MAX_RESULTS = 2000 };
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (int offset = 0; offset < N; offset += BATCH) {
        char text[2000];
        size_t used = (size_t)snprintf(
            text, sizeof text,
            "{'command':'replayFilter','expression':'silent:1m','offset':%d,'messages':[", offset);
        for (int i = 1; i <= BATCH; i++) {
            used += (size_t)snprintf(text + used, sizeof text - used, "{'topic':'%d','time':1}%s",
                                     offset + i, i < BATCH ? "," : "]}");
        }
        admin_data(admin, text);
    }
    bool is_reported[N] = {false};
    size_t n = 0, i;
    for (bool has_more = true; has_more;) {
        const json_t *data =
            admin_data(admin, "{'command':'replayFilter','offset':5000,'messages':[],'until':99}");
        const json_t *result;
        json_array_foreach(json_object_get(data, "results"), i, result) {
            long index = number_in(result, "index");
            REQUIRE(strcmp(text_in(result, "state"), "delivered") == 0 && !is_reported[index],
                    "message %ld", index);
            is_reported[index] = true;
        }
        REQUIRE(i > 0 && i <= MAX_RESULTS, "%zu results in one answer", i);
        n += i;
        has_more = json_is_true(json_object_get(data, "more"));
    }
    CHECK(n == N, "%zu were reported", n);
}

static void test_a_mistake_ends_the_replay(void) {
    static const char *const rows[][2] = {
        {"'offset':1,'messages':[]", ENDED},
        {"'offset':'2','messages':[]", ENDED},
        {"'offset':2,'messages':[{},{'time':-1}]", "time is a number: seconds since 1970"},
        {"'messages':[]", "expression is needed, as a string"},
    };
    struct client *admin = admin_open(start_plugin(CONTROL), "admin");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        begin(admin);
        check_replay(admin, rows[i][0], rows[i][1]);
        check_replay(admin, GO_ON, ENDED);
    }
    const json_t *invalid = admin_ask(admin, "{'command':'replayFilter','expression':'v=>5'}");
    CHECK(strstr(text_in(invalid, "error"), "a second operator") != NULL, "the reason");
}

static void test_replays_are_separate_and_limited(void) {
    struct broker *broker = broker_start(PLUGIN NO_STATE CONTROL);
    struct client *clients[17];
    for (size_t i = 0; i < N_ROWS(clients); i++) {
        clients[i] = admin_open(broker, (char[]){(char)('a' + (int)i), '\0'});
        begin(clients[i]);
    }
    check_replay(clients[0], GO_ON, ENDED);
    check_replay(clients[1], GO_ON, "1 delivered 70 ;");
    client_disconnect(clients[16]);
    struct client *other =
        client_connect(broker, &(struct client_options){.id = "q", .username = "other"});
    subscribe(other, CONTROL_TOPIC "/response", 1);
    check_replay(other, GO_ON, ENDED);
    broker_pass_time(broker, 181000);
    check_replay(admin_open(broker, "c"), GO_ON, ENDED);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_state_lasts_between_commands),
        TEST(test_unreadable_messages_are_marked),
        TEST(test_options_say_why_they_hold_back),
        TEST(test_options_say_why_they_deliver),
        TEST(test_reasons_name_only_the_messages_of_the_replay),
        TEST(test_the_hint_comes_from_any_message),
        TEST(test_many_due_messages_are_reported_in_parts),
        TEST(test_a_mistake_ends_the_replay),
        TEST(test_replays_are_separate_and_limited),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
