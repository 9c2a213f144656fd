/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A late alarm has the User Property alarm_ended=true if it is known to have ended, and never in doubt. The phone is
 * offline while the alarms come. Expectations list the payloads that it gets, with * after those that are marked.
 */
#include "tests/broker/harness/faults.h"
#include "tests/support/protobuf_text.h"

#include <stdio.h>

#define WAIT "t?becomes:1s&$payload>5"
#define LONG "9.0000000000000000000000000000000000000000" /* beyond max_payload_bytes */

#define SMOKE  "t?becomes:1s&$payload=on"
#define DOOR   "t?becomes:1s&get:.d&.d=open&.m=away"
#define EITHER "t?becomes:1s&sql:fault IS NOT NULL OR .a[*]>5" /* the property stays readable */

#define RULE(topic, part)                                                                          \
    "{\"rules\":[{\"name\":\"r\",\"topic\":\"" topic "\",\"" part "\":\"$payload <> '8'\"}]}"

#define CHECK_RETURN(expected) CHECK(strcmp(come_back(), (expected)) == 0, "'%s' arrived", got)

static struct client *phone;
static char got[300];

static void begin_broker(void) {
    begin_as_recommended(CONFIG "plugin_opt_max_payload_bytes 40\nplugin_opt_per_topic false\n"
                                "plugin_opt_mqtt3 filter\n");
}

/* Begin a new session with this subscription. */
static void leave_with(const char *subscription) {
    client_disconnect(client_open(broker, "phone"));
    phone = reader_of("phone", subscription, 1);
    client_disconnect(phone);
}

static const char *come_back(void) {
    client_reconnect(phone);
    turns();
    got[0] = '\0';
    for (size_t i = 0, n = client_fence(phone, writer); i < n; i++) {
        const struct message *message = client_message(phone, i);
        const size_t used = strlen(got);
        snprintf(got + used, sizeof got - used, "%s%s", i == 0 ? "" : " ", message->payload);
        for (char **user = message->user;
             user != NULL && user < message->user + 2 * message->n_user; user += 2) {
            if (strcmp(user[0], "alarm_ended") == 0 && strcmp(user[1], "true") == 0) {
                strncat(got, "*", sizeof got - strlen(got) - 1);
            }
        }
    }
    client_clear(phone);
    client_disconnect(phone);
    return got;
}

static void test_what_proves_the_end(void) {
    static const struct {
        const char *subscription, *story, *expected;
    } rows[] = {
        {WAIT, "9 .", "9"},
        {WAIT, "9 . 0", "9*"},
        {WAIT, "9 . 0 8 .", "9* 8"},
        {WAIT, "9 . 0 8 . 0", "9* 8*"},
        {WAIT, "9 . 0 8", "9*"}, /* the new wait brings its own alarm */
        {WAIT, "9 . unavailable", "9"},
        {WAIT, "9 . 0 unavailable", "9*"},
        {"t?becomes:1s&refresh:1s&$payload>5", "9 . . 8 0", "9* 8*"},
        {"$share/g/" WAIT, "9 . 0", "9*"},
        {"t?becomes&$payload>5", "9 0", "9"}, /* it was in the broker's queue, in order */
        {"t?becomes:1s&.e=jam", "{\"e\":\"jam\"} . {\"e\":null}", "{\"e\":\"jam\"}"},
        {"t?becomes:1s&$payload=1", "1 . nan", "1"},
        {"t?becomes:1s&sql:.a=1 OR .b=1", "{\"a\":1} . {\"b\":0}", "{\"a\":1}"},
        {"t?becomes:1s&sql:.a=1 OR .b=1", "{\"a\":1} . {\"a\":0,\"b\":0}", "{\"a\":1}*"},
        {EITHER, "{\"a\":[9]} . {\"a\":[0]}", "{\"a\":[9]}*"},
        {"t?silent:1s", "1 .", "1"},
        {"t?silent:1s", "1 . 2", "1*"},
        {"t?silent:1s", "1 . 2 .", "1* 2"},
        {"t?silent:1s", "1 . " LONG, "1*"},
        {"t?silent:1s&$payload=ok", "ok . failed", "ok"},
        {"t?silent:1s&changed", "1 . 2", "1"},
        {"t?silent:1s&per:.id&get:.id", "{\"id\":1} . {\"id\":2} . {\"id\":1}", "1* 2"},

        /* The words for a missing reading prove no end, unless the filter names them. */
        {SMOKE, "on . unavailable", "on"},
        {SMOKE, "on . Unknown NaN", "on"},
        {SMOKE, "on . unavailable off", "on*"},
        {SMOKE, "on . off unavailable", "on*"},
        {SMOKE, "on . offline", "on*"},
        {SMOKE "&$payload!=unknown", "on . unknown", "on*"},
        {SMOKE "&$payload!=unknown", "on . unavailable", "on"},
        {"t?becomes:1s&$payload=0&$payload!=unavailable", "0 . unavailable", "0*"},
        {"t?becomes:1s&$payload=unavailable", "unavailable . unknown", "unavailable"},
        {"t?becomes:1s&$payload=unavailable", "unavailable . 21", "unavailable*"},
        {"t?becomes:1s&sql:$payload IN ('on', 'test')", "on . unknown", "on"},
        {"t?becomes:1s&sql:$payload NOT IN ('off', 'unknown')", "on . unknown", "on*"},
        {"t?becomes:1s&sql:NOT $payload <> 'on'", "on . unknown", "on"},
        {"t?becomes:1s&sql:$payload LIKE 'o%'", "on . unknown", "on"},
        {"t?becomes:1s&sql:NOT LENGTH($payload) > 2", "on . unknown", "on"},
        {DOOR, "{\"d\":\"open\",\"m\":\"away\"} . {\"d\":\"unknown\",\"m\":\"away\"}", "open"},
        {DOOR, "{\"d\":\"open\",\"m\":\"away\"} . {\"d\":\"shut\",\"m\":\"unknown\"}", "open*"},
        {"t?becomes:1s&get:.a&sql:.a <> .b", "{\"a\":1,\"b\":2} . {\"a\":\"nan\",\"b\":\"nan\"}",
         "1"},
        {"t?becomes:1s&.a[*]=on", "{\"a\":[\"on\"]} . {\"a\":[\"nan\",\"off\"]}",
         "{\"a\":[\"on\"]}"},
        {"t?becomes:1s&get:.e&sql:.e IS NOT NULL", "{\"e\":7} . unavailable", "7"},
        {"t?becomes:1s&get:.e&sql:.e IS NOT NULL", "{\"e\":7} . {}", "7*"},
        {"t?silent:1s", "1 . unavailable", "1"},
        {"t?silent:1s", "1 . offline", "1*"},

        /* The condition may be back, and no alarm follows. */
        {WAIT, "9 . 0 " LONG, "9"},
        {WAIT, "9 . 0 " LONG " 0", "9*"},
        {WAIT, "9 . 0 8 . 0 " LONG, "9* 8"},
        {"t?becomes:1s&.x>5", "{\"x\":9} . {\"x\":0} {\"x\":9", "{\"x\":9}"},
        {EITHER, "{\"a\":[9]} . {\"a\":[0]} {\"a\":[9", "{\"a\":[9]}"},
        {"t?becomes:1s&get:.n&.x>5", "{\"x\":9,\"n\":1} . {\"x\":0} {\"x\":9}", "1*"},
        {"t?becomes:1s&per:.id&.x>5", "{\"x\":9} . {\"x\":0} {\"x\":9", "{\"x\":9}"},
        {"t?becomes:1s&per:.id&.x>5", "{\"x\":9} . {\"x\":9 {\"x\":0}", "{\"x\":9}*"},
    };
    begin_broker();
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        leave_with(rows[i].subscription);
        play("t", rows[i].story, 0);
        CHECK(strcmp(come_back(), rows[i].expected) == 0, "%s, %s: '%s' arrived",
              rows[i].subscription, rows[i].story, got);
    }
}

static void test_a_retained_message_ends_a_silence_only_with_another_payload(void) {
    begin_broker();
    leave_with("t?silent:1s");
    play("t", "1(r) . 1(r)", 1);
    CHECK_RETURN("1");
    play("t", ". 2(r) . 2", 1);
    CHECK_RETURN("1* 2*");
}

static void test_a_padded_word_for_a_missing_reading_ends_no_silence(void) {
    static const char padded[] = "\xEF\xBB\xBF unavailable\r\n";
    begin_broker();
    leave_with("t?silent:1s");
    play("t", "1 .", 1);
    client_publish(writer,
                   &(struct publish){
                       .topic = "t", .payload = padded, .payload_bytes = sizeof padded, .qos = 1});
    CHECK_RETURN("1");
}

static void test_a_value_within_the_hysteresis_proves_nothing(void) {
    begin_broker();
    phone = reader_of("phone", "t?becomes&by:2&$payload>5", 0); /* with QoS 0, all alarms wait */
    client_disconnect(phone);
    play("t", "9 3 8 4", 0);
    CHECK_RETURN("9* 8");
}

/* The other client's filter makes the plugin parse each payload, and these look like broken JSON. */
static void test_a_text_proves_the_end_beside_a_filter_on_json(void) {
    begin_broker();
    reader_of("other", "t?.x=1", 1);
    leave_with("t?becomes:1s&sql:$payload LIKE '[ERROR]%'");
    play("t", "[ERROR] . [OK]", 0);
    CHECK_RETURN("[ERROR]*");
}

static void leave_with_two(const char *first, const char *second) {
    phone = reader_of("phone", first, 1);
    subscribe(phone, second, 1);
    client_disconnect(phone);
}

static void test_only_the_late_copy_is_marked(void) {
    begin_broker();
    leave_with_two("t/%23?changed", "t?becomes:1s&$payload=open");
    play("t", "open . closed", 0);
    CHECK_RETURN("open closed open*");
}

static void test_each_subscription_has_its_own_end(void) {
    begin_broker();
    leave_with_two("t/%23?becomes:1s&$payload>2", WAIT);
    play("t", "3 . 9 . 4", 0);
    CHECK_RETURN("3 9*");
}

static void test_a_doubt_reaches_an_alarm_behind_many_others(void) {
    begin_broker();
    leave_with_two("t/%23?becomes&$payload=1", WAIT);
    play("t", "9 . 0", 0);
    for (int i = 0; i < 130; i++) {
        report("t", "1");
        report("t", "0");
    }
    report("t", LONG);
    CHECK(strncmp(come_back(), "9 1*", 4) == 0, "'%s' arrived", got);
}

static void test_another_topic_of_the_key_removes_the_mark(void) {
    begin_broker();
    leave_with("t/%23?silent:1s&per:$topic[0]");
    play("t/a", "1 . 2", 0);
    report("t/b", "3");
    CHECK_RETURN("1");
}

#define BIRTH(value)                                                                               \
    { "spBv1.0/g/NBIRTH/n", "2{1:'T' 2:1 4:3 10:" #value "}" }
#define DATA(alias, value)                                                                         \
    { "spBv1.0/g/NDATA/n", "2{2:" #alias " 10:" #value "}" }
#define DEATH                                                                                      \
    { "spBv1.0/g/NDEATH/n", "2{1:'bdSeq' 4:3 10:0}" }

struct node_message {
    const char *topic, *fields;
};

static void report_as_node(const struct node_message *messages) {
    for (const struct node_message *m = messages; m->topic != NULL; m++) {
        const struct sf_text bytes = protobuf(m->fields);
        client_publish(writer, &(struct publish){m->topic, bytes.data, bytes.bytes, .qos = 1});
    }
}

/* Births, data and deaths share their state, but only the alarm's own topic proves its end. */
static void test_sparkplug(void) {
    static const char hot[] = "spBv1.0/%23?becomes:1s&get:.metrics.T&.metrics.T>5";
    static const char quiet[] = "spBv1.0/%23?silent:1s&get:.metrics.T";
    static const struct node_message before[3] = {BIRTH(0), DATA(1, 9)};
    static const struct {
        const char *subscription;
        struct node_message after[3];
        const char *expected;
    } rows[] = {
        {hot, {DATA(1, 0)}, "9*"},
        {hot, {BIRTH(0)}, "9"},
        {hot, {DATA(1, 0), BIRTH(8)}, "9"},
        {hot, {DATA(1, 0), DATA(2, 8)}, "9"}, /* an unknown alias */
        {quiet, {DEATH}, "9"},
        {quiet, {BIRTH(0), DATA(1, 0)}, "9*"},
        {quiet, {DATA(1, 0), DEATH}, "9"},
    };
    begin_as_recommended(CONFIG "plugin_opt_per_topic device\n");
    reload("config.json", "{\"formats\":[{\"topic\":\"spBv1.0/#\",\"format\":\"sparkplug\"}]}");
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        leave_with(rows[i].subscription);
        report_as_node(before);
        pass(2);
        report_as_node(rows[i].after);
        CHECK(strcmp(come_back(), rows[i].expected) == 0, "row %zu: '%s' arrived", i, got);
    }
}

static void test_an_old_retained_message_proves_nothing(void) {
    begin_broker();
    retain("t", "0");
    struct raw *slow = stalled(WAIT, 1, 0);
    play("t", "7 . 0 8 . 0 9 .", 0);
    raw_expect(slow, RAW_PUBLISH);
    raw_subscribe_granted(slow, WAIT, 1);
    raw_disconnect(slow);
    phone = keep(broker, "slow");
    REQUIRE(client_await(phone, 4), "the first message and three alarms");
    CHECK(message_user(client_message(phone, 3), "alarm_ended") == NULL, "the last one stands");
}

static void test_a_restart_keeps_marks_and_a_crash_forgets_them(void) {
    begin_broker();
    leave_with(WAIT);
    play("t", "9 . 0 8 .", 0);
    stop_and_start();
    stop_and_start();
    CHECK_RETURN("9* 8");
    play("t", "7 . 0", 0);
    stop_and_start();
    report("t", LONG);
    kill_and_start();
    CHECK_RETURN("7");
}

static void test_a_read_rule_prevents_marks(void) {
    static const char *const rows[][2] = {
        {RULE("t", "read"), "9"}, {RULE("t", "write"), "9*"}, {RULE("other", "read"), "9*"}};
    begin_broker();
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        reload("config.json", rows[i][0]);
        leave_with(WAIT);
        play("t", "9 . 0", 0);
        broker_reload(broker);
        CHECK_RETURN(rows[i][1]);
    }
}

static void send_sighup(void) {
    broker_reload(broker);
}

static void test_a_rule_that_comes_and_goes_may_have_hidden_a_relapse(void) {
    void (*const load[])(void) = {send_sighup, stop_and_start};
    begin_broker();
    for (size_t i = 0; i < N_ROWS(load); i++) {
        leave_with(WAIT);
        play("t", "9 . 0", 0);
        broker_write_file(broker, "config.json", RULE("t", "read"));
        load[i]();
        report("t", "8");
        broker_write_file(broker, "config.json", "{}");
        load[i]();
        CHECK_RETURN("9");
    }
}

static void report_with(const char *payload, size_t n_properties, const char *name) {
    const char *user[2 * 257 + 1] = {NULL};
    for (size_t i = 0; i < 2 * n_properties; i++) {
        user[i] = i % 2 == 0 ? name : "no";
    }
    client_publish(writer, &(struct publish){.topic = "t", .payload = payload, .user = user});
}

static void test_the_properties_of_the_publisher(void) {
    begin_broker();
    leave_with(WAIT);
    report_with("9", 1, "alarm_ended");
    play("t", ". 0 8 .", 0);
    report_with("8", 257, "p"); /* every filter is false for it */
    CHECK_RETURN("9 8");

    leave_with("t?becomes:1s&$payload_bytes>1");
    play("t", "99 .", 0);
    report_with("99", 257, "p");
    CHECK_RETURN("99");

    leave_with("t?silent:1s&get:.n");
    report_with("{\"n\":1}", 254, "p");
    pass(2);
    report_with("{\"n\":2}", 255, "p");
    play("t", ". {\"n\":3}", 0);
    CHECK_RETURN("1* 2");
}

static void test_mqtt_3_gets_the_alarm_without_a_mark(void) {
    begin_broker();
    phone = client_connect(broker,
                           &(struct client_options){.id = "phone", .protocol = 4, .keep = true});
    subscribe(phone, WAIT, 1);
    client_disconnect(phone);
    play("t", "9 . 0", 0);
    CHECK_RETURN("9");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_what_proves_the_end),
        TEST(test_a_retained_message_ends_a_silence_only_with_another_payload),
        TEST(test_a_padded_word_for_a_missing_reading_ends_no_silence),
        TEST(test_a_value_within_the_hysteresis_proves_nothing),
        TEST(test_a_text_proves_the_end_beside_a_filter_on_json),
        TEST(test_only_the_late_copy_is_marked),
        TEST(test_each_subscription_has_its_own_end),
        TEST(test_a_doubt_reaches_an_alarm_behind_many_others),
        TEST(test_another_topic_of_the_key_removes_the_mark),
        TEST(test_sparkplug),
        TEST(test_an_old_retained_message_proves_nothing),
        TEST(test_a_restart_keeps_marks_and_a_crash_forgets_them),
        TEST(test_a_read_rule_prevents_marks),
        TEST(test_a_rule_that_comes_and_goes_may_have_hidden_a_relapse),
        TEST(test_the_properties_of_the_publisher),
        TEST(test_mqtt_3_gets_the_alarm_without_a_mark),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
