/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_PROBE_TCP_SYN_H
#define VALIDATE_PROBE_TCP_SYN_H

/*
 * Finds out whether a TCP port of another machine is open, without a connection: it sends only the
 * first packet of one, and judges the answer. The program that listens there notices nothing. A
 * QEMU that waits for a VM's memory would otherwise take the first connection for that VM, and DLM
 * would prefer a new connection of a node to its old one.
 */

#include <stddef.h>
#include <stdint.h>

enum tcp_syn_answer {
	TCP_SYN_UNKNOWN,		/* it could not be tried */
	TCP_SYN_SILENT,			/* again and again: it is dropped on the way */
	TCP_SYN_REFUSED,		/* nothing listens there, or a firewall says so */
	TCP_SYN_OPEN,
};

struct tcp_syn {
	const char *address;		/* IPv4 or IPv6; borrowed */
	uint16_t port;
	enum tcp_syn_answer answer;
};

enum { TCP_SYN_MAX = 4096 };

/* All at once; ends with the last answer, or after timeout_ms. Needs the right to raw sockets. */
void tcp_syn_all(struct tcp_syn *syns, size_t n, int timeout_ms);

#endif
