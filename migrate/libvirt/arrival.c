/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/arrival.h"

#include <errno.h>
#include <signal.h>
#include <sys/pidfd.h>

#include "base/cleanup.h"
#include "file/file.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stale_arrival.h"
#include "process/clock.h"

enum {
	SETTLE_MS = 250, /* for libvirtd to act on the answers that QEMU has already sent */
	LOOKS = 2,	 /* a libvirtd that was stalled may answer the first look before it acts */
	END_MS = 5000,
	LIBVIRT_10 = 10000000,
};

enum stage { STAGE_UNKNOWN, STAGE_NONE, STAGE_UNFINISHED, STAGE_OTHER };

/*
 * The last command of libvirt 11.3 activates the disks, and it accepts the copy even if QEMU dies
 * instead of answering. It does not tell which command it waits for. libvirt 9.0 checks them all.
 */
static bool may_ignore_death(virConnectPtr conn, virDomainPtr domain)
{
	virDomainControlInfo control;
	unsigned long version;

	if (virConnectGetLibVersion(conn, &version) == 0 && version < LIBVIRT_10)
		return false;
	return virDomainGetControlInfo(domain, &control, 0) < 0 ||
	       control.state != VIR_DOMAIN_CONTROL_OK;
}

/* These calls do not use QEMU's monitor. An accepted copy is paused for the reason "user". */
static enum stage read_stage(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason, r = connection_domain(conn, uuid, &domain);

	if (r == -ENOENT)
		return STAGE_NONE;
	if (r < 0 || virDomainGetState(domain, &state, &reason, 0) < 0)
		return STAGE_UNKNOWN;
	if (state == VIR_DOMAIN_SHUTOFF)
		return STAGE_NONE;
	if (state != VIR_DOMAIN_PAUSED)
		return STAGE_OTHER;
	if (reason == VIR_DOMAIN_PAUSED_STARTING_UP)
		return stale_arrival_is(virDomainGetName(domain)) ? STAGE_NONE : STAGE_UNFINISHED;
	if (reason != VIR_DOMAIN_PAUSED_MIGRATION)
		return STAGE_OTHER;
	return may_ignore_death(conn, domain) ? STAGE_UNKNOWN : STAGE_UNFINISHED;
}

static enum stage end_if_unfinished(virConnectPtr conn, const char *uuid, int pidfd, pid_t pid)
{
	if (pidfd_send_signal(pidfd, SIGSTOP, NULL, 0) < 0)
		return STAGE_UNKNOWN;
	for (int i = 0; i < LOOKS; i++) {
		enum stage stage;

		clock_sleep(SETTLE_MS);
		stage = read_stage(conn, uuid);
		if (stage != STAGE_UNFINISHED)
			return stage;
	}
	late_write_note(uuid, pid);
	return qemu_process_end(pidfd, pid, END_MS) == 0 ? STAGE_NONE : STAGE_UNKNOWN;
}

void arrival_drop(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(closep) int pidfd = -1;
	pid_t pid;
	/* The process is opened first, so that a late answer of libvirt cannot hit a newer one. */
	int r = qemu_process_open(uuid, &pidfd, &pid);
	enum stage stage = read_stage(conn, uuid);

	if (r == 0 && stage == STAGE_UNFINISHED)
		stage = end_if_unfinished(conn, uuid, pidfd, pid);
	if (r == 0)
		r = qemu_process_thaw(pidfd);
	if (stage == STAGE_NONE)
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else if (stage == STAGE_OTHER && r == 0)
		outcome_set(ret, OUTCOME_GOES_ON, "%s", "");
	else
		outcome_set(ret, OUTCOME_TIMEOUT, "the state of the incoming VM is not known yet");
}
