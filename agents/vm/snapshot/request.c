/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request DomSnapshot: one step of the work, and the answer. */
#include <errno.h>
#include <string.h>

#include "agents/vm/snapshot/layer_file.h"
#include "agents/vm/snapshot/work.h"
#include "base/mem.h"
#include "domain/guest_channel.h"
#include "domain/hardware.h"
#include "migrate/libvirt/lifecycle.h"
#include "migrate/libvirt/qemu_process.h"
#include "wire/message.h"

#define STEP(x) WIRE__DOM_SNAPSHOT__STEP__##x

/* libvirt finds a guest by its uuid, also one that was started after the request. */
static bool is_overtaken(const struct request *request)
{
	bool is_newer;

	pthread_mutex_lock(&request->agent->lock);
	is_newer = request->guest->generation > request->body->domain->generation;
	pthread_mutex_unlock(&request->agent->lock);
	return is_newer;
}

bool snapshot_work_look(struct snapshot_work *work)
{
	_cleanup_(freep) char *xml = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct outcome unheard;

	/* libvirt neither pauses a sleeping guest nor takes its snapshot, and says so. */
	if (!is_overtaken(work->request))
		lifecycle_wake(work->domain, &unheard);
	xml = virDomainGetXMLDesc(work->domain, 0);
	domain_edit_free(steal_ptr(work->live));
	wire_free(steal_ptr(work->essence));
	if (!xml || virDomainGetState(work->domain, &work->state, &work->reason, 0) < 0) {
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", connection_error());
		return false;
	}
	if (domain_edit_read(xml, strlen(xml), &work->live, why, sizeof(why)) < 0 ||
	    domain_essence_read(xml, strlen(xml), NULL, &work->essence, why, sizeof(why)) < 0) {
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", why);
		return false;
	}
	/* A pause would hide the crash, and a resume would follow it. */
	if (domain_state_has_crashed(work->state, work->reason)) {
		work->state = VIR_DOMAIN_PAUSED;
		work->reason = VIR_DOMAIN_PAUSED_CRASHED;
	}
	work->has_guest_agent = domain_guest_channel(xml) == GUEST_CHANNEL_OPEN;
	if (work->state != VIR_DOMAIN_SHUTOFF && !is_overtaken(work->request))
		return true;
	outcome_set(&work->outcome, OUTCOME_ABSENT, "the VM has stopped");
	return false;
}

const Wire__Disk *snapshot_work_disk(const struct snapshot_work *work, const char *target)
{
	for (size_t i = 0; i < work->essence->n_disks; i++)
		if (strcmp(work->essence->disks[i]->target, target) == 0)
			return work->essence->disks[i];
	return NULL;
}

bool snapshot_work_may_write(const struct snapshot_work *work, struct outcome *ret_end)
{
	return work->state != VIR_DOMAIN_PAUSED ||
	       guest_may_write_disks(work->request, work->link, work->domain, ret_end);
}

bool snapshot_work_resume(struct snapshot_work *work)
{
	if (!work->order->runs || work->state != VIR_DOMAIN_PAUSED ||
	    snapshot_work_is_stopped_by_disk(work) || work->reason == VIR_DOMAIN_PAUSED_WATCHDOG ||
	    work->reason == VIR_DOMAIN_PAUSED_CRASHED || virDomainResume(work->domain) == 0)
		return true;
	outcome_set(&work->outcome, OUTCOME_TIMEOUT, "the VM cannot be resumed: %s",
		    connection_error());
	return false;
}

static void snapshot_tidy(struct snapshot_work *work)
{
	outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
	for (size_t i = 0; i < work->order->n_unused; i++) {
		const char *path = work->order->unused[i];
		int r = layer_file_is_open(work->request->guest->uuid, path);

		/* The files stay on record, and its next start deletes them. */
		if (r == -ESRCH || r == -ENOENT) {
			outcome_set(&work->outcome, OUTCOME_TIMEOUT,
				    "the VM's QEMU process has exited");
			return;
		}
		if (r == 0 && vm_facts_lacks_mark(work->request->agent, path)) {
			outcome_set(&work->outcome, OUTCOME_OK,
				    "%.400s: its volume lacks its mark on this node", path);
			continue;
		}
		if (r == 0)
			r = layer_file_delete(path);
		if (r != 0)
			outcome_set(&work->outcome, OUTCOME_OK, "%.400s: %s", path,
				    r > 0 ? "QEMU has the file open" : strerror(-r));
	}
}

static void snapshot_run_step(struct snapshot_work *work)
{
	const Wire__DomSnapshot *order = work->order;

	if (order->step == STEP(TIDY))
		snapshot_tidy(work);
	else if (order->move && order->step == STEP(RESUME))
		snapshot_resume_on_copy(work);
	else if (order->move)
		snapshot_copy(work);
	else if (!order->snapshot || !order->snapshot->n_layers)
		outcome_set(&work->outcome, OUTCOME_FAILED, "the request specifies no disk");
	else if (order->step == STEP(MAKE))
		snapshot_make(work);
	else if (order->step == STEP(SWITCH))
		snapshot_switch(work);
	else if (order->step == STEP(CHECK))
		snapshot_check_merge(work);
	else
		snapshot_merge(work);
}

/* A libvirtd that dies at the end of a merge can leave notes which the next one cannot read. */
static void snapshot_without_domain(struct snapshot_work *work, int error)
{
	bool merges = work->order->step == STEP(MERGE) || work->order->step == STEP(END_MERGE);
	pid_t pid;
	bool is_forgotten =
		error == -ENOENT && qemu_process_find(work->request->guest->uuid, &pid) == 0;

	if (is_forgotten && work->order->step == STEP(TIDY))
		snapshot_tidy(work);
	else if (is_forgotten && work->order->move)
		outcome_set(&work->outcome, OUTCOME_HOPELESS, "%s", "");
	else if (is_forgotten && work->order->step == STEP(CHECK))
		outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
	else if (is_forgotten && merges)
		outcome_set(&work->outcome, OUTCOME_REFUSED,
			    "libvirt has lost track of the VM, which may be paused. No data is "
			    "lost: stop the VM with --force, and start it again");
	else
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", connection_error());
}

/* The daemon wants the state and the live definition before the answer. */
static void snapshot_answer(struct snapshot_work *work, struct libvirt_connection *link)
{
	_cleanup_(wire_freep) Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);
	struct request *request = work->request;

	if (guest_lock(request->guest, VM_LOOK_MS) == 0) {
		guest_look_locked(request->agent, request->guest, link);
		guest_tell_locked(request->agent, request->guest, false);
		guest_unlock(request->guest);
	}
	guest_tell_live(request->agent, request->guest, link);
	if (work->order->step == STEP(RESUME))
		vm_own_disks_queue(request->agent);
	reply->code = request_code(work->outcome.code);
	reply->frozen = work->frozen;
	reply->memory = work->memory;
	vm_set_text(&reply->text, work->outcome.text);
	request_answer(request, reply);
}

void vm_do_snapshot(struct request *request, struct libvirt_connection *link)
{
	struct snapshot_work work = { .request = request, .link = link,
				      .order = request->body->snapshot };
	char why[VM_WHY_SIZE];
	virConnectPtr conn;
	int r;

	if (atomic_exchange(&request->guest->in_snapshot, true)) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__TIMEOUT,
			       "the previous step has not finished", NULL);
		return;
	}
	if (agent_connect(request->agent, link, &conn, why) < 0)
		outcome_set(&work.outcome, OUTCOME_TIMEOUT, "%s", why);
	else if ((r = connection_domain(conn, request->guest->uuid, &work.domain)) < 0)
		snapshot_without_domain(&work, r);
	else
		snapshot_run_step(&work);
	atomic_store(&request->guest->in_snapshot, false);
	snapshot_answer(&work, link);
	connection_domain_freep(&work.domain);
	domain_edit_free(work.live);
	wire_free(work.essence);
}
