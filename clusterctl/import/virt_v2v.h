/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * V2v: whether virt-v2v can do its work on this machine. Debian has none of what it puts into a
 * Windows guest, and without that it fails after minutes, or leaves the guest with the slowest
 * devices that there are.
 */
#ifndef CLUSTERCTL_IMPORT_VIRT_V2V_H
#define CLUSTERCTL_IMPORT_VIRT_V2V_H

#include "base/buf.h"

#include <stdbool.h>

extern const char virt_v2v[];

/* What it is to convert. */
struct v2v_guest {
	bool windows, uefi;
};

/* Appends what is not here of all that this takes, and where it comes from; false: nothing. */
bool v2v_lacks(const struct v2v_guest *guest, struct buf *what);

#endif
