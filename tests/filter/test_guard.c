/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Guards exclude what ordinary filters are false for, and nothing else. tests/support/engine.c checks the second part
 * for every evaluation in the tests too. */
#include "filter/host.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "tests/support/engine.h"
#include "tests/support/runner.h"

static struct sf_schema *schema;
static struct sf_filter *filter;
static struct sf_message *message;

static void close_fixture(void *user) {
    (void)user;
    sf_message_free(message);
    sf_filter_unref(filter);
    sf_schema_free(schema);
}

static void open_fixture(void) {
    filter = NULL;
    schema = sf_schema_new();
    message = schema == NULL ? NULL : sf_message_new(schema);
    test_defer(close_fixture, NULL);
    REQUIRE(message != NULL, "%s", "memory");
}

static bool compile(const char *expression, bool strict_integers) {
    const struct sf_options options = {.strict_integers = strict_integers,
                                       .max_expression_bytes = SIZE_MAX};
    sf_filter_unref(filter);
    return sf_compile(schema, &options, expression, strlen(expression), &filter, NULL) == SF_OK;
}

/* `text`: a JSON object, or User Properties as in "a=1,b=2". It must live while the message is used. */
static void bind(const char *text) {
    REQUIRE(sf_message_reset(message) == SF_OK, "%s", "memory");
    while (*text != '\0' && *text != '{') {
        size_t name = strcspn(text, "="), both = strcspn(text, ",");
        sf_message_add(message, text, name, text + name + 1, both - name - 1);
        text += both + (text[both] == ',');
    }
    (void)sf_message_set_payload(message, text, strlen(text));
}

static void test_what_they_exclude(void) {
    static const struct {
        const char *expression;
        const char *excluded[4];
        const char *not_false[4];
    } rows[] = {
        {"a=x", {"a=y", "a="}, {"a=x", "b=x", "a=x,a=y", "a=y,a=x"}},
        {"a=vehicle-00000007", {"a=vehicle-00000008", "a=vehicle-0000000"}, {"a=vehicle-00000007"}},
        {"a=x&v>5&b=y", {"a=y", "v=5", "b=x"}, {"a=x,v=6,b=y", ""}},
        {".a=7", {"{\"a\":8}", "{\"a\":7.5}"}, {"{\"a\":7.0}", "{\"a\":\"7\"}", "{\"a\":null}"}},
        {".a=7", {"{\"a\":\"8\"}", "{\"a\":\"ok\"}", "{\"a\":false}"}, {"{}"}},
        {".a>=7&.b=1&.a<8", {"{\"a\":8}", "{\"a\":\"6.9\"}"}, {"{\"a\":7}", "{\"a\":7.9}", "{}"}},
        {"a>0", {"a=0", "a=-0.0", "a=-1"}, {"a=1e-300", "a=x"}},
        {"a>9007199254740992", {"a=9007199254740990"}, {"a=9007199254740993"}},
        {"tag:PAID||SHIPPED", {"TAGS=NEW"}, {"TAGS=PAID", "TAGS=SHIPPED", "TAGS=PAID,TAGS=NEW"}},
        {"tag:PAID||*", {NULL}, {"TAGS=NEW"}},
        {"sql:'x' = a", {"a=y"}, {"a=x"}},
        {"sql:5 < a", {"a=5"}, {"a=6"}},
        {"sql:a IN (1, 3.5, -7)", {"a=2", "a=7"}, {"a=1.0", "a=-7", "a=x"}},
        {"sql:a IN (1, 'x')", {NULL}, {"a=1", "a=x"}},
        {"sql:a BETWEEN -1.5 AND 2 * 2", {"a=-2", "a=4.1"}, {"a=-1.5", "a=4"}},
        {"sql:a = 0.1 %2B 0.2", {"a=0.4"}, {"a=0.3", "a=0.30000000000000004"}},
        {"sql:a <= 0.1 %2B 0.2", {"a=0.31"}, {"a=0.2", "a=0.3", "a=0.30000000000000004"}},
        {"sql:a < 0.7 %2B 0.1", {"a=0.8"}, {"a=0.79"}},
        {"sql:a NOT BETWEEN 1 AND 2", {NULL}, {"a=0", "a=3"}},
        {"sql:a = 'x' OR a = 'y' AND v > 5", {"a=z"}, {"a=x", "a=y"}},
        {"sql:a = 'x' OR b = 'y'", {NULL}, {"a=y,b=y", "a=x,b=x"}},
        {"sql:NOT (a <> 'x' OR v < 5)", {"a=y", "v=4"}, {"a=x,v=5"}},
        {"sql:LOWER(a) = 'a longer text'", {"a=A LONGER TEST"}, {"a=A LONGER TEXT"}},
        {"sql:LENGTH(a) > 1", {"a=x"}, {"a=xx", ""}},
        {"sql:a LIKE 'abc%25'", {"a=abd", "a=ab", "a=", "a=ABC"}, {"a=abc", "a=abcd", ""}},
        {"sql:a LIKE 'a_c'", {"a=bbc"}, {"a=abc", "a=aäc"}},
        {"sql:a LIKE 'a!_%25' ESCAPE '!'", {"a=ab", "a=a!_"}, {"a=a_", "a=a_b"}},
        {"sql:a LIKE '%25c'", {NULL}, {"a=c", "a=abc"}},
        {"sql:a NOT LIKE 'a%25'", {NULL}, {"a=b"}},
        {"sql:a STARTSWITH 'ä_'", {"a=äb", "a=ö_"}, {"a=ä_b", "a=b,a=ä_"}},
        {"sql:a STARTSWITH 'ab' OR a LIKE 'cd%25'", {"a=ad"}, {"a=abx", "a=cdx"}},
        {"sql:a STARTSWITH 'ab' OR a STARTSWITH 'c' OR a = 'd'", {NULL}, {"a=abx", "a=cx", "a=d"}},
        {"sql:a STARTSWITH 'ab' AND a = 'abc'", {"a=ab"}, {"a=abc"}},
        {"sql:UPPER(a) STARTSWITH 'AB'", {"a=ac"}, {"a=abc"}},
        {"sql:.a STARTSWITH '12'", {"{\"a\":13}"}, {"{\"a\":123}", "{\"a\":\"\\u00312\"}"}},
        {".a[*]=1", {NULL}, {"{\"a\":[1,2]}"}},
    };
    open_fixture();
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        REQUIRE(compile(rows[i].expression, false), "%s", rows[i].expression);
        for (size_t k = 0; k < 8; k++) {
            const char *text = k < 4 ? rows[i].excluded[k] : rows[i].not_false[k - 4];
            if (text != NULL) {
                bind(text);
                CHECK((engine_ask_guards(filter, message) == SF_FALSE) == (k < 4), "%s: %s",
                      rows[i].expression, text);
            }
        }
    }
    CHECK(sf_filter_guard(NULL, 0).key_id == 0, "%s", "no filter");
}

static void test_what_they_call_unknown(void) {
    static const struct {
        const char *expression;
        const char *message;
        enum sf_truth truth; /* SF_TRUE: the filter must be asked */
    } rows[] = {
        {"a=x", "b=x", SF_UNKNOWN},
        {"a>1&a<5", "a=x", SF_UNKNOWN},
        {"a>1", "", SF_UNKNOWN},
        {"tag:A||B", "", SF_UNKNOWN},
        {"sql:a STARTSWITH 'x'", "", SF_UNKNOWN},
        {".a=356938030000007", "{\"a\":\"356938030000008\"}", SF_FALSE},
        {".a=356938030000007", "{}", SF_UNKNOWN},
        {".a=356938030000007", "{\"a\":\"356938030000007\"}", SF_TRUE},
        {"a=x&b=x", "b=x", SF_TRUE},
        {"sql:a = 'x' AND a IS NOT NULL", "", SF_TRUE},
    };
    open_fixture();
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        REQUIRE(compile(rows[i].expression, false), "%s", rows[i].expression);
        bind(rows[i].message);
        CHECK(engine_ask_guards(filter, message) == rows[i].truth, "%s: %s", rows[i].expression,
              rows[i].message);
    }
}

static void test_messages_that_no_filter_is_to_look_at(void) {
    open_fixture();
    REQUIRE(compile("a=x", false), "%s", "memory");
    bind("a=y");
    struct sf_filter *other = NULL;
    REQUIRE(sf_compile(schema, NULL, "c=z", 3, &other, NULL) == SF_OK, "%s", "memory");
    CHECK(engine_ask_guards(filter, message) == SF_TRUE, "%s",
          "bound before there was a name more");
    sf_filter_unref(other);
}

/* ---- generated filters ----------------------------------------------------------------------- */

static uint64_t random_state;

struct text {
    char at[8192];
    size_t bytes;
};

__attribute__((format(printf, 2, 3))) static void add(struct text *text, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(text->at + text->bytes, sizeof text->at - text->bytes, format, arguments);
    va_end(arguments);
    text->bytes += (size_t)bytes;
    REQUIRE(text->bytes < sizeof text->at, "%s", "too long");
}

static void test_lists_of_any_length(void) {
    enum { N_OTHERS = 5000 };
    static const int lengths[] = {2, 3, 20, 24, 200, 1000};
    open_fixture();
    for (size_t i = 0; i < 2 * N_ROWS(lengths); i++) {
        const char *quote = i % 2 == 0 ? "'" : "";
        int length = lengths[i / 2], n_asked = 0;
        struct text list = {.bytes = 0};
        for (int k = 0; k < length; k++) {
            add(&list, "%s%s%d%s", k == 0 ? "sql:a IN (" : ",", quote, k, quote);
        }
        add(&list, ")");
        REQUIRE(compile(list.at, false), "%s", list.at);
        for (int k = 0; k < length + N_OTHERS; k++) {
            char text[16];
            snprintf(text, sizeof text, "a=%d", k);
            bind(text);
            bool is_asked = engine_ask_guards(filter, message) == SF_TRUE;
            CHECK(is_asked || k >= length, "%d of %d is excluded", k, length);
            n_asked += is_asked;
        }
        CHECK(n_asked - length < N_OTHERS / 100, "a list of %d lets %d pass", length, n_asked);
    }
}

/* Each field and length has a key id of its own, which is used again when its last filter has gone. */
static void test_beginnings_of_any_length(void) {
    enum { N = 300 };
    struct sf_filter *filters[N];
    char text[2 * N];
    size_t n_key_ids[2];
    open_fixture();
    for (int round = 0; round < 2; round++) {
        const char name = "ab"[round];
        for (int i = 0; i < N; i++) {
            snprintf(text, sizeof text, "sql:%c STARTSWITH '%0*d'", name, i + 1, 7);
            REQUIRE(compile(text, false), "%s", text);
            filters[i] = sf_filter_ref(filter);
        }
        n_key_ids[round] = sf_schema_n_key_ids(schema);
        for (int i = 0; i < N; i++) {
            CHECK(sf_filter_guard(filters[i], 0).key_id < n_key_ids[round], "%d", i);
            snprintf(text, sizeof text, "%c=%0*dx", name, i + 1, 7);
            bind(text);
            CHECK(engine_ask_guards(filters[i], message) == SF_TRUE, "%s", text);
            text[2] = 'x';
            bind(text);
            CHECK(engine_ask_guards(filters[i], message) == SF_FALSE, "%s", text);
            sf_filter_unref(filters[i]);
        }
    }
    CHECK(n_key_ids[1] == n_key_ids[0], "%zu key ids, then %zu", n_key_ids[0], n_key_ids[1]);
}

static unsigned below(size_t n) {
    return (unsigned)(test_random(&random_state) % n);
}

#define PICK(array) (array)[below(N_ROWS(array))]

/* Few values, so that they meet; neighbours, where keys are not exact. */
static const char *const numbers[][4] = {
    {"0", "-0.0", "1e-320", "-1e-320"},
    {"7", "7.0", "8", "7.000000000000001"},
    {"-7", "-7.5", "-8", "7"},
    {"9007199254740991", "9007199254740992", "9007199254740993", "9007199254740992.0"},
    {"-9007199254740991", "-9007199254740992", "-9007199254740993", "-9007199254740994"},
    {"9223372036854775807", "9223372036854775806", "9223372036854775808",
     "9.223372036854775808e18"},
    {"89490200001234567890", "89490200001234567891", "8.949020000123457e19", "1e308"},
};
static const char *const texts[] = {"x", "X", "true", "vehicle-00000007", "vehicle-00000008"};
static size_t family; /* of numbers */

static const char *any_number(void) {
    return PICK(numbers[family]);
}

static const char *any_value(void) {
    return below(3) == 0 ? PICK(texts) : any_number();
}

static void add_literal(struct text *out, bool is_number) {
    if (is_number) {
        add(out, "%s", any_number());
    } else {
        add(out, "'%s'", any_value());
    }
}

static void add_sql(struct text *out, unsigned depth) {
    static const char *const fields[] = {"a", "a", "a", ".a", ".a", "b", "LOWER(a)", ".b[*]"};
    static const char *const relations[] = {"=", "=", "<>", "<", "<=", ">", ">="};
    static const char *const searches[] = {"LIKE", "LIKE", "STARTSWITH", "STARTSWITH", "ENDSWITH"};
    static const char *const wildcards[] = {"", "", "%25", "_%25", "%257"};
    const char *field = PICK(fields), *relation = PICK(relations);
    const char *negation = below(5) == 0 ? "NOT " : "";
    bool is_number = strpbrk(relation, "=<") != relation || below(2) == 0;
    switch (below(depth == 0 ? 5 : 11)) {
    case 0:
        add(out, "%s%s %s ", negation, field, relation);
        add_literal(out, is_number);
        break;
    case 1:
        add_literal(out, is_number);
        add(out, " %s %s", relation, field);
        break;
    case 2:
        add(out, "%s %sBETWEEN %s AND %s", field, negation, any_number(), any_number());
        break;
    case 3:
        add(out, "%s %sIN (", field, negation);
        for (unsigned n = 1 + below(3); n > 0; n--) {
            add_literal(out, is_number != (below(10) == 0));
            add(out, n > 1 ? "," : ")");
        }
        break;
    case 4:
        add(out, "%s %s%s ", field, negation, PICK(searches));
        add(out, "'%.*s%s'", 1 + (int)below(3), any_value(), PICK(wildcards));
        break;
    default:
        add(out, "%s(", negation);
        for (unsigned n = 2 + below(2); n > 0; n--) {
            add_sql(out, depth - 1);
            add(out, n == 1 ? ")" : below(2) == 0 ? " AND " : " OR ");
        }
    }
}

static void add_expression(struct text *out) {
    static const char *const keys[] = {"a", ".a", "b", ".b[*]"};
    static const char *const relations[] = {"=", "=", "=", "!=", "<", "<=", ">", ">="};
    unsigned dialect = below(8);
    add(out, dialect == 0 ? "tag:" : dialect < 4 ? "" : "sql:");
    for (unsigned n = dialect < 4 ? 1 + below(3) : 0; n > 0; n--) {
        if (dialect == 0) {
            add(out, "%s%s", any_value(), n > 1 ? "||" : "");
        } else {
            add(out, "%s%s%s%s", PICK(keys), PICK(relations), any_value(), n > 1 ? "&" : "");
        }
    }
    if (dialect >= 4) {
        add_sql(out, 2);
    }
}

/* Each field is missing, there once, or repeated. */
static void add_message(struct text *out) {
    static const char *const names[] = {"a", "a", "b", "TAGS"};
    for (unsigned n = below(5); n > 0; n--) {
        add(out, "%s=%s,", PICK(names), any_value());
    }
    add(out, "{");
    for (unsigned n = below(3); n > 0; n--) {
        const char *quote = below(3) == 0 ? "\"" : "";
        add(out, "\"a\":%s%s%s,", quote, *quote != '\0' ? any_value() : any_number(), quote);
    }
    add(out, "\"b\":[%s,%s]%s", any_number(), any_number(), below(20) == 0 ? "" : "}");
}

static void test_guards_agree_with_random_filters(void) {
    static struct text expression, text;
    unsigned long n_truths[3] = {0}, n_guarded[3] = {0};
    random_state = test_seed();
    open_fixture();
    for (long i = 0; i < (test_long() ? 1000000 : 20000) && !test_has_failed(); i++) {
        bool is_strict = below(4) == 0;
        family = below(N_ROWS(numbers));
        expression.bytes = 0;
        add_expression(&expression);
        for (int k = compile(expression.at, is_strict) ? 16 : 0; k > 0; k--) {
            text.bytes = 0;
            add_message(&text);
            bind(text.at);
            enum sf_truth guarded = engine_ask_guards(filter, message);
            bind(text.at); /* the filter reads all values itself */
            enum sf_truth truth = sf_eval(filter, message);
            CHECK(guarded == SF_TRUE || guarded == truth, "%s%s: %s", expression.at,
                  is_strict ? " (strict_integers)" : "", text.at);
            n_truths[truth]++;
            n_guarded[guarded]++;
        }
    }
    test_note("guards know %lu of %lu false, and %lu of %lu unknown", n_guarded[SF_FALSE],
              n_truths[SF_FALSE], n_guarded[SF_UNKNOWN], n_truths[SF_UNKNOWN]);
    CHECK(n_guarded[SF_FALSE] > n_truths[SF_FALSE] / 3 &&
              n_guarded[SF_UNKNOWN] > n_truths[SF_UNKNOWN] / 5,
          "%s", "guards are hardly used");
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_what_they_exclude),
        TEST(test_what_they_call_unknown),
        TEST(test_messages_that_no_filter_is_to_look_at),
        TEST(test_lists_of_any_length),
        TEST(test_beginnings_of_any_length),
        TEST(test_guards_agree_with_random_filters),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
