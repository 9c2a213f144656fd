/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the option get: delivers instead of the payload. */
#include "filter/eval/filter.h"
#include "filter/eval/message.h"
#include "filter/host.h"
#include "filter/json/json.h"

/* Write a field as a value of JSON. */
static void write_json(struct sf_message *message, uint32_t slot, sf_write_fn *write, void *user) {
    struct sf_text json;
    enum sf_content content = sf_read_json(message, slot, &json.data, &json.bytes);
    if (json.data == NULL) {
        (void)sf_read_text(message, slot, &json.data, &json.bytes);
        sf_write_json_string(json, write, user);
    } else if (content == SF_CONTENT_TEXT && strchr("NI-", json.data[0]) != NULL) {
        write(user, "null", 4); /* NaN and Infinity are not in JSON */
    } else {
        write(user, json.data, json.bytes);
    }
}

/* Write an object with the fields that are there. */
static void write_object(const struct sf_delivery *delivery, struct sf_message *message,
                         sf_write_fn *write, void *user) {
    const char *name = delivery->names;
    const char *before = "{";
    for (size_t i = delivery->starts[SF_LIST_GET]; i < delivery->starts[SF_LIST_GET + 1]; i++) {
        struct sf_text text;
        enum sf_content content =
            sf_read_text(message, delivery->slots[i], &text.data, &text.bytes);
        if (content == SF_CONTENT_TEXT || content == SF_CONTENT_NUMBER) {
            write(user, before, 1);
            write(user, name, strlen(name));
            write_json(message, delivery->slots[i], write, user);
            before = ",";
        }
        name += strlen(name) + 1;
    }
    write(user, "}", 1);
}

/* The payload could not be decoded, and is not delivered. If the option is `get:.`, write the JSON that the decoder has
 * given in its place, if any. Otherwise the value is missing. */
static enum sf_content write_substitute(const struct sf_filter *filter, struct sf_message *message,
                                        sf_write_fn *write, void *user) {
    const struct sf_delivery *delivery = filter->delivery;
    bool is_property;
    const struct sf_text name =
        sf_filter_field_name(filter, delivery->slots[delivery->starts[SF_LIST_GET]], &is_property);
    if (sf_delivery_n(delivery, SF_LIST_GET) > 1 || is_property ||
        !sf_text_equal(name, (struct sf_text){".", 1}) || !message->has_read_payload ||
        message->json.bytes == 0) {
        return SF_CONTENT_MISSING;
    }
    write(user, message->json.text, message->json.bytes);
    return SF_CONTENT_TEXT;
}

enum sf_content sf_write_payload(const struct sf_filter *filter, struct sf_message *message,
                                 sf_write_fn *write, void *user) {
    const struct sf_delivery *delivery = filter->delivery;
    size_t n = delivery == NULL ? 0 : sf_delivery_n(delivery, SF_LIST_GET);
    const uint32_t *slots = n == 0 ? NULL : delivery->slots + delivery->starts[SF_LIST_GET];
    struct sf_text text = {0};
    enum sf_content found = n == 0 ? SF_CONTENT_UNREADABLE : SF_CONTENT_MISSING;
    for (size_t i = 0; i < n && found != SF_CONTENT_UNREADABLE; i++) {
        enum sf_content content = sf_read_text(message, slots[i], &text.data, &text.bytes);
        found = content == SF_CONTENT_UNREADABLE                              ? content
                : content == SF_CONTENT_MISSING || content == SF_CONTENT_NULL ? found
                                                                              : SF_CONTENT_TEXT;
    }
    if (found == SF_CONTENT_UNREADABLE && n > 0 && message->decode != NULL) {
        return write_substitute(filter, message, write, user);
    }
    if (found == SF_CONTENT_TEXT && n == 1) {
        write(user, text.data, text.bytes);
    } else if (found == SF_CONTENT_TEXT) {
        write_object(delivery, message, write, user);
    }
    return found;
}
