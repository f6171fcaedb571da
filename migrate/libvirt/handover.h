/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends the source once the destination owns the guest.
 *
 * The destination holds the complete memory, paused, and its ownership is committed; it may run as
 * soon as the source cannot. Waiting for libvirt to end the source costs 200 ms; a SIGKILL costs 5.
 * But the source may have run on meanwhile: libvirtd resumes it when it loses the other libvirtd at
 * the wrong moment. Killing it then would throw away what it did since. Therefore it is stopped
 * first, which nothing but we can undo, and looked at while it stands still.
 */
#ifndef MIGRATE_LIBVIRT_HANDOVER_H
#define MIGRATE_LIBVIRT_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/result.h"

struct handover {
	const char *uuid;
	pid_t pid;             /* of its process when the move began */
	bool suspended;        /* libvirt reported that the move stopped its vCPUs */
	bool paused_before;    /* they were stopped before the move began */
	uint64_t suspended_ms; /* clock_ms() of that report */
	struct qemu_process_vcpus vcpus; /* what they had run by then */
	bool could_write;      /* it had its disks when the move began (write_lock.h) */
	uint64_t asked_ms;     /* the same when we were first asked to hand it over */
	uint32_t guard_ms;     /* libvirtd may resume it after so long */
	uint32_t timeout_ms;   /* to wait for its threads to end once it was killed */
	/*
	 * Asked while it stands still: was it resumed, or may it have been without our knowing? If
	 * not, it does not run any more, whatever becomes of it, unless the outcome is RAN_ON.
	 * has_stood: it was not, as QEMU's own locks show.
	 */
	bool (*ran_on)(void *context, bool has_stood);
	void *context;
};

/*
 * conn NULL: libvirt cannot be asked; then only QEMU's locks can show that it has not run on.
 *
 * OK: it had not run on, and its process has ended, or does nothing any more but that. ABSENT: it
 * was gone before that could be seen. RAN_ON: it was left running, or continued as it was. TIMEOUT:
 * nothing was found out yet, or it is ending but not gone: ask again.
 */
void handover_run(virConnectPtr conn, const struct handover *handover, struct outcome *ret);

/*
 * Without libvirt, for a source that is known to have stood still until it was ending: kills what
 * is left of that process. True: nothing is, or it does nothing any more but end. False: it has not
 * ended yet, or the guest has another process, which is another life of it.
 */
bool handover_clear(const char *uuid, pid_t pid, uint32_t timeout_ms);

#endif
