/* SPDX-License-Identifier: BSD-3-Clause
 *
 * relay: see the header.
 */
#include "tests/broker/harness/relay.h"

#include "tests/support/runner.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static struct sockaddr_in local(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
}

/* Hand on what has come to `from`. false: one side has closed. */
static bool hand_on(int from, int to) {
    char bytes[16384];
    ssize_t n = recv(from, bytes, sizeof bytes, 0);
    for (ssize_t sent = 0; sent < n;) {
        ssize_t more = send(to, bytes + sent, (size_t)(n - sent), MSG_NOSIGNAL);
        if (more < 0) {
            return false;
        }
        sent += more;
    }
    return n > 0;
}

static void serve(int client, int target) {
    struct sockaddr_in address = local(target);
    int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct pollfd sides[] = {{.fd = client, .events = POLLIN}, {.fd = server, .events = POLLIN}};
    bool open = connect(server, (struct sockaddr *)&address, sizeof address) == 0;
    while (open && poll(sides, 2, -1) > 0) {
        open = (sides[0].revents == 0 || hand_on(client, server)) &&
               (sides[1].revents == 0 || hand_on(server, client));
    }
    close(server);
    close(client);
}

pid_t relay_open(int port, int target) {
    struct sockaddr_in address = local(port);
    int one = 1;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool listens = listener >= 0 &&
                   setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
                   bind(listener, (struct sockaddr *)&address, sizeof address) == 0 &&
                   listen(listener, 4) == 0;
    REQUIRE(listens, "port %d: %s", port, strerror(errno));
    pid_t relay = fork();
    REQUIRE(relay >= 0, "fork: %s", strerror(errno));
    if (relay == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (;;) {
            serve(accept(listener, NULL, NULL), target);
        }
    }
    close(listener);
    return relay;
}

void relay_cut(pid_t relay) {
    kill(relay, SIGKILL);
    waitpid(relay, NULL, 0);
}
