/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/unresponsive.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "process/clock.h"

enum {
	ANSWER_MS = 20000,
	PROBES_MAX = 4, /* that wait at a time, each in one of libvirtd's 20 workers */
	PROBE_LOOK_MAX_MS = 512,
};

static bool process_is_stopped(pid_t pid)
{
	char path[64], stat[128];
	const char *name_end;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	stat[qemu_process_read_file(path, stat, sizeof(stat) - 1)] = '\0';
	name_end = strrchr(stat, ')');
	return name_end && strncmp(name_end, ") T", 3) == 0;
}

/* libvirt answers this without QEMU. */
static bool monitor_is_stuck(virDomainPtr domain)
{
	virDomainControlInfo control;

	return virDomainGetControlInfo(domain, &control, 0) == 0 &&
	       control.state == VIR_DOMAIN_CONTROL_OCCUPIED && control.stateTime >= ANSWER_MS;
}

/* A hand-over stops the process on purpose, and work on images may keep the monitor for long. */
static bool has_our_work(struct agent *agent, struct guest *guest)
{
	bool has_work;

	pthread_mutex_lock(&agent->lock);
	has_work = guest->jobs || guest->making || atomic_load(&guest->in_snapshot);
	pthread_mutex_unlock(&agent->lock);
	return has_work;
}

bool unresponsive_update(struct agent *agent, struct guest *guest, virDomainPtr domain, pid_t pid,
			 bool asks_libvirt)
{
	bool was = atomic_load(&guest->unresponsive_id) != 0;
	/* New memory that is allocated at once keeps the monitor for long, too. */
	bool asks = was || (asks_libvirt && !atomic_load(&guest->changes));
	bool is = (was || !has_our_work(agent, guest)) &&
		  (process_is_stopped(pid) || (asks && monitor_is_stuck(domain)));
	int id = is ? (int)virDomainGetID(domain) : 0;

	return atomic_exchange(&guest->unresponsive_id, id) != id;
}

/* ---------------------------------------------------------------- before a move or a save */

struct probe {
	struct job job;
	struct agent *agent;
	struct guest *guest;
};

/* libvirt passes this question on to QEMU, and does not call the guest tainted for it. */
static void run_probe(struct job *job, struct libvirt_connection *link)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	struct probe *probe = (struct probe *)job;
	virDomainDiskError error;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(probe->agent, link, &conn, why) == 0 &&
	    connection_domain(conn, probe->guest->uuid, &domain) == 0 &&
	    virDomainGetDiskErrors(domain, &error, 1, 0) > 0)
		free(error.disk);
}

static void free_probe(struct job *job)
{
	struct probe *probe = (struct probe *)job;

	atomic_fetch_sub(&probe->agent->probes, 1);
	atomic_store(&probe->guest->is_probed, false);
	free(probe);
}

/* The job has no deadline, so that a QEMU that hangs is not counted against libvirt. */
static bool queue_probe(struct agent *agent, struct guest *guest)
{
	struct probe *probe;

	if (atomic_exchange(&guest->is_probed, true))
		return true;
	probe = mem_new(struct probe);
	*probe = (struct probe){ .job = { .run = run_probe, .free = free_probe },
				 .agent = agent,
				 .guest = guest };
	if (atomic_fetch_add(&agent->probes, 1) < PROBES_MAX &&
	    pool_submit(agent->pool, POOL_LONG, &probe->job) >= 0)
		return true;
	free_probe(&probe->job);
	return false;
}

static bool is_unresponsive_now(struct request *request, virDomainPtr domain, pid_t pid)
{
	if (unresponsive_update(request->agent, request->guest, domain, pid, true))
		guest_queue_look(request->agent, request->guest, (struct guest_look){ 0 });
	return atomic_load(&request->guest->unresponsive_id) != 0;
}

/*
 * The wait has an end, because the probe may itself be waiting for a worker, or for the probes of
 * QEMUs that hang for good. Those must not keep a healthy guest on its node.
 */
static bool fails_probe(struct request *request, virDomainPtr domain, pid_t pid)
{
	uint64_t until_ms = clock_ms() + UINT64_C(2) * ANSWER_MS, pause_ms = 1;
	bool is_queued = queue_probe(request->agent, request->guest);

	while ((!is_queued || atomic_load(&request->guest->is_probed)) && clock_ms() < until_ms) {
		clock_sleep(pause_ms);
		is_queued = is_queued || queue_probe(request->agent, request->guest);
		if (pause_ms < PROBE_LOOK_MAX_MS)
			pause_ms *= 2;
		else if (is_unresponsive_now(request, domain, pid))
			return true;
	}
	return false;
}

bool unresponsive_allows_leaving(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	pid_t pid;

	/* If the guest is gone or on its way already, the move finds that out. */
	if (has_our_work(request->agent, request->guest) ||
	    connection_domain(conn, request->guest->uuid, &domain) < 0 ||
	    qemu_process_find(request->guest->uuid, &pid) < 0 ||
	    (!is_unresponsive_now(request, domain, pid) && !fails_probe(request, domain, pid)))
		return true;
	outcome_set(ret, OUTCOME_REFUSED,
		    "QEMU is not responding: check the VM's storage, or power the VM off with "
		    "clusterctl vm stop %s --force", virDomainGetName(domain));
	return false;
}
