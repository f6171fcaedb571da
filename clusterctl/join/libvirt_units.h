/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Libvirt's units: what systemd has to start so that guests run here and other nodes can send some.
 * One daemon does both, libvirtd; or virtqemud runs guests, and virtproxyd lets others in.
 */
#ifndef CLUSTERCTL_JOIN_LIBVIRT_UNITS_H
#define CLUSTERCTL_JOIN_LIBVIRT_UNITS_H

#include <stddef.h>

struct libvirt_units {
	const char *program;      /* that runs guests; its service has that name */
	const char *proxy;        /* that other nodes connect to, perhaps the same */
	const char *proxy_package; /* NULL: that of the program */
	const char *tls;          /* its socket for other nodes */
	const char *const
		*sockets; /* of the door: it cannot listen to one more while these are open */
};

/*
 * The units of this machine. Where both kinds are installed, as on RHEL 9, the modular ones if they
 * are enabled; where none is, libvirtd.
 */
const struct libvirt_units *libvirt_units_here(void);

#endif
