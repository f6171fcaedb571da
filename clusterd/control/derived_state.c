/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/derived_state.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/control/drain_progress.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/fencing/half_dead.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/quarantine.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/leader.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/forgotten.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/vm/start_queue.h"
#include "clusterd/core/vm/stuck_move.h"
#include "clusterd/core/volume/volume.h"
#include "fence/lease.h"
#include "messages/cluster.h"
#include "messages/disk_move.h"
#include "messages/fence.h"
#include "messages/half_dead.h"
#include "messages/judge.h"
#include "messages/message.h"
#include "messages/quorum.h"
#include "messages/site.h"
#include "messages/snapshot.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "wire/utf8.h"

/* Longer than any epoch takes to give way to the next one. */
enum { PASSING_MS = 30000 };

const char *derived_name(const struct state *state, uint32_t node)
{
	const Wire__Node *record = node ? state_node(state, node) : NULL;
	const Wire__Cluster *cluster = state_cluster(state);

	if (record)
		return record->name;
	/* Old records name nodes that were removed since: take the last one with that id. */
	for (size_t i = cluster && node ? cluster->n_gone : 0; i-- > 0;)
		if (cluster->gone[i]->id == node)
			return cluster->gone[i]->name;
	return "";
}

static bool has_bit(uint64_t set, uint64_t node)
{
	return node >= 1 && node <= 64 && (set >> (node - 1) & 1);
}

uint64_t derived_voters(const struct view_source *source)
{
	struct voters voters;

	state_voters(source->state, &voters);
	return source->assumed_voters ?: voters_nodes(&voters);
}

uint64_t derived_as_of(const struct view_source *source)
{
	size_t events = state_count(source->state, WIRE__TABLE__TABLE_EVENT);

	if (source->standing.open)
		return 0;
	if (source->closed_ms || events == 0)
		return source->closed_ms;
	/* Closed since this daemon began: what it read from its disk is at least of then. */
	return ((const Wire__Event *)state_at(source->state, WIRE__TABLE__TABLE_EVENT, events - 1))
		->time_ms;
}

/* ---------------------------------------------------------------- nodes */

/* The node is not on record as gone yet, but its daemon is not a member. */
static bool is_unseen(const struct view_source *source, const Wire__Node *node)
{
	return node->id != source->node && !has_bit(source->standing.members, node->id);
}

uint64_t derived_node_unseen(const struct view_source *source, const Wire__Node *node)
{
	if (!source->unseen_ms || !is_unseen(source, node) || node->id > JUDGE_NODES)
		return 0;
	return source->unseen_ms[node->id - 1];
}

bool derived_node_here(const struct view_source *source, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP && !is_unseen(source, node);
}

const char *derived_node_state(const struct view_source *source, const Wire__Node *node)
{
	switch (node->state) {
	case WIRE__NODE__STATE__NEW:
		return "new";
	case WIRE__NODE__STATE__UP:
		if (is_unseen(source, node))
			return MSG_NODE_UNSEEN;
		if (node->disk_hangs)
			return "up, disk hangs";
		if (node->witness)
			return "up, witness";
		if (!node->facts || !node->facts->agent_ok)
			return "up, libvirt not ready";
		if (node->quarantine && !node->drained)
			return "up, in quarantine";
		if (!node->drained && node_is_degraded(node, NULL))
			return "up, degraded";
		return node->drain ? "up, draining" : node->drained ? "up, drained" : "up";
	case WIRE__NODE__STATE__DAEMON_DOWN:
		return "daemon-down";
	case WIRE__NODE__STATE__LEFT:
		return node->shut_down ? "shut down" : "left";
	case WIRE__NODE__STATE__LOST:
		if (node->shut_down)
			return "shut down";
		return node_is_isolated(source->state, node) ? "lost, isolated" : "lost";
	case WIRE__NODE__STATE__OFF:
		return "off";
	default:
		return "unknown";
	}
}

/* The last call of a device against this life of a node; NULL if there was none. */
static const Wire__Operation *last_fencing(const struct state *state, const Wire__Node *node)
{
	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node->id &&
		    op->incarnation == node->incarnation)
			return op;
	}
	return NULL;
}

/* Explains what the node's silence proves about its VMs; false: nothing, now or later. */
static bool say_self_fence(const Wire__Node *node, char *ret, size_t size)
{
	const Wire__SelfFence *fence = node->self_fence;
	char silent[TEXT_QUANTITY_SIZE];

	if (!self_fence_is_awaited(node) && !(fence && fence->over))
		return false;
	if (fence->over)
		snprintf(ret, size, MSG_NODE_ENDED_VMS);
	else
		snprintf(ret, size, MSG_NODE_SILENT_UNTIL,
			 text_format_ms(silent,
					lease_silent_ms(fence->lease_ms, fence->watchdog_ms)));
	return true;
}

/* The node may only be isolated, and is not fenced yet; false: it is not. */
static bool say_isolation(const struct view_source *source, const Wire__Node *node, char *ret,
			  size_t size)
{
	uint64_t left_ms =
		isolation_left_ms(source->state, node, source->standing.clock_ms);
	char left[TEXT_QUANTITY_SIZE];

	if (left_ms)
		snprintf(ret, size, MSG_NODE_HEARTBEAT_MOVES,
			 text_format_ms(left, (left_ms + 999) / 1000 * 1000));
	return left_ms != 0;
}

/*
 * How it stands with the proof that a lost node is dead. Returns what an administrator can do
 * about it; NULL: nothing, it goes on by itself.
 */
static const char *say_fencing(const struct view_source *source, const Wire__Node *node, char *ret,
			       size_t size)
{
	const Wire__Fence *device = node_device(source->state, node->id), *used = NULL;
	const Wire__Cluster *cluster = state_cluster(source->state);
	const Wire__Operation *op = last_fencing(source->state, node);
	bool half = half_is_lost(source->state, source->standing.ring) &&
		    incident_answer(source->state, (uint32_t)node->id) !=
			    WIRE__INCIDENT__ANSWER__APPROVED;

	if (!source->standing.open) {
		snprintf(ret, size, MSG_NODE_UNFENCED_QUORUM);
		return cluster && cluster->n_voters == 2 ? MSG_NODE_HINT_ALONE
							 : MSG_NODE_HINT_VOTERS;
	}
	if (op)
		used = state_get(source->state, WIRE__TABLE__TABLE_FENCE, op->device);
	if (op && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING && !(half && op->status_only)) {
		snprintf(ret, size, op->status_only ? MSG_NODE_BEING_ASKED : MSG_NODE_BEING_FENCED,
			 used ? used->name : MSG_NODE_SOME_DEVICE);
		return NULL;
	}
	if (say_isolation(source, node, ret, size) || say_self_fence(node, ret, size))
		return NULL;
	if (!device) {
		snprintf(ret, size, MSG_NODE_UNFENCED_DEVICE);
		return MSG_NODE_HINT_NO_DEVICE;
	}
	if (half) {
		snprintf(ret, size, MSG_NODE_UNFENCED_HALF);
		return MSG_NODE_HINT_HALF;
	}
	if (node->held_back[0]) {
		snprintf(ret, size, "%s", node->held_back);
		return NULL;
	}
	if (op) {
		snprintf(ret, size, MSG_NODE_UNFENCED_FAILED,
			 used ? used->name : MSG_NODE_SOME_DEVICE, op->text);
		return MSG_NODE_HINT_FAILED;
	}
	snprintf(ret, size, MSG_NODE_FENCED_SOON, device->name);
	return NULL;
}

static void why_quarantined(const struct view_source *source, const Wire__Node *node, char *ret_why,
			    size_t size)
{
	uint64_t left_ms = quarantine_left_ms(node, source->standing.clock_ms);
	char left[TEXT_QUANTITY_SIZE];

	snprintf(ret_why, size, node->quarantine->crashes ? MSG_HALF_CRASHES : MSG_NODE_QUARANTINED,
		 text_format_ms(left, (left_ms + 59999) / 60000 * 60000), node->name);
}

static void why_up(const struct view_source *source, const Wire__Node *node, char *ret_why,
		   size_t size)
{
	const Wire__NodeFacts *facts = node->facts;
	struct drain_progress progress;

	if (is_unseen(source, node))
		snprintf(ret_why, size,
			 source->standing.open ? MSG_NODE_NOT_SEEN_WAITING
					       : MSG_NODE_NOT_SEEN_CLOSED,
			 has_bit(source->standing.ring, node->id) ? MSG_NODE_COROSYNC_SEEN : "");
	else if (!node->witness && (!facts || !facts->agent_ok))
		snprintf(ret_why, size, "%s",
			 facts && facts->agent_reason[0] ? facts->agent_reason
							 : MSG_NODE_NO_VM_AGENT);
	else if (node->disk_hangs)
		snprintf(ret_why, size, MSG_HALF_DISK_HANGS, node->name);
	else if (drain_progress(source, node, &progress))
		drain_say(&progress, ret_why, size);
	else if (node->drained)
		snprintf(ret_why, size, MSG_NODE_TAKES_NO_VMS);
	else if (node->quarantine)
		why_quarantined(source, node, ret_why, size);
	if (node->leaving[0])
		snprintf(ret_why, size, MSG_NODE_REMOVED_LATER);
}

/* The node is lost, and a proof has let VMs of it start elsewhere. */
static bool has_freed_vms(const struct state *state, const Wire__Node *node)
{
	const Wire__Incident *incident =
		incident_open(state, (uint32_t)node->id, WIRE__INCIDENT__KIND__LOST, 0);

	for (size_t i = 0; incident && i < incident->n_vms; i++)
		if (incident->vms[i]->free_ms)
			return true;
	return false;
}

static void why_node_lost(const struct view_source *source, const Wire__Node *node, char *ret_why,
			  size_t size)
{
	bool unheard = node_is_unheard(source->state, (uint32_t)node->id);
	const char *fenced = MSG_NODE_UNFENCED_EMPTY;
	char fencing[JUDGE_WHY_SIZE];

	say_fencing(source, node, fencing, sizeof(fencing));
	if (node_may_hold_managed(source->state, (uint32_t)node->id))
		fenced = fencing;
	else if (unheard && !node->witness)
		fenced = MSG_NODE_UNFENCED_ASKED;
	else if (node->witness)
		fenced = MSG_NODE_UNFENCED_WITNESS;
	else if (has_freed_vms(source->state, node))
		fenced = node->self_fence && node->self_fence->over ? MSG_NODE_ENDED_VMS
								    : MSG_NODE_UNFENCED_CUT_OFF;
	snprintf(ret_why, size, "%s; %s", node->reason, fenced);
}

/* A node of the cluster before a forced one does not rejoin by itself. */
static void add_way_back(const Wire__Node *node, char *why, size_t size)
{
	size_t len = strlen(why);

	snprintf(why + len, size - len, "%s", *why ? "; " : "");
	len = strlen(why);
	snprintf(why + len, size - len, MSG_NODE_WAY_BACK, node->name);
}

static void add_half_dead_fate(const struct view_source *source, const Wire__Node *node, char *why,
			       size_t size)
{
	uint64_t wait_ms = state_setting_number(source->state, SET_FENCE_HALF_DEAD_S) * 1000;
	_cleanup_(buf_free) struct buf obstacle = { 0 }, whole = { 0 };
	char time[TEXT_QUANTITY_SIZE];

	if (half_dead_should_fence(source->state, source->busy.loads, source->standing.ring,
				   source->standing.clock_ms, node, &obstacle))
		buf_printf(&whole, MSG_HALF_WILL_FENCE, why, text_format_ms(time, wait_ms));
	else
		buf_printf(&whole, MSG_HALF_HELD, why, buf_str(&obstacle));
	snprintf(why, size, "%.*s", (int)wire_text_fit(buf_str(&whole), size - 1), buf_str(&whole));
}

/* The cluster powers on no node whose power-off was ordered. */
static bool was_ordered_off(const struct state *state, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->ordered && op->node == node->id &&
		    op->incarnation + 1 == node->incarnation &&
		    op->outcome == WIRE__OPERATION__OUTCOME__DONE)
			return true;
	}
	return false;
}

void derived_node_why(const struct view_source *source, const Wire__Node *node, char *ret_why,
		      size_t size)
{
	const Wire__Node *away =
		node->leaving[0] ? ring_removal_waits_for(source->state, node) : NULL;

	snprintf(ret_why, size, "%s", node->reason);
	if (node->state == WIRE__NODE__STATE__UP) {
		ret_why[0] = '\0';
		why_up(source, node, ret_why, size);
	} else if (node->state == WIRE__NODE__STATE__NEW && !node->reason[0]) {
		snprintf(ret_why, size, MSG_NODE_NO_REPORT);
	} else if (node->state == WIRE__NODE__STATE__LOST && !node->shut_down) {
		why_node_lost(source, node, ret_why, size);
	} else if (node->state == WIRE__NODE__STATE__DAEMON_DOWN && node->disk_failure[0]) {
		snprintf(ret_why, size, MSG_HALF_DISK_FAILED, node->disk_failure, node->name);
	} else if (node->state == WIRE__NODE__STATE__DAEMON_DOWN &&
		   has_bit(source->standing.silent, node->id)) {
		snprintf(ret_why, size, MSG_HALF_NODE_HANGS);
	} else if (node->state == WIRE__NODE__STATE__OFF && was_ordered_off(source->state, node)) {
		snprintf(ret_why, size, MSG_NODE_STAYS_OFF, node->reason, node->name);
	}
	if (node->state != WIRE__NODE__STATE__UP &&
	    node_is_unheard(source->state, (uint32_t)node->id))
		add_way_back(node, ret_why, size);
	if (source->standing.open && half_dead_is_watched(source->state, node))
		add_half_dead_fate(source, node, ret_why, size);
	if (node->left_out[0] && node->state != WIRE__NODE__STATE__UP)
		snprintf(ret_why, size, MSG_NODE_TAKES_NO_PART, node->left_out);
	if (node->rehearsal)
		snprintf(ret_why, size, MSG_NODE_IN_TEST, (unsigned long long)node->rehearsal->op);
	if (away)
		snprintf(ret_why, size, MSG_NODE_REMOVAL_WAITS, node->name, away->name);
	if (node->gone)
		snprintf(ret_why, size, MSG_NODE_GONE_FOR_GOOD, node->name);
	if (node->replaced)
		snprintf(ret_why, size, MSG_NODE_PLACE_TAKEN);
}

bool derived_facts_current(const struct view_source *source, const Wire__Node *node)
{
	return node->facts && source->standing.open && derived_node_here(source, node);
}

uint64_t derived_facts_as_of(const struct view_source *source, const Wire__Node *node)
{
	if (!node->facts || derived_facts_current(source, node))
		return 0;
	return node->state == WIRE__NODE__STATE__UP ? derived_as_of(source) : node->last_up_ms;
}

/* ---------------------------------------------------------------- loads and sizes */

const struct node_load *derived_node_load(const struct view_source *source, const Wire__Node *node)
{
	const struct balance_view *busy = &source->busy;

	/* A report counts as known for minutes, also if its node has died since. */
	if (!busy->loads || node->state != WIRE__NODE__STATE__UP)
		return NULL;
	return loads_node(busy->loads, source->state, (uint32_t)node->id, busy->now_ms);
}

const struct vm_load *derived_vm_load(const struct view_source *source, const Wire__Vm *vm)
{
	const struct balance_view *busy = &source->busy;

	return busy->loads && !derived_vm_at_rest(vm)
		       ? loads_vm(busy->loads, source->state, vm->id, busy->now_ms)
		       : NULL;
}

static uint64_t node_memory_mib(const Wire__NodeFacts *facts)
{
	return facts->memory_mib;
}

static uint64_t cpus_of(const Wire__NodeFacts *facts)
{
	return facts->cpus;
}

static uint64_t max_vcpus_of(const Wire__NodeFacts *facts)
{
	return facts->max_vcpus;
}

/* The largest value among the nodes that can run VMs, up or not; 0 if one has not reported. */
static uint64_t largest_of_nodes(const struct state *state,
				 uint64_t (*of)(const Wire__NodeFacts *facts))
{
	uint64_t found = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t has = node->facts ? of(node->facts) : 0;

		if (node->witness)
			continue;
		if (!has)
			return 0;
		found = has > found ? has : found;
	}
	return found;
}

int64_t derived_memory_max(const struct state *state, const Wire__Essence *essence)
{
	enum plan_resource memory = node_usage_memory_of(essence);
	int64_t found = 0, has[PLAN_RESOURCES];

	if (!largest_of_nodes(state, node_memory_mib))
		return -1;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		node_usage_has(state, node, has);
		if (!node->witness && has[memory] > found)
			found = has[memory];
	}
	return found;
}

int derived_size(const struct state *state, const char *name, const Wire__Essence *essence,
		 struct buf *out)
{
	uint64_t cpus = largest_of_nodes(state, cpus_of),
		 max_vcpus = largest_of_nodes(state, max_vcpus_of);
	int64_t memory_mib = derived_memory_max(state, essence);
	const char *pages = essence->page_mib == 0   ? ""
			    : essence->page_mib == 2 ? MSG_VM_PAGES_2M
						     : MSG_VM_PAGES_1G;

	if (max_vcpus && essence->vcpus > max_vcpus) {
		buf_printf(out, MSG_VM_VCPUS_IMPOSSIBLE, name, essence->vcpus, max_vcpus);
		return -ENOSPC;
	}
	if (memory_mib >= 0 && essence->memory_mib > (uint64_t)memory_mib) {
		buf_printf(out, MSG_VM_MEMORY_IMPOSSIBLE, essence->memory_mib, pages, memory_mib,
			   pages);
		return -EDOM;
	}
	if (cpus && essence->vcpus > cpus) {
		buf_printf(out, MSG_VM_VCPUS_MANY, essence->vcpus, cpus);
		return -EDOM;
	}
	return 0;
}

/* ---------------------------------------------------------------- VMs */

/* A VM's state is unknown while its owner is silent. */
static const Wire__Node *silent_owner(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Node *owner = vm->owner ? state_node(source->state, vm->owner) : NULL;

	if (!owner || derived_node_here(source, owner))
		return NULL;
	return owner;
}

static const Wire__Node *node_without_daemon(const struct view_source *source, uint32_t id)
{
	const Wire__Node *node = state_node(source->state, id);

	return node && (node->state == WIRE__NODE__STATE__DAEMON_DOWN ||
			node->state == WIRE__NODE__STATE__LEFT)
		       ? node
		       : NULL;
}

/* The node that has the next step of the VM's move, if it has no daemon and is not fenced. */
static const Wire__Node *awaited_daemon(const struct view_source *source, const Wire__Vm *vm)
{
	/* The guest of a post-copy runs at its destination without any daemon. */
	if (!source->standing.open || vm->unmanaged || vm->by_postcopy)
		return NULL;
	switch (vm->phase) {
	case WIRE__VM__PHASE__COPYING:
		return vm->owner ? NULL : node_without_daemon(source, vm->to);
	case WIRE__VM__PHASE__GO:
		return node_without_daemon(source, vm->from) ?: node_without_daemon(source, vm->to);
	case WIRE__VM__PHASE__ABORTING:
		return node_without_daemon(source, vm->to);
	case WIRE__VM__PHASE__RESUMING:
	case WIRE__VM__PHASE__SAVING:
	case WIRE__VM__PHASE__RESTORING:
	case WIRE__VM__PHASE__CONSUMED:
		return node_without_daemon(source, vm->owner);
	default:
		return NULL;
	}
}

bool derived_vm_awaits_daemon(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
			      size_t size)
{
	const Wire__Node *node = awaited_daemon(source, vm);

	if (!node)
		return false;
	if (vm->phase == WIRE__VM__PHASE__COPYING)
		snprintf(ret_why, size, MSG_STUCK_ARRIVED_ALONE,
			 derived_name(source->state, vm->from), node->name);
	else if (vm->phase != WIRE__VM__PHASE__ABORTING)
		snprintf(ret_why, size, MSG_STUCK_NO_DAEMON, node->name);
	else if (vm->owner)
		snprintf(ret_why, size, MSG_STUCK_UNCONFIRMED,
			 derived_name(source->state, vm->from), node->name);
	else
		snprintf(ret_why, size, MSG_STUCK_DOWN_UNCONFIRMED, node->name);
	return true;
}

bool derived_vm_at_rest(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__SAVED ||
	       vm->phase == WIRE__VM__PHASE__FAILED;
}

static size_t voters_here(const struct view_source *source, const Wire__Cluster *cluster)
{
	size_t n = 0;

	for (size_t i = 0; i < cluster->n_voters; i++)
		n += has_bit(source->standing.members & ~source->standing.left_out,
			     cluster->voters[i]);
	return n;
}

bool derived_knows(const struct view_source *source)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	if (source->standing.open)
		return true;
	return cluster && source->closed_ms && source->wall_ms < source->closed_ms + PASSING_MS &&
	       voters_here(source, cluster) >= cluster->n_voters / 2 + 1;
}

/* As the record has it. */
static const char *recorded_state(const Wire__Vm *vm)
{
	static const char *const words[] = {
		[WIRE__VM__PHASE__OFF] = "stopped",
		[WIRE__VM__PHASE__STARTING] = "starting",
		[WIRE__VM__PHASE__RUN] = "running",
		[WIRE__VM__PHASE__STOPPING] = "stopping",
		[WIRE__VM__PHASE__COPYING] = "migrating",
		[WIRE__VM__PHASE__GO] = "migrating",
		[WIRE__VM__PHASE__RESUMING] = "migrating",
		[WIRE__VM__PHASE__ABORTING] = "migrating",
		[WIRE__VM__PHASE__SAVING] = "saving",
		[WIRE__VM__PHASE__SAVED] = "saved",
		[WIRE__VM__PHASE__RESTORING] = "restoring",
		[WIRE__VM__PHASE__CONSUMED] = "restoring",
		[WIRE__VM__PHASE__FAILED] = "failed",
	};
	size_t phase = (size_t)vm->phase;

	if (phase >= ARRAY_SIZE(words) || !words[phase] ||
	    (forgotten_is_on_record(vm) && !vm->unmanaged))
		return "unknown";
	if (vm->phase == WIRE__VM__PHASE__RUN && vm->seen == WIRE__VM__SEEN__SUSPENDED)
		return "paused";
	return words[phase];
}

uint64_t derived_vm_not_looked(const struct view_source *source, const Wire__Vm *vm)
{
	if (vm->phase != WIRE__VM__PHASE__OFF || !location_check_awaited(vm))
		return 0;
	return source->standing.open
		       ? location_check_missing_now(source->state, source->membership, vm)
		       : location_check_missing(source->state, vm);
}

bool derived_vm_sought(const struct view_source *source, const Wire__Vm *vm)
{
	return derived_vm_not_looked(source, vm) != 0;
}

const char *derived_vm_state(const struct view_source *source, const Wire__Vm *vm)
{
	bool is_silent = !derived_vm_at_rest(vm) && silent_owner(source, vm);

	if (is_silent || derived_vm_sought(source, vm) || !derived_knows(source))
		return "unknown";
	return recorded_state(vm);
}

const char *derived_vm_last_known(const struct view_source *source, const Wire__Vm *vm)
{
	if (derived_knows(source))
		return "";
	return derived_vm_sought(source, vm) ? "unknown" : recorded_state(vm);
}

static void why_lost(const struct view_source *source, const Wire__Node *owner, char *ret_why,
		     size_t size)
{
	char fencing[WIRE_TEXT_MAX];
	const char *hint = say_fencing(source, owner, fencing, sizeof(fencing));

	if (hint)
		snprintf(ret_why, size, MSG_VM_NODE_LOST_TODO, owner->name, fencing, hint);
	else
		snprintf(ret_why, size, MSG_VM_NODE_LOST, owner->name, fencing);
}

bool derived_daemon_fault(const struct view_source *source, const Wire__Node *node, char *ret_why,
			  size_t size)
{
	const struct core_standing *standing = &source->standing;
	char room[JUDGE_WHY_SIZE / 4];

	if (node->state != WIRE__NODE__STATE__DAEMON_DOWN)
		return false;
	if (node->disk_failure[0])
		snprintf(ret_why, size, MSG_HALF_VM_DISK_FAILED, node->name, node->name);
	else if (has_bit(standing->silent, node->id))
		snprintf(ret_why, size, MSG_HALF_DAEMON_HANGS, node->name,
			 derived_or_fence(source->state, node, room, sizeof(room)));
	else
		return false;
	return true;
}

static void why_silent(const struct view_source *source, const Wire__Node *owner, char *ret_why,
		       size_t size)
{
	if (derived_daemon_fault(source, owner, ret_why, size))
		return;
	if (owner->id == source->standing.unproven)
		snprintf(ret_why, size, MSG_TWO_NODES_VM_WAITS, owner->name, owner->name);
	else if (owner->state == WIRE__NODE__STATE__LOST)
		why_lost(source, owner, ret_why, size);
	else if (owner->state == WIRE__NODE__STATE__UP && source->standing.open)
		snprintf(ret_why, size, MSG_VM_NODE_NOT_SEEN, owner->name);
	else if (owner->state == WIRE__NODE__STATE__UP)
		snprintf(ret_why, size, MSG_VM_NODE_NOT_SEEN_CLOSED, owner->name);
	else if (owner->state == WIRE__NODE__STATE__DAEMON_DOWN ||
		 owner->state == WIRE__NODE__STATE__LEFT)
		snprintf(ret_why, size, MSG_VM_NODE_WITHOUT_DAEMON, owner->name, owner->reason,
			 owner->name);
	else
		snprintf(ret_why, size, MSG_VM_NODE_STATE, owner->name,
			 derived_node_state(source, owner));
}

/* Nodes that can look do so in a moment; a VM that waits longer says so in its detail. */
static bool waits_long(const struct view_source *source, const Wire__Vm *vm)
{
	return location_check_is_why(vm->detail) ||
	       location_check_hangs(source->state, source->membership, vm);
}

void derived_vm_why(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		    size_t size)
{
	const Wire__Node *silent = derived_vm_at_rest(vm) ? NULL : silent_owner(source, vm);
	const char *known = derived_vm_last_known(source, vm);
	const char *owner = derived_vm_at_rest(vm) ? "" : derived_name(source->state, vm->owner);
	char rest[JUDGE_WHY_SIZE - 100] = "";

	ret_why[0] = '\0';
	if (silent && silent == awaited_daemon(source, vm))
		derived_vm_awaits_daemon(source, vm, rest, sizeof(rest));
	else if (silent)
		why_silent(source, silent, rest, sizeof(rest));
	if (*known && *owner)
		snprintf(ret_why, size, MSG_VM_LAST_KNOWN_ON, known, owner,
			 silent ? rest : MSG_VM_NO_QUORUM);
	else if (*known)
		snprintf(ret_why, size, MSG_VM_LAST_KNOWN, known, MSG_VM_NO_QUORUM);
	else if (silent)
		snprintf(ret_why, size, "%s", rest);
	else if (forgotten_is_on_record(vm) && !vm->unmanaged)
		snprintf(ret_why, size, MSG_VM_FORGOTTEN, owner, vm->name, vm->name);
	else if (source->standing.open && derived_vm_sought(source, vm) && !waits_long(source, vm))
		snprintf(ret_why, size, MSG_VM_BEING_SOUGHT);
}

const char *derived_or_fence(const struct state *state, const Wire__Node *node, char *room,
			     size_t size)
{
	if (feature_level(state) < FEATURE_HALF_DEAD)
		return "";
	snprintf(room, size, MSG_HALF_OR_FENCE, node->name);
	return room;
}

bool derived_vm_doubt(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		      size_t size)
{
	const Wire__Node *owner =
		derived_vm_at_rest(vm) ? NULL : state_node(source->state, vm->owner);
	char room[JUDGE_WHY_SIZE / 4];

	ret_why[0] = '\0';
	if (!owner || !derived_node_here(source, owner) || !owner->facts || owner->facts->agent_ok)
		return false;
	snprintf(ret_why, size,
		 message_is(owner->facts->agent_reason, MSG_HALF_NO_AGENT) ? MSG_HALF_VM_NO_AGENT
									   : MSG_HALF_UNSEEN,
		 owner->name, owner->name,
		 derived_or_fence(source->state, owner, room, sizeof(room)));
	return true;
}

static void say_turn(const struct view_source *source, const Wire__Vm *vm,
		     struct start_order_view view, char *ret_why, size_t size)
{
	struct start_queue own = { 0 }, *turns = source->turns ? source->turns : &own;

	if (!turns->state)
		start_queue_learn(source->state, view, turns);
	start_queue_say(turns, vm, ret_why, size);
	start_queue_forget(&own);
}

static void say_peer_awaited(const struct state *state, const Wire__Vm *vm, char *ret_why,
			     size_t size)
{
	char time[TEXT_QUANTITY_SIZE];

	snprintf(ret_why, size, MSG_SITE_AWAITED,
		 text_format_ms(time, state_setting_number(state, SET_REPLICA_ASK_S) * 1000),
		 site_peer_name(state, site_cluster_replica(state, vm)));
}

bool derived_vm_waits(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
		      size_t size)
{
	struct start_order_view view = { .clock_ms = source->standing.clock_ms,
					 .heard = source->membership.said };
	const Wire__Cluster *cluster = state_cluster(source->state);
	const Wire__Vm *awaited;

	ret_why[0] = '\0';
	/* While the cluster is stopped no VM has a turn. */
	if (!source->standing.open || !vm_is_to_start(vm) || derived_vm_sought(source, vm) ||
	    (cluster && cluster->halt))
		return false;
	awaited = order_awaited(source->state, vm, view, NULL);
	if (site_holds(source->state, vm, view.heard))
		say_peer_awaited(source->state, vm, ret_why, size);
	else if (awaited)
		order_say(source->state, awaited, view, ret_why, size);
	else if (!vm->begun_ms)
		say_turn(source, vm, view, ret_why, size);
	return ret_why[0] != '\0';
}

/*
 * The source has yet to say that the guest has left it for good, and cannot: it runs on neither of
 * the two nodes. Or the move has failed, and what stopped the guest at its end cannot let it go on.
 * Or nobody knows how far the copy has come. NULL: that is not so.
 */
static const Wire__Node *mute_source(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Node *from = state_node(source->state, vm->from);

	if ((vm->phase != WIRE__VM__PHASE__GO && vm->phase != WIRE__VM__PHASE__ABORTING &&
	     (vm->phase != WIRE__VM__PHASE__COPYING || !vm->owner)) ||
	    !source->standing.open || !from || !from->facts || from->facts->agent_ok ||
	    from->state != WIRE__NODE__STATE__UP)
		return NULL;
	return from;
}

static bool awaits_arrival(const struct view_source *source, const Wire__Vm *vm)
{
	return stuck_move_awaits_arrival(vm) && source->standing.open;
}

/* After a migration that has failed, the guest runs on at its source, if libvirt there works. */
static bool runs_on_at_source(const struct view_source *source, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__ABORTING && vm->owner && !mute_source(source, vm);
}

/* A daemon or an agent that hangs still looks well. The record has no time of the hand-over. */
static bool arrival_is_overdue(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Operation *op = state_operation(source->state, vm->op);
	uint64_t paused_ms = op && op->course ? op->course->paused_ms : 0;

	return source->wall_ms >= (paused_ms ?: vm->since_ms) + STUCK_MOVE_MS;
}

bool derived_vm_is_stranded(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Node *to =
		awaits_arrival(source, vm) ? state_node(source->state, vm->to) : NULL;

	if (awaited_daemon(source, vm) && !runs_on_at_source(source, vm))
		return true;
	return to && (!derived_node_here(source, to) || (to->facts && !to->facts->agent_ok) ||
		      arrival_is_overdue(source, vm));
}

bool derived_vm_is_held_up(const struct view_source *source, const Wire__Vm *vm)
{
	if (vm->wanted != WIRE__VM__WANTED__RUNNING || vm->by_postcopy)
		return false;
	return derived_vm_is_stranded(source, vm) ||
	       (stuck_move_is(vm, source->wall_ms) && !runs_on_at_source(source, vm));
}

enum { RESUME_LONG_MS = 10000 };

/* It has arrived, and its only copy is asked to run again and again. */
static bool is_not_resumed(const struct view_source *source, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RESUMING && source->standing.open &&
	       source->wall_ms >= vm->since_ms + RESUME_LONG_MS && !silent_owner(source, vm);
}

/* QEMU opens the disks again by their paths when it resumes a guest that has arrived. */
static void say_not_resumed(const struct state *state, const Wire__Vm *vm, char *ret_detail,
			    size_t size)
{
	const char *volume = volume_unmarked_on_owner(state, vm, NULL);
	const char *owner = derived_name(state, vm->owner);

	if (volume)
		snprintf(ret_detail, size, MSG_STUCK_ARRIVED_UNMARKED, owner, volume);
	else
		snprintf(ret_detail, size, MSG_VM_NOT_RESUMED, owner);
}

static void say_snapshot_work(const Wire__Vm *vm, char *ret_detail, size_t size)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	if (vm->disk_move && vm->parked && !vm->detail[0])
		snprintf(ret_detail, size, MSG_DISK_MOVE_PARKED, vm->disk_move->target);
	else if (vm->disk_move && !vm->disk_move->stalled && !vm->detail[0])
		snprintf(ret_detail, size, MSG_DISK_MOVE_AT_WORK, vm->disk_move->target,
			 vm->disk_move->to);
	else if (vm->parked && !vm->detail[0])
		snprintf(ret_detail, size, MSG_SNAPSHOT_PARKED);
	else if (snapshot && vm->action == WIRE__VM__ACTION__SNAPSHOT && !vm->detail[0])
		snprintf(ret_detail, size,
			 snapshot->state == SNAPSHOT_STATE(MERGING) ? MSG_SNAPSHOT_MERGES
								    : MSG_SNAPSHOT_AT_WORK,
			 snapshot->name);
}

struct judge derived_judge(const struct view_source *source)
{
	return (struct judge){ source->state, source->busy.loads, source->standing.ready,
			       !derived_knows(source) };
}

static bool detail_names_disk(const char *detail, const Wire__Disk *disk)
{
	/* A snapshot gives the disk another path, but its image is where it was. */
	for (size_t i = 0; i < disk->n_chain; i++)
		if (strstr(detail, disk->chain[i]))
			return true;
	return disk->source[0] && strstr(detail, disk->source);
}

/* The record has the path that the disk had when the guest was paused. */
static bool paused_disk_has_moved(const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);

	if (!essence || !disk_pause_by_disk(vm->seen_reason) || !strchr(vm->detail, '/') ||
	    (!message_is(vm->detail, MSG_VM_DISK_FULL) &&
	     !message_is(vm->detail, MSG_VM_DISK_ERROR)))
		return false;
	for (size_t i = 0; i < essence->n_disks; i++)
		if (detail_names_disk(vm->detail, essence->disks[i]))
			return false;
	return true;
}

void derived_vm_detail(const struct view_source *source, const Wire__Vm *vm, char *ret_detail,
		       size_t size)
{
	const Wire__Node *mute = mute_source(source, vm);
	bool on_record = location_check_is_why(vm->detail);

	if (vm->by_postcopy && vm->phase != WIRE__VM__PHASE__RESUMING) {
		if (!derived_vm_waits(source, vm, ret_detail, size))
			snprintf(ret_detail, size, MSG_VM_POSTCOPY_RUNS,
				 derived_name(source->state, vm->from),
				 derived_name(source->state, vm->to));
		return;
	}
	if (mute && vm->phase == WIRE__VM__PHASE__ABORTING) {
		snprintf(ret_detail, size, MSG_VM_MAY_STAND_STILL,
			 derived_name(source->state, vm->to), mute->name);
		return;
	}
	if (mute && vm->phase == WIRE__VM__PHASE__COPYING) {
		snprintf(ret_detail, size, MSG_STUCK_SOURCE, mute->name,
			 derived_name(source->state, vm->to));
		return;
	}
	if (mute) {
		snprintf(ret_detail, size, MSG_VM_STANDS_BETWEEN, mute->name,
			 derived_name(source->state, vm->to), mute->name);
		return;
	}
	if (derived_vm_waits(source, vm, ret_detail, size) ||
	    derived_vm_awaits_daemon(source, vm, ret_detail, size))
		return;
	if (awaits_arrival(source, vm)) {
		snprintf(ret_detail, size, MSG_STUCK_ARRIVAL, derived_name(source->state, vm->from),
			 derived_name(source->state, vm->to));
		return;
	}
	if (vm->drop == WIRE__VM__DROP__DROP_WANTED) {
		snprintf(ret_detail, size, MSG_STUCK_DROP, derived_name(source->state, vm->to));
		return;
	}
	if (is_not_resumed(source, vm)) {
		say_not_resumed(source->state, vm, ret_detail, size);
		return;
	}
	if (paused_disk_has_moved(vm)) {
		snprintf(ret_detail, size, MSG_JUDGE_DISK_HAS_MOVED, vm->name);
		return;
	}
	snprintf(ret_detail, size, "%s", vm->detail);
	if (site_state(vm) == SITE_STATE(AWAY))
		snprintf(ret_detail, size, MSG_SITE_AT_PEER,
			 site_peer_name(source->state, site_cluster_replica(source->state, vm)));
	say_snapshot_work(vm, ret_detail, size);
	if (vm->queued)
		queue_say(source->state, vm, ret_detail, size);
	if (!source->standing.open)
		return;
	if (location_check_awaited(vm) &&
	    location_check_missing_now(source->state, source->membership, vm) &&
	    waits_long(source, vm))
		location_check_why(source->state, source->membership, vm, ret_detail, size);
	else if (on_record)
		ret_detail[0] = '\0';
}

bool derived_vm_retry(const struct view_source *source, const Wire__Vm *vm,
		      struct derived_retry *ret_retry)
{
	uint64_t of = state_setting_number(source->state, SET_RESTART_TRIES_TOTAL);
	uint64_t pause_ms = leader_restart_pause_ms(vm->tries), waited_ms = 0;

	if (!source->standing.open || vm->phase != WIRE__VM__PHASE__OFF || vm->unmanaged ||
	    vm->wanted == WIRE__VM__WANTED__STOPPED || vm->tries == 0 || vm->tries >= of)
		return false;
	if (source->wall_ms > vm->since_ms)
		waited_ms = source->wall_ms - vm->since_ms;
	*ret_retry = (struct derived_retry){
		.try = vm->tries + 1,
		.of = of,
		.in_ms = waited_ms < pause_ms ? pause_ms - waited_ms : 0,
	};
	return true;
}
