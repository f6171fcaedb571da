/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_FIXED_PORTS_H
#define DOMAIN_FIXED_PORTS_H

/*
 * The fixed ports on which a guest's QEMU listens on its node: of screens, of character devices
 * such as a serial port, and of network cards that are sockets. Two guests with the same one cannot
 * share a node. libvirt reserves a screen's port for all addresses; any other port is another one
 * on another address. Only what is sure to clash gets one name, as that also stops a failover.
 */

#include <stddef.h>

#include "wire/schema.pb-c.h"

enum { FIXED_PORTS_MAX = 16, FIXED_PORT_SIZE = 42 };

struct fixed_ports {
	char names[FIXED_PORTS_MAX][FIXED_PORT_SIZE];	/* "5901", "udp 7 on ::1"; each once */
	size_t n;
};

/*
 * xml: as libvirt or domain/ has written it. It is searched and not parsed, because placement asks
 * this of thousands of VMs. running: hardware that may differ from the definition, or NULL.
 */
void fixed_ports_find(const char *xml, const Wire__Essence *defined, const Wire__Essence *running,
		      struct fixed_ports *ret);

#endif
