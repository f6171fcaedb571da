/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/block_inactive.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>

#include "domain/definition.h"
#include "domain/hardware.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/write_lock.h"
#include "wire/message.h"

/*
 * Under TCG a virtual CPU that never ran has used 0.5 ms, and 11 ms on a node that is emulated
 * itself; one that ran for 50 ms in an idle guest 12 ms. Under KVM its thread also creates it and
 * loads its registers, which may take any time, so there only the time within the guest counts.
 */
enum { NEVER_RAN_NS = 3 * 1000 * 1000, SURELY_RAN_NS = 200 * 1000 * 1000 };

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

/* QEMU locks files and devices, but not what it reaches by a network or a socket. */
static bool is_file_or_device(virConnectPtr conn, const Wire__Disk *disk)
{
	_cleanup_(freep) char *path = NULL;
	bool unknown;

	if (strcmp(disk->kind, "volume") != 0)
		return strcmp(disk->kind, "file") == 0 || strcmp(disk->kind, "block") == 0;
	path = local_disk_path(conn, disk->source, &unknown);
	return path && path[0] == '/';
}

static bool needs_write_lock(virConnectPtr conn, virDomainPtr domain)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (!xml || domain_essence_read(xml, strlen(xml), NULL, &live, why, sizeof(why)) < 0)
		return false;
	for (size_t i = 0; i < live->n_disks; i++)
		if (domain_disk_is_written(live->disks[i]) &&
		    is_file_or_device(conn, live->disks[i]))
			return true;
	return false;
}

/*
 * On a slow machine, the thread of an emulated CPU needs as long to set itself up as it takes to
 * count as having run. Its time decides only for a guest of which QEMU locks no disk.
 */
static bool emulated_has_run(virConnectPtr conn, const char *uuid, pid_t pid, uint64_t ns)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (write_lock_is_held(pid) > 0)
		return true;
	return ns >= SURELY_RAN_NS && connection_domain(conn, uuid, &domain) == 0 &&
	       !needs_write_lock(conn, domain);
}

bool inactive_is(virConnectPtr conn, const char *uuid)
{
	struct qemu_process_vcpus vcpus;
	pid_t pid;

	if (!may_have_arrived_live(conn, uuid) || qemu_process_find(uuid, &pid) < 0 ||
	    !qemu_process_is_arrival(pid))
		return false;
	return qemu_process_vcpus_read(pid, &vcpus) < 0 || !vcpus.ran ||
	       (!vcpus.by_kvm && !emulated_has_run(conn, uuid, pid, vcpus.most_ns));
}

bool inactive_never_ran(virDomainPtr domain, const char *uuid)
{
	struct qemu_process_vcpus vcpus;
	pid_t pid;

	if (qemu_process_find(uuid, &pid) < 0 || qemu_process_vcpus_read(pid, &vcpus) < 0)
		return false;
	if (vcpus.by_kvm)
		return !vcpus.ran;
	return vcpus.most_ns < NEVER_RAN_NS ||
	       (vcpus.most_ns < SURELY_RAN_NS && write_lock_is_held(pid) == 0 &&
		needs_write_lock(virDomainGetConnect(domain), domain));
}

/* A job may be the migration of an agent that has died: its source must not be resumed. */
static bool runs_without_job(virDomainPtr domain)
{
	virDomainJobInfo job;
	int state, reason;

	return virDomainGetJobInfo(domain, &job) == 0 && job.type == VIR_DOMAIN_JOB_NONE &&
	       virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_RUNNING;
}

void inactive_mend(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *reply = NULL;
	pid_t pid;
	int r;

	if (qemu_process_find(uuid, &pid) < 0 || write_lock_is_held(pid) != 0 ||
	    connection_domain(conn, uuid, &domain) < 0 || !needs_write_lock(conn, domain) ||
	    !runs_without_job(domain))
		return;
	/* libvirt resumes no guest that runs, and a pause before would outlast our death. */
	r = virDomainQemuMonitorCommand(domain, "{\"execute\":\"cont\"}", &reply, 0);
	fprintf(stderr, "disks of=%s were inactive; activating them: %s\n", uuid,
		r < 0 ? connection_error() : reply);
}
