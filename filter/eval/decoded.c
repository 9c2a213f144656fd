/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/eval/decoded.h"

#include "filter/base/arena.h"
#include "filter/base/letters.h"
#include "filter/json/json_scan.h"
#include "filter/model/operator.h"

enum {
    /* A bucket is for the containers that begin within this many bytes of the document, so its chain is short. */
    BUCKET_SPAN = 64,
    /* Nested containers and letter cases repeat the document's text. Beyond these limits, all texts are forgotten. */
    MAX_COPIES = 8,
    SPARE_BYTES = 256 * 1024,
};

struct entry {
    struct entry *next;
    const char *json; /* its address identifies the container */
    unsigned letters;
    struct sf_text decoded;
};

struct sf_decoded_texts {
    struct sf_arena arena;
    struct entry **buckets;
    size_t n_buckets;
    size_t bytes; /* of the entries and their texts */
};

/* The texts of the present payload, with room for another. NULL: out of memory. */
static struct sf_decoded_texts *open_texts(struct sf_message *message) {
    if (message->decoded == NULL &&
        (message->decoded = calloc(1, sizeof *message->decoded)) == NULL) {
        return NULL;
    }
    struct sf_decoded_texts *texts = message->decoded;
    if ((message->escapes & SF_ESCAPES_DECODED) == 0 || texts->buckets == NULL ||
        texts->bytes / MAX_COPIES > message->json.bytes + SPARE_BYTES / MAX_COPIES) {
        sf_arena_deinit(&texts->arena);
        *texts =
            (struct sf_decoded_texts){.arena.allowed = SIZE_MAX,
                                      .n_buckets = message->json.bytes / BUCKET_SPAN + BUCKET_SPAN};
        texts->buckets = sf_arena_alloc(&texts->arena, texts->n_buckets * sizeof(struct entry *));
        message->escapes |= SF_ESCAPES_DECODED;
    }
    return texts->buckets == NULL ? NULL : texts;
}

/* NULL: out of memory. */
static struct entry *new_entry(struct sf_decoded_texts *texts, struct sf_text json,
                               unsigned letters) {
    const size_t room = sf_text_has(json, '\\') ? json.bytes : 0;
    struct entry *entry = sf_arena_alloc(&texts->arena, sizeof *entry + room);
    if (entry == NULL) {
        return NULL;
    }
    texts->bytes += sizeof *entry + room;
    char *text = (char *)(entry + 1);
    const struct sf_text decoded = {text, room == 0 ? 0 : sf_json_decode_container(json, text)};
    const bool is_lower = letters == SF_LETTERS_LOWER;
    if (letters != 0 && sf_letters_convert_ascii(text, decoded, is_lower)) {
        sf_letters_convert_others(text, decoded.bytes, is_lower);
    }
    *entry = (struct entry){.json = json.data, .letters = letters, .decoded = decoded};
    return entry;
}

/* NULL: out of memory. */
static const struct entry *find_or_decode(struct sf_decoded_texts *texts, struct sf_text json,
                                          unsigned letters) {
    struct entry **link = &texts->buckets[(uintptr_t)json.data / BUCKET_SPAN % texts->n_buckets];
    while (*link != NULL && ((*link)->json != json.data || (*link)->letters != letters)) {
        link = &(*link)->next;
    }
    if (*link == NULL) {
        *link = new_entry(texts, json, letters);
    }
    return *link;
}

struct sf_text sf_decoded_text(struct sf_message *message, uint32_t at) {
    if (!sf_may_have_escapes(message, at)) {
        return (struct sf_text){"", 0};
    }
    const struct sf_fields *fields = &message->schema->fields;
    /* The escapes come first: UPPER would make \U of \u. */
    const bool is_folded =
        at < message->n_slots && sf_fields_source(fields, at) == SF_SOURCE_FUNCTION;
    const struct sf_text json =
        sf_message_text(message, is_folded ? sf_fields_argument(fields, at) : at);
    struct sf_decoded_texts *texts = open_texts(message);
    const struct entry *entry =
        texts == NULL ? NULL
                      : find_or_decode(texts, json, is_folded ? message->values[at].letters : 0);
    if (entry == NULL) {
        sf_message_report_no_memory(message);
        return (struct sf_text){0};
    }
    return entry->decoded;
}

enum sf_truth sf_decoded_search(const struct sf_instruction *search, struct sf_message *message,
                                uint32_t at) {
    const struct sf_text text = sf_decoded_text(message, at);
    if (text.bytes == 0) {
        return text.data == NULL ? SF_UNKNOWN : SF_FALSE;
    }
    return sf_operators[search->op].test(text, sf_instruction_text(search)) ? SF_TRUE : SF_FALSE;
}

void sf_decoded_free(struct sf_decoded_texts *texts) {
    if (texts != NULL) {
        sf_arena_deinit(&texts->arena);
        free(texts);
    }
}
