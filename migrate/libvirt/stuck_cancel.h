/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A stuck cancel is a migration that QEMU before 10 never ends, and whose guest stands still.
 *
 * QEMU has stopped the guest for the switch, and is about to wait for libvirt's word to go on. A
 * cancel in between does not end that wait, and libvirt waits for the cancel. QMP's
 * migrate-continue for the state "cancelling" ends both, and the guest runs on here. The
 * destination lacks the state of the devices, and in any other state QEMU refuses the command.
 *
 * A missed cancel comes a moment later. QEMU ends the migration and resumes the guest, but libvirt
 * has seen the switch, and waits for ever for the guest to stop. A brief stop ends its job.
 */
#ifndef MIGRATE_LIBVIRT_STUCK_CANCEL_H
#define MIGRATE_LIBVIRT_STUCK_CANCEL_H

#include <stdbool.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

/* All zero at first. */
struct stuck_cancel {
	uint64_t looked_ms;
	bool stood;      /* at that look */
	bool is_aborted; /* set by the caller: a guest that was paused before may be stuck, too */
};

/*
 * Call it often while a migration leaves; it asks libvirt once a second. It blocks while QEMU sends
 * the last memory.
 */
void stuck_cancel_watch(struct stuck_cancel *watch, virConnectPtr conn, const char *uuid);

/* All zero at first. */
struct missed_cancel {
	uint64_t aborted_ms, due_ms, wait_ms;
};

/* Call it after each abort of a migration. It acts only when they have been in vain for seconds. */
void missed_cancel_watch(struct missed_cancel *watch, virConnectPtr conn, const char *uuid);

#endif
