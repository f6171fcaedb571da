/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The nodes of the cluster: one is added, removed, or becomes a witness. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/volume/volume.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "wire/limits.h"
#include "wire/soak.h"

enum { NODE_MAX = 64, GONE_MAX = 64 };

/* ---------------------------------------------------------------- what binds a node */

typedef const char *binds_fn(const struct state *state, const Wire__Vm *vm, const Wire__Node *node);

static const char *run_by(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	if (vm_holds(vm, (uint32_t)node->id))
		return node->state == WIRE__NODE__STATE__UP ? MSG_NODE_VM_THERE : MSG_NODE_VM_MAYBE;
	if (location_check_missing(state, vm) & vm_phase_bit((uint32_t)node->id))
		return MSG_NODE_VM_NOT_SOUGHT;
	return NULL;
}

/* No node looks for a VM that is to be off or is managed=no: then only its known holders count. */
static const char *kept_by(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	return vm_holds(vm, (uint32_t)node->id) || location_check_sought(vm)
		       ? run_by(state, vm, node)
		       : NULL;
}

static const char *kept_beside_soak(const struct state *state, const Wire__Vm *vm,
				    const Wire__Node *node)
{
	return soak_owns(state_cluster(state)->soak->uuid, vm->uuid) ? NULL
								     : kept_by(state, vm, node);
}

static const char *held_by(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	const char *run = run_by(state, vm, node);

	if (run)
		return run;
	/* When it is managed again, a removed node could not be searched for it. */
	if (vm->unmanaged && node->state != WIRE__NODE__STATE__NEW)
		return MSG_NODE_VM_UNMANAGED;
	return NULL;
}

static const char *bound_by(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	const char *held = held_by(state, vm, node);

	if (held)
		return held;
	if (feature_level(state) >= FEATURE_STOPPED_BINDS &&
	    host_resource_has_only_copy(state, vm, node))
		return MSG_NODE_VM_ONLY_DISK;
	if (record_has_node(vm->possible_owners, vm->n_possible_owners, (uint32_t)node->id))
		return MSG_NODE_VM_OWNERS;
	if (record_has_node(vm->preferred_owners, vm->n_preferred_owners, (uint32_t)node->id))
		return MSG_NODE_VM_PREFERS;
	if (vm->no_ha && vm->last_node == node->id)
		return MSG_NODE_VM_NO_HA;
	return NULL;
}

static bool is_free_of(struct apply *apply, binds_fn *binds, const Wire__Node *node,
		       const char *what, char *ret_why, size_t size)
{
	const Wire__Vm *first = NULL;
	const char *why = NULL;
	unsigned more = 0;
	char others[64] = "";

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		const char *bound = binds(apply->state, vm, node);

		/* The answer has one reason, which must be true of all VMs that it counts. */
		if (bound && first &&
		    (strcmp(bound, why) == 0 || !apply_has(apply, FEATURE_STOPPED_BINDS)))
			more++;
		if (bound && !first) {
			first = vm;
			why = bound;
		}
	}
	if (!first)
		return true;
	if (more)
		snprintf(others, sizeof(others), MSG_NODE_VMS_MORE, more);
	snprintf(ret_why, size, MSG_NODE_BOUND, node->name, what, first->name, others, why);
	return false;
}

bool apply_node_unbound(struct apply *apply, const Wire__Node *node, const char *what,
			char *ret_why, size_t size)
{
	return is_free_of(apply, bound_by, node, what, ret_why, size);
}

bool apply_node_vacant(struct apply *apply, const Wire__Node *node, const char *what,
		       char *ret_why, size_t size)
{
	return is_free_of(apply, held_by, node, what, ret_why, size);
}

bool apply_node_idle(struct apply *apply, const Wire__Node *node, const char *what, char *ret_why,
		     size_t size)
{
	return is_free_of(apply, kept_by, node, what, ret_why, size);
}

bool apply_node_only_soaks(struct apply *apply, const Wire__Node *node, const char *what,
			   char *ret_why, size_t size)
{
	return is_free_of(apply, kept_beside_soak, node, what, ret_why, size);
}

/* Would nothing be lost with the node, by the records? */
static bool may_go(struct apply *apply, const Wire__Node *node, char *ret_why, size_t size)
{
	const Wire__Fence *fence = node_device(apply->state, node->id);
	const Wire__Volume *volume = volume_held_by(apply->state, node);

	if (node->state == WIRE__NODE__STATE__UP && !node->witness && !node->drained) {
		snprintf(ret_why, size, MSG_NODE_DRAIN_FIRST, node->name, node->name);
		return false;
	}
	if (!apply_node_unbound(apply, node, MSG_NODE_CANNOT_GO, ret_why, size))
		return false;
	if (fence) {
		snprintf(ret_why, size, MSG_NODE_HAS_DEVICE, node->name, fence->name, fence->name);
		return false;
	}
	if (volume && node->state != WIRE__NODE__STATE__UP) {
		snprintf(ret_why, size, MSG_NODE_MAY_WRITE, node->name, volume->name);
		return false;
	}
	return true;
}

bool apply_node_stays(struct apply *apply, uint32_t id)
{
	const Wire__Node *node = state_node(apply->state, id);

	return node && !node->replaced;
}

/* ---------------------------------------------------------------- removing */

/* Forgets what the node said or did, for another node may get its id. */
static void forget_marks(struct apply *apply, uint32_t node)
{
	uint64_t bit = vm_phase_bit(node);

	apply_looks_forget(apply, node);
	apply_carries_node_removed(apply, node);
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		bool queued = vm->queued && vm->queued->to == node;
		bool wrote = apply_has(apply, FEATURE_RAN_ON) &&
			     (vm->ran_on == node || host_resource_ran_on(apply->state, vm) == node);
		Wire__Vm *copy;

		if (!((vm->tried_nodes | vm->vouched | vm->failed_nodes | vm->unfit_nodes) & bit) &&
		    vm->last_node != node && vm->away_from != node && !queued && !wrote)
			continue;
		copy = apply_edit_vm(apply, vm->id);
		if (queued)
			apply_vm_op_end(apply, copy, WIRE__OPERATION__OUTCOME__FAILED,
					MSG_NODE_TARGET_REMOVED);
		copy->tried_nodes &= ~bit;
		copy->vouched &= ~bit;
		apply_starts_removed(apply, copy, node);
		if (wrote)
			copy->ran_on = LOCAL_NODE_GONE;
		if (copy->last_node == node)
			copy->last_node = 0;
		if (copy->away_from == node)
			copy->away_from = 0;
		apply_commit(apply, copy);
	}
}

static void remember_gone(struct apply *apply, const Wire__Node *node, const char *who)
{
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__NodeGone *gone = mem_new(Wire__NodeGone);

	wire__node_gone__init(gone);
	gone->id = (uint32_t)node->id;
	gone->disk_id = node->disk_id;
	gone->removed_ms = apply->command->time_ms;
	record_text(&gone->name, node->name);
	record_text(&gone->who, who);
	if (cluster->n_gone == GONE_MAX) {
		record_free(cluster->gone[0]);
		memmove(cluster->gone, cluster->gone + 1,
			--cluster->n_gone * sizeof(*cluster->gone));
	}
	cluster->gone = mem_resize(cluster->gone, cluster->n_gone + 1, sizeof(*cluster->gone));
	cluster->gone[cluster->n_gone++] = gone;
	apply_commit(apply, cluster);
}

static void remove_node(struct apply *apply, const Wire__Node *node, const char *who)
{
	uint32_t id = (uint32_t)node->id;

	apply_fencing_end(apply, id, MSG_FENCE_CAME_BACK);
	apply_incident_end(apply, id, WIRE__INCIDENT__END__REMOVED, MSG_NODE_WAS_REMOVED);
	apply_force_heard(apply, id);
	forget_marks(apply, id);
	apply_volumes_forget(apply, id);
	apply_volumes_leave(apply, id);
	apply_links_forget(apply, id);
	apply_baseline_forget(apply, id);
	if (node->drain)
		apply_op_end(apply, node->drain->op, WIRE__OPERATION__OUTCOME__DONE,
			     MSG_NODE_DRAINED_REMOVED, node->name);
	remember_gone(apply, node, who);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, id, MSG_NODE_REMOVED, who);
	/* Last, as it puts another record into the place of this one. */
	apply_power_test_end(apply, id, MSG_NODE_WAS_REMOVED);
	state_del(apply->state, WIRE__TABLE__TABLE_NODE, id, apply->update);
}

/* Removes a node that is leaving and votes no more. */
static void finish_node_removal(struct apply *apply, const Wire__Node *record)
{
	Wire__Node *node = apply_edit_node(apply, record->id);
	char why[WIRE_TEXT_MAX];

	/* A replaced node was checked then; since then nothing can bind it. */
	if (node->replaced || may_go(apply, node, why, sizeof(why))) {
		remove_node(apply, node, node->leaving);
	} else if (!apply_ring_forgets(apply, node)) {
		record_text(&node->leaving, "");
		apply_commit(apply, node);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
				 MSG_NODE_NOT_REMOVED, why);
	}
}

void apply_leaving_finish(struct apply *apply)
{
	for (uint32_t id = 1; id <= NODE_MAX; id++) {
		const Wire__Node *node = state_node(apply->state, id);

		if (node && node->leaving[0] && !state_voter(apply->state, id) &&
		    !volume_held_by(apply->state, node) &&
		    !ring_removal_waits_for(apply->state, node))
			finish_node_removal(apply, node);
	}
}

static bool is_last(const struct state *state, uint64_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (other->id != node && !other->leaving[0])
			return false;
	}
	return true;
}

void apply_node_remove(struct apply *apply)
{
	const char *name = apply->command->node_remove->name;
	const Wire__Node *record = state_node_named(apply->state, name);
	const char *who = apply->command->who[0] ? apply->command->who : "clusterd";
	char why[WIRE_TEXT_MAX];
	const Wire__Node *away;
	Wire__Node *node;
	bool is_voter;

	if (!record) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_NODE_NO_SUCH, name);
		return;
	}
	away = ring_removal_waits_for(apply->state, record);
	/* The leader knows that this one is leaving: changes of voters that name it came before. */
	if (!apply->command->request && record->leaving[0] &&
	    !state_voter(apply->state, (uint32_t)record->id)) {
		if (volume_held_by(apply->state, record))
			apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_NODE_HAS_VOLUMES, name);
		else if (away)
			apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_NODE_REMOVAL_WAITS,
				     name, away->name);
		else
			finish_node_removal(apply, record);
		return;
	}
	if (is_last(apply->state, record->id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_NODE_LAST, name);
		return;
	}
	if (!may_go(apply, record, why, sizeof(why))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, "%s", why);
		return;
	}
	if (!apply_ring_may_remove(apply, record))
		return;
	node = apply_edit_node(apply, record->id);
	apply->id = node->id;
	is_voter = state_voter(apply->state, (uint32_t)node->id);
	if (is_voter && !node->leaving[0])
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_LEAVING, who);
	/* The node must not get VMs while it waits. */
	node->drained = true;
	record_text(&node->leaving, who);
	apply_commit(apply, node);
	/* A node that does not vote may be about to: the leader removes it (leader_leaving). */
	if (away)
		snprintf(apply->text, sizeof(apply->text), MSG_NODE_REMOVAL_WAITS, name,
			 away->name);
	else if (is_voter)
		snprintf(apply->text, sizeof(apply->text), MSG_NODE_LEAVING_VOTER, name, name);
	else
		snprintf(apply->text, sizeof(apply->text), MSG_NODE_REMOVED_SOON, name);
}

/* ---------------------------------------------------------------- adding */

static bool was_there(const Wire__Cluster *cluster, uint32_t id)
{
	for (size_t i = 0; i < cluster->n_gone; i++)
		if (cluster->gone[i]->id == id)
			return true;
	return false;
}

/* The lowest that no node has, and if possible none had. */
static uint32_t free_id(const struct state *state)
{
	uint32_t had = 0;

	for (uint32_t id = 1; id <= NODE_MAX; id++) {
		if (state_node(state, id))
			continue;
		if (!was_there(state_cluster(state), id))
			return id;
		if (!had)
			had = id;
	}
	return had;
}

static bool add_fits(struct apply *apply, const Wire__NodeAdd *add)
{
	const struct state *state = apply->state;
	const Wire__Node *named = state_node_named(state, add->name);

	if (!text_valid_name(add->name, WIRE_NAME_MAX)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_NODE_NAME_INVALID, add->name,
			     WIRE_NAME_MAX);
		return false;
	}
	if (named && named != apply_replaced(apply)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_NODE_EXISTS, add->name);
		return false;
	}
	if (!apply_address_ok(apply, 0, add->address))
		return false;
	if (add->id > NODE_MAX || (add->id == 0 && free_id(state) == 0)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_NODE_ID_RANGE, NODE_MAX);
		return false;
	}
	if (add->id && state_node(state, add->id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_NODE_ID_TAKEN,
			     node_name(state, add->id), add->id);
		return false;
	}
	return true;
}

/* None are wanted: Corosync reaches it where guests are sent to. */
static bool add_links(struct apply *apply, const Wire__NodeAdd *add, Wire__Node *node)
{
	char *const own[] = { add->address };

	if (add->n_ring_links)
		return apply_ring_set_links(apply, node, add->ring_links, add->n_ring_links);
	return !state_cluster(apply->state)->ring || apply_ring_set_links(apply, node, own, 1);
}

/* The new node is all that the one it replaces was, unless the command says otherwise. */
static void put_new(struct apply *apply, const Wire__NodeAdd *add, Wire__Node *node,
		    const Wire__Node *old)
{
	uint32_t from = old ? (uint32_t)old->id : 0;

	node->name = add->name;
	node->address = add->address;
	node->failure_domain = old && !add->domain[0] ? old->failure_domain : add->domain;
	node->witness = add->witness || (old && old->witness);
	node->no_vote = add->no_vote || (old && old->no_vote);
	node->since_ms = apply->command->time_ms;
	apply_put(apply, node);
	if (!old)
		return;
	apply_replace_retire(apply, old);
	apply_replace_inherit(apply, from, (uint32_t)node->id);
}

void apply_node_add(struct apply *apply)
{
	const Wire__NodeAdd *add = apply->command->node_add;
	const Wire__Node *old = apply_replaced(apply);
	uint32_t replaced = old ? (uint32_t)old->id : 0;
	Wire__Node node = WIRE__NODE__INIT;
	const Wire__Ring *ring = state_cluster(apply->state)->ring;

	if ((add->replaces[0] && !apply_replace_fits(apply, old)) || !add_fits(apply, add) ||
	    !apply_ring_may_add(apply))
		return;
	node.id = apply->id = add->id ? add->id : free_id(apply->state);
	if (!add_links(apply, add, &node))
		return;
	put_new(apply, add, &node, old);
	if (!replaced)
		apply_switches_join(apply, (uint32_t)node.id);
	record_texts(&node.n_ring_links, &node.ring_links, NULL, 0);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node.id, MSG_NODE_ADDED,
			 (unsigned)node.id, node.address, node.witness ? MSG_NODE_AS_WITNESS : "",
			 replaced ? MSG_NODE_IN_PLACE_OF : "",
			 replaced ? node_name(apply->state, replaced) : "", apply->command->who);
	snprintf(apply->text, sizeof(apply->text), MSG_NODE_ADDED_NEXT, node.name,
		 (unsigned)node.id, ring ? MSG_NODE_COPY_CONF : MSG_NODE_WRITE_CONF, node.name);
}
