/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether a process may have been started by the node's libvirtd.
 *
 * Anybody can run a program with the arguments of a guest's QEMU. A process that libvirt started
 * runs as root or as the user of qemu.conf, or libvirt has noted its number, or it is in a control
 * group that only root can put it into. Unreadable data count as a yes: to take a QEMU for a
 * stranger's program would let its guest run twice.
 */
#ifndef MIGRATE_LIBVIRT_PROCESS_ORIGIN_H
#define MIGRATE_LIBVIRT_PROCESS_ORIGIN_H

#include <stdbool.h>
#include <sys/types.h>

/* root: what /proc, /run and /var lie below; "" but in tests. */
bool process_origin_may_be_libvirt(const char *root, pid_t pid);

#endif
