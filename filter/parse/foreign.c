/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/parse/foreign.h"

#include "filter/model/function.h"

/* Lists of words are in lower case, with a blank after each. */
static const char clock_words[] =
    "now currenttimestamp currentdate currenttime sysdate getdate date.now ";

static const struct {
    const char *words;
    const char *ours;
} functions[] = {
    {clock_words, SF_NO_CLOCK},
    {"time timestamp unixtimestamp age ", SF_NO_CLOCK},
    {"avg average mean median sum lag ", "; " SF_NO_MEAN},
    {"isdefined defined exists has isnotnull ",
     "; to ask whether a value is there, write .a IS NOT NULL"},
    {"isundefined isnull ", "; to ask whether a value is missing, write .a IS NULL"},
    {"hasprefix prefix startswith starts beginswith ", "; write it as in .a STARTSWITH 'x'"},
    {"hassuffix suffix endswith ends ", "; write it as in .a ENDSWITH 'x'"},
    {"contains includes indexof strpos instr ", "; write it as in .a CONTAINS 'x'"},
    {"arraycontains containsany any ", "; to search a list, write .a[*] = 'x'"},
    {"arraylength cardinality ",
     "; filters cannot count elements; for a list that is not empty, write .a[*] IS NOT NULL"},
    {"regexp rlike regexplike regexmatch regexpmatches matches ",
     "; there are no regular expressions; a pattern is written .a LIKE 'x%'"},
    {"ilike ", "; to ignore letter case write LOWER(.msg) LIKE '%error%'"},
    {"lcase lowercase tolower tolowercase ", "; write it as in LOWER(.a) = 'x'"},
    {"ucase uppercase toupper touppercase ", "; write it as in UPPER(.a) = 'X'"},
    {"len strlen charlength ", "; write it as in LENGTH(.a) > 0"},
    {"mod ", "; write it as in .a MOD 2 = 0"},
    {"bit bitand getbit bittest ", "; write it as in BIT(.a, 2) = 1"},
    {"abs ", "; for a distance from zero, write .a NOT BETWEEN -5 AND 5"},
    {"topic ", "; for the topic, write $topic LIKE 'home/%/set'"},
    {"jsonextract jsonvalue jsondecode ",
     "; a field of the payload needs no function: write .a > 5"},
    {"cast tonumber int float ", "; a text with a number needs no conversion: write .a > 5"},
};

/* Whether `text` is the word at the start of `words`. */
static bool is_first_word(struct sf_text text, const char *words) {
    for (size_t i = 0; i < text.bytes; i++) {
        if (text.data[i] != '_' && (*words == ' ' || sf_to_lower(text.data[i]) != *words++)) {
            return false;
        }
    }
    return *words == ' ';
}

static bool is_among(struct sf_text text, const char *words) {
    while (*words != '\0' && !is_first_word(text, words)) {
        words = strchr(words, ' ') + 1;
    }
    return *words != '\0';
}

const char *sf_foreign_advice(struct sf_text word) {
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        if (is_among(word, functions[i].words)) {
            return functions[i].ours;
        }
    }
    return NULL;
}

bool sf_foreign_is_clock(struct sf_text word) {
    return is_among(word, clock_words);
}

bool sf_foreign_is_client(struct sf_text name) {
    return sf_text_equal(name, (struct sf_text){"username", strlen("username")}) ||
           sf_text_equal(name, (struct sf_text){"clientid", strlen("clientid")});
}

struct sf_text sf_foreign_function(struct sf_text text) {
    size_t n = 0;
    while (n < text.bytes && (sf_is_letter(text.data[n]) || text.data[n] == '_')) {
        n++;
    }
    const struct sf_text word = {text.data, n};
    const struct sf_text rest = {text.data + n, text.bytes - n};
    const bool is_known = sf_foreign_advice(word) != NULL || sf_function_find(word) != NULL;
    return sf_text_starts_with(rest, is_known ? "(" : "(.") ? word : (struct sf_text){0};
}
