/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The PCIe ports of a q35 machine. Each device that is hot-plugged needs an empty one, and a
 * running guest cannot get more. So each boot adds ports if few are left.
 *
 * Guests name their network cards after the numbers of their buses, which the firmware counts in
 * the order of the ports' addresses. New ports therefore come behind all other PCI controllers. For
 * the same reason no conventional PCI bridge is added: libvirt would move devices onto it. A card
 * that expects such a bus works on a port, too, if it is given that address.
 */
#ifndef DOMAIN_DEVICE_PORTS_H
#define DOMAIN_DEVICE_PORTS_H

#include "domain/edit.h"

enum { PORTS_SPARE = 6 };

/*
 * Adds ports until PORTS_SPARE are free, and returns whether it has added any. The definition must
 * be one that boots: memory that was saved or is migrated fits only its own hardware.
 */
bool domain_ports_top_up(struct hardware *hardware);

/* Reads the definition of a running guest. NULL: it is no q35 machine. Free with wire_free(). */
Wire__GuestPorts *domain_ports_read(const char *xml);

/* Counts a device of the definition as hot-plugged. False: it needs a port, and none is free. */
bool domain_ports_take(Wire__GuestPorts *ports, const struct hardware *hardware, hardware_kind kind,
		       const char *name);
/* Counts it as unplugged. */
void domain_ports_release(Wire__GuestPorts *ports, const struct hardware *hardware,
			  hardware_kind kind, const char *name);

/*
 * Gives a card of `added` the address of a free port of the running guest, if libvirt would look
 * for a conventional PCI slot in vain.
 */
void domain_ports_place_card(struct hardware *added, const char *mac, const struct hardware *live);

#endif
