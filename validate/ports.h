/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_PORTS_H
#define VALIDATE_PORTS_H

/*
 * Ports: by which the nodes of a cluster reach each other, so what a firewall between them has to
 * let pass. doc/validate.md lists the same ones.
 */

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

enum port_id {
	PORT_RING,			/* the first link; each further one has the next port */
	PORT_LIBVIRT,
	PORT_MEMORY,
	PORT_LOCKS,
	PORT_JOIN,
	PORT_SPEED,
	PORT_SCREEN,
	PORT_SOAK,
	PORTS_N
};

struct port {
	const char *protocol;		/* "TCP" */
	uint16_t first, last;		/* unless it is set otherwise */
	const char *use;
	const char *when;		/* when it has to be open, and what checks it */
};
extern const struct port ports[PORTS_N];

/* Adds all of them, for setting up a firewall: "UDP 5405-5406 for Corosync, TCP …". */
void ports_say(struct buf *out);

/*
 * The port of migration.connect_uri, "qemu+tls://%s/system", or of migration.data_uri, "tcp://%s".
 * 0: libvirt finds one of PORT_MEMORY, or it leads to none that we know.
 */
uint16_t port_of_uri(const char *pattern);

#endif
