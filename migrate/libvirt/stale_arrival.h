/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_LIBVIRT_STALE_ARRIVAL_H
#define MIGRATE_LIBVIRT_STALE_ARRIVAL_H

/*
 * If libvirtd dies while it prepares an arrival, before it has noted the process, the next one
 * loads the domain but does not recover it (qemuProcessReconnectHelper()). It stays "starting up"
 * without a process, and its job refuses even a destroy. Only a restart without its status file
 * removes it. The package removes that file before each start of libvirtd (status_repair.h); this
 * is for a node on which that has not happened.
 */

#include <stdbool.h>

/* Takes the domain's name. */
#define STALE_ARRIVAL_REMEDY \
	"a crashed libvirtd left a stale domain behind: remove /run/libvirt/qemu/%s.xml on that " \
	"node, and restart libvirtd"

/* Whether the status file of that domain is such a one. */
bool stale_arrival_is(const char *name);

#endif
