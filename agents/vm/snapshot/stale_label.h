/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt counts the users of a device in attributes of its node, in the /dev that QEMU has for
 * itself. It forgets to count down for a device that a disk has moved off. The next logical volume
 * with that number is then refused as "already in use".
 */
#ifndef AGENTS_VM_SNAPSHOT_STALE_LABEL_H
#define AGENTS_VM_SNAPSHOT_STALE_LABEL_H

/* Removes that count, if the path leads to a block device that the guest's QEMU has not open. */
void stale_label_drop(const char *uuid, const char *path);

#endif
