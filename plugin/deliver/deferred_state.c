/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A message is a JSON object. Its payload can be any bytes, and is written as hexadecimal digits. "properties" has an array for
 * each: its number in MQTT, and its value, or for a User Property the name and the value.
 */
#include "plugin/deliver/deferred_state.h"

#include "plugin/broker/broker.h"
#include "util/clock.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

static const char digits[] = "0123456789abcdef";

/* ---- bytes ---- */

static json_t *write_bytes(const void *data, size_t n) {
    const unsigned char *bytes = data;
    char *text = malloc(2 * n + 1);
    for (size_t i = 0; text != NULL && i < n; i++) {
        text[2 * i] = digits[bytes[i] >> 4];
        text[2 * i + 1] = digits[bytes[i] & 15];
    }
    json_t *value = text == NULL ? NULL : json_stringn_nocheck(text, 2 * n);
    free(text);
    return value;
}

/* The bytes in new memory, with a NUL after them. NULL: out of memory, or `value` is something else. */
static void *read_bytes(const json_t *value, size_t *n_out) {
    const char *text = json_string_value(value);
    size_t n = json_string_length(value) / 2;
    char *bytes = text == NULL ? NULL : malloc(n + 1);
    for (size_t i = 0; bytes != NULL && i < n; i++) {
        const char *high = strchr(digits, text[2 * i]), *low = strchr(digits, text[2 * i + 1]);
        bytes[i] = high == NULL || low == NULL ? '?' : (char)((high - digits) << 4 | (low - digits));
    }
    if (bytes != NULL) {
        bytes[n] = '\0';
    }
    *n_out = n;
    return bytes;
}

/* ---- properties ---- */

static json_t *write_property(const mosquitto_property *property) {
    int id = mosquitto_property_identifier(property);
    char *name = NULL, *value = NULL;
    void *data = NULL;
    uint16_t n = 0;
    uint8_t byte = 0;
    json_t *written = NULL;
    switch (id) {
    case MQTT_PROP_USER_PROPERTY:
        (void)mosquitto_property_read_string_pair(property, id, &name, &value, false);
        written = json_pack("[i, s, s]", id, name == NULL ? "" : name, value == NULL ? "" : value);
        break;
    case MQTT_PROP_CONTENT_TYPE:
    case MQTT_PROP_RESPONSE_TOPIC:
        (void)mosquitto_property_read_string(property, id, &value, false);
        written = json_pack("[i, s]", id, value == NULL ? "" : value);
        break;
    case MQTT_PROP_CORRELATION_DATA:
        (void)mosquitto_property_read_binary(property, id, &data, &n, false);
        written = json_pack("[i, o]", id, write_bytes(data, n));
        break;
    case MQTT_PROP_PAYLOAD_FORMAT_INDICATOR:
        (void)mosquitto_property_read_byte(property, id, &byte, false);
        written = json_pack("[i, i]", id, byte);
        break;
    default: /* others are not for subscribers */
        break;
    }
    mosquitto_free(name);
    mosquitto_free(value);
    mosquitto_free(data);
    return written;
}

/* If memory runs out, the message lacks the property. */
static void read_property(const json_t *value, mosquitto_property **properties) {
    int id = (int)json_integer_value(json_array_get(value, 0));
    const json_t *first = json_array_get(value, 1), *second = json_array_get(value, 2);
    size_t n = 0;
    void *data = NULL;
    if (id == MQTT_PROP_USER_PROPERTY && json_is_string(first) && json_is_string(second)) {
        (void)mosquitto_property_add_string_pair(properties, id, json_string_value(first), json_string_value(second));
    } else if (id == MQTT_PROP_CORRELATION_DATA && (data = read_bytes(first, &n)) != NULL) {
        (void)mosquitto_property_add_binary(properties, id, data, (uint16_t)n);
    } else if (id == MQTT_PROP_PAYLOAD_FORMAT_INDICATOR) {
        (void)mosquitto_property_add_byte(properties, id, (uint8_t)json_integer_value(first));
    } else if (json_is_string(first)) {
        (void)mosquitto_property_add_string(properties, id, json_string_value(first));
    }
    free(data);
}

/* ---- saving ---- */

struct saving {
    struct state_file *file;
    const struct subscription *subscription;
};

static void save_deferred(void *user, const struct saved_message *saved) {
    const struct saving *saving = user;
    const struct deferred_message *deferred = saved->message;
    json_t *properties = json_array();
    for (const mosquitto_property *p = deferred->properties; p != NULL; p = mosquitto_property_next(p)) {
        (void)json_array_append_new(properties, write_property(p));
    }
    json_t *message = json_pack("{s:s, s:o, s:i, s:I, s:b, s:b, s:o}", "topic", deferred->text, "payload",
                                write_bytes(deferred->text + deferred->topic_bytes + 1, deferred->payload_bytes), "qos",
                                deferred->qos, "left_ms", (json_int_t)saved->left_ms, "due", saved->is_due, "retain",
                                deferred->retain, "properties", properties);
    state_file_add_waiting(saving->file, saving->subscription, message);
    json_decref(message);
}

void deferred_state_save(const struct store *store, const struct scheduler *scheduler) {
    struct saving saving = {.file = store->file};
    (void)scheduler;
    const struct subscription *s = subscriptions_first(store->subscriptions.sessions);
    for (; store->file != NULL && s != NULL; s = subscription_after(s)) {
        saving.subscription = s;
        if (s->schedule != NULL) {
            schedule_save(s->schedule, save_deferred, &saving);
        }
    }
}

/* ---- restoring ---- */

static void restore_deferred(struct delivery *delivery, struct subscription *subscription, const json_t *message) {
    size_t payload_bytes = 0;
    char *payload = read_bytes(json_object_get(message, "payload"), &payload_bytes);
    const char *topic = json_string_value(json_object_get(message, "topic"));
    mosquitto_property *properties = NULL;
    size_t i;
    json_t *property;
    json_array_foreach(json_object_get(message, "properties"), i, property) {
        read_property(property, &properties);
    }
    const struct mosquitto_evt_acl_check check = {
        .topic = topic,
        .payload = payload,
        .payloadlen = (uint32_t)payload_bytes,
        .qos = (uint8_t)json_integer_value(json_object_get(message, "qos")),
        .retain = json_is_true(json_object_get(message, "retain")),
        .properties = properties,
    };
    struct message *bound = &delivery->tracker.alone.message;
    if (topic != NULL && payload != NULL && message_bind(bound, &check)) {
        message_set_payload(bound, &check);
        scheduler_restore(&delivery->scheduler, subscription, bound->bound, &check,
                          (uint64_t)json_integer_value(json_object_get(message, "left_ms")),
                          json_is_true(json_object_get(message, "due")));
    }
    mosquitto_property_free_all(&properties);
    free(payload);
}

void deferred_state_restore(struct store *store, struct delivery *delivery) {
    for (const struct state_record *record = store->restored; record != NULL; record = record->hh.next) {
        const struct mosquitto *client = record->waiting == NULL ? NULL : mosquitto_client(record->client);
        struct subscription *subscription = client == NULL ? NULL : store_find(store, client, record->topic);
        size_t i;
        json_t *message;
        json_array_foreach(subscription == NULL ? NULL : record->waiting, i, message) {
            restore_deferred(delivery, subscription, message);
        }
    }
    state_records_free(store->restored);
    store->restored = NULL;
}
