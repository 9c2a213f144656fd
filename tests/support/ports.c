/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/support/ports.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { FIRST_PORT = 10240, LAST_PORT = 32767, N_PORTS = LAST_PORT - FIRST_PORT + 1 };

/* A socket that no other process of this machine has while this one lives, or -1. */
static int lock_port(int port) {
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    /* sun_path[0] is NUL: an abstract name, without a file. */
    int length =
        snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "subfilter-test-port-%d", port);
    int lock = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (lock >= 0 &&
        bind(lock, (struct sockaddr *)&name,
             (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length)) != 0) {
        close(lock);
        lock = -1;
    }
    return lock;
}

static bool can_listen(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int one = 1;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool can = listener >= 0 &&
               setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
               bind(listener, (struct sockaddr *)&address, sizeof address) == 0 &&
               listen(listener, 1) == 0;
    if (listener >= 0) {
        close(listener);
    }
    return can;
}

int port_reserve(int *lock_out) {
    int first = (int)((unsigned)getpid() * 37U % N_PORTS);
    for (int tried = 0; tried < N_PORTS; tried++) {
        int port = FIRST_PORT + (first + tried) % N_PORTS;
        *lock_out = lock_port(port);
        if (*lock_out >= 0 && can_listen(port)) {
            return port;
        }
        if (*lock_out >= 0) {
            close(*lock_out);
        }
    }
    *lock_out = -1;
    return 0;
}
