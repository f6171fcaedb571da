/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The former definition of a VM is the one that it had when its disks were backed up. A guest that
 * gets these disks back expects the hardware of that time.
 *
 * The former definition comes from a backup store, and is not trusted (domain/allowed.h).
 */
#ifndef DOMAIN_DEVICE_FORMER_H
#define DOMAIN_DEVICE_FORMER_H

#include "domain/edit.h"

/* A disk by its target in the former definition, and in the present one. */
struct former_disk {
	const char *then, *now;
};

/*
 * Gives a disk that was just added again what its guest knew it by: the bus with its controller,
 * the serial number, the sizes of sectors, its limits and its place in the boot order.
 */
void domain_former_return_disk(struct hardware *hardware, const char *former_xml,
			       struct former_disk disk);

/* These append a sentence, as a line, for each difference that a guest may not work with. */
void domain_former_compare_machine(const struct hardware *former, const struct hardware *hardware,
				   struct buf *lines);
void domain_former_compare_disk(const struct hardware *former, const struct hardware *hardware,
				struct former_disk disk, struct buf *lines);

#endif
