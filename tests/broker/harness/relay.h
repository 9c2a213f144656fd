/* SPDX-License-Identifier: BSD-3-Clause
 *
 * relay: a line that can be cut. A process of its own hands on what comes to one port to another one.
 */
#ifndef TEST_RELAY_H
#define TEST_RELAY_H

#include <sys/types.h>

/* Accept connections on `port` of this machine, one at a time, and connect each to the port `target`. Returns the process, which
 * ends with the test's. */
pid_t relay_open(int port, int target);

/* End it. Its connections break. */
void relay_cut(pid_t relay);

#endif
