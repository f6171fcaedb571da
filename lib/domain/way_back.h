/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_WAY_BACK_H
#define DOMAIN_WAY_BACK_H

/* The way back from a definition to the hardware of an earlier one. */

#include "domain/edit.h"

/*
 * Gives the earlier definition the name, the texts and the disks of the present one. Snapshots and
 * moves replace the files of disks, so an earlier file would have outdated data, or be gone. A disk
 * that both have keeps its earlier bus and address, because those belong to the hardware. So do
 * the variables of UEFI, which have to fit the firmware.
 */
void domain_way_back(struct hardware *former, const struct hardware *present);

#endif
