/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PROCESS_TCP_PROBE_H
#define PROCESS_TCP_PROBE_H

/* A probe of a TCP port, with a deadline. */

#include <stdint.h>

/* Whether a port of an IP address takes a connection in that time: 0, or -errno. */
int tcp_probe(const char *address, uint32_t port, int timeout_ms);

#endif
