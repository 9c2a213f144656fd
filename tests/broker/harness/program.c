/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/broker/harness/program.h"

#include "tests/support/runner.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { DEADLINE_MS = 20000, MAX_TEXT = 4096 };

struct program {
    pid_t pid; /* 0: it has ended */
    int in;
    int out;
    char line[MAX_TEXT];
    char text[MAX_TEXT]; /* what has been read and not been returned yet */
    size_t bytes;
};

/* The whole group: a shell has started others. */
static void free_program(void *user) {
    struct program *program = user;
    close(program->in);
    close(program->out);
    if (program->pid > 0) {
        kill(-program->pid, SIGKILL);
        waitpid(program->pid, NULL, 0);
    }
    free(program);
}

static void run(char *const *arguments, int in, int out) {
    setpgid(0, 0);
    dup2(in, STDIN_FILENO);
    dup2(out, STDOUT_FILENO);
    execvp(arguments[0], arguments);
    _exit(127);
}

struct program *program_start(char *const *arguments) {
    int in[2], out[2];
    REQUIRE(pipe(in) == 0 && pipe(out) == 0, "pipe");
    struct program *program = calloc(1, sizeof *program);
    REQUIRE(program, "out of memory");
    program->in = in[1];
    program->out = out[0];
    fflush(NULL);
    program->pid = fork();
    if (program->pid == 0) {
        close(in[1]);
        close(out[0]);
        run(arguments, in[0], out[1]);
    }
    close(in[0]);
    close(out[1]);
    test_defer(free_program, program);
    REQUIRE(program->pid > 0, "fork");
    setpgid(program->pid, program->pid); /* whoever is first */
    return program;
}

static void read_more(struct program *program) {
    struct pollfd fd = {.fd = program->out, .events = POLLIN};
    size_t room = sizeof program->text - program->bytes;
    ssize_t n = poll(&fd, 1, DEADLINE_MS) == 1
                    ? read(program->out, program->text + program->bytes, room)
                    : -1;
    REQUIRE(n > 0, "the program %s", n == 0 ? "has ended" : "says nothing");
    program->bytes += (size_t)n;
}

const char *program_read_line(struct program *program) {
    char *end;
    while ((end = memchr(program->text, '\n', program->bytes)) == NULL) {
        read_more(program);
    }
    size_t bytes = (size_t)(end - program->text);
    memcpy(program->line, program->text, bytes);
    program->line[bytes] = '\0';
    program->bytes -= bytes + 1;
    memmove(program->text, end + 1, program->bytes);
    return program->line;
}

void program_write_line(struct program *program, const char *line) {
    REQUIRE(dprintf(program->in, "%s\n", line) > 0, "%s: %s", line, strerror(errno));
}

int program_end(struct program *program, int signal) {
    int status = 0;
    close(program->in);
    program->in = -1;
    if (signal != 0) {
        kill(program->pid, signal);
    }
    REQUIRE(waitpid(program->pid, &status, 0) == program->pid, "waitpid");
    program->pid = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
