/* SPDX-License-Identifier: BSD-3-Clause
 *
 * state_file when the disk is full, the folder is gone, or memory is short: what cannot be written is refused, what was
 * written stays, and the file is mended later.
 */
#include "tests/plugin/state_world.h"
#include "tests/support/failing_memory.h"
#include "tests/support/runner.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

/* It is failing: go on until it is written again. The start of that is told at most once. */
static void mend(void) {
    int n_failing = 0;
    for (enum state_file_news news; (news = world_tick()) != STATE_FILE_MENDED;) {
        n_failing += news == STATE_FILE_FAILING;
    }
    CHECK(n_failing <= 1 && state_file_error(world.file) == 0, "told %d times", n_failing);
    check_file("mended");
}

static void limit_files(rlim_t bytes) {
    struct rlimit limit;
    REQUIRE(getrlimit(RLIMIT_FSIZE, &limit) == 0, "getrlimit");
    limit.rlim_cur = bytes;
    REQUIRE(setrlimit(RLIMIT_FSIZE, &limit) == 0, "setrlimit");
}

static void no_limit(void *user) {
    (void)user;
    limit_files(RLIM_INFINITY);
}

/* A disk that is full in the middle of a line. */
static void test_full_disk(void) {
    world_set_up();
    world.random = test_seed();
    signal(SIGXFSZ, SIG_IGN);
    test_defer(no_limit, NULL);
    world_open();
    for (int round = 0; round < 8; round++) {
        for (size_t n = world_pick(30); n > 0; n--) {
            CHECK(world_change(), "change");
        }
        limit_files(world_size("") + 1 + world_pick(20));
        char *before = world_text();
        CHECK(!state_file_write(world.file, world_set("new", "t", "a=1", 0, 0)),
              "round %d: written to a full disk", round);
        CHECK(state_file_error(world.file) != 0, "round %d", round);
        bool torn = false;
        check_same(world_file_text(&torn), before, "full disk");
        CHECK(torn, "round %d", round);
        world_forget(world_get("new", "t")); /* it was refused */
        (void)world_change();                /* a client that unsubscribes cannot be refused */
        if (round % 4 == 0) {
            limit_files(1); /* a new file does not fit either */
            CHECK(world_tick() == STATE_FILE_FAILING, "round %d", round);
            (void)world_change();
            CHECK(world_tick() == STATE_FILE_NO_NEWS, "round %d", round);
        }
        limit_files(RLIM_INFINITY);
        mend();
    }
}

/* The disk was full when a client gave up its filter, and there is room again when the broker ends. */
static void test_closing_after_a_full_disk(void) {
    world_set_up();
    signal(SIGXFSZ, SIG_IGN);
    test_defer(no_limit, NULL);
    world_open();
    struct subscription *subscription = world_set("c", "t", "a=1", 0, 0);
    CHECK(state_file_write(world.file, subscription), "write");
    limit_files(world_size("") + 1);
    world_forget(subscription);
    state_file_flush(world.file);
    CHECK(state_file_error(world.file) != 0, "written to a full disk");
    limit_files(RLIM_INFINITY);
    state_file_close(world.file);
    world.file = NULL;
    check_file("closed");
}

static void test_the_folder_is_gone(void) {
    world_set_up();
    world_open();
    CHECK(state_file_write(world.file, world_set("c", "t", "a=1", 0, 0)), "write");
    world_remove_folder();
    enum state_file_news news;
    while ((news = world_tick()) == STATE_FILE_NO_NEWS) {
    }
    CHECK(news == STATE_FILE_FAILING && state_file_error(world.file) == ENOENT, "%d",
          state_file_error(world.file));
    CHECK(!state_file_write(world.file, world_set("c", "u", "a=1", 0, 0)),
          "written to a folder that is gone");
    REQUIRE(mkdir(world.folder, 0700) == 0, "mkdir");
    mend();
}

/* An editor that saves, say. Nothing that we write later may be lost in it. */
/* The only writer is stopped, so the file grows no further. The operator must learn the cause nevertheless. */
static void test_no_new_file_can_be_made(void) {
    world_set_up();
    world_open();
    char new_path[100];
    snprintf(new_path, sizeof new_path, "%s.new", world.path);
    REQUIRE(mkdir(new_path, 0700) == 0, "mkdir");
    for (int i = 0; i < 100; i++) {
        state_file_write_anyway(world.file, world_set_long());
    }
    CHECK(world_tick() == STATE_FILE_FAILING && state_file_error(world.file) == EEXIST, "%d",
          state_file_error(world.file));
    REQUIRE(rmdir(new_path) == 0, "rmdir");
    mend();
}

static void test_somebody_changes_the_file(void) {
    world_set_up();
    world_open();
    CHECK(state_file_write(world.file, world_set("c", "t", "a=1", 0, 0)), "write");
    world_write("other", 5);
    while (world_tick() == STATE_FILE_NO_NEWS) {
    }
    mend();
}

/* ---- out of memory ---- */

enum { MAX_ALLOCATIONS = 200 };

static void arm(size_t n, bool alone) {
    if (alone) {
        memory_arm_one(n);
    } else {
        memory_arm(n);
    }
}

/* Each allocation of a change fails in turn. The line is written whole or not at all. */
static void test_changes_without_memory(void) {
    world_set_up();
    for (size_t n = 0, done = 0; done < 2; n++) {
        world_open(); /* its buffer is small again */
        char *before = world_text();
        struct subscription *subscription = world_set_long();
        arm(n, done == 0);
        bool written = state_file_write(world.file, subscription);
        bool failed = memory_disarm();
        CHECK(written != failed && (state_file_error(world.file) == ENOMEM) == failed,
              "allocation %zu", n);
        if (written) {
            free(before);
            before = world_text();
        }
        check_same(world_file_text(&(bool){false}), before, "a change");
        if (written) {
            done++;
            n = 0;
        } else {
            mend();
        }
        REQUIRE(n < MAX_ALLOCATIONS, "it never works");
        arm(n, done == 0);
        world_forget(subscription);
        if (memory_disarm()) {
            mend();
        }
        check_file("forgotten");
        state_file_close(world.file);
        world.file = NULL;
    }
}

static void test_opening_without_memory(void) {
    world_set_up();
    world_set("c", "t", "a=1", 0, 0);
    for (size_t n = 0;; n++) {
        long before = memory.n_living;
        memory_arm_one(n);
        world.file = state_file_open(world.path, &world.subscriptions);
        state_file_start(world.file, 0, NULL);
        bool failed = memory_disarm();
        CHECK(failed == (world.file == NULL || state_file_error(world.file) == ENOMEM),
              "allocation %zu", n);
        if (!failed) {
            return;
        }
        if (world.file == NULL) {
            CHECK(memory.n_living == before, "allocation %zu leaks", n);
        } else {
            mend();
            state_file_close(world.file);
            world.file = NULL;
        }
    }
}

static void test_opening_where_it_cannot_be_written(void) {
    world_set_up();
    world_set("c", "t", "a=1", 0, 0);
    world_remove_folder();
    world.file = state_file_open(world.path, &world.subscriptions);
    state_file_start(world.file, 0, NULL);
    REQUIRE(world.file != NULL, "memory");
    CHECK(state_file_error(world.file) == ENOENT, "%d", state_file_error(world.file));
    CHECK(world_tick() == STATE_FILE_FAILING, "told");
    REQUIRE(mkdir(world.folder, 0700) == 0, "mkdir");
    mend();
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_full_disk),
        TEST(test_closing_after_a_full_disk),
        TEST(test_the_folder_is_gone),
        TEST(test_no_new_file_can_be_made),
        TEST(test_somebody_changes_the_file),
        TEST(test_changes_without_memory),
        TEST(test_opening_without_memory),
        TEST(test_opening_where_it_cannot_be_written),
    };
    json_set_alloc_funcs(memory_malloc, memory_free);
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
