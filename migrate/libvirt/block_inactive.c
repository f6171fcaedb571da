/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/block_inactive.h"

#include <stdio.h>
#include <stdlib.h>

#include <libvirt/libvirt-qemu.h>

#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/write_lock.h"

/*
 * "user" is what libvirt says of one that a live migration brought, and of every pause by command;
 * a restored guest is at "migration" until it is resumed.
 */
static bool may_have_arrived_live(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	if (connection_domain(conn, uuid, &domain) < 0 ||
	    virDomainGetState(domain, &state, &reason, 0) < 0)
		return true;
	return state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_USER;
}

bool inactive_is(virConnectPtr conn, const char *uuid)
{
	struct qemu_process_vcpus vcpus;
	pid_t pid;

	return may_have_arrived_live(conn, uuid) && qemu_process_find(uuid, &pid) == 0 &&
	       qemu_process_is_arrival(pid) &&
	       (qemu_process_vcpus_read(pid, &vcpus) < 0 || !vcpus.ran);
}

void inactive_mend(virConnectPtr conn, const char *uuid, pid_t pid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *reply = NULL;
	int state, reason, r;
	pid_t found;

	if (write_lock_is_held(pid) != 0 || qemu_process_find(uuid, &found) < 0 || found != pid ||
	    connection_domain(conn, uuid, &domain) < 0 ||
	    virDomainGetState(domain, &state, &reason, 0) < 0 || state != VIR_DOMAIN_RUNNING)
		return;
	/* libvirt resumes no guest that runs, and a pause before would outlast our death. */
	r = virDomainQemuMonitorCommand(domain, "{\"execute\":\"cont\"}", &reply, 0);
	fprintf(stderr, "disks of=%s were inactive; activating them: %s\n", uuid,
		r < 0 ? connection_error() : reply);
}
