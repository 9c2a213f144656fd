/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/deliver/deferred_message.h"

#include "plugin/broker/broker.h"

#include <stdlib.h>
#include <string.h>

void *deferred_message_copy(const void *message) {
    const struct mosquitto_evt_acl_check *check = message;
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
        .properties = properties,
        .payload_bytes = check->payloadlen,
        .topic_bytes = (uint32_t)topic_bytes,
        .qos = check->qos,
    };
    memcpy(deferred->text, check->topic, topic_bytes + 1);
    if (check->payloadlen > 0) {
        memcpy(deferred->text + topic_bytes + 1, check->payload, check->payloadlen);
    }
    return deferred;
}

void deferred_message_free(void *freed) {
    struct deferred_message *deferred = freed;
    mosquitto_property *properties = deferred->properties;
    mosquitto_property_free_all(&properties);
    free(deferred);
}
