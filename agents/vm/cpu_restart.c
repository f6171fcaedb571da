/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/cpu_restart.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "domain/sandbox.h"
#include "migrate/libvirt/reconnect.h"
#include "migrate/libvirt/status_cpu.h"
#include "process/clock.h"
#include "process/systemctl.h"

enum {
	LOOK_MS = 100,
	HUNG_MS = 30000,
	OTHERS_MINUTES = 60, /* for other jobs to end */
	EXPECTED_MS = 10000, /* a libvirtd that is away for longer is reported as lost */
	RESTART_MS = 120000, /* systemd gives the start 90 s */
	IGNORING_LIBVIRT = 11010000,
};

#define NEEDS_RESTART \
	"the destination's QEMU reports this guest's CPU differently, so libvirtd on the VM's " \
	"node must be restarted first, but "
#define USE_QUICK "; a quick migration needs no restart (vm migrate --quick)"

struct topology_target cpu_restart_target(const Wire__TopologyTarget *told)
{
	if (!told)
		return (struct topology_target){ 0 };
	return (struct topology_target){ told->reports, told->offers_legacy, told->is_intel };
}

bool cpu_restart_is_needed(virDomainPtr domain, const Wire__TopologyTarget *told)
{
	_cleanup_(freep) char *xml = told ? virDomainGetXMLDesc(domain, 0) : NULL;

	return xml && !topology_features_are_fit(xml, cpu_restart_target(told));
}

bool cpu_restart_is_possible(virConnectPtr conn, const Wire__TopologyTarget *told,
			     struct outcome *ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	unsigned long version = 0;

	virConnectGetLibVersion(conn, &version);
	/* Such a libvirt removes the features whenever it starts (qemuDomainFixupCPUs()). */
	if (told->reports && version >= IGNORING_LIBVIRT)
		outcome_set(ret, OUTCOME_REFUSED,
			    "the destination's libvirt needs the CPU feature ht on record for a "
			    "guest with several cores, and the newer libvirt on the VM's node "
			    "leaves it out: upgrade libvirt on the destination, or use vm migrate "
			    "--quick");
	else if (!reconnect_is_safe("", &why))
		outcome_set(ret, OUTCOME_REFUSED, NEEDS_RESTART "%.300s" USE_QUICK, buf_str(&why));
	else if (!systemctl_run("is-active", "libvirtd", ".service", EXPECTED_MS))
		outcome_set(ret, OUTCOME_REFUSED,
			    NEEDS_RESTART "libvirtd.service is not active" USE_QUICK);
	else
		return true;
	return false;
}

bool cpu_restart_is_under_way(struct agent *agent)
{
	return clock_ms() < atomic_load(&agent->cpu_restart.back_by_ms);
}

void cpu_restart_allow(struct agent *agent)
{
	pthread_mutex_lock(&agent->lock);
	agent->cpu_restart.holders--;
	pthread_mutex_unlock(&agent->lock);
}

enum activity { IDLE, BUSY, HUNG };

/* A start or a snapshot keeps queries out as well, but its QEMU answers meanwhile. */
static bool is_hung(virDomainPtr domain)
{
	virDomainControlInfo control;

	return virDomainGetControlInfo(domain, &control, 0) == 0 &&
	       control.state == VIR_DOMAIN_CONTROL_OCCUPIED && control.stateTime >= HUNG_MS;
}

/* A backup job can last for hours, and libvirt takes it up again after a restart. */
static enum activity activity_of(virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	int type, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

	/* The trial boot of a backup ends with its connection to libvirtd. */
	if (strcmp(virDomainGetName(domain), SANDBOX_NAME) == 0)
		return BUSY;
	/* An arriving guest has no figures, and one that has ended is gone at the next look. */
	if (virDomainGetJobStats(domain, &type, &params, &n, 0) < 0)
		return is_hung(domain) ? HUNG : BUSY;
	virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(params, n);
	if (type == VIR_DOMAIN_JOB_NONE || operation == VIR_DOMAIN_JOB_OPERATION_BACKUP)
		return IDLE;
	return BUSY;
}

/* Jobs include arrivals, starts, and those of guests outside the cluster. ret is set if HUNG. */
static enum activity activity_of_node(virConnectPtr conn, struct outcome *ret)
{
	virDomainPtr *domains = NULL;
	int n = virConnectListAllDomains(conn, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	enum activity found = n < 0 ? BUSY : IDLE;

	for (int i = 0; i < n; i++) {
		if (found == IDLE && (found = activity_of(domains[i])) == HUNG)
			outcome_set(ret, OUTCOME_FAILED,
				    NEEDS_RESTART "the guest %.100s there has kept libvirt waiting "
				    "for %d seconds" USE_QUICK,
				    virDomainGetName(domains[i]), HUNG_MS / 1000);
		virDomainFree(domains[i]);
	}
	free(domains);
	return found;
}

/* If the guest cannot be asked, the migration itself finds that out. */
static bool guest_needs_restart(struct request *request, struct libvirt_connection *link,
				const Wire__TopologyTarget *told)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	virConnectPtr conn;
	char why[VM_WHY_SIZE];

	return told && agent_connect(request->agent, link, &conn, why) == 0 &&
	       connection_domain(conn, request->guest->uuid, &domain) == 0 &&
	       cpu_restart_is_needed(domain, told);
}

/* The wait ends with the restart, which has a deadline. */
void cpu_restart_forbid(struct agent *agent)
{
	pthread_mutex_lock(&agent->lock);
	while (agent->cpu_restart.is_claimed) {
		pthread_mutex_unlock(&agent->lock);
		clock_sleep(LOOK_MS);
		pthread_mutex_lock(&agent->lock);
	}
	agent->cpu_restart.holders++;
	pthread_mutex_unlock(&agent->lock);
}

/* A request gets the claim only if no other one forbids a restart. */
static bool set_claim(struct agent *agent, bool is_wanted)
{
	bool is_claimed;

	pthread_mutex_lock(&agent->lock);
	is_claimed = is_wanted && agent->cpu_restart.holders == 1;
	agent->cpu_restart.is_claimed = is_claimed;
	pthread_mutex_unlock(&agent->lock);
	return is_claimed;
}

/* A migration needs the agent's connection for events, too. */
static bool await_return(struct agent *agent, unsigned life, uint64_t until_ms)
{
	bool is_back = false;

	while (!is_back && clock_ms() < until_ms) {
		clock_sleep(LOOK_MS);
		pthread_mutex_lock(&agent->lock);
		is_back = agent->life != life && agent->connected && !agent->lost;
		pthread_mutex_unlock(&agent->lock);
	}
	return is_back;
}

static bool restart(struct request *request, struct libvirt_connection *link,
		    const Wire__TopologyTarget *told, struct outcome *ret)
{
	struct agent *agent = request->agent;
	uint64_t begun_ms = clock_ms();
	int r = status_cpu_order_leave(STATUS_DIR, cpu_restart_target(told), told->emulator);
	unsigned life;
	bool is_back;

	if (r < 0) {
		outcome_set(ret, OUTCOME_FAILED, NEEDS_RESTART "%s is not writable: %s" USE_QUICK,
			    STATUS_DIR, strerror(-r));
		return false;
	}
	fprintf(stderr, "agent kind=vm restart-libvirtd name=%s reason=\"the destination's QEMU "
		"reports the CPU features ht and cmp_legacy differently\"\n",
		request->body->domain->name);
	pthread_mutex_lock(&agent->lock);
	life = agent->life;
	pthread_mutex_unlock(&agent->lock);
	connection_close(link);
	atomic_store(&agent->cpu_restart.back_by_ms, begun_ms + EXPECTED_MS);
	/* systemd refuses a sixth start within ten seconds unless its count is reset. */
	systemctl_run("reset-failed", "libvirtd", ".service", EXPECTED_MS);
	is_back = systemctl_run("restart", "libvirtd", ".service", RESTART_MS) &&
		  await_return(agent, life, begun_ms + RESTART_MS);
	atomic_store(&agent->cpu_restart.back_by_ms, 0);
	status_cpu_order_take(STATUS_DIR);
	/* The daemon would repeat a quick failure, and so restart libvirtd again and again. */
	if (!is_back)
		outcome_set(ret, OUTCOME_REFUSED,
			    NEEDS_RESTART "that failed: see systemctl status libvirtd" USE_QUICK);
	else if (guest_needs_restart(request, link, told))
		outcome_set(ret, OUTCOME_REFUSED,
			    NEEDS_RESTART "the restart changed nothing: check that systemctl cat "
			    "libvirtd shows clusterd-libvirt-repair" USE_QUICK);
	else
		return true;
	return false;
}

static bool waits_on(struct request *request, uint64_t until_ms, struct outcome *ret)
{
	if (atomic_load(&request->answered) ||
	    atomic_load(&request->guest->cancels) != request->cancels) {
		outcome_set(ret, OUTCOME_CANCELLED, "it had not begun yet");
		return false;
	}
	if (clock_ms() >= until_ms) {
		outcome_set(ret, OUTCOME_FAILED,
			    NEEDS_RESTART "it has had other jobs for %d minutes" USE_QUICK,
			    OTHERS_MINUTES);
		return false;
	}
	/* Requests that wait together must not keep meeting each other. */
	clock_sleep(LOOK_MS + request->id * 37 % LOOK_MS);
	return true;
}

bool cpu_restart_before_leaving(struct request *request, struct libvirt_connection *link,
				const Wire__TopologyTarget *told, struct outcome *ret)
{
	uint64_t until_ms = clock_ms() + (uint64_t)OTHERS_MINUTES * 60000;
	struct agent *agent = request->agent;
	bool is_checked = false;

	do {
		enum activity activity;
		bool has_tried, is_ready;

		cpu_restart_forbid(agent);
		/* The restart for another guest may have made this one fit. */
		if (!guest_needs_restart(request, link, told))
			return true;
		if ((!is_checked && !cpu_restart_is_possible(link->conn, told, ret)) ||
		    (activity = activity_of_node(link->conn, ret)) == HUNG) {
			cpu_restart_allow(agent);
			return false;
		}
		is_checked = true;
		has_tried = activity == IDLE && set_claim(agent, true);
		/* The node may have got other guests during the wait. */
		is_ready = has_tried && cpu_restart_is_possible(link->conn, told, ret) &&
			   restart(request, link, told, ret);
		if (has_tried)
			set_claim(agent, false);
		if (!is_ready)
			cpu_restart_allow(agent);
		if (has_tried)
			return is_ready;
	} while (waits_on(request, until_ms, ret));
	return false;
}
