/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_LIBVIRT_MONITOR_H
#define MIGRATE_LIBVIRT_MONITOR_H

/* Asks QEMU past libvirt, for the cases in which libvirt is wrong about a guest. */

#include <stdbool.h>

#include <libvirt/libvirt.h>

/* Runs a QMP command without arguments. False: it has failed, or its answer lacks the text. */
bool qemu_answers_with(virDomainPtr domain, const char *command, const char *text);
/* Is that QEMU's run state, such as "paused" or "suspended"? */
bool qemu_status_is(virDomainPtr domain, const char *status);

#endif
