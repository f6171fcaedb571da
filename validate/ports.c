/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/ports.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"

const struct port ports[PORTS_N] = {
	[PORT_RING] = { "UDP", 5405, 5406, "Corosync", "always: network.links" },
	[PORT_LIBVIRT] = { "TCP", 16514, 16514, "libvirtd",
			   "between nodes that run VMs: network.ports" },
	[PORT_MEMORY] = { "TCP", 49152, 49215, "memory and disks of VMs that move",
			  "between nodes that run VMs: network.ports" },
	[PORT_LOCKS] = { "TCP", 21064, 21064, "GFS2 locks (DLM)",
			 "with gfs2 volumes: network.ports" },
	[PORT_JOIN] = { "TCP", 16515, 16522, "clusterctl join", "while a machine joins" },
	[PORT_SPEED] = { "TCP", 16523, 16523, "clusterctl validate --speed",
			 "while it measures: network.speed" },
	[PORT_SCREEN] = { "TCP", 16525, 16525, "guest screens",
			  "between nodes, while a screen is being viewed" },
	[PORT_SOAK] = { "TCP", 16527, 16527, "clusterctl validate guests", "while it runs" },
};

void ports_say(struct buf *out)
{
	for (size_t i = 0; i < PORTS_N; i++) {
		const struct port *port = &ports[i];

		buf_printf(out, "%s%s %u", i ? ", " : "", port->protocol, port->first);
		if (port->last != port->first)
			buf_printf(out, "-%u", port->last);
		buf_printf(out, " for %s", port->use);
	}
}

uint16_t port_of_uri(const char *pattern)
{
	/* Where libvirt goes without a port: https://libvirt.org/remote.html */
	static const struct { const char *scheme; uint16_t port; } implied[] = {
		{ "qemu+tls:", 16514 }, { "qemu:", 16514 }, { "qemu+tcp:", 16509 },
		{ "qemu+ssh:", 22 }, { "qemu+libssh:", 22 }, { "qemu+libssh2:", 22 },
	};
	const char *at = strstr(pattern, "%s");

	at = at ? at + 2 : "";
	at += *at == ']';
	if (*at == ':') {
		unsigned long port = strtoul(at + 1, NULL, 10);

		return port <= UINT16_MAX ? (uint16_t)port : 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(implied); i++)
		if (strncmp(pattern, implied[i].scheme, strlen(implied[i].scheme)) == 0)
			return implied[i].port;
	return 0;
}
