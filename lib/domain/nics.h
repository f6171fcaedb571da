/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_NICS_H
#define DOMAIN_NICS_H

/* The network cards of a guest that runs, as interfaces of its node. */

#include <stdbool.h>
#include <stddef.h>

enum { DOMAIN_INTERFACE_SIZE = 16 };	/* IFNAMSIZ */

struct domain_nic {
	char interface[DOMAIN_INTERFACE_SIZE];
	bool direct;			/* a macvtap: it counts as the guest does. A tap receives */
					/* what that sends */
};

/*
 * From a live definition; how many there are, 0 also if it is none. Cards that are no interfaces of
 * the node (user, vhostuser, hostdev) are left out. Free with free().
 */
size_t domain_cards(const char *xml, size_t size, struct domain_nic **ret);

#endif
