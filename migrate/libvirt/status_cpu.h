/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the CPUs of running guests fit the destination of a live migration
 * (domain/topology_features.h).
 *
 * libvirtd sends the CPU that it has in memory, and neither a call nor a hook may change that. It
 * reads the CPU from the status file when it starts. So the vm agent leaves an order and restarts
 * libvirtd, and the repair of the status files carries the order out. It covers all guests of the
 * cluster, so that one restart serves all migrations to one release.
 */
#ifndef MIGRATE_LIBVIRT_STATUS_CPU_H
#define MIGRATE_LIBVIRT_STATUS_CPU_H

#include "domain/topology_features.h"
#include "migrate/libvirt/status_file.h"

struct status_cpu_order {
	struct topology_target target;
	char emulator[256]; /* only guests with this QEMU are meant; "": there is no order */
};

/* dir: that of the status files. */
int status_cpu_order_leave(const char *dir, struct topology_target target, const char *emulator);
/* Removes the order, and returns it. */
struct status_cpu_order status_cpu_order_take(const char *dir);

/* True: the document has changed. */
bool status_cpu_fit(const struct status_file *status, const struct status_cpu_order *order);

#endif
