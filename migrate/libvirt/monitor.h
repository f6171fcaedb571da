/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_LIBVIRT_MONITOR_H
#define MIGRATE_LIBVIRT_MONITOR_H

/* Asks QEMU past libvirt, for the cases in which libvirt is wrong or cannot. */

#include <stdbool.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

/* Runs a QMP command without arguments. False: it has failed, or its answer lacks the text. */
bool qemu_answers_with(virDomainPtr domain, const char *command, const char *text);
/* Sets the most by which auto-converge slows the guest down, for which libvirt has no parameter. */
bool qemu_limit_slowdown(virDomainPtr domain, uint32_t percent);
/* Is that QEMU's run state, such as "paused" or "suspended"? */
bool qemu_status_is(virDomainPtr domain, const char *status);

#endif
