/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The order in which the firmware tries the devices of a guest. It is no part of the essence, and
 * never changes while the guest runs.
 */
#ifndef DOMAIN_DEVICE_BOOT_ORDER_H
#define DOMAIN_DEVICE_BOOT_ORDER_H

#include "domain/edit.h"

/*
 * order: words with commas in between. "disk", "cdrom" and "network" stand for all such devices, a
 * target or a MAC address for one. -EINVAL with a sentence, and nothing has changed.
 */
int domain_boot_order_set(struct hardware *hardware, const char *order, char *ret_why,
			  size_t why_size);
/*
 * Sets an order that consists only of kinds of devices, and is read back in the same words. Each
 * word stands for the first such device, if there is one; "" leaves the order to the firmware.
 * False: a word is no kind, and nothing has changed.
 */
bool domain_boot_order_set_kinds(struct hardware *hardware, const char *order);
/* Appends it in such words; nothing if the definition leaves it to the firmware. */
void domain_boot_order_read(const struct hardware *hardware, struct buf *out);
/* Whether the guest boots a kernel that its definition names, whatever the order is. */
bool domain_boots_kernel(const struct hardware *hardware);

/*
 * The definition of a running guest with the order of the stored one, which may be newer. For
 * free(); NULL: it has that order already.
 */
char *domain_boot_order_kept(const char *running, const char *stored);

#endif
