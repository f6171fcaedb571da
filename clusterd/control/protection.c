/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/protection.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/core/placement/admission.h"
#include "clusterd/core/placement/lost_files.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/network_disks.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/objections.h"
#include "clusterd/core/vm/uplink.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "domain/volume_path.h"
#include "fence/unsafe_param.h"
#include "messages/fence.h"
#include "messages/half_dead.h"
#include "messages/judge.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/survive.h"
#include "messages/vm.h"
#include "messages/witness.h"
#include "messages/yield.h"

/* The VM is not meant to fail over. */
static const char *why_exempt(const Wire__Vm *vm)
{
	bool is_off = vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED;

	if (vm->unmanaged)
		return MSG_PROTECT_UNMANAGED;
	if (vm->is_template)
		return MSG_VM_PROTECT_TEMPLATE;
	if (vm->no_ha)
		return MSG_PROTECT_NO_HA;
	return vm->wanted == WIRE__VM__WANTED__STOPPED && is_off ? MSG_PROTECT_OFF : NULL;
}

/* Why the VM's own state would prevent a start after its node's death. */
static const char *not_running(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	if (vm->wanted == WIRE__VM__WANTED__STOPPED)
		return MSG_PROTECT_NOT_WANTED;
	if (vm->phase == WIRE__VM__PHASE__FAILED)
		return MSG_PROTECT_GIVEN_UP;
	if (vm->phase == WIRE__VM__PHASE__SAVED)
		return MSG_PROTECT_SAVED;
	if (derived_vm_sought(source, vm))
		return MSG_PROTECT_SOUGHT;
	if (vm->phase == WIRE__VM__PHASE__OFF || !state_node(source->state, vm->owner))
		return MSG_PROTECT_NOT_RUNNING;
	/* A stop of the cluster has failed, and left it running. */
	if (cluster && cluster->halt && cluster->halt->over)
		return MSG_VM_CLUSTER_IS_STOPPED;
	return source->standing.open ? NULL : MSG_PROTECT_NO_QUORUM;
}

/* Explains why this device cannot give a proof. */
static void say_device(const struct state *state, const Wire__Fence *fence, uint32_t node,
		       bool has_failed, char *ret_why, size_t size)
{
	const char *name = node_name(state, node);
	char which[WIRE_NAME_MAX + 2] = "";

	if (fence->n_targets > 1)
		snprintf(which, sizeof(which), " %s", name);
	if (fence_is_inherited(fence, node))
		snprintf(ret_why, size, MSG_PROTECT_INHERITED, name, fence->name, fence->name,
			 name);
	else if (fence_is_tested(fence, node))
		snprintf(ret_why, size, MSG_PROTECT_SILENT, name, fence->name,
			 node_name(state, fence->silent_to), fence->name, which);
	else
		snprintf(ret_why, size, has_failed ? MSG_PROTECT_FAILED : MSG_PROTECT_UNTESTED,
			 name, fence->name, fence->name, which);
}

/* The first device for the node whose last test failed, or that is silent since; NULL: none. */
static const Wire__Fence *failed_device(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		for (size_t t = 0; t < fence->n_targets; t++)
			if (fence->targets[t]->node == node &&
			    (fence->targets[t]->failed_ms ||
			     (fence->silent_to && fence_is_tested(fence, node)) ||
			     fence->targets[t]->wrong_ms > FENCE_INHERITED))
				return fence;
	}
	return NULL;
}

/* One of the devices for the node was good in its last test; an untested one proves nothing. */
static bool has_device(const struct state *state, uint32_t node, char *ret_why, size_t size)
{
	const Wire__Fence *failed = failed_device(state, node), *any = node_device(state, node);

	if (node_answering_device(state, node))
		return true;
	if (any)
		say_device(state, failed ? failed : any, node, failed, ret_why, size);
	else
		snprintf(ret_why, size, MSG_PROTECT_NO_DEVICE, node_name(state, node));
	return false;
}

/* A device that wants a password; NULL: there is none. */
static const Wire__Fence *secret_device(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (fence->secret.len)
			return fence;
	}
	return NULL;
}

/* A device for the node with a parameter that calls are not given: it was added before that. */
static const Wire__Fence *unsafe_device(const struct state *state, uint32_t node,
					const char **ret_param)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);
		bool is_for_it = false;

		for (size_t t = 0; t < fence->n_targets; t++)
			is_for_it |= fence->targets[t]->node == node;
		for (size_t p = 0; is_for_it && p < fence->n_params; p++)
			if (fence_param_risk(fence->params[p]->key)) {
				*ret_param = fence->params[p]->key;
				return fence;
			}
	}
	return NULL;
}

static bool lacks_key(const Wire__Node *node)
{
	return node->facts && node->facts->no_key;
}

void protect_node(const struct state *state, uint32_t node, char *ret_why, size_t size)
{
	const Wire__Node *record = state_node(state, node);
	const char *param = NULL;
	const Wire__Fence *unsafe = unsafe_device(state, node, &param);

	ret_why[0] = '\0';
	if (failed_device(state, node))
		has_device(state, node, ret_why, size);
	else if (unsafe)
		snprintf(ret_why, size, MSG_PROTECT_UNSAFE_PARAM, unsafe->name, param,
			 node_name(state, node), fence_param_risk(param), unsafe->name, param);
	else if (record && lacks_key(record) && secret_device(state))
		snprintf(ret_why, size, MSG_PROTECT_NO_KEY, record->name);
	else if (record && record->self_fence && record->self_fence->why[0])
		snprintf(ret_why, size, MSG_PROTECT_NO_SELF_FENCE, record->name,
			 record->self_fence->why);
	else if (record && self_fence_has_lease(record) && record->unreset_ms)
		snprintf(ret_why, size, MSG_PROTECT_NO_RESET, record->name);
}

/* Could another node decrypt the password of the owner's fence device? */
static bool others_have_key(const struct view_source *source, const Wire__Node *owner,
			    char *ret_why, size_t size)
{
	const Wire__Fence *fence = node_answering_device(source->state, (uint32_t)owner->id);

	if (!fence || !fence->secret.len || proof_needs_no_device(source->state, owner))
		return true;
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(source->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != owner->id && derived_node_here(source, node) && !lacks_key(node))
			return true;
	}
	snprintf(ret_why, size, MSG_PROTECT_KEY_NOWHERE, owner->name, fence->name);
	return false;
}

static void say_budget(const struct fence_budget *budget, char *ret, size_t size)
{
	char used[FENCE_BUDGET_SIZE];

	fence_budget_say(budget, used, sizeof(used));
	snprintf(ret, size, MSG_PROTECT_BUDGET, used);
}

/* The node is not known to be gone, so its death would be news. */
static bool is_watched(const struct view_source *source, const Wire__Node *owner)
{
	return owner->state == WIRE__NODE__STATE__DAEMON_DOWN || derived_node_here(source, owner);
}

/* Can the death of its node be proven, now and if it came now? by_cut: the LUNs are a proof. */
static bool death_is_provable(const struct view_source *source, const Wire__Node *owner,
			      bool by_cut, char *ret_why, size_t size)
{
	struct fence_budget budget = fence_budget(source->state, source->standing.clock_ms);

	if (owner->state == WIRE__NODE__STATE__LEFT)
		snprintf(ret_why, size, MSG_PROTECT_LEFT, owner->name);
	else if (!is_watched(source, owner))
		snprintf(ret_why, size, MSG_PROTECT_NODE_STATE, owner->name,
			 derived_node_state(source, owner));
	else if (disarm_left_ms(source->state, source->standing.clock_ms))
		snprintf(ret_why, size, MSG_PROTECT_DISARMED);
	else if (by_cut || proof_needs_no_device(source->state, owner))
		return true;
	else if (!fence_budget_left(&budget))
		say_budget(&budget, ret_why, size);
	else
		return has_device(source->state, (uint32_t)owner->id, ret_why, size) &&
		       others_have_key(source, owner, ret_why, size);
	return false;
}

/* Would the others get a proof that the VM can write no more? */
static bool vm_is_freed(const struct view_source *source, const Wire__Vm *vm,
			const Wire__Node *owner, char *ret_why, size_t size)
{
	bool by_cut = failure_can_cut_off(source->state, (uint32_t)owner->id) &&
		      volume_could_cut_off(source->state, vm);
	char why[JUDGE_WHY_SIZE];

	if (death_is_provable(source, owner, by_cut, why, sizeof(why)))
		return true;
	if (witness_in_force(source->state) && message_is(why, MSG_PROTECT_NO_DEVICE))
		snprintf(ret_why, size, MSG_WITNESS_NO_PROOF, why);
	else
		snprintf(ret_why, size, "%s", why);
	return false;
}

/* Could each of these voters win the disk witness, if one is in force? */
static bool witness_serves(const struct view_source *source, uint64_t nodes, char *ret_why,
			   size_t size)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	const Wire__Volume *volume = witness_in_force(source->state);

	for (size_t i = 0; volume && !source->standing.alone && i < cluster->n_voters; i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		uint32_t node = cluster->voters[i];

		if (!(nodes & vm_phase_bit(node)) ||
		    witness_is_reached(source->state, volume, node, &why))
			continue;
		record_linef(ret_why, size, MSG_WITNESS_ONE_SIDED, node_name(source->state, node),
			     volume->name, buf_str(&why));
		return false;
	}
	return true;
}

static size_t voters_present(const struct view_source *source, uint64_t among)
{
	size_t n = 0;

	for (uint64_t left = derived_voters(source) & source->standing.members & among; left;
	     left &= left - 1)
		n += !node_disk_hangs(source->state, plan_lowest(left));
	return n;
}

/* If two voters share an open epoch, either may go on alone once the other is off. */
static size_t voters_needed(const struct view_source *source)
{
	size_t n = state_cluster(source->state)->n_voters;
	bool both = n == 2 && source->standing.open && voters_present(source, UINT64_MAX) == 2;

	return both || source->standing.alone ? 1 : n / 2 + 1;
}

/*
 * Would the remaining nodes still decide, and act? The reason is the same for the VMs of all nodes
 * whose loss is too much, so that it is one cause.
 */
static bool others_can_act(const struct view_source *source, const Wire__Node *owner,
			   char *ret_why, size_t size)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	uint64_t others = ~vm_phase_bit((uint32_t)owner->id);
	struct view_source after = *source;

	if (source->standing.stalled) {
		snprintf(ret_why, size, "%s", source->standing.stalled);
		return false;
	}
	if (source->standing.disputed) {
		snprintf(ret_why, size, MSG_PROTECT_DISPUTED);
		return false;
	}
	if (cluster && voters_present(source, others) < voters_needed(source)) {
		snprintf(ret_why, size, MSG_PROTECT_NO_MAJORITY, voters_present(source, UINT64_MAX),
			 cluster->n_voters, voters_needed(source));
		return false;
	}
	after.standing.ring &= others;
	if (half_is_lost(after.state, after.standing.ring)) {
		snprintf(ret_why, size, MSG_PROTECT_HALF);
		return false;
	}
	return !state_voter(source->state, (uint32_t)owner->id) ||
	       witness_serves(source, others, ret_why, size);
}

/* With placement.failure_unit=domain, room is of no use without the quorum and a proof. */
static bool any_domain_is_fatal(const struct view_source *source, char *ret_why, size_t size)
{
	const struct state *state = source->state;

	if (strcmp(state_setting(state, SET_PLACEMENT_FAILURE_UNIT), "domain") != 0 ||
	    strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "off") == 0 ||
	    !state_setting_number(state, SET_PLACEMENT_LOSSES))
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		struct failure failure = { FAILURE_DOMAIN,
					   node_usage_domain(state, (uint32_t)node->id) };
		char why[JUDGE_WHY_SIZE];

		if (!node->failure_domain[0] || protect_goes_on(source, &failure, why, sizeof(why)))
			continue;
		record_linef(ret_why, size, MSG_SURVIVES_DOMAIN_STOPS, node->failure_domain, why);
		return true;
	}
	for (size_t i = 0; !*ret_why && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		struct protect_failover failover;

		protect_failover(source, node, &failover);
		if (*failover.domain_waits && node_may_hold_managed(state, (uint32_t)node->id))
			record_linef(ret_why, size, MSG_SURVIVES_DOMAIN_WAITS, node->failure_domain,
				     failover.domain_waits);
	}
	return false;
}

void protect_room(const struct view_source *source, char *ret_why, size_t size)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	_cleanup_(buf_free) struct buf dead_names = { 0 }, missing_names = { 0 };
	uint64_t missing = 0, dead = admission_stands(source->state, source->busy.loads,
						      source->standing.ready, ret_why, size);

	if (any_domain_is_fatal(source, ret_why, size))
		return;
	for (size_t i = 0; dead && cluster && i < cluster->n_voters; i++)
		missing |= vm_phase_bit(cluster->voters[i]) & ~source->standing.members;
	if (!missing || voters_present(source, ~dead) >= voters_needed(source))
		return;
	nodes_say(source->state, dead, &dead_names);
	nodes_say(source->state, missing, &missing_names);
	record_linef(ret_why, size, MSG_PROTECT_NO_QUORUM_LEFT, buf_str(&dead_names),
		     buf_str(&missing_names));
}

/* Nodes that vote, or would if there were enough of them. */
static size_t count_able(const struct state *state)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		n += !node->no_vote && !node->leaving[0];
	}
	return n;
}

/* Could the death of one of them not be proven? Why not. */
static bool is_unprovable(const struct state *state, char *ret_why, size_t size)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->no_vote && !node->leaving[0] &&
		    !has_device(state, (uint32_t)node->id, ret_why, size))
			return true;
	}
	return false;
}

void protect_voters(const struct view_source *source, char *ret_why, size_t size)
{
	const struct state *state = source->state;
	const Wire__Cluster *cluster = state_cluster(state);
	const Wire__Volume *witness = witness_chosen(state);
	char why[JUDGE_WHY_SIZE] = "";
	size_t able = count_able(state), voters = cluster ? cluster->n_voters : 0;
	bool unheard = cluster && cluster->forced && cluster->forced->unheard;

	ret_why[0] = '\0';
	if (!source->standing.open || unheard || voters == 0 || voters > 2 || able > 2 ||
	    state_count(state, WIRE__TABLE__TABLE_NODE) < 2)
		return;
	if (able < 2)
		snprintf(ret_why, size, MSG_PROTECT_ONE_VOTER,
			 node_name(state, cluster->voters[0]));
	else if (witness_in_force(state))
		witness_serves(source, UINT64_MAX, ret_why, size);
	else if (witness)
		snprintf(ret_why, size, MSG_WITNESS_WEAK, witness->name, witness->name);
	else if (!is_unprovable(state, why, sizeof(why)))
		return;
	else if (voters == 1)
		snprintf(ret_why, size, MSG_PROTECT_ONE_GOES_ON,
			 node_name(state, cluster->voters[0]), why);
	else
		snprintf(ret_why, size, MSG_PROTECT_NONE_GOES_ON, why);
}

/* ---------------------------------------------------------------- disks */

static bool is_kind(const Wire__Disk *disk, const char *kind)
{
	return strcmp(disk->kind, kind) == 0;
}

static bool has_passing_name(const struct state *state, const Wire__Disk *disk)
{
	return domain_path_is_passing(disk->source) && !disk->cdrom;
}

/* Nothing shows whether another node has the same device under that name. */
static bool is_device(const struct state *state, const Wire__Disk *disk)
{
	return disk->source[0] && is_kind(disk, "block") && !has_passing_name(state, disk) &&
	       !volume_of_path(state, disk->source);
}

static bool is_in_network(const struct state *state, const Wire__Disk *disk)
{
	return disk->source[0] && is_kind(disk, "network");
}

/* A node does not see the page cache of another. */
static bool is_cached(const struct state *state, const Wire__Disk *disk)
{
	return disk->source[0] && !disk->readonly && !is_kind(disk, "network") &&
	       strcmp(disk->cache, "none") != 0 && strcmp(disk->cache, "directsync") != 0;
}

/* A record is not to be filled with what stands in it already. */
enum { DISKS_NAMED = 3 };

static const struct advice {
	bool (*is_about)(const struct state *state, const Wire__Disk *disk);
	const char *of_one, *of_many;
} advices[PROTECT_ADVICES] = {
	{ disk_is_stray, MSG_PROTECT_STRAY, MSG_PROTECT_STRAYS },
	{ is_device, MSG_PROTECT_DEVICE, MSG_PROTECT_DEVICES },
	{ is_cached, MSG_PROTECT_CACHED, MSG_PROTECT_CACHED_MANY },
	{ has_passing_name, MSG_PROTECT_PASSING, MSG_PROTECT_PASSING_MANY },
	{ is_in_network, MSG_PROTECT_NETWORK, MSG_PROTECT_NETWORKS },
};

bool protect_advise(const struct state *state, const Wire__Vm *vm, size_t which, struct buf *out)
{
	const struct advice *advice = &advices[which];
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = 0;

	/* A VM that is bound to its node need not be anywhere else. */
	for (size_t i = 0; vm->essence && !vm->no_ha && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (!advice->is_about(state, disk))
			continue;
		if (n++ < DISKS_NAMED)
			buf_printf(&names, "%s%s (%s)", n > 1 ? ", " : "", disk->target,
				   disk->source);
	}
	if (n > DISKS_NAMED)
		buf_printf(&names, MSG_FENCE_AND_MORE, n - DISKS_NAMED);
	if (n)
		buf_printf(out, n == 1 ? MSG_PROTECT_DISK : MSG_PROTECT_DISKS, buf_str(&names),
			   n == 1 ? advice->of_one : advice->of_many);
	return n;
}

/* ---------------------------------------------------------------- all of it */

/* A node that would take it, but for want of room. */
static bool has_failover_target(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
				size_t size)
{
	const struct state *state = source->state;
	char first[JUDGE_WHY_SIZE] = "";
	const char *other = "";
	size_t allowed = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const char *blocked;
		char room[JUDGE_WHY_SIZE];

		if (node->id == vm->owner || node->witness ||
		    !vm_allows_node(vm, (uint32_t)node->id))
			continue;
		blocked = place_start_blocked(state, source->standing.ready, vm, node, room,
					      sizeof(room))
				  ?: objection_to_start(vm, node, room, sizeof(room))
				  ?: uplink_say_broken(state, uplink_broken(state, vm, node), false,
						       room, sizeof(room));
		if (!blocked) {
			ret_why[0] = '\0';
			return true;
		}
		if (allowed++)
			continue;
		other = node->name;
		snprintf(first, sizeof(first), "%s", blocked);
	}
	if (allowed == 0)
		snprintf(ret_why, size, "%s", MSG_PROTECT_ONE_NODE);
	else
		snprintf(ret_why, size, allowed > 1 ? MSG_PROTECT_NO_NODES : MSG_PROTECT_NO_NODE,
			 other, first);
	return false;
}

/* With placement.admission=off or placement.losses=0, the administrator answers for room. */
static bool keeps_its_place(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
			    size_t size)
{
	const struct state *state = source->state;
	const struct outlook_cause *cause;

	if (!source->outlook)
		return true;
	outlook_refresh(source->outlook, state, source->busy.loads, source->standing.ready,
			source->standing.index, source->wall_ms);
	cause = outlook_of(source->outlook, vm->id);
	if (cause && cause->nodes)
		snprintf(ret_why, size, MSG_PROTECT_NO_PLACE_RULE, cause->nodes);
	else if (cause && cause->lacking && cause->yields)
		snprintf(ret_why, size, MSG_YIELD_UNPROTECTED, cause->lacking);
	else if (cause && cause->lacking && state_setting_number(state, SET_PLACEMENT_LOSSES) &&
		 strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "off") != 0)
		snprintf(ret_why, size, MSG_PROTECT_NO_PLACE_ROOM, cause->lacking);
	else
		return true;
	record_line(ret_why, size);
	return false;
}

/* Whether a cut would free every VM that is to fail over from the node. */
static bool has_only_vms_on_luns(const struct state *state, uint32_t node)
{
	bool any = false;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->owner != node || why_exempt(vm))
			continue;
		if (!volume_could_cut_off(state, vm))
			return false;
		any = true;
	}
	return any || witness_in_force(state);
}

void protect_failover(const struct view_source *source, const Wire__Node *node,
		      struct protect_failover *ret)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	uint32_t id = (uint32_t)node->id;
	const struct failure domain = { FAILURE_DOMAIN, node_usage_domain(source->state, id) };
	bool by_cut = failure_can_cut_off(source->state, id) &&
		      has_only_vms_on_luns(source->state, id);

	*ret = (struct protect_failover){ 0 };
	if (!cluster)
		return;
	ret->votes = derived_knows(source) &&
		     voters_present(source, vm_phase_bit((uint32_t)node->id)) > 0;
	ret->votes_needed = voters_needed(source);
	if (others_can_act(source, node, ret->never, sizeof(ret->never)))
		death_is_provable(source, node, by_cut, ret->waits, sizeof(ret->waits));
	if (node->failure_domain[0] && !node->witness)
		protect_is_proven(source, &domain, id, by_cut, ret->domain_waits,
				  sizeof(ret->domain_waits));
}

/* Can the death of the node be proven with the devices that the failure leaves? */
static bool is_provable_after(const struct view_source *source, const struct failure *failure,
			      const Wire__Node *node, bool by_cut, char *ret_why, size_t size)
{
	if (!by_cut && !proof_needs_no_device(source->state, node) &&
	    node_answering_device(source->state, (uint32_t)node->id) &&
	    !failure_device(source->state, failure, (uint32_t)node->id)) {
		snprintf(ret_why, size, MSG_SURVIVES_DARK, node->name);
		return false;
	}
	return death_is_provable(source, node, by_cut, ret_why, size);
}

/* One of two voters needs no budget for the power-off by which it goes on. */
static bool other_voter_goes_on(const struct view_source *source, const struct failure *failure,
				const Wire__Node *dead, char *ret_why, size_t size)
{
	bool is_proven = witness_in_force(source->state) ||
			 failure_device(source->state, failure, (uint32_t)dead->id);
	char why[JUDGE_WHY_SIZE];

	if (is_provable_after(source, failure, dead, is_proven, why, sizeof(why)) &&
	    (witness_in_force(source->state) || others_have_key(source, dead, why, sizeof(why))))
		return witness_serves(source, ~failure->nodes, ret_why, size);
	record_linef(ret_why, size, MSG_SURVIVES_NOT_ALONE, why);
	return false;
}

bool protect_goes_on(const struct view_source *source, const struct failure *failure, char *ret_why,
		     size_t size)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	size_t left = voters_present(source, ~failure->nodes);

	ret_why[0] = '\0';
	if (source->standing.stalled)
		snprintf(ret_why, size, "%s", source->standing.stalled);
	else if (source->standing.disputed)
		snprintf(ret_why, size, MSG_PROTECT_DISPUTED);
	else if (left < voters_needed(source))
		snprintf(ret_why, size, MSG_SURVIVES_NO_MAJORITY, left, cluster->n_voters);
	for (size_t i = 0; !*ret_why && cluster->n_voters == 2 && i < 2; i++)
		if (failure->nodes & source->standing.members & vm_phase_bit(cluster->voters[i]))
			other_voter_goes_on(source, failure,
					    state_node(source->state, cluster->voters[i]), ret_why,
					    size);
	return !*ret_why;
}

bool protect_is_proven(const struct view_source *source, const struct failure *failure,
		       uint32_t id, bool is_on_luns, char *ret_why, size_t size)
{
	const Wire__Node *node = state_node(source->state, id);

	/* That guard holds back power-offs and cuts, but a lease ends by itself. */
	if (half_is_lost(source->state, source->standing.ring & ~failure->nodes) &&
	    !proof_needs_no_device(source->state, node)) {
		snprintf(ret_why, size, MSG_PROTECT_HALF);
		return false;
	}
	return is_provable_after(source, failure, node,
				 is_on_luns && failure_can_cut_off(source->state, id), ret_why,
				 size);
}

enum protection protect_judge_restart(const struct view_source *source, const Wire__Vm *vm,
				      uint32_t id, char *ret_why, size_t size)
{
	const Wire__Node *node = state_node(source->state, id);

	if (why_exempt(vm)) {
		snprintf(ret_why, size, "%s", why_exempt(vm));
		return PROTECTION_EXEMPT;
	}
	/* A VM that is about to start is judged as if it ran. */
	if (vm->phase != WIRE__VM__PHASE__OFF && not_running(source, vm)) {
		snprintf(ret_why, size, "%s", not_running(source, vm));
		return NOT_PROTECTED;
	}
	if (network_disks_outlive_lease(vm, node)) {
		snprintf(ret_why, size, MSG_PROTECT_NETWORK_DISK, node->name, node->name);
		return NOT_PROTECTED;
	}
	if (lost_files_elsewhere(source->state, derived_vm_load(source, vm), vm, ret_why, size) ||
	    affinity_has_rival_partner(source->state, vm, ret_why, size) ||
	    !has_failover_target(source, vm, ret_why, size))
		return NOT_PROTECTED;
	return PROTECTED;
}

/* A guest that dies on a node which lives on is restarted only if that node notices it. */
static bool is_looked_after(const struct view_source *source, const Wire__Vm *vm,
			    const Wire__Node *owner, char *ret_why, size_t size)
{
	char room[JUDGE_WHY_SIZE / 4];

	if (owner->state != WIRE__NODE__STATE__DAEMON_DOWN)
		return !derived_vm_doubt(source, vm, ret_why, size);
	if (!derived_daemon_fault(source, owner, ret_why, size))
		snprintf(ret_why, size, MSG_HALF_NO_DAEMON, owner->name, owner->name,
			 derived_or_fence(source->state, owner, room, sizeof(room)));
	return false;
}

/*
 * A missing voter also takes proofs away: its key, and the leases that it backed. Then the quorum
 * is the cause. With all voters here it is the other way round: a second node votes only once it
 * can be fenced.
 */
static bool others_take_over(const struct view_source *source, const Wire__Vm *vm,
			     const Wire__Node *owner, char *ret_why, size_t size)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	if (cluster && is_watched(source, owner) &&
	    voters_present(source, UINT64_MAX) < cluster->n_voters)
		return others_can_act(source, owner, ret_why, size) &&
		       vm_is_freed(source, vm, owner, ret_why, size);
	return vm_is_freed(source, vm, owner, ret_why, size) &&
	       others_can_act(source, owner, ret_why, size);
}

static bool partners_are_freed(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
			       size_t size)
{
	const struct failure failure = { FAILURE_NODE, vm_phase_bit(vm->owner) };
	char word[AFFINITY_WORD_MAX + 1];
	const Wire__Vm *left = failure_partner_left(source->state, &failure, vm, word);

	if (left)
		record_linef(ret_why, size, MSG_PROTECT_PARTNER_LEFT, left->name, word,
			     node_name(source->state, vm->owner), left->name);
	return !left;
}

enum protection protect_judge(const struct view_source *source, const Wire__Vm *vm,
			      char *ret_why, size_t size)
{
	const Wire__Node *owner = vm->owner ? state_node(source->state, vm->owner) : NULL;
	const char *exempt = why_exempt(vm), *why = exempt ? exempt : not_running(source, vm);

	snprintf(ret_why, size, "%s", why ? why : "");
	if (exempt)
		return PROTECTION_EXEMPT;
	if (!why && network_disks_outlive_lease(vm, owner)) {
		snprintf(ret_why, size, MSG_PROTECT_NETWORK_DISK, owner->name, owner->name);
		return NOT_PROTECTED;
	}
	/* No node starts a VM of which another one may still have a copy. */
	if (!why && vm->phase == WIRE__VM__PHASE__ABORTING &&
	    derived_vm_awaits_daemon(source, vm, ret_why, size))
		return NOT_PROTECTED;
	if (why || !is_looked_after(source, vm, owner, ret_why, size) ||
	    !others_take_over(source, vm, owner, ret_why, size) ||
	    !partners_are_freed(source, vm, ret_why, size) ||
	    protect_judge_restart(source, vm, vm->owner, ret_why, size) != PROTECTED ||
	    !keeps_its_place(source, vm, ret_why, size))
		return NOT_PROTECTED;
	return PROTECTED;
}
