/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A connection to the monitor of a guest's QEMU, which is free only while no libvirtd runs. */
#ifndef MIGRATE_LIBVIRT_QEMU_MONITOR_H
#define MIGRATE_LIBVIRT_QEMU_MONITOR_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"

struct qemu_monitor {
	int fd;		   /* -1: QEMU has not answered, and is asked no more */
	uint64_t until_ms; /* of clock_ms(), for all commands together */
	unsigned int id;
	struct buf input;
};

/* After a failure, each command fails. */
struct qemu_monitor qemu_monitor_open(const char *socket_path, uint64_t until_ms);
void qemu_monitor_close(struct qemu_monitor *monitor);

/* Takes the arguments over, which may be NULL. Returns the result, or NULL after any error. */
json_t *qemu_monitor_ask(struct qemu_monitor *monitor, const char *command, json_t *arguments);

#endif
