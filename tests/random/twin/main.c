/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Runs of the twin test (see twin.h).
 *
 *     twin                                      all excuses, then one run of each mix; many with TEST_LONG=1
 *     twin --mix share --seed 7 --steps 500     one run
 *     twin --mix 'prefix*'                      all mixes whose names match
 *     twin --mix old-filter                     the fixed history of an excuse (excuses.c)
 *     twin --refuse old-filter                  fail where this excuse is needed
 *     twin --plugin PATH                        another build of the plugin. The default is the variable TEST_PLUGIN
 *     twin --option 'plugin_opt_x y'            a line for its configuration; may be repeated
 *     twin --alone                              no plugin and no filters: tests the test
 *     twin --runs 100                           that many seeds of each mix, beginning with --seed
 *     twin --count                              count the failures by their kind instead of stopping at the first
 *     twin --only 'lost'                        look only for failures of this kind
 *     twin --in-doubt                           with the excuses for markers in doubt
 *     twin --indexed                            all topic filters are "indexed" (docs/how-to/indexed.md)
 *     twin --no-shrink                          do not look for a shorter history that fails in the same way
 *     twin --skip 3,10-15                       leave steps out
 *
 * If a single run fails, it leaves steps out as long as what fails is of the same kind, and prints those that remain. What a
 * step does depends on its number, the seed and the state it finds, not on the random numbers of the steps before it.
 * TWIN_LOG=1 lets the brokers log everything; the logs are printed after a failure.
 *
 * The uses of each excuse are counted. Its cap is for the ordinary run; other runs get it for each 100 steps of a mix.
 */
#include "tests/random/twin/script.h"

#include <fnmatch.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct run run;

static const struct mix mixes[] = {
    {"plain", 0},
    {"share", SHARES},
    {"sessions", SESSIONS},
    {"changed", CHANGED | UPGRADE | CROWD | SHARES | SESSIONS},
    {"all", SHARES | SESSIONS | WILLS},
    {"retained", RETAINED | SESSIONS},
    {"mqtt3", MQTT3 | SESSIONS | WILLS | KICKS},
    {"database", DATABASE | SHARES | SESSIONS | WILLS},
    {"sqlite", SQLITE | SHARES | SESSIONS | WILLS},
    {"late-database", LATE | DATABASE | SHARES | SESSIONS | WILLS},
    {"late-sqlite", QUEUES | LATE | SQLITE | SHARES | SESSIONS | WILLS},
    {"expiry", EXPIRY | SQLITE | SHARES | SESSIONS | WILLS},
    {"no-state", FORGETS | SQLITE | SHARES | SESSIONS | WILLS},
    {"no-state-crowd", CROWD | FORGETS | SQLITE | SHARES | SESSIONS | WILLS},
    {"visits", VISITS | EXPIRY | SQLITE | SHARES | SESSIONS | WILLS},
    {"kicks", KICKS | SHARES | SESSIONS | WILLS},
    {"roles", ROLES | SHARES | SESSIONS},
    {"roles-database", QUEUES | ROLES | DATABASE | SHARES | SESSIONS},
    {"roles-sqlite", ROLES | SQLITE | SHARES | SESSIONS},
    {"plugins", PUBLISHES | ADDS | SHARES | SESSIONS | WILLS},
    {"turns", TURNS | RETAINED | FILTERS_RETAINED | SHARES | SESSIONS | WILLS},
    {"turns-defaults", TURNS | DEFAULTS | RETAINED | FILTERS_RETAINED | SESSIONS | WILLS},
    {"turns-few", TURNS | FEW_FILTERS | SHARES | SESSIONS | WILLS},
    {"turns-kicks", TURNS | KICKS | MQTT3 | RETAINED | SHARES | SESSIONS | WILLS},
    {"prefix", PREFIXES | PUBLISHES | SHARES | SESSIONS | WILLS},
    {"prefix-changed", PREFIXES | CHANGED | UPGRADE | SHARES | SESSIONS},
    {"prefix-database", PREFIXES | DATABASE | SHARES | SESSIONS | WILLS},
    {"prefix-sqlite", PREFIXES | EXPIRY | SQLITE | SHARES | SESSIONS | WILLS},
    {"prefix-late", PREFIXES | LATE | DATABASE | SESSIONS},
    {"prefix-kicks", PREFIXES | KICKS | SHARES | SESSIONS | WILLS},
    {"prefix-roles", PREFIXES | ROLES | SHARES | SESSIONS},
    {"prefix-turns", PREFIXES | TURNS | DEFAULTS | RETAINED | SHARES | SESSIONS | WILLS},
    {"prefix-replays", PREFIXES | REPLAYS | SESSIONS},
    {"queues", QUEUES | PREFIXES | KICKS | SHARES | SESSIONS | WILLS},
    {"queues-turns", QUEUES | PREFIXES | TURNS | PUBLISHES | SHARES | SESSIONS | WILLS},
};

/* With these, the count of the index's matches can be 0: the admin may not ask, a restart resets it, or few are indexed. */
enum { MAY_NOT_COUNT = ROLES | DATABASE | SQLITE | CHANGED | FEW_FILTERS | PREFIXES };

enum { MAX_KINDS = 32, MAX_EXCUSES = 32, ORDINARY_STEPS = 300, LONG_RUNS = 20, N_WORST = 2 };

static struct {
    unsigned runs; /* of each mix; 0: as usual */
    bool shrinks;
    const char *skip;
    const char *mix;     /* a pattern */
    const char *kind;    /* NULL: all */
    const char *refused; /* an excuse; NULL: none */
    char options[1024];
    const char *seed; /* NULL: test_seed() */
    unsigned steps;   /* 0: as usual */
} wanted = {.shrinks = true, .mix = "*"};

static struct {
    const char *kind;
    size_t n;
    uint64_t seed; /* of the first run that had it */
} kinds[MAX_KINDS];

/* Of each excuse. */
static size_t uses[MAX_EXCUSES];           /* in the present mix or fixed history */
static size_t worst[MAX_EXCUSES][N_WORST]; /* in the worst runs of the present mix */
static size_t total_uses[MAX_EXCUSES];     /* in all mixes */

/* ---- what is said ---------------------------------------------------------------------------------------------- */

void note(const char *format, ...) {
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    char *old = run.history[run.step];
    size_t used = old == NULL ? 0 : strlen(old);
    char *grown = realloc(old, used + strlen(text) + 1);
    REQUIRE(grown != NULL, "out of memory");
    strcpy(grown + used, text);
    run.history[run.step] = grown;
}

static void count(const char *kind) {
    size_t i = 0;
    while (i < MAX_KINDS - 1 && kinds[i].kind != NULL && strcmp(kinds[i].kind, kind) != 0) {
        i++;
    }
    kinds[i].seed = kinds[i].n == 0 ? run.seed : kinds[i].seed;
    kinds[i].kind = kind;
    kinds[i].n++;
}

static size_t find_excuse(const char *name) {
    size_t i = 0;
    while (i < n_excuses && strcmp(excuses[i].name, name) != 0) {
        i++;
    }
    REQUIRE(i < n_excuses && i < MAX_EXCUSES, "there is no excuse %s", name);
    return i;
}

bool excuse(const char *name) {
    bool is_granted = wanted.refused == NULL || strcmp(name, wanted.refused) != 0;
    uses[find_excuse(name)] += is_granted;
    return is_granted;
}

void fail(const char *kind, const char *format, ...) {
    count(kind);
    if (run.kind != NULL || (wanted.kind != NULL && strcmp(kind, wanted.kind) != 0)) {
        return; /* the first one counts */
    }
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(run.error, sizeof run.error, format, arguments);
    va_end(arguments);
    run.kind = kind;
    run.failed = !run.go_on;
    if (run.go_on) {
        test_note("seed %" PRIu64 ", step %u: %s: %s: %s", run.seed, run.step, kind, run.error,
                  run.history[run.step] == NULL ? "" : run.history[run.step]);
    }
}

/* What --skip takes to repeat this run. */
static void print_skipped(void) {
    char text[2048] = "";
    size_t used = 0;
    for (unsigned i = 0; i < run.steps && used < sizeof text; i++) {
        unsigned from = i;
        while (i < run.steps && run.skip[i]) {
            i++;
        }
        if (i > from) {
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%u-%u",
                                     used == 0 ? "" : ",", from, i - 1);
        }
    }
    test_note("--skip %s", text);
}

static void print_history(void) {
    test_note("twin --mix %s --seed %" PRIu64 " --steps %u, step %u: %s: %s", run.mix.name,
              run.seed, run.steps, run.step, run.kind, run.error);
    for (unsigned i = 0; i <= run.step && i < MAX_STEPS; i++) {
        if (run.history[i] != NULL) {
            test_note("%4u  %s", i, run.history[i]);
        }
    }
    print_skipped();
}

/* ---- runs ------------------------------------------------------------------------------------------------------ */

static void forget_run(void) {
    for (size_t i = 0; i < MAX_STEPS; i++) {
        free(run.history[i]);
        run.history[i] = NULL;
    }
    memset(run.clients, 0, sizeof run.clients);
    run.n_messages = 0;
    run.n_subscriptions = 0;
    run.n_tokens = 0;
    run.time = 0;
    run.started = 0;
    run.crashed = 0;
    run.saved = 0;
    run.step = 0;
    run.failed = false;
    run.kind = NULL;
    run.denies_reading = false;
    run.n_denials = 0;
    run.state_file = "@DIR@/filters";
}

static void begin(void) {
    forget_run();
    new_message(5);     /* number 0: what has no payload */
    new_subscription(); /* number 0: what has no identifier */
    for (enum side side = 0; side < SIDES; side++) {
        for (int i = 0; i < CLIENTS; i++) {
            wire_init(&run.clients[i].wires[side]);
        }
        wire_init(&run.admins[side]);
    }
    start_brokers(true);
}

/* False: something was wrong. */
static bool end(void) {
    run.published += run.n_messages;
    end_visits();
    /* If a broker stopped before it noticed the admin's end, it would check the admin's access to its last log line. */
    for (enum side side = 0; side < SIDES && !run.failed; side++) {
        wire_disconnect(&run.admins[side], 0, NULL);
    }
    close_connections();
    const bool counts = run.is_indexed && run.has_plugin && run.kind == NULL && !has(ROLES);
    if (counts) {
        compare_checks(); /* before the checks that counting causes */
        count_index_matches();
    }
    for (enum side side = 0; side < SIDES; side++) {
        int status = broker_stop(run.brokers[side]);
        if (status != 0) {
            fail("end of the broker", "the broker %s the plugin ended with status %d",
                 side == PLAIN ? "without" : "with", status);
        }
    }
    if (!counts) {
        compare_checks();
    }
    return run.kind == NULL;
}

/* Run all steps that are not to be skipped, until one fails. False: something was wrong. */
static bool execute(void) {
    begin();
    for (run.step = 0; run.step < run.steps && !run.failed; run.step++) {
        if (!run.skip[run.step]) {
            run.random = run.seed;
            run.random = test_random(&run.random) + run.step;
            run.random = test_random(&run.random); /* near numbers begin far apart */
            act();
            settle();
            /* The plugin does some work only once a second. With TURNS, time passes in steps of its own. */
            if (!has(TURNS) && often(10)) {
                pass_time(below(2000));
            }
        }
    }
    run.step -= run.failed && run.step > 0 ? 1 : 0;
    return end();
}

/* Leave out each part of this many steps that the failure does not need. Returns whether there was one. */
static bool shrink_by(unsigned part, const char *kind) {
    static bool best[MAX_STEPS];
    bool shorter = false;
    memcpy(best, run.skip, sizeof best);
    for (unsigned from = 0; from < run.steps; from += part) {
        bool any = false;
        for (unsigned i = from; i < from + part && i < run.steps; i++) {
            any = any || !run.skip[i];
            run.skip[i] = true;
        }
        if (any && !execute() && strcmp(run.kind, kind) == 0) {
            memcpy(best, run.skip, sizeof best);
            run.steps = run.step + 1;
            shorter = true;
        }
        memcpy(run.skip, best, sizeof best);
    }
    return shorter;
}

/* Leave out ever smaller parts of the history as long as the same kind of thing goes wrong. */
static void shrink(void) {
    const char *kind = run.kind;
    run.steps = run.step + 1;
    for (unsigned part = run.steps / 2; part > 1; part = (part + 1) / 2) {
        shrink_by(part, kind);
        if (part == 2) {
            break;
        }
    }
    while (shrink_by(1, kind)) {
    }
    execute();
}

static void read_skip(void) {
    memset(run.skip, 0, sizeof run.skip);
    const char *at = wanted.skip;
    while (at != NULL && *at != '\0') {
        char *end = NULL;
        unsigned long from = strtoul(at, &end, 10);
        unsigned long to = *end == '-' ? strtoul(end + 1, &end, 10) : from;
        for (; from <= to && from < MAX_STEPS; from++) {
            run.skip[from] = true;
        }
        at = *end == ',' ? end + 1 : end;
    }
}

static void close_run(void *unused) {
    (void)unused;
    end_visits();
    close_connections();
    forget_run();
    free(run.messages);
    free(run.subscriptions);
    free(run.tokens);
    run.messages = NULL;
    run.subscriptions = NULL;
    run.tokens = NULL;
    run.messages_room = run.subscriptions_room = run.tokens_room = 0;
}

static void print_counts(void) {
    test_note("%s: %zu messages, %zu copies", run.mix.name, run.published, run.copies);
    if (has(PREFIXES)) {
        test_note(
            "%8zu  with a prefix, %zu of them beside another subscription to their topic filter",
            run.prefixed, run.colliding);
    }
    if (has(QUEUES)) {
        test_note("%8zu  wanted by several filters of one share name", run.contested);
    }
    if (run.is_indexed) {
        test_note("%8zu  found by the index", run.index_matches);
    }
    for (size_t i = 0; i < MAX_KINDS && kinds[i].kind != NULL; i++) {
        test_note("%8zu  %s (seed %" PRIu64 ")", kinds[i].n, kinds[i].kind, kinds[i].seed);
    }
    for (size_t i = 0; i < n_excuses; i++) {
        if (uses[i] > 0) {
            test_note("%8zu  excused: %s", uses[i], excuses[i].name);
        }
    }
}

static bool is_wanted(const char *name) {
    return fnmatch(wanted.mix, name, 0) == 0;
}

static void open_run(const struct mix *mix) {
    run.mix = *mix;
    for (enum side side = 0; side < SIDES; side++) {
        run.brokers[side] = broker_new("%s", "");
        broker_expect_failure(run.brokers[side]); /* execute looks at the status */
        for (int i = 0; i < CLIENTS; i++) {
            run.clients[i].wires[side].fd = -1;
        }
        run.admins[side].fd = -1;
    }
    test_defer(close_run, NULL);
}

static void reset_counts(void) {
    memset(worst, 0, sizeof worst);
    memset(kinds, 0, sizeof kinds);
    memset(uses, 0, sizeof uses);
    run.copies = 0;
    run.prefixed = 0;
    run.colliding = 0;
    run.contested = 0;
    run.index_matches = 0;
    run.published = 0;
}

static void forget_logs(void) {
    for (enum side side = 0; side < SIDES && getenv("TWIN_LOG") == NULL; side++) {
        broker_forget_log(run.brokers[side]);
    }
}

/* The settings that only some runs of a mix have. */
static unsigned features_by_seed(void) {
    uint64_t turn = run.seed + strlen(run.mix.name);
    return (turn % 2 == 0 ? RULES : 0) | (turn % 3 == 0 ? UPGRADE : 0) |
           (run.seed % 4 == 0 ? FILTERS_RETAINED : 0);
}

static unsigned n_runs(void) {
    return wanted.runs > 0 ? wanted.runs : wanted.seed == NULL && test_long() ? LONG_RUNS : 1;
}

/* With sanitizers, the plain histories are shorter, because CI has already played them whole without. */
#ifdef __SANITIZE_ADDRESS__
enum { IS_SANITIZED = true };
#else
enum { IS_SANITIZED = false };
#endif

static unsigned n_steps(void) {
    return wanted.steps > 0                 ? wanted.steps
           : test_long()                    ? 1000
           : run.in_doubt || run.is_indexed ? ORDINARY_STEPS
           : IS_SANITIZED                   ? ORDINARY_STEPS / 2
           : has(REPLAYS)                   ? ORDINARY_STEPS
           : has(PREFIXES)                  ? 500
           : has(TURNS | CHANGED)           ? 800
                                            : ORDINARY_STEPS;
}

/* Long runs leave the two worst runs of a mix out of the totals, because one step can excuse all later messages. */
static bool execute_and_count(void) {
    size_t before[MAX_EXCUSES];
    memcpy(before, uses, sizeof before);
    const bool good = execute();
    for (size_t i = 0; i < n_excuses; i++) {
        size_t n = uses[i] - before[i];
        for (size_t k = 0; k < N_WORST && n_runs() >= LONG_RUNS; k++) {
            const size_t less = n < worst[i][k] ? n : worst[i][k];
            worst[i][k] += n - less;
            n = less;
        }
        total_uses[i] += n;
    }
    return good;
}

static void check_coverage(void) {
    bool is_whole = run.plugin != NULL && wanted.steps == 0 && wanted.skip == NULL &&
                    n_steps() >= ORDINARY_STEPS;
    CHECK(!has(PREFIXES) || !is_whole || run.colliding > 0,
          "no copy with a prefix was judged beside another subscription");
    CHECK(!has(QUEUES) || !is_whole || run.contested > 0,
          "no message was wanted by several filters of one share name");
    CHECK(!run.is_indexed || has(MAY_NOT_COUNT) || run.index_matches > 0,
          "the index has found nothing");
}

/* False: something was wrong. */
static bool run_seed(const struct mix *mix, uint64_t seed) {
    open_run(mix);
    read_skip();
    run.seed = seed;
    /* In doubt, `changed` can deliver through an overlapping subscription (docs/reference/guarantees.md). */
    run.mix.features = (mix->features | features_by_seed()) & ~(run.in_doubt ? CHANGED : 0U);
    if (run.is_indexed && has(LATE | ADDS)) {
        run.mix.features &= ~(unsigned)SHARES; /* any config_file acts as in group-without-rules */
    }
    run.steps = n_steps();
    /* See support/sort_failures.py. */
    test_note("history %" PRIu64 " --mix %s --steps %u --runs 1 --no-shrink", seed, mix->name,
              run.steps);
    const bool good = execute_and_count();
    CHECK(good, "step %u: %s: %s", run.step, run.kind, run.error);
    if (!good && !run.go_on && n_runs() == 1) {
        if (wanted.shrinks) {
            shrink();
        }
        print_history();
    }
    forget_logs();
    return good;
}

/* The cases are the runs of the mixes that are wanted, in the order of the table. */
static void run_next_seed(void) {
    static size_t next;
    while (!is_wanted(mixes[next / n_runs()].name)) {
        next++;
    }
    const struct mix *mix = &mixes[next / n_runs()];
    const size_t nth = next++ % n_runs();
    const uint64_t first = wanted.seed == NULL ? test_seed() : strtoull(wanted.seed, NULL, 10);
    if (nth == 0) {
        reset_counts();
    }
    const bool good = run_seed(mix, first + nth);
    if (nth + 1 == n_runs()) {
        print_counts();
        if (good) {
            check_coverage();
        }
    }
}

/* ---- excuses --------------------------------------------------------------------------------------------------- */

static bool is_history_wanted(const struct excuse *row) {
    return is_wanted(row->name) && row->in_doubt == run.in_doubt &&
           row->is_indexed == run.is_indexed && run.plugin != NULL;
}

static bool play_history(const struct excuse *row, const char *refused) {
    const char *as_wanted = wanted.refused;
    wanted.refused = refused;
    run.seed = run.random = 0;
    begin();
    script_connect_all();
    row->history();
    wanted.refused = as_wanted;
    return end();
}

static void run_next_history(void) {
    static size_t next;
    while (!is_history_wanted(&excuses[next])) {
        next++;
    }
    const struct excuse *row = &excuses[next++];
    open_run(&(struct mix){row->name, row->features});
    reset_counts();
    bool good = play_history(row, NULL);
    CHECK(good, "step %u: %s: %s", run.step, run.kind, run.error);
    CHECK(uses[row - excuses] > 0, "the history does not use its excuse");
    CHECK(row->fails_by_chance || !play_history(row, row->name), "the excuse is needed no more");
    forget_logs();
}

static void check_caps(void) {
    bool is_ordinary = wanted.seed == NULL && wanted.runs == 0 && wanted.steps == 0 &&
                       !test_long() && getenv("TEST_SEED") == NULL;
    size_t factor = is_ordinary ? 1 : n_runs() * (1 + n_steps() / 100);
    test_note("uses of excuses in all mixes, and their caps:");
    for (size_t i = 0; i < n_excuses; i++) {
        size_t cap = excuses[i].cap * factor;
        test_note("%8zu %8zu  %s", total_uses[i], cap, excuses[i].name);
        CHECK(total_uses[i] <= cap, "%s is used too often", excuses[i].name);
    }
}

/* ---- arguments ------------------------------------------------------------------------------------------------- */

static bool read_arguments(int argc, char **argv) {
    static const struct option options[] = {
        {"plugin", required_argument, NULL, 'p'},
        {"option", required_argument, NULL, 'o'},
        {"mix", required_argument, NULL, 'm'},
        {"seed", required_argument, NULL, 's'},
        {"steps", required_argument, NULL, 'n'},
        {"runs", required_argument, NULL, 'r'},
        {"skip", required_argument, NULL, 'k'},
        {"only", required_argument, NULL, 'y'},
        {"refuse", required_argument, NULL, 'f'},
        {"count", no_argument, NULL, 'c'},
        {"no-shrink", no_argument, NULL, 'x'},
        {"alone", no_argument, NULL, 'a'},
        {"in-doubt", no_argument, NULL, 'd'},
        {"indexed", no_argument, NULL, 'i'},
        {0},
    };
    int option;
    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        size_t used = strlen(wanted.options);
        switch (option) {
        case 'p':
            run.plugin = optarg;
            break;
        case 'o':
            snprintf(wanted.options + used, sizeof wanted.options - used, "%s\n", optarg);
            break;
        case 'm':
            wanted.mix = optarg;
            break;
        case 's':
            wanted.seed = optarg;
            break;
        case 'n':
            wanted.steps = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'r':
            wanted.runs = (unsigned)strtoul(optarg, NULL, 10);
            break;
        case 'k':
            wanted.skip = optarg;
            break;
        case 'y':
            wanted.kind = optarg;
            break;
        case 'f':
            wanted.refused = optarg;
            break;
        case 'c':
            run.go_on = true;
            break;
        case 'a':
            run.plugin = NULL;
            break;
        case 'd':
            run.in_doubt = true;
            break;
        case 'i':
            run.is_indexed = true;
            break;
        case 'x':
            wanted.shrinks = false;
            break;
        default:
            return false;
        }
    }
    run.options = wanted.options;
    return optind == argc && wanted.steps <= MAX_STEPS;
}

enum { NAME_BYTES = 48 };

/* Each run is a case of its own, so that a failure hides no later seed. Returns the number of cases. */
static size_t list_cases(struct test_case *cases, char (*names)[NAME_BYTES]) {
    size_t n = 0;
    for (size_t i = 0; i < n_excuses && i < MAX_EXCUSES; i++) {
        if (is_history_wanted(&excuses[i])) {
            cases[n++] = (struct test_case){excuses[i].name, run_next_history};
        }
    }
    for (size_t i = 0; i < N_ROWS(mixes); i++) {
        for (unsigned k = 1; k <= n_runs() && is_wanted(mixes[i].name); k++, n++) {
            snprintf(names[n], NAME_BYTES, "%s, run %u", mixes[i].name, k);
            cases[n] = (struct test_case){names[n], run_next_seed};
        }
    }
    if (n > 0 && strchr(wanted.mix, '*') != NULL) {
        cases[n++] = (struct test_case){"excuses stay within their caps", check_caps};
    }
    return n;
}

int main(int argc, char **argv) {
    const char *other = getenv("TEST_PLUGIN");
    run.plugin = other == NULL ? TEST_PLUGIN : other;
    if (!read_arguments(argc, argv)) {
        fprintf(stderr, "usage: see the top of tests/random/twin/main.c\n");
        return 2;
    }
    const size_t most = MAX_EXCUSES + N_ROWS(mixes) * n_runs() + 1;
    struct test_case *cases = calloc(most, sizeof *cases);
    char(*names)[NAME_BYTES] = calloc(most, sizeof *names);
    int status = 2;
    if (cases != NULL && names != NULL) {
        status = run_tests(1, argv, cases, list_cases(cases, names));
    }
    free(cases);
    free(names);
    return status;
}
