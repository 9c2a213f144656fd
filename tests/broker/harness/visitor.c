/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See visitor.h.
 */
#include "tests/broker/harness/visitor.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

bool http_get(struct broker *broker, const char *path, char *answer, size_t max) {
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)broker_port(broker, 2))};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char request[256];
    int bytes = snprintf(request, sizeof request,
                         "GET %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n", path);
    bool sent = connect(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
                send(fd, request, (size_t)bytes, MSG_NOSIGNAL) == bytes;
    size_t used = 0;
    for (ssize_t n; sent && used < max - 1 && (n = read(fd, answer + used, max - 1 - used)) > 0;) {
        used += (size_t)n;
    }
    answer[used] = '\0';
    close(fd);
    return sent;
}

static void *visit(void *user) {
    struct visitor *visitor = user;
    char answer[4096];
    while (!visitor->leaves &&
           http_get(visitor->broker, "/api/v1/version", answer, sizeof answer)) {
    }
    return NULL;
}

void visitor_come(struct visitor *visitor, struct broker *broker) {
    visitor->broker = broker;
    visitor->leaves = false;
    REQUIRE(pthread_create(&visitor->thread, NULL, visit, visitor) == 0, "thread");
}

void visitor_leave(struct visitor *visitor) {
    visitor->leaves = true;
    pthread_join(visitor->thread, NULL);
    visitor->broker = NULL;
}
