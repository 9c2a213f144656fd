/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/message/content.h"

#include "filter/base/hash.h"

/* The value to compare; NULL: no rule reads it. */
static const char *value_to_keep(const mosquitto_property *property, const char *name, const struct sf_schema *schema) {
    if (name != NULL && !sf_schema_reads_property(schema, name, strlen(name))) {
        return NULL;
    }
    const char *value = quirk_property.value(property);
    return value == NULL ? "" : value;
}

/* Note where the texts are. false: there are too many properties. */
static bool list_properties(struct content *content, const mosquitto_property *first, const struct sf_schema *schema) {
    content->n_properties = 0;
    for (const mosquitto_property *p = first; p != NULL; p = mosquitto_property_next(p)) {
        if (content->n_properties == CONTENT_PROPERTIES) {
            return false;
        }
        const char *name = quirk_property.name(p);
        content->properties[content->n_properties++] = (struct kept_property){
            .identifier = mosquitto_property_identifier(p),
            .name = name,
            .value = value_to_keep(p, name, schema),
        };
    }
    return true;
}

static size_t text_bytes(const char *text) {
    return text == NULL ? 0 : strlen(text) + 1;
}

static size_t count_bytes(const struct content *content) {
    size_t bytes = content->payload == NULL ? 0 : content->payload_bytes;
    for (uint32_t i = 0; i < content->n_properties; i++) {
        bytes += text_bytes(content->properties[i].name) + text_bytes(content->properties[i].value);
    }
    return bytes;
}

/* Copy `bytes` to *end, and move *end after them. Returns the copy; NULL if `data` is NULL. */
static const char *copy(char **end, const char *data, size_t bytes) {
    if (data == NULL) {
        return NULL;
    }
    char *start = memcpy(*end, data, bytes);
    *end += bytes;
    return start;
}

void content_keep(struct content *content, const struct mosquitto_evt_acl_check *check, const struct sf_schema *schema,
                  size_t max_payload_bytes) {
    bool can_read = quirk_property.name != NULL;
    content->is_kept = false;
    content->qos = check->qos;
    content->retain = check->retain;
    content->payload_bytes = check->payloadlen;
    content->payload = check->payloadlen > 0 && check->payloadlen <= max_payload_bytes ? check->payload : NULL;
    if ((check->properties != NULL && !can_read) || !list_properties(content, check->properties, schema) ||
        !text_buffer_reserve(&content->copies, count_bytes(content))) {
        return;
    }
    char *end = content->copies.text;
    for (uint32_t i = 0; i < content->n_properties; i++) {
        struct kept_property *kept = &content->properties[i];
        kept->name = copy(&end, kept->name, text_bytes(kept->name));
        kept->value = copy(&end, kept->value, text_bytes(kept->value));
    }
    content->payload = copy(&end, content->payload, content->payload_bytes);
    content->is_kept = true;
}

void content_deinit(struct content *content) {
    text_buffer_deinit(&content->copies);
    content->is_kept = false;
}

uint64_t content_hash_ends(const uint64_t key[2], uint64_t salt, const char *topic, struct sf_text payload,
                           size_t end_bytes) {
    uint64_t chain[2] = {key[0] ^ salt, key[1] ^ payload.bytes};
    if (payload.bytes > 2 * end_bytes) {
        chain[1] = sf_hash(chain, (struct sf_text){payload.data + payload.bytes - end_bytes, end_bytes});
        payload.bytes = end_bytes;
    }
    chain[1] = sf_hash(chain, payload);
    return sf_hash(chain, (struct sf_text){topic, strlen(topic)});
}
