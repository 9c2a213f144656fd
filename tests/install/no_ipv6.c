/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Preloaded into a program, this imitates a kernel that was booted with ipv6.disable=1. */
#define _DEFAULT_SOURCE /* syscall */

#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int domain, int type, int protocol) {
    if (domain == AF_INET6) {
        errno = EAFNOSUPPORT;
        return -1;
    }
    return (int)syscall(SYS_socket, domain, type, protocol);
}
