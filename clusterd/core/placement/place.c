/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/candidates.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/mtu.h"
#include "clusterd/core/vm/objections.h"
#include "clusterd/core/vm/uplink.h"
#include "clusterd/core/vm/yield.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "csv/volume.h"
#include "domain/hardware.h"
#include "messages/carry.h"
#include "messages/cluster.h"
#include "messages/half_dead.h"
#include "messages/judge.h"
#include "messages/surroundings.h"
#include "messages/survive.h"
#include "messages/tuning.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "placement/explain.h"
#include "placement/place.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

enum { CANDIDATES_FROM = 100 };		/* pairs of a VM and a node */

static bool name_is_listed(char *const *names, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], name) == 0)
			return true;
	return false;
}

/* A list that is full may lack some that are there: then the start finds out. */
static bool has_net(char *const *names, size_t n, const char *name)
{
	return n >= WIRE_LIST_MAX || name_is_listed(names, n, name);
}

const char *place_missing_net(const Wire__Essence *essence, const Wire__NodeFacts *facts,
			      char *room, size_t size)
{
	for (size_t i = 0; i < essence->n_nics; i++) {
		const Wire__Nic *nic = essence->nics[i];
		bool bridge = strcmp(nic->kind, "bridge") == 0;
		bool network = strcmp(nic->kind, "network") == 0;

		if ((bridge && !has_net(facts->bridges, facts->n_bridges, nic->source)) ||
		    (network && !has_net(facts->networks, facts->n_networks, nic->source))) {
			snprintf(room, size, MSG_PLACE_NO_NETWORK, nic->kind, nic->source);
			return room;
		}
		if (nic->vlan && facts->n_bridges < WIRE_LIST_MAX &&
		    !name_is_listed(facts->vlan_bridges, facts->n_vlan_bridges, nic->source)) {
			snprintf(room, size, MSG_PLACE_NO_VLANS, nic->source);
			return room;
		}
	}
	return NULL;
}

/* The first volume under what the VM writes that the node does not reach. */
static const char *missing_volume(const struct state *state, const Wire__Vm *vm,
				  const Wire__Essence *essence, const Wire__NodeFacts *facts,
				  char *room, size_t size)
{
	for (size_t v = 0; v < state_count(state, WIRE__TABLE__TABLE_VOLUME); v++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, v);

		if (name_is_listed(facts->volumes, facts->n_volumes, volume->name))
			continue;
		if (volume_has_part_of(volume, essence) || volume_has_layer_of(volume, vm) ||
		    (vm->disk_move && volume_holds(volume->target, vm->disk_move->to))) {
			snprintf(room, size, MSG_PLACE_NO_VOLUME, volume->name, volume->target);
			return room;
		}
	}
	return NULL;
}

/* There may be a file of that name, but not with what the VM has written. */
static void add_data(const Wire__Vm *vm, const Wire__Essence *essence, char *room, size_t size)
{
	size_t len = strlen(room);
	struct message lacks;
	char name[256];

	if (!message_is(room, MSG_VM_NODE_LACKS) || !message_read(room, &lacks) || !lacks.args_n)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)lacks.args[0].size, lacks.args[0].value);
	if (host_resource_has_run(vm) && host_resource_is_written(essence, name))
		snprintf(room + len, size - len, MSG_PLACE_LAST_DATA);
}

static const char *missing_template(const Wire__Vm *vm, const Wire__NodeFacts *facts, char *room,
				    size_t size)
{
	const char *template = host_resource_template(vm);

	if (!template || !host_resource_is_in(facts->lacks, facts->n_lacks, template))
		return NULL;
	snprintf(room, size, MSG_VM_NODE_LACKS, template);
	record_line(room, size);
	return room;
}

static const char *other_disk(const struct state *state, const Wire__Vm *vm,
			      const Wire__Essence *essence, const Wire__NodeFacts *facts,
			      char *room, size_t size)
{
	const char *name = host_resource_other_disk(state, vm, essence, facts);

	if (!name)
		return NULL;
	snprintf(room, size, MSG_PLACE_OTHER_DISK, name);
	record_line(room, size);
	return room;
}

/* A disk that is optional for a start is not so for memory that was saved with it. */
static const char *missing_saved_disk(const struct state *state, const Wire__Vm *vm,
				      const Wire__Essence *essence, const Wire__NodeFacts *facts,
				      char *room, size_t size)
{
	const Wire__Node *writer = vm->phase == WIRE__VM__PHASE__SAVED && vm->ran_on
					   ? state_node(state, vm->ran_on)
					   : NULL;

	if (!writer || !writer->facts || feature_level(state) < FEATURE_SAVED_DISKS)
		return NULL;
	for (size_t i = 0; i < essence->n_disks; i++) {
		const char *name = essence->disks[i]->source;

		if (essence->disks[i]->optional && domain_disk_is_written(essence->disks[i]) &&
		    host_resource_is_in(facts->lacks, facts->n_lacks, name) &&
		    !host_resource_is_in(writer->facts->lacks, writer->facts->n_lacks, name)) {
			snprintf(room, size, MSG_VM_NODE_LACKS, name);
			record_line(room, size);
			return room;
		}
	}
	return NULL;
}

/* The first thing that its definition names and the node does not have. */
static const char *missing_requirement(const struct state *state, const Wire__Vm *vm,
				       const Wire__Essence *essence, const Wire__NodeFacts *facts,
				       char *room, size_t size)
{
	const char *why = place_missing_net(essence, facts, room, size);

	if (!why)
		why = missing_volume(state, vm, essence, facts, room, size);
	if (why)
		return why;
	why = host_resource_missing(state, essence, facts, room, size);
	if (why)
		add_data(vm, essence, room, size);
	if (!why)
		why = missing_template(vm, facts, room, size);
	return why ? why : other_disk(state, vm, essence, facts, room, size);
}

const char *place_unfit(uint64_t ready, const Wire__Node *node, char *room, size_t size)
{
	if (node->witness)
		return MSG_PLACE_WITNESS;
	if (node->state != WIRE__NODE__STATE__UP || !(ready & vm_phase_bit((uint32_t)node->id)))
		return MSG_PLACE_NOT_UP;
	if (node->drained)
		return MSG_PLACE_DRAINED;
	if (node->rehearsal)
		return MSG_PLACE_TESTED;
	if (node->disk_hangs)
		return MSG_HALF_PLACE_DISK;
	if (stranded_is_leaving(node))
		return MSG_STRANDED_PLACE;
	if (!node->facts || !node->facts->agent_ok) {
		snprintf(room, size, MSG_PLACE_NO_LIBVIRT,
			 node->facts ? node->facts->agent_reason : MSG_NODE_NO_FACTS);
		record_line(room, size);
		return room;
	}
	return NULL;
}

/* All obstacles that are the same for a start and a migration; is: the definition to check. */
static const char *node_blocks_vm(const struct state *state, uint64_t ready, const Wire__Vm *vm,
				  const Wire__Essence *is, const Wire__Node *node, char *room,
				  size_t size)
{
	const char *why = place_unfit(ready, node, room, size);
	const Wire__NodeFacts *facts = node->facts;

	if (why)
		return why;
	if (!vm_allows_node(vm, (uint32_t)node->id))
		return vm->no_ha ? MSG_PLACE_NO_HA : MSG_PLACE_NO_OWNER;
	if (!is)
		return MSG_PLACE_NO_DEFINITION;
	if (strcmp(is->virt_type, "kvm") == 0 && !facts->kvm)
		return MSG_PLACE_NO_KVM;
	why = missing_requirement(state, vm, is, facts, room, size);
	/* A node whose copy is on record has one, whatever its facts said last. */
	if ((carry_stale_nodes(vm, is) & vm_phase_bit((uint32_t)node->id)) &&
	    (!why || carry_left_on(vm, (uint32_t)node->id)))
		return MSG_CARRY_STALE_THERE;
	return why;
}

/* The node reported that itself when it was to start the VM. */
static const char *unfit_reason(const Wire__Vm *vm, const Wire__Node *node, char *room, size_t size)
{
	if (!(vm->unfit_nodes & vm_phase_bit((uint32_t)node->id)))
		return NULL;
	if (vm->unfit_by != node->id)
		return MSG_PLACE_UNFIT;
	snprintf(room, size, MSG_PLACE_UNFIT_WHY, vm->unfit_text);
	return room;
}

const char *place_node_lacks(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			     const Wire__Node *node, char *room, size_t size)
{
	const char *why = node_blocks_vm(state, ready, vm, vm->essence, node, room, size);

	if (!why)
		why = cpu_start_blocked(vm, node, room, size);
	return why ? why : unfit_reason(vm, node, room, size);
}

const char *place_taken_over(const struct state *state, const Wire__Vm *vm, char *room, size_t size)
{
	const Wire__Replica *replica = site_cluster_replica(state, vm);

	if (site_state(vm) == SITE_STATE(AWAY) || !replica_outranks(vm, replica))
		return NULL;
	snprintf(room, size, MSG_PLACE_TAKEN_OVER, site_peer_name(state, replica), vm->name);
	return room;
}

/* Only the death of the node that has a stopped VM's latest TPM state may cost that state. */
static const char *tpm_is_elsewhere(const struct state *state, const Wire__Vm *vm,
				    const Wire__Node *node, char *room, size_t size)
{
	const Wire__Node *last = state_node(state, vm->owner ? 0 : host_resource_ran_on(state, vm));

	if (!last || last->id == node->id || last->state != WIRE__NODE__STATE__UP || !last->facts ||
	    feature_level(state) < FEATURE_FOURTH)
		return NULL;
	for (size_t i = 0; i < last->facts->n_guest_faults; i++) {
		const Wire__GuestFault *fault = last->facts->guest_faults[i];

		if (fault->kind == WIRE__GUEST_FAULT__KIND__TPM_NOT_COPIED &&
		    strcmp(fault->uuid, vm->uuid) == 0) {
			snprintf(room, size, MSG_PLACE_OLDER_TPM, last->name, fault->cause);
			return room;
		}
	}
	return NULL;
}

const char *place_start_blocked(const struct state *state, uint64_t ready, const Wire__Vm *vm,
				const Wire__Node *node, char *room, size_t size)
{
	const char *why = place_taken_over(state, vm, room, size);

	if (!why)
		why = place_node_lacks(state, ready, vm, node, room, size);
	if (!why)
		why = tpm_is_elsewhere(state, vm, node, room, size);
	return why ? why : needed_files_against(state, vm, NEEDED_TO_START, node, room, size);
}

/* Devices that the VM has from its node stay there. */
static const char *tied_reason(const Wire__Vm *vm, const Wire__Essence *runs,
			       const Wire__Node *node, char *room, size_t size)
{
	const char *device = runs && node->id != vm->owner ? host_resource_tie(runs) : NULL;

	if (!device)
		return node->id != vm->owner ? cpu_tied(vm, room, size) : NULL;
	snprintf(room, size, MSG_PLACE_DEVICE, device);
	return room;
}

static const char *uplink_reason(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node, char *room, size_t size)
{
	const char *bridge = uplink_lost_by_move(state, vm, node);

	if (!bridge)
		return uplink_say_broken(state, uplink_broken_by_move(state, vm, node), true, room,
					 size);
	snprintf(room, size, MSG_VM_NO_UPLINK, bridge);
	return room;
}

static const char *mtu_reason(const Wire__Nic *nic, const Wire__Node *node, char *room, size_t size)
{
	if (!nic)
		return NULL;
	snprintf(room, size, MSG_PLACE_SMALL_MTU, mtu_of_bridge(nic, node), nic->source, nic->mac,
		 nic->mtu);
	return room;
}

const char *place_blocked(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			  const Wire__Node *node, char *room, size_t size)
{
	bool has_memory = vm->phase != WIRE__VM__PHASE__OFF &&
			  vm->phase != WIRE__VM__PHASE__FAILED;
	/* An edit that waits for its next start is none of the guest's. */
	const Wire__Essence *runs = vm->live ? vm->live : vm->essence;
	const char *why;

	if (!has_memory)
		return place_start_blocked(state, ready, vm, node, room, size);
	/* A VM that runs has no need of such a node. */
	if (node->quarantine && vm->phase != WIRE__VM__PHASE__SAVED)
		return MSG_PLACE_QUARANTINE;
	why = node_blocks_vm(state, ready, vm, runs, node, room, size);
	if (!why)
		why = missing_saved_disk(state, vm, runs, node->facts, room, size);
	if (!why)
		why = tied_reason(vm, runs, node, room, size)
			      ?: objection_to_arrival(state, vm, node, room, size);
	if (!why && vm->phase == WIRE__VM__PHASE__RUN)
		why = uplink_reason(state, vm, node, room, size)
			      ?: mtu_reason(mtu_lost_by_move(state, vm, node), node, room, size);
	if (!why)
		why = cpu_move_blocked(state, vm, node, room, size);
	return why ? why : needed_files_against(state, vm, NEEDED_TO_GO_ON, node, room, size);
}

bool place_may_come(const struct state *state, uint64_t ready, const Wire__Vm *vm, uint64_t asked)
{
	char room[256];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->witness || node->replaced || node->leaving[0] ||
		    !vm_allows_node(vm, (uint32_t)node->id) ||
		    (asked & vm_phase_bit((uint32_t)node->id)))
			continue;
		/* The node is away, or takes none for now. */
		if (place_unfit(ready, node, room, sizeof(room)) ||
		    !place_blocked(state, ready, vm, node, room, sizeof(room)))
			return true;
	}
	return false;
}

/* place_blocked(), or place_start_blocked() for a VM that runs and is to be started anew. */
typedef const char *blocked_fn(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			       const Wire__Node *node, char *room, size_t size);

static blocked_fn *check_for(const struct evicted_vm *evacuee)
{
	return evacuee->method == WIRE__VM__DRAIN__STOP ? place_start_blocked : place_blocked;
}

static uint64_t allowed_nodes(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			      blocked_fn *blocked)
{
	uint64_t mask = 0;
	char room[256];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!blocked(state, ready, vm, node, room, sizeof(room)))
			mask |= vm_phase_bit((uint32_t)node->id);
	}
	return mask;
}

/* Why the VM is not to go to a node that could take it. */
static const char *left_out(const struct state *state, const Wire__Vm *vm, bool starts,
			    uint32_t node)
{
	if (node == vm->owner)
		return MSG_PLACE_FROM;
	if (state_node(state, node)->quarantine)
		return MSG_PLACE_QUARANTINE;
	return starts || network_address(state, node) ? MSG_PLACE_TRIED : MSG_PLACE_NO_ADDRESS;
}

/* The units in which a node's resources are shown. */
static const struct {
	const char *unit, *of;
} words_for[PLAN_HARD] = {
	[PLAN_MEMORY] = { "MiB", "" },
	[PLAN_PAGES_2M] = { "MiB", " in huge pages of 2 MiB" },
	[PLAN_PAGES_1G] = { "MiB", " in huge pages of 1 GiB" },
	[PLAN_VCPUS] = { "virtual CPUs", " by placement.vcpu_ratio" },
};

static void say_short(int resource, int64_t left, int64_t takes, char *room, size_t size)
{
	const char *unit = words_for[resource].unit;

	snprintf(room, size, MSG_PLACE_NO_ROOM, (long long)(left > 0 ? left : 0), unit,
		 words_for[resource].of, (long long)takes, unit);
}

/* The first resource of which too little is left; PLAN_HARD: there is enough of all. */
static int lacking_resource(const int64_t *left, const int64_t *takes)
{
	int r = 0;

	while (r < PLAN_HARD && (takes[r] <= 0 || takes[r] <= left[r]))
		r++;
	return r;
}

void place_say_rule(const struct affinity_rules *rules, uint32_t at, const char *other, char *room,
		    size_t size)
{
	const struct affinity_rule *rule = &rules->names[at];

	if (rule->key == AFFINITY_TOGETHER)
		snprintf(room, size, MSG_PLACE_TOGETHER, other, rule->word);
	else if (rule->key == AFFINITY_PORT)
		snprintf(room, size, MSG_JUDGE_PORT, other, rule->word);
	else
		snprintf(room, size,
			 rules->rules[at].by_domain ? MSG_PLACE_APART_DOMAIN : MSG_PLACE_APART,
			 other, affinity_keys[rule->key], rule->word);
}

/* Says what the planner has against a node that nothing else forbids. */
static void say_judged(const struct state *state, const struct node_usage *layout,
		       const struct explain_node *judged, char *room, size_t size)
{
	const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, judged->other);

	if (judged->verdict == JUDGE_APART || judged->verdict == JUDGE_TOGETHER)
		place_say_rule(&layout->rules, judged->rule, other->name, room, size);
	else if (judged->verdict > JUDGE_FULL)
		snprintf(room, size, MSG_JUDGE_GROUP); /* It would fit there by itself. */
	else
		say_short((int)judged->resource, judged->left, judged->takes, room, size);
}

void place_add_carry_hint(const struct state *state, const Wire__Vm *vm, char *why, size_t size)
{
	_cleanup_(buf_free) struct buf uncopied = { 0 };

	if (carry_say_built_on(state, vm, 0, &uncopied))
		snprintf(why + strlen(why), size - strlen(why), MSG_CARRY_OTHER_WAY,
			 buf_str(&uncopied));
	else
		snprintf(why + strlen(why), size - strlen(why), MSG_CARRY_HINT, vm->name);
}

/*
 * Every node with the reason it lost, in one sentence. assignment: with all others in their
 * places; may: the nodes that the planner was told of, for one that goes on there (moves) or
 * starts.
 */
static void explain_no_node(const struct state *state, const struct node_usage *layout,
			    struct assignment *assignment, uint64_t ready, const Wire__Vm *vm,
			    uint64_t may, const struct evicted_vm *evacuee, char *ret_why,
			    size_t size)
{
	blocked_fn *blocked = evacuee ? check_for(evacuee) : place_blocked;
	bool starts = vm->phase == WIRE__VM__PHASE__OFF || blocked == place_start_blocked;
	bool moves = evacuee != NULL;
	struct explain_node judged[PLAN_NODES];
	_cleanup_(buf_free) struct buf nodes = { 0 };
	char room[CPU_WHY_SIZE];
	bool lacks_disk = false;

	placement_explain_vm(assignment, node_usage_at(layout, vm->id), moves, judged);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE) && nodes.len < size;
	     i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		bool offered = may & plan_bit((uint32_t)node->id);
		const char *why =
			offered ? NULL : blocked(state, ready, vm, node, room, sizeof(room));

		if (!why && ((moves && node->id == vm->owner) || !offered))
			why = left_out(state, vm, starts, (uint32_t)node->id);
		if (!why) {
			say_judged(state, layout, &judged[i], room, sizeof(room));
			why = room;
		}
		buf_printf(&nodes, i ? MSG_PLACE_NEXT_NODE : MSG_PLACE_NODE, node->name, why);
		lacks_disk |= carry_would_help(state, vm, node);
	}
	snprintf(ret_why, size, MSG_PLACE_NONE, vm->name, buf_str(&nodes));
	if (lacks_disk)
		place_add_carry_hint(state, vm, ret_why, size);
	record_line(ret_why, size);
}

/* The VM would rather stay there than be on one of its preferred owners. */
static void prefer_node(struct plan_vm *vm, uint32_t node)
{
	for (size_t i = PLAN_PREFERRED - 1; i > 0; i--)
		vm->preferred[i] = vm->preferred[i - 1];
	vm->preferred[0] = node;
}

/* evacuees: the VM is among them, or they are NULL. */
static void explain_unplaced(const struct state *state, const struct node_usage *layout,
			     struct assignment *assignment, uint64_t ready, uint32_t at,
			     const struct evicted_vm *evacuees, struct placement_request *place)
{
	const struct plan_vm *planned = &layout->vms[at];
	const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, at);

	while (evacuees && evacuees->vm->id != vm->id)
		evacuees++;
	*place = (struct placement_request){ .vm = vm->id };
	explain_no_node(state, layout, assignment, ready, vm,
			evacuees ? planned->moves : planned->starts, evacuees, place->why,
			sizeof(place->why));
}

/* Lets the VMs have the nodes that they were to avoid. Returns whether any has got more. */
static bool widen_masks(struct node_usage *layout, const uint32_t *vms, size_t n, bool move,
			const uint64_t *again)
{
	bool is_wider = false;

	for (size_t i = 0; i < n; i++) {
		uint64_t *mask = move ? &layout->vms[vms[i]].moves : &layout->vms[vms[i]].starts;

		is_wider |= (again[vms[i]] & ~*mask) != 0;
		*mask |= again[vms[i]];
	}
	return is_wider;
}

static void plan_anew(struct assignment *assignment, const struct placement_place *restart,
		      struct plan *plan)
{
	plan_free(plan);
	assignment_reset(assignment);
	placement_place_plan(assignment, restart, plan);
}

/*
 * VMs for which there is no room elsewhere go to nodes that they were to avoid. All are planned
 * anew, or VMs of lower priority would have taken the room there. That can displace others, so the
 * second time no VM avoids any node.
 */
static void plan_again(struct assignment *assignment, struct node_usage *layout,
		       const struct placement_place *restart, const uint64_t *again,
		       struct plan *plan)
{
	for (bool is_second = false;
	     widen_masks(layout, plan->unplaced, plan->unplaced_n, restart->move, again);
	     is_second = true) {
		if (is_second)
			widen_masks(layout, restart->vms, restart->vms_n, restart->move, again);
		plan_anew(assignment, restart, plan);
	}
}

static unsigned yield_tries(const struct place_yielding *yielding, const Wire__Vm *vm)
{
	const struct place_yield_tries *tries =
		yielding->tries ? idmap_get(yielding->tries, vm->id) : NULL;

	return tries ? tries->n : 0;
}

/* To ask all nodes about each VM that yields would take long, so only the chosen ones are. */
static bool let_yielders_move(const struct state *state, uint64_t ready, struct node_usage *layout,
			      const struct plan *plan, const struct place_yielding *yielding)
{
	bool has_any = false;

	for (const struct plan_step *step = plan->steps; step < plan->steps + plan->steps_n;
	     step++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, step->vm);

		if (step->reason != PLAN_GIVES_WAY || step->vm == step->for_vm || *vm->together ||
		    vm->drain != WIRE__VM__DRAIN__LIVE || vm->wanted != WIRE__VM__WANTED__RUNNING ||
		    judge_definition(vm, JUDGE_LIVE) || yield_tries(yielding, vm))
			continue;
		layout->vms[step->vm].moves =
			place_open_nodes(state, ready, &(struct evicted_vm){ vm, vm->drain });
		has_any |= layout->vms[step->vm].moves != 0;
	}
	return has_any;
}

/*
 * Asks the planner for those VMs, whose masks are in the layout. evacuees: as above; again: by
 * position, the nodes that a VM is to avoid while another has room. Returns the number of places.
 */
static size_t run_planner(const struct state *state, uint64_t ready, struct node_usage *layout,
			  const struct placement_place *restart, const struct evicted_vm *evacuees,
			  const uint64_t *again, struct placement_request *ret_places,
			  struct place_yielding *yielding)
{
	struct assignment *assignment = assignment_new(&layout->cluster);
	struct placement_place gently = *restart;
	struct buf yields = { 0 };
	struct plan plan = { 0 };
	size_t n = 0;

	/* No VM gives way as long as a node that was to be avoided has room. */
	gently.yields = false;
	placement_place_plan(assignment, &gently, &plan);
	plan_again(assignment, layout, &gently, again, &plan);
	if (restart->yields && plan.unplaced_n)
		plan_anew(assignment, restart, &plan);
	if (restart->yields && evacuees && let_yielders_move(state, ready, layout, &plan, yielding))
		plan_anew(assignment, restart, &plan);
	for (const struct plan_step *step = plan.steps; step < plan.steps + plan.steps_n; step++) {
		uint64_t vm = layout->vms[step->vm].vm, for_vm = layout->vms[step->for_vm].vm;

		if (step->reason == PLAN_GIVES_WAY)
			buf_append(&yields, &(struct place_yield){ vm, for_vm, step->to },
				   sizeof(struct place_yield));
		else
			ret_places[n++] = (struct placement_request){ vm, step->to, step->waits };
	}
	for (size_t i = 0; i < plan.unplaced_n; i++)
		explain_unplaced(state, layout, assignment, ready, plan.unplaced[i], evacuees,
				 &ret_places[n++]);
	if (yielding) {
		yielding->vms = (void *)yields.data;
		yielding->n = yields.len / sizeof(*yielding->vms);
	}
	plan_free(&plan);
	assignment_free(assignment);
	return n;
}

static uint64_t in_quarantine(const struct state *state)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->quarantine)
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

/*
 * The best of the nodes that it may have: one in quarantine comes before one that the VM is to
 * avoid.
 */
static uint64_t best_of(uint64_t mask, uint64_t avoided, uint64_t quarantine)
{
	if (mask & ~avoided & ~quarantine)
		return mask & ~avoided & ~quarantine;
	return mask & ~avoided ? mask & ~avoided : mask;
}

/* As best_of(), with the VM's networks: to lose large frames is better than to lose all. */
static uint64_t best_connected(const struct state *state, const Wire__Vm *vm, uint64_t mask,
			       uint64_t avoided, uint64_t quarantine)
{
	uint64_t lost = uplink_lost_nodes(state, vm);
	uint64_t best = best_of(mask, avoided, quarantine | lost);

	return best_of(best, 0, uplink_cut_off_nodes(state, vm, best & lost));
}

/* The nodes from which a mandatory rule keeps the VM. Partners on its own node go along. */
static uint64_t ruled_out(const struct state *state, const Wire__Vm *vm)
{
	uint64_t partners = affinity_partner_nodes(state, vm) & ~vm_holders(vm);
	uint64_t nodes = partners ? ~partners : 0;
	char room[256];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		uint32_t id = (uint32_t)state_id_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!(nodes & vm_phase_bit(id)) && place_rival(state, vm, id, room, sizeof(room)))
			nodes |= vm_phase_bit(id);
	}
	return nodes;
}

/* By the VMs' positions; NULL if it is quicker to ask each node about each of those n VMs. */
static uint64_t *candidates_for_many(const struct state *state, uint64_t ready, size_t n)
{
	size_t all = state_count(state, WIRE__TABLE__TABLE_VM);
	uint64_t *nodes;

	if (n * state_count(state, WIRE__TABLE__TABLE_NODE) < all / 4 + CANDIDATES_FROM)
		return NULL;
	nodes = mem_new_array(uint64_t, all);
	candidates_find(state, ready, nodes);
	return nodes;
}

/* A start does not wait for a VM that is busy while another one could give way. */
static void limit_yielding_to_starts(const struct state *state, struct node_usage *layout)
{
	for (size_t v = 0; v < layout->cluster.vms_n; v++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, v);
		struct plan_vm *planned = &layout->vms[v];

		if (yield_is_stopping(vm))
			planned->leaves = planned->on;
		else if (planned->yields && planned->on)
			planned->yields = yield_can_stop(state, vm);
	}
}

void place_vms(const struct state *state, const struct loads *loads, uint64_t ready,
	       const Wire__Vm *const *vms, size_t n, const uint64_t *avoided, const uint32_t *stay,
	       const bool *overdue, struct placement_request *ret_places,
	       struct place_yielding *yielding)
{
	uint64_t *again = mem_new_array(uint64_t, state_count(state, WIRE__TABLE__TABLE_VM));
	uint64_t tries = state_setting_number(state, SET_RESTART_TRIES_TOTAL);
	_cleanup_(freep) uint64_t *candidates = candidates_for_many(state, ready, n);
	uint32_t *wanted = mem_new_array(uint32_t, n);
	struct placement_place restart = { .vms = wanted, .vms_n = n };
	uint64_t quarantine = in_quarantine(state);
	struct node_usage layout;

	node_usage_make(state, loads, NULL, &layout);
	restart.yields = yielding && layout.has_yielders;
	if (restart.yields)
		limit_yielding_to_starts(state, &layout);
	for (size_t i = 0; i < n; i++) {
		uint32_t at = node_usage_at(&layout, vms[i]->id);
		uint64_t mask = candidates && vms[i]->phase == WIRE__VM__PHASE__OFF
					? candidates[at]
					: allowed_nodes(state, ready, vms[i], place_blocked);
		uint64_t avoid = avoided ? avoided[i] : 0;
		bool waits_for_untried = !overdue || !overdue[i];

		/* The VM has been tried often enough where it failed. */
		if (vms[i]->tries >= tries && waits_for_untried)
			mask &= ~vms[i]->failed_nodes;

		node_usage_check_devices(&layout, state, vms[i]);
		wanted[i] = at;
		layout.vms[at].starts = best_connected(state, vms[i], mask, avoid, quarantine);
		layout.vms[at].starts =
			best_of(layout.vms[at].starts, 0, objections_nodes(state, vms[i]));
		layout.vms[at].starts =
			best_of(layout.vms[at].starts, 0, mtu_small_nodes(state, vms[i]));
		again[wanted[i]] = mask & ~layout.vms[wanted[i]].starts;
		/* The last try is kept for another node, if the rules allow one. */
		if (avoid && vms[i]->tries + 1 >= tries && waits_for_untried &&
		    (mask & ~avoid & ~ruled_out(state, vms[i])))
			again[wanted[i]] &= ~avoid;
		if (stay && stay[i])
			prefer_node(&layout.vms[wanted[i]], stay[i]);
	}
	run_planner(state, ready, &layout, &restart, NULL, again, ret_places, yielding);
	node_usage_done(&layout);
	free(again);
	free(wanted);
}

/* Room that waits for migrations is taken. */
static void reserve_queued_moves(const struct state *state, struct node_usage *layout)
{
	for (size_t i = 0; i < layout->cluster.vms_n; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->queued)
			layout->vms[i].on |= plan_bit(vm->queued->to);
	}
}

static uint64_t with_address(const struct state *state)
{
	uint64_t nodes = 0;

	for (uint32_t id = 1; id <= PLAN_NODES; id++)
		if (network_address(state, id))
			nodes |= plan_bit(id);
	return nodes;
}

uint64_t place_movable(const struct state *state, uint64_t ready, const Wire__Vm *vm)
{
	return allowed_nodes(state, ready, vm, place_blocked) & with_address(state);
}

/* Live it needs a way for its memory. */
static uint64_t nodes_for(const struct state *state, uint64_t ready,
			  const struct evicted_vm *evacuee)
{
	return evacuee->method == WIRE__VM__DRAIN__LIVE
		       ? place_movable(state, ready, evacuee->vm)
		       : allowed_nodes(state, ready, evacuee->vm, check_for(evacuee));
}

uint64_t place_open_nodes(const struct state *state, uint64_t ready,
			  const struct evicted_vm *evacuee)
{
	return nodes_for(state, ready, evacuee) & ~ruled_out(state, evacuee->vm) &
	       ~vm_holders(evacuee->vm);
}

/* Where a move would probably fail, or would cost the guest its large frames. */
static uint64_t doubtful_nodes(const struct state *state, const struct evicted_vm *evacuee,
			       uint64_t mask, uint64_t unreached)
{
	return mask & ~best_of(mask, evacuee->method == WIRE__VM__DRAIN__LIVE ? unreached : 0,
			       mtu_small_nodes(state, evacuee->vm));
}

uint64_t place_avoided_by_drain(const struct state *state, uint64_t ready,
				const struct evicted_vm *evacuee)
{
	uint64_t lost = uplink_lost_nodes(state, evacuee->vm), mask;
	uint64_t unreached = network_unreached_nodes(state, 0);

	if (!unreached && !mtu_small_nodes(state, evacuee->vm))
		return lost;
	mask = nodes_for(state, ready, evacuee) & ~in_quarantine(state) & ~vm_holders(evacuee->vm);
	return lost | doubtful_nodes(state, evacuee, best_of(mask, 0, lost), unreached);
}

/* A drain has the time to wait for a VM that is being saved, or is migrating away. */
static void limit_yielding_to_drain(const struct state *state, struct node_usage *layout,
				    const struct place_yielding *yielding)
{
	for (size_t v = 0; v < layout->cluster.vms_n; v++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, v);
		struct plan_vm *planned = &layout->vms[v];
		uint32_t to = vm->queued ? vm->queued->to : vm->to;

		if (!planned->yields)
			continue;
		if (vm->yielded)
			planned->leaves = planned->on;
		else if (vm->queued || vm_phase_moving((enum vm_phase)vm->phase))
			planned->leaves = planned->on & ~plan_bit(to);
		planned->yields = !planned->leaves && vm->phase == WIRE__VM__PHASE__RUN &&
				  yield_tries(yielding, vm) < PLACE_YIELD_TRIES &&
				  yield_can_save(state, vm) &&
				  !vm_work_against(state, vm, VM_ASK_DRAIN, 0);
	}
}

size_t place_evacuees(const struct state *state, const struct loads *loads, uint64_t ready,
		      const struct evicted_vm *evacuees, size_t n,
		      struct placement_request *ret_places, struct place_yielding *yielding)
{
	uint64_t *again = mem_new_array(uint64_t, state_count(state, WIRE__TABLE__TABLE_VM));
	uint32_t *leaving = mem_new_array(uint32_t, n);
	struct placement_place restart = { .vms = leaving, .vms_n = n, .move = true };
	uint64_t quarantine = in_quarantine(state), unreached = network_unreached_nodes(state, 0);
	struct node_usage layout;

	node_usage_make(state, loads, NULL, &layout);
	reserve_queued_moves(state, &layout);
	restart.yields = yielding && layout.has_yielders;
	if (restart.yields)
		limit_yielding_to_drain(state, &layout, yielding);
	for (size_t i = 0; i < n; i++) {
		uint64_t mask = nodes_for(state, ready, &evacuees[i]) & ~quarantine;

		node_usage_check_devices(&layout, state, evacuees[i].vm);
		leaving[i] = node_usage_at(&layout, evacuees[i].vm->id);
		again[leaving[i]] =
			best_connected(state, evacuees[i].vm, mask, evacuees[i].avoided, 0);
		layout.vms[leaving[i]].moves =
			again[leaving[i]] &
			~doubtful_nodes(state, &evacuees[i], again[leaving[i]], unreached);
		if (evacuees[i].stay)
			prefer_node(&layout.vms[leaving[i]], evacuees[i].stay);
		if (evacuees[i].method == WIRE__VM__DRAIN__STOP)
			node_usage_takes_next(state, loads, evacuees[i].vm,
					      layout.vms[leaving[i]].takes);
		layout.vms[leaving[i]].is_stopped_anyway =
			evacuees[i].vm->drain == WIRE__VM__DRAIN__LEAVE &&
			evacuees[i].method == WIRE__VM__DRAIN__STOP;
		/* The room at its queued target is promised to this VM alone. */
		layout.vms[leaving[i]].on = node_usage_on(evacuees[i].vm, NULL);
		layout.vms[leaving[i]].leaves = 0;
	}
	n = run_planner(state, ready, &layout, &restart, evacuees, again, ret_places, yielding);
	node_usage_done(&layout);
	free(leaving);
	free(again);
	return n;
}

uint32_t place_one(const struct state *state, const struct loads *loads, uint64_t ready,
		   const Wire__Vm *vm, uint64_t not, char *ret_why, size_t size)
{
	struct node_usage layout;
	struct assignment *assignment;
	struct plan plan = { 0 };
	uint32_t at, node;

	node_usage_make(state, loads, vm, &layout);
	node_usage_check_devices(&layout, state, vm);
	at = node_usage_at(&layout, vm->id);
	layout.vms[at].starts = allowed_nodes(state, ready, vm, place_blocked) & ~not;
	assignment = assignment_new(&layout.cluster);
	placement_place_plan(assignment, &(struct placement_place){ .vms = &at, .vms_n = 1 },
			     &plan);
	node = plan.steps_n ? plan.steps[0].to : 0;
	if (!node)
		explain_no_node(state, &layout, assignment, ready, vm, layout.vms[at].starts, NULL,
				ret_why, size);
	plan_free(&plan);
	assignment_free(assignment);
	node_usage_done(&layout);
	return node;
}

bool place_has_room(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
		    const Wire__Node *node, char *room, size_t size)
{
	int64_t left[PLAN_RESOURCES], takes[PLAN_RESOURCES];
	int r;

	node_usage_left(state, loads, node, vm, left);
	node_usage_takes(state, loads, vm, takes);
	r = lacking_resource(left, takes);
	if (r < PLAN_HARD)
		say_short(r, left[r], takes[r], room, size);
	return r == PLAN_HARD;
}

bool place_has_room_beside(const struct state *state, const struct loads *loads,
			   const Wire__Vm *vm, const Wire__Node *node,
			   const int64_t promised[PLAN_RESOURCES])
{
	int64_t left[PLAN_RESOURCES], takes[PLAN_RESOURCES];

	node_usage_left(state, loads, node, vm, left);
	node_usage_takes(state, loads, vm, takes);
	for (int r = 0; r < PLAN_RESOURCES; r++)
		left[r] -= promised[r];
	return lacking_resource(left, takes) == PLAN_HARD;
}

const char *place_rival(const struct state *state, const Wire__Vm *vm, uint32_t node, char *room,
			size_t size)
{
	char word[AFFINITY_DEVICE_MAX + 1];
	const Wire__Vm *other = affinity_port_taken(state, vm, node, word);
	const char *device;

	if (other) {
		snprintf(room, size, MSG_JUDGE_PORT, other->name, word);
		return room;
	}
	other = affinity_device_taken(state, vm, node, &device);
	if (other) {
		snprintf(room, size, MSG_PLACE_APART, other->name, affinity_keys[AFFINITY_DEVICE],
			 device);
		return room;
	}
	other = affinity_against(state, vm, node, word);
	if (!other)
		return NULL;
	if (strchr(word, '/'))
		snprintf(room, size, MSG_PLACE_APART_DOMAIN, other->name,
			 affinity_keys[AFFINITY_APART], word);
	else
		snprintf(room, size, MSG_PLACE_MUST_BE_APART, other->name, word);
	return room;
}

bool place_fits(const struct state *state, const struct loads *loads, uint64_t ready,
		const Wire__Vm *vm, uint32_t node, char *ret_why, size_t size)
{
	const Wire__Node *record = state_node(state, node);
	char room[CPU_WHY_SIZE];
	const char *why;

	if (!record) {
		snprintf(ret_why, size, MSG_PLACE_NO_SUCH_NODE, node);
		return false;
	}
	why = place_blocked(state, ready, vm, record, room, sizeof(room));
	if (!why)
		why = place_rival(state, vm, node, room, sizeof(room));
	if (why) {
		snprintf(ret_why, size, MSG_PLACE_NOT_THERE, record->name, vm->name, why);
		if (carry_would_help(state, vm, record))
			place_add_carry_hint(state, vm, ret_why, size);
		return false;
	}
	if (place_has_room(state, loads, vm, record, room, sizeof(room)))
		return true;
	snprintf(ret_why, size, MSG_PLACE_FULL, record->name, vm->name, room);
	return false;
}

/* Another node that could run it, with the room for it; NULL: there is none. */
static const Wire__Node *roomy_node(const struct state *state, const struct loads *loads,
				    uint64_t ready, const Wire__Vm *vm)
{
	char room[CPU_WHY_SIZE];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != vm->owner &&
		    !place_start_blocked(state, ready, vm, node, room, sizeof(room)) &&
		    place_has_room(state, loads, vm, node, room, sizeof(room)))
			return node;
	}
	return NULL;
}

/* next: the VM as it is to be. */
static bool has_room_for_more(const struct state *state, const struct loads *loads, uint64_t ready,
			      const Wire__Vm *vm, const Wire__Vm *next, const Wire__Node *owner,
			      bool waits, char *ret_why, size_t size)
{
	int64_t left[PLAN_RESOURCES], before[PLAN_RESOURCES], more[PLAN_RESOURCES];
	const Wire__Node *other;
	int r;

	node_usage_left(state, loads, owner, next, left);
	node_usage_takes(state, loads, vm, before);
	node_usage_takes(state, loads, next, more);
	for (r = 0; r < PLAN_RESOURCES; r++)
		more[r] -= before[r];
	r = lacking_resource(left, more);
	other = r < PLAN_HARD ? roomy_node(state, loads, ready, next) : NULL;
	if (r == PLAN_HARD || (waits && other))
		return true;
	snprintf(ret_why, size, MSG_PLACE_NEEDS_MORE, next->name, (long long)more[r],
		 words_for[r].unit, owner->name, (long long)(left[r] > 0 ? left[r] : 0),
		 words_for[r].unit, words_for[r].of);
	if (other)
		snprintf(ret_why + strlen(ret_why), size - strlen(ret_why), MSG_PLACE_MOVE_FIRST,
			 other->name, next->name, other->name);
	else
		snprintf(ret_why + strlen(ret_why), size - strlen(ret_why), MSG_PLACE_NO_OTHER);
	return false;
}

static bool has_disk_from(const Wire__Essence *essence, const char *source)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->source, source) == 0)
			return true;
	return false;
}

/* A guest keeps its open images when its node loses their volume, but can open no further one. */
static const char *volume_of_new_disk_missing(const struct state *state, const Wire__Vm *vm,
					      const Wire__Essence *next,
					      const Wire__NodeFacts *facts, char *room, size_t size)
{
	const Wire__Vm no_layers = WIRE__VM__INIT;

	for (size_t i = 0; i < next->n_disks; i++) {
		Wire__Essence only = WIRE__ESSENCE__INIT;

		only.disks = &next->disks[i];
		only.n_disks = 1;
		if (!has_disk_from(vm->essence, next->disks[i]->source) &&
		    !has_disk_from(vm->live, next->disks[i]->source) &&
		    missing_volume(state, &no_layers, &only, facts, room, size))
			return room;
	}
	return NULL;
}

/* Things that the VM lacked before, and runs without, are nothing against a change. */
static const char *newly_missing(const struct state *state, const Wire__Vm *vm,
				 const Wire__Essence *next, const Wire__NodeFacts *facts,
				 char *room, size_t size)
{
	const char *lacks = missing_requirement(state, vm, next, facts, room, size), *lacked = NULL;
	char before[CPU_WHY_SIZE];

	if (lacks && vm->essence)
		lacked = missing_requirement(state, vm, vm->essence, facts, before, sizeof(before));
	if (lacks && lacked && strcmp(lacks, lacked) == 0)
		return volume_of_new_disk_missing(state, vm, next, facts, room, size);
	return lacks;
}

bool place_changes(const struct state *state, const struct loads *loads, uint64_t ready,
		   const Wire__Vm *vm, const Wire__VmChange *change, char *ret_why, size_t size)
{
	const Wire__Node *owner = vm->owner ? state_node(state, vm->owner) : NULL;
	const char *lacks = NULL;
	Wire__Vm next = *vm;
	char room[CPU_WHY_SIZE];

	if (!owner || !change->essence || vm->phase != WIRE__VM__PHASE__RUN)
		return true;
	next.essence = change->essence;
	next.live = NULL;
	if (change->how && owner->facts)
		lacks = newly_missing(state, vm, next.essence, owner->facts, room, sizeof(room));
	if (change->how && !lacks && !vm_action_discards_edit(change->how))
		lacks = mtu_reason(mtu_newly_too_large(vm->essence, next.essence, owner), owner,
				   room, sizeof(room));
	if (lacks) {
		snprintf(ret_why, size, MSG_PLACE_CHANGE_LACKS, owner->name, vm->name, lacks);
		return false;
	}
	return has_room_for_more(state, loads, ready, vm, &next, owner, change->waits, ret_why,
				 size);
}
