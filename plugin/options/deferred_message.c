/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/deferred_message.h"

#include "plugin/broker/property_size.h"
#include "plugin/message/decoding.h"
#include "throttle/throttle.h"

#include <stdlib.h>
#include <string.h>

enum { PROPERTY_BYTES = 128 }; /* what the broker allocates for one, apart from its content */

void original_clear(struct original *original) {
    deferred_message_unref(original->copy);
    *original = (struct original){.budget = original->budget};
}

void original_set(struct original *original, const struct mosquitto_evt_acl_check *check, uint64_t number) {
    original_clear(original);
    const struct property_size properties = property_size(check->properties);
    original->check = check;
    original->number = number;
    original->bytes = sizeof(struct deferred_message) + strlen(check->topic) + 1 + check->payloadlen +
                      properties.n * PROPERTY_BYTES + properties.bytes;
}

static struct deferred_message *make_copy(const struct original *original) {
    const struct mosquitto_evt_acl_check *check = original->check;
    size_t topic_bytes = strlen(check->topic);
    struct deferred_message *deferred = malloc(sizeof *deferred + topic_bytes + 1 + check->payloadlen);
    if (deferred == NULL) {
        return NULL;
    }
    mosquitto_property *properties = NULL;
    if (check->properties != NULL && mosquitto_property_copy_all(&properties, check->properties) != MOSQ_ERR_SUCCESS) {
        free(deferred);
        return NULL;
    }
    *deferred = (struct deferred_message){
        .n_references = 1,
        .bytes = original->bytes,
        .budget = original->budget,
        .number = original->number,
        .properties = properties,
        .payload_bytes = check->payloadlen,
        .topic_bytes = (uint32_t)topic_bytes,
        .qos = check->qos,
        .retain = check->retain,
    };
    memcpy(deferred->text, check->topic, topic_bytes + 1);
    if (check->payloadlen > 0) {
        memcpy(deferred->text + topic_bytes + 1, check->payload, check->payloadlen);
        decoding_keep_copy(check->payload, deferred->text + topic_bytes + 1);
    }
    deferred->budget->waiting_bytes += deferred->bytes;
    return deferred;
}

struct deferred_message *original_copy(struct original *original) {
    const struct throttle_budget *budget = original->budget;
    if (original->copy == NULL && budget->waiting_bytes + original->bytes <= budget->max_waiting_bytes) {
        original->copy = make_copy(original);
    }
    return original->copy == NULL ? NULL : deferred_message_ref(original->copy);
}

void *deferred_message_ref(void *deferred) {
    struct deferred_message *message = deferred;
    message->n_references++;
    return message;
}

void deferred_message_unref(void *deferred) {
    struct deferred_message *message = deferred;
    if (message != NULL && --message->n_references == 0) {
        mosquitto_property *properties = message->properties;
        mosquitto_property_free_all(&properties);
        message->budget->waiting_bytes -= message->bytes;
        decoding_forget_copy(message->text + message->topic_bytes + 1);
        free(message);
    }
}
