/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/verdict.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/live_migration.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/survives/outage_view.h"
#include "clusterd/control/survives/race.h"
#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/network/wires.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/uplink.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "messages/fence.h"
#include "messages/network_proof.h"
#include "messages/survive.h"
#include "messages/yield.h"

enum { VMS_NAMED = 3 };

/* ---------------------------------------------------------------- planned work */

size_t survives_plan_drain(const struct view_source *source, const struct fate *fates, size_t all,
			   struct placement_request *ret_places, struct place_yielding *yielding)
{
	_cleanup_(freep) struct evicted_vm *vms = mem_new_array(struct evicted_vm, all);
	size_t n = 0;

	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = fates[i].vm;
		Wire__Vm__Drain method = drain_first_method(source->state, vm);

		if (!vm->unmanaged && method != WIRE__VM__DRAIN__LEAVE &&
		    !drain_obstacle(vm, method))
			vms[n++] = (struct evicted_vm){ vm, method };
	}
	return n ? place_evacuees(source->state, source->busy.loads,
				  source->standing.ready & ~plan_bit(fates[0].from), vms, n,
				  ret_places, yielding)
		 : 0;
}

/* A VM that was saved returns only behind all others, and is left out. */
static void assume_yielding(struct survives_scene *scene, const struct place_yielding *yielding)
{
	struct projected_usage *projected = &scene->projected;
	_cleanup_(buf_free) struct buf saved = { 0 }, names = { 0 };

	for (size_t i = 0; i < yielding->n; i++) {
		struct assignment_leaver leaver = {
			node_usage_at(&projected->layout, yielding->vms[i].vm)
		};

		assignment_set(projected->assignment, leaver.vm, plan_bit(yielding->vms[i].to));
		if (yielding->vms[i].to)
			continue;
		projected->layout.vms[leaver.vm].starts = 0;
		buf_append(&saved, &leaver, sizeof(leaver));
	}
	projected_name_leavers(scene->source.state, projected, &saved, &names);
	if (names.len)
		buf_printf(&scene->assumed, MSG_YIELD_DRAIN_ASSUMED, buf_str(&names));
}

static void assume_moves(struct survives_scene *scene, const struct failure *node)
{
	struct projected_usage *projected = &scene->projected;
	_cleanup_(freep) struct fate *fates = NULL;
	size_t n = outlook_find_hit(scene->source.state, projected, node, &fates);
	_cleanup_(freep) struct placement_request *places =
		mem_new_array(struct placement_request, n);
	struct place_yielding yielding = { 0 };

	n = survives_plan_drain(&scene->source, fates, n, places, &yielding);
	assume_yielding(scene, &yielding);
	free(yielding.vms);
	for (size_t i = 0; i < n; i++)
		if (places[i].node)
			assignment_set(projected->assignment,
				       node_usage_at(&projected->layout, places[i].vm),
				       plan_bit(places[i].node));
}

/* A VM that cannot leave stays. Before a power-off it is stopped, and starts where it can. */
static void assume_drain(struct survives_scene *scene, const Wire__Node *node)
{
	const struct failure failure = { FAILURE_NODE, plan_bit((uint32_t)node->id) };
	const struct state *state = scene->source.state;
	struct projected_usage *projected = &scene->projected;
	_cleanup_(buf_free) struct buf names = { 0 };
	_cleanup_(freep) struct fate *left = NULL;
	size_t n;

	assume_moves(scene, &failure);
	n = outlook_find_hit(state, projected, &failure, &left);
	if (n && scene->is_off)
		outlook_place(state, projected, &failure, left, n, NULL, NULL);
	for (size_t i = 0; scene->is_off && i < n; i++)
		assignment_set(projected->assignment,
			       node_usage_at(&projected->layout, left[i].vm->id),
			       drain_stops(left[i].vm, true) ? vm_phase_bit(left[i].to) : 0);
	projected->assignment->nodes &= ~failure.nodes;
	for (size_t i = 0; i < n && i < VMS_NAMED; i++)
		buf_printf(&names, "%s%s", i ? ", " : "", left[i].vm->name);
	if (n > VMS_NAMED)
		buf_printf(&names, MSG_FENCE_AND_MORE, n - VMS_NAMED);
	if (n && scene->assumed.len)
		buf_append_str(&scene->assumed, "; ");
	if (n && scene->is_off)
		buf_printf(&scene->assumed, MSG_SURVIVES_SHUT_DOWN, node->name, buf_str(&names));
	else if (n)
		buf_printf(&scene->assumed, MSG_SURVIVES_STUCK, node->name, buf_str(&names),
			   node->name);
}

/* The node stays in the ring, because one that was shut down does not count as lost. */
static bool assume_off(struct survives_scene *scene, const Wire__Node *node, struct buf *why)
{
	const struct failure failure = { FAILURE_NODE, plan_bit((uint32_t)node->id) };
	struct view_source *source = &scene->source;
	char cause[JUDGE_WHY_SIZE];

	if (!protect_goes_on(source, &failure, cause, sizeof(cause))) {
		buf_printf(why, MSG_SURVIVES_WOULD_STOP, node->name, cause);
		return false;
	}
	scene->nodes &= ~failure.nodes;
	source->standing.members &= ~failure.nodes;
	source->standing.alone |= state_cluster(source->state)->n_voters == 2 &&
				  state_voter(source->state, (uint32_t)node->id);
	return true;
}

bool survives_scene_begin(struct survives_scene *scene, const struct view_source *source,
			  const Wire__Node *drained, bool is_off, struct buf *why)
{
	*scene = (struct survives_scene){ .source = *source, .real = source, .is_off = is_off,
					  .drained = drained ? (uint32_t)drained->id : 0,
					  .tolls = json_object() };
	for (uint64_t left = source->standing.ring; left; left &= left - 1)
		if (state_node(source->state, plan_lowest(left)))
			scene->nodes |= left & -left;
	projected_make(source->state, source->busy.loads, source->standing.ready,
		       &scene->projected);
	if (!drained)
		return true;
	if (!derived_node_here(source, drained)) {
		buf_printf(why, MSG_SURVIVES_NOT_UP, drained->name);
		return false;
	}
	scene->source.assumed_voters =
		choose_voters_after_drain(source->state, (uint32_t)drained->id);
	assume_drain(scene, drained);
	return !is_off || assume_off(scene, drained, why);
}

void survives_scene_end(struct survives_scene *scene)
{
	projected_free(&scene->projected);
	buf_free(&scene->assumed);
	json_decref(scene->tolls);
}

/* ---------------------------------------------------------------- VMs */

/* The first reason that is found stands. */
static void lose_vm(struct vm_loss *loss, enum loss_cause cause, const char *why)
{
	if (!loss->cause)
		*loss = (struct vm_loss){ cause, mem_strdup(why) };
	loss->is_held |= cause != LOSS_OWN && cause != LOSS_CHOSEN;
}

static void lose_all(struct survives_verdict *verdict, enum loss_cause cause, const char *why)
{
	for (size_t i = 0; i < verdict->n; i++)
		lose_vm(&verdict->losses[i], cause, why);
}

static bool uses_lun(const struct state *state, const Wire__Vm *vm)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->wwid[0] && volume_has_disk_of(volume, vm))
			return true;
	}
	return false;
}

/* A node that is cut off keeps its VMs, unless it is powered off, ends them or loses their LUNs. */
static bool outlasts_split(const struct state *state, const struct fate *fate)
{
	/* The others try any device, also one that has failed its test. A migration may hang. */
	return !node_device(state, fate->from) && fate->vm->phase == WIRE__VM__PHASE__RUN &&
	       !self_fence_has_lease(state_node(state, fate->from)) && !uses_lun(state, fate->vm);
}

/*
 * A volume of the VM that fails with a link of Corosync, on its node or where it would have to
 * restart; NULL: none does.
 */
static const Wire__Volume *volume_on_link(const struct survives_scene *scene,
					  const struct failure *link, const struct fate *fate)
{
	const struct state *state = scene->source.state;
	uint64_t nodes = plan_bit(fate->from);

	if (link->kind != FAILURE_LINK)
		return NULL;
	if (nodes & link->nodes)
		nodes |= scene->nodes & ~link->nodes;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		for (uint64_t left = nodes; left; left &= left - 1)
			if (wires_volume_needs_link(state_node(state, plan_lowest(left)), volume,
						    link->link) &&
			    volume_has_disk_of(volume, fate->vm))
				return volume;
	}
	return NULL;
}

static bool is_hit(const struct survives_scene *scene, const struct survives_verdict *verdict,
		   const struct fate *fate)
{
	uint64_t node = plan_bit(fate->from);

	/* The projection also places VMs that still wait for the proof of an earlier failure. */
	if (vm_phase_bit(fate->vm->owner) & ~scene->projected.alive)
		return false;
	if (volume_on_link(scene, &verdict->failure, fate))
		return true;
	if (verdict->goes_on && !verdict->failure.nodes)
		return false;
	if (node & verdict->failure.nodes)
		return verdict->failure.kind != FAILURE_LINK ||
		       !outlasts_split(scene->source.state, fate);
	return !fate->vm->unmanaged &&
	       (node & verdict->killing || vm_phase_moving((enum vm_phase)fate->vm->phase));
}

/* Without quorum, or until a split is decided, VMs on all nodes can be hit. */
static void find_vms_hit(struct survives_scene *scene, struct survives_verdict *verdict)
{
	struct failure wider = verdict->failure;
	size_t n;

	wider.nodes |= verdict->goes_on && wider.kind != FAILURE_LINK ? 0 : scene->nodes;
	outlook_hold_back(scene->source.state, &scene->projected, &wider, &verdict->held);
	n = outlook_find_hit(scene->source.state, &scene->projected, &wider, &verdict->fates);
	for (size_t i = 0; i < n; i++)
		if (is_hit(scene, verdict, &verdict->fates[i]))
			verdict->fates[verdict->n++] = verdict->fates[i];
	verdict->losses = mem_new_array(struct vm_loss, verdict->n);
	/* A VM that its node kills has a worse fate than one that waits for its disks. */
	for (size_t i = 0; i < verdict->n; i++) {
		const struct fate *fate = &verdict->fates[i];
		const Wire__Volume *volume = volume_on_link(scene, &verdict->failure, fate);
		char why[JUDGE_WHY_SIZE];

		if (!volume || plan_bit(fate->from) & verdict->killing)
			continue;
		record_linef(why, sizeof(why), MSG_SURVIVES_VOLUME_ON_LINK, volume->name);
		lose_vm(&verdict->losses[i], LOSS_WIRE, why);
	}
}

static void judge_restarts(const struct survives_scene *scene, struct survives_verdict *verdict)
{
	for (size_t i = 0; i < verdict->n; i++) {
		char why[JUDGE_WHY_SIZE];
		enum protection protection =
			protect_judge_restart(&scene->source, verdict->fates[i].vm,
					      verdict->fates[i].from, why, sizeof(why));

		if (protection != PROTECTED)
			lose_vm(&verdict->losses[i],
				protection == NOT_PROTECTED ? LOSS_OWN : LOSS_CHOSEN, why);
	}
}

/* The guard against mass fencing holds back the cut, so the VM's node keeps its LUN locks. */
static void lose_by_locks(struct vm_loss *loss, const Wire__Vm *vm, bool is_proven)
{
	bool was_held = loss->is_held, would_start = !loss->cause;

	lose_vm(loss, LOSS_PROOF, MSG_PROTECT_HALF);
	loss->is_tried_in_vain = is_proven && would_start;
	loss->is_held = was_held || !is_proven;
	/* The destination of a migration may have the locks already. */
	loss->is_uncertain = vm_phase_moving((enum vm_phase)vm->phase);
}

static void judge_proofs(const struct survives_scene *scene, struct survives_verdict *verdict,
			 uint32_t node)
{
	const struct view_source *source = &scene->source;
	char why[JUDGE_WHY_SIZE], unused[JUDGE_WHY_SIZE];
	bool by_luns, is_half_lost = half_is_lost(source->state,
						  source->standing.ring & ~verdict->failure.nodes);
	bool is_proven =
		protect_is_proven(source, &verdict->failure, node, false, why, sizeof(why));

	/* The node's lease is a proof for all VMs but the unmanaged ones. */
	for (size_t i = 0; i < verdict->n; i++)
		if (verdict->fates[i].from == node && verdict->fates[i].vm->unmanaged)
			verdict->losses[i].is_held |= !failure_has_proof(
				source->state, &verdict->failure, verdict->fates[i].vm, node);
	for (size_t i = 0; is_half_lost && i < verdict->n; i++)
		if (verdict->fates[i].from == node && uses_lun(source->state, verdict->fates[i].vm))
			lose_by_locks(&verdict->losses[i], verdict->fates[i].vm, is_proven);
	if (is_proven)
		return;
	by_luns = protect_is_proven(source, &verdict->failure, node, true, unused, sizeof(unused));
	for (size_t i = 0; i < verdict->n; i++)
		if (verdict->fates[i].from == node &&
		    !(by_luns && volume_could_cut_off(source->state, verdict->fates[i].vm)))
			lose_vm(&verdict->losses[i], LOSS_PROOF, why);
}

static uint64_t *starts_of(struct survives_scene *scene, const struct fate *fate)
{
	struct node_usage *layout = &scene->projected.layout;

	return &layout->vms[node_usage_at(layout, fate->vm->id)].starts;
}

/*
 * A start that is bound to fail has its room until it does. Returns the fates for that time, and
 * then takes such VMs out of the planning. NULL: there is no such start.
 */
static struct fate *place_beside_vain_starts(struct survives_scene *scene,
					     const struct survives_verdict *verdict,
					     const bool *stays)
{
	_cleanup_(freep) bool *races = mem_new_array(bool, verdict->n);
	struct fate *fates = NULL;

	for (size_t i = 0; i < verdict->n; i++) {
		if (!verdict->losses[i].is_tried_in_vain)
			continue;
		if (!fates) {
			fates = mem_dup(verdict->fates, verdict->n * sizeof(*fates));
			/* In the worst case, those starts come first. */
			for (size_t k = i; k < verdict->n; k++)
				fates[k].lead = verdict->losses[k].is_tried_in_vain;
			race_place(scene->source.state, &scene->projected, &verdict->failure, fates,
				   verdict->n, stays, NULL, races);
		}
		*starts_of(scene, &verdict->fates[i]) = 0;
	}
	return fates;
}

/* A VM that comes back without its network has not survived. */
static void lose_without_network(const struct state *state, struct survives_verdict *verdict)
{
	for (size_t i = 0; i < verdict->n; i++) {
		struct fate *fate = &verdict->fates[i];
		const Wire__Node *to = fate->to ? state_node(state, fate->to) : NULL;
		char reason[JUDGE_WHY_SIZE], why[JUDGE_WHY_SIZE];

		if (!to || !uplink_say_broken(state, uplink_broken(state, fate->vm, to), false,
					      reason, sizeof(reason)))
			continue;
		record_linef(why, sizeof(why), MSG_PROOF_UNPROTECTED, to->name, reason);
		lose_vm(&verdict->losses[i], LOSS_OWN, why);
		fate->to = 0;
	}
}

static enum loss_cause loss_without_room(const struct survives_scene *scene,
					 const struct fate *fate)
{
	const struct node_usage *layout = &scene->projected.layout;

	return layout->vms[node_usage_at(layout, fate->vm->id)].yields ? LOSS_CHOSEN : LOSS_ROOM;
}

/* A VM that cannot restart leaves its node all the same, and binds no partner to that node. */
static void place_survivors(struct survives_scene *scene, struct survives_verdict *verdict)
{
	_cleanup_(freep) bool *stays = mem_new_array(bool, verdict->n);
	_cleanup_(freep) bool *races = mem_new_array(bool, verdict->n);
	_cleanup_(freep) uint64_t *starts = mem_new_array(uint64_t, verdict->n);
	_cleanup_(freep) struct outlook_cause *causes =
		mem_new_array(struct outlook_cause, verdict->n);
	_cleanup_(freep) struct fate *crowded = NULL;

	for (size_t i = 0; i < verdict->n; i++) {
		stays[i] = verdict->losses[i].is_held;
		starts[i] = *starts_of(scene, &verdict->fates[i]);
		if (verdict->losses[i].cause && !verdict->losses[i].is_tried_in_vain)
			*starts_of(scene, &verdict->fates[i]) = 0;
	}
	crowded = place_beside_vain_starts(scene, verdict, stays);
	race_place(scene->source.state, &scene->projected, &verdict->failure, verdict->fates,
		   verdict->n, stays, causes, races);
	for (size_t i = 0; i < verdict->n; i++) {
		*starts_of(scene, &verdict->fates[i]) = starts[i];
		if (crowded && !verdict->losses[i].cause &&
		    !crowded[i].to != !verdict->fates[i].to) {
			races[i] = true;
			verdict->fates[i].to = 0;
		}
	}
	lose_without_network(scene->source.state, verdict);
	outage_forecast(scene->source.state, &verdict->failure, verdict->fates, verdict->n);
	for (size_t i = 0; i < verdict->n; i++) {
		char why[JUDGE_WHY_SIZE];

		if (verdict->fates[i].to || stays[i])
			continue;
		if (races[i])
			record_linef(why, sizeof(why), MSG_SURVIVES_RACE);
		else if (causes[i].nodes)
			record_linef(why, sizeof(why), MSG_SURVIVES_NO_PLACE, causes[i].nodes);
		else if (causes[i].lacking)
			record_linef(why, sizeof(why), MSG_SURVIVES_NO_ROOM, causes[i].lacking);
		else
			record_linef(why, sizeof(why), MSG_SURVIVES_NO_NODE);
		lose_vm(&verdict->losses[i],
			races[i] || (causes[i].lacking && !causes[i].nodes)
				? loss_without_room(scene, &verdict->fates[i]) : LOSS_OWN,
			why);
		verdict->losses[i].is_uncertain |= races[i];
		outlook_cause_free(&causes[i]);
	}
}

/* Whether a VM that counts as lost may get away, by its migration or because it is not fenced. */
static bool may_get_away(const struct state *state, const struct survives_verdict *verdict,
			 const struct fate *fate)
{
	const struct failure *failure = &verdict->failure;

	if (failure->kind > FAILURE_LINK)
		return failure_may_be_evaded(state, failure, fate->vm);
	if (!(plan_bit(fate->from) & (failure->nodes | verdict->killing)))
		return true;
	return failure->kind == FAILURE_LINK && verdict->goes_on &&
	       node_device(state, fate->from) && !node_answering_device(state, fate->from);
}

/* ---------------------------------------------------------------- the kinds of failures */

/* The nodes that hold a lease. A voter that is assumed to be off has ended those that need it. */
static uint64_t nodes_with_lease(const struct survives_scene *scene)
{
	const struct view_source *source = &scene->source;
	uint64_t voters = derived_voters(source), nodes = 0;

	for (uint64_t left = scene->nodes; left; left &= left - 1) {
		uint32_t node = plan_lowest(left);

		if (self_fence_has_lease(state_node(source->state, node)) &&
		    (!(voters & source->standing.ring & ~scene->nodes) ||
		     self_fence_is_backed_by(voters, node, scene->nodes)))
			nodes |= plan_bit(node);
	}
	return nodes;
}

/* A lease is renewed by a majority of the voters, whether or not they have a quorum otherwise. */
static uint64_t nodes_losing_lease(const struct survives_scene *scene, uint64_t dead)
{
	uint64_t voters = derived_voters(&scene->source), left = voters & scene->nodes & ~dead;

	return 2 * __builtin_popcountll(left) > __builtin_popcountll(voters)
		       ? 0
		       : nodes_with_lease(scene) & ~dead;
}

/* Other network cards may still lead to the switch that has failed, so the worst is assumed. */
static void say_lease_ends(const struct state *state, uint32_t node, unsigned link, char *ret_why,
			   size_t size)
{
	record_linef(ret_why, size, MSG_SURVIVES_LEASE_ENDS);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!self_fence_beats_on(state, node, volume))
			continue;
		if (!wires_volume_needs_link(state_node(state, node), volume, link)) {
			record_linef(ret_why, size, MSG_SURVIVES_LEASE_UNLESS, volume->name);
			return;
		}
		record_linef(ret_why, size, MSG_SURVIVES_LEASE_ON_LINK, volume->name);
	}
}

static void lose_quorum(struct survives_scene *scene, struct survives_verdict *verdict)
{
	find_vms_hit(scene, verdict);
	for (size_t i = 0; i < verdict->n; i++) {
		uint32_t node = verdict->fates[i].from;
		char why[JUDGE_WHY_SIZE];

		if (plan_bit(node) & verdict->failure.nodes)
			snprintf(why, sizeof(why), "%s", verdict->note);
		else if (!(plan_bit(node) & verdict->killing))
			record_linef(why, sizeof(why), MSG_SURVIVES_MOVE_HANGS);
		else if (verdict->failure.kind == FAILURE_LINK)
			say_lease_ends(scene->source.state, node, verdict->failure.link, why,
				       sizeof(why));
		else
			record_linef(why, sizeof(why), MSG_SURVIVES_LEASE_UNRENEWED);
		lose_vm(&verdict->losses[i], LOSS_QUORUM, why);
	}
}

static void judge_death(struct survives_scene *scene, struct survives_verdict *verdict)
{
	verdict->goes_on = protect_goes_on(&scene->source, &verdict->failure, verdict->note,
					   sizeof(verdict->note));
	if (!verdict->goes_on) {
		verdict->killing = nodes_losing_lease(scene, verdict->failure.nodes);
		lose_quorum(scene, verdict);
		return;
	}
	find_vms_hit(scene, verdict);
	for (size_t i = 0; i < verdict->n; i++)
		if (!(plan_bit(verdict->fates[i].from) & verdict->failure.nodes))
			lose_vm(&verdict->losses[i], LOSS_QUORUM, MSG_SURVIVES_MOVE_SPLIT);
	judge_restarts(scene, verdict);
	for (uint64_t left = verdict->failure.nodes; left; left &= left - 1)
		judge_proofs(scene, verdict, plan_lowest(left));
}

static size_t count_vms(const struct survives_scene *scene, uint32_t node)
{
	const struct assignment *assignment = scene->projected.assignment;
	size_t n = 0;

	for (size_t v = 0; v < assignment->of->vms_n; v++)
		n += assignment->on[v] == plan_bit(node) &&
		     projected_counts(state_at(scene->source.state, WIRE__TABLE__TABLE_VM, v));
	return n;
}

/* The node that keeps a quorum by itself when all are apart; 0: none does. */
static uint32_t winner_of_split(const struct survives_scene *scene)
{
	const Wire__Cluster *cluster = state_cluster(scene->source.state);
	uint32_t first = cluster->voters[0], last = cluster->voters[cluster->n_voters - 1];

	if (cluster->n_voters > 2)
		return 0;
	if (cluster->n_voters == 1)
		return plan_lowest(derived_voters(&scene->source));
	if (!(scene->nodes & plan_bit(first)) || !(scene->nodes & plan_bit(last)))
		return scene->nodes & plan_bit(first) ? first : last;
	if (scene->drained ? isolation_yields_with(first, count_vms(scene, first), last,
						   count_vms(scene, last))
			   : isolation_yields(scene->source.state, first, last))
		return last;
	return first;
}

static bool goes_on_alone(const struct survives_scene *scene, uint32_t node)
{
	const struct failure others = { FAILURE_LINK, scene->nodes & ~plan_bit(node) };
	char why[JUDGE_WHY_SIZE];

	return protect_goes_on(&scene->source, &others, why, sizeof(why));
}

static bool loses_to_wire(const struct survives_verdict *verdict)
{
	for (size_t i = 0; i < verdict->n; i++)
		if (verdict->losses[i].cause == LOSS_WIRE)
			return true;
	return false;
}

/* No node hears another. */
static void judge_split(struct survives_scene *scene, struct survives_verdict *verdict)
{
	uint32_t winner = winner_of_split(scene);
	uint64_t others = derived_voters(&scene->source) & scene->nodes & ~plan_bit(winner);
	struct failure *failure = &verdict->failure;

	/* If the voter with the first try cannot fence the other one, that one gets its turn. */
	if (winner && !goes_on_alone(scene, winner))
		winner = others ? plan_lowest(others) : 0;
	failure->nodes = scene->nodes & ~plan_bit(winner);
	if (winner && goes_on_alone(scene, winner)) {
		judge_death(scene, verdict);
		record_linef(verdict->note, JUDGE_WHY_SIZE, MSG_SURVIVES_SPLIT,
			     node_name(scene->source.state, winner));
		return;
	}
	failure->nodes = 0;
	verdict->killing = nodes_with_lease(scene);
	verdict->goes_on = false;
	record_linef(verdict->note, JUDGE_WHY_SIZE, "%s",
		     verdict->killing ? MSG_SURVIVES_ONE_LINK_LEASE : MSG_SURVIVES_ONE_LINK);
	lose_quorum(scene, verdict);
	if (loses_to_wire(verdict))
		record_linef(verdict->note, JUDGE_WHY_SIZE, MSG_SURVIVES_ONE_LINK_LEASE);
}

static void judge_link(struct survives_scene *scene, struct survives_verdict *verdict)
{
	const struct state *state = scene->source.state;
	const Wire__RingTiming *timing = failure_ring_timing(state);
	_cleanup_(buf_free) struct buf names = { 0 };
	unsigned link = verdict->failure.link;
	uint64_t cut = 0;

	verdict->is_unknown = !timing;
	if (!timing) {
		record_linef(verdict->note, JUDGE_WHY_SIZE, MSG_SURVIVES_LINKS_UNKNOWN);
		return;
	}
	for (uint64_t left = scene->nodes; left; left &= left - 1)
		if (!wires_has_other_link(state_node(state, plan_lowest(left)), timing->links,
					  link))
			cut |= left & -left;
	if (!cut) {
		find_vms_hit(scene, verdict);
		return;
	}
	if (__builtin_popcountll(scene->nodes & ~cut) > 1) {
		verdict->failure.nodes = cut;
		judge_death(scene, verdict);
	} else {
		judge_split(scene, verdict);
	}
	nodes_say(state, cut, &names);
	if (timing->links & ~(1U << link))
		record_linef(verdict->note, JUDGE_WHY_SIZE, MSG_SURVIVES_ONE_WIRE, buf_str(&names));
}

static void judge_fence_device(const struct survives_scene *scene, struct survives_verdict *verdict)
{
	const struct state *state = scene->source.state;
	_cleanup_(buf_free) struct buf names = { 0 };

	for (uint64_t left = verdict->failure.nodes; left; left &= left - 1)
		if (!failure_device(state, &verdict->failure, plan_lowest(left)))
			buf_printf(&names, "%s%s", names.len ? ", " : "",
				   node_name(state, plan_lowest(left)));
	if (names.len)
		record_linef(verdict->note, JUDGE_WHY_SIZE, MSG_SURVIVES_NEEDS_DEVICE,
			     buf_str(&names));
}

static bool can_migrate(const struct survives_scene *scene, const struct fate *fate)
{
	const struct view_source *source = &scene->source;
	uint64_t nodes = scene->projected.taking & scene->projected.assignment->nodes &
			 ~plan_bit(fate->from);
	_cleanup_(buf_free) struct buf obstacle = { 0 };
	char room[JUDGE_WHY_SIZE];

	if (!vm_may_escape(fate->vm) || live_obstacle(source, fate->vm, &obstacle))
		return false;
	for (; nodes; nodes &= nodes - 1)
		if (!place_blocked(source->state, source->standing.ready, fate->vm,
				   state_node(source->state, plan_lowest(nodes)), room,
				   sizeof(room)))
			return true;
	return false;
}

/* A VM that does not need the volume, and could not leave before the power-off; NULL: none. */
static const Wire__Vm *stuck_bystander(struct survives_scene *scene, const struct failure *path)
{
	const struct failure whole = { FAILURE_NODE, path->nodes };
	_cleanup_(freep) struct fate *fates = NULL;
	size_t n = outlook_find_hit(scene->source.state, &scene->projected, &whole, &fates);
	_cleanup_(freep) bool *stays = mem_new_array(bool, n);

	for (size_t i = 0; i < n; i++) {
		stays[i] = failure_hits(path, fates[i].vm);
		fates[i].migrates = true;
	}
	outlook_place(scene->source.state, &scene->projected, &whole, fates, n, stays, NULL);
	for (size_t i = 0; i < n; i++)
		if (!stays[i] && (!fates[i].to || !can_migrate(scene, &fates[i])))
			return fates[i].vm;
	return NULL;
}

static void judge_stranding(struct survives_scene *scene, struct survives_verdict *verdict)
{
	const struct view_source *source = &scene->source;
	const struct failure *failure = &verdict->failure;
	const Wire__Node *node = state_node(source->state, plan_lowest(failure->nodes));
	struct fence_budget budget = fence_budget(source->state, source->standing.clock_ms);
	const Wire__Vm *stuck = stuck_bystander(scene, failure);
	_cleanup_(buf_free) struct buf why = { 0 }, text = { 0 };
	char cause[JUDGE_WHY_SIZE];

	verdict->bystander = stuck;
	if (stuck)
		buf_printf(&why, MSG_SURVIVES_BYSTANDER, stuck->name);
	else if (!protect_goes_on(source, failure, cause, sizeof(cause)))
		buf_append_str(&why, cause);
	else if (!fence_budget_left(&budget))
		buf_append_str(&why, MSG_STRANDED_HELD);
	else if (stranded_may_fence(source->state, source->standing.ring, failure->volume, node,
				    &why))
		return;
	buf_printf(&text, MSG_SURVIVES_NOT_FENCED, node->name, buf_str(&why));
	lose_all(verdict, LOSS_PROOF, buf_str(&text));
}

static void judge_path(struct survives_scene *scene, struct survives_verdict *verdict)
{
	const Wire__Volume *volume = verdict->failure.volume;

	find_vms_hit(scene, verdict);
	judge_restarts(scene, verdict);
	if (!volume->wwid[0] && !volume->fence_on_loss)
		lose_all(verdict, LOSS_WAITS, MSG_SURVIVES_HANGS);
	else if (disarm_left_ms(scene->source.state, scene->source.standing.clock_ms))
		lose_all(verdict, LOSS_PROOF, MSG_PROTECT_DISARMED);
	else if (!volume->wwid[0] && verdict->n)
		judge_stranding(scene, verdict);
}

static void judge_uplink(struct survives_scene *scene, struct survives_verdict *verdict)
{
	find_vms_hit(scene, verdict);
	for (size_t i = 0; i < verdict->n; i++) {
		const Wire__Vm *vm = verdict->fates[i].vm;

		if (vm->no_protect_network || vm->no_ha || !vm_may_escape(vm))
			lose_vm(&verdict->losses[i], LOSS_CHOSEN, MSG_SURVIVES_STAYS);
		else if (!can_migrate(scene, &verdict->fates[i]))
			lose_vm(&verdict->losses[i], LOSS_OWN, MSG_SURVIVES_STAYS);
	}
}

void survives_judge(struct survives_scene *scene, const struct failure *failure,
		    struct survives_verdict *ret)
{
	*ret = (struct survives_verdict){ .failure = *failure, .goes_on = true };
	switch (failure->kind) {
	case FAILURE_LINK:
		judge_link(scene, ret);
		break;
	case FAILURE_FENCE:
		judge_fence_device(scene, ret);
		break;
	case FAILURE_PATH:
		judge_path(scene, ret);
		break;
	case FAILURE_VOLUME:
		find_vms_hit(scene, ret);
		lose_all(ret, LOSS_VOLUME, MSG_SURVIVES_VOLUME_GONE);
		break;
	case FAILURE_UPLINK:
		judge_uplink(scene, ret);
		break;
	default:
		judge_death(scene, ret);
	}
	buf_reset(&scene->projected.would_yield);
	if (ret->n)
		place_survivors(scene, ret);
	ret->yielders = scene->projected.would_yield;
	scene->projected.would_yield = (struct buf){ 0 };
	for (size_t i = 0; i < ret->n; i++)
		if (ret->losses[i].cause && may_get_away(scene->source.state, ret, &ret->fates[i]))
			ret->losses[i].is_uncertain = true;
	outlook_let_go(&scene->projected, &ret->held);
}

bool survives_is_late(const struct survives_verdict *verdict, size_t i)
{
	return verdict->failure.kind <= FAILURE_DOMAIN && !verdict->losses[i].cause &&
	       outage_view_is_late(verdict->fates[i].vm, &verdict->fates[i].outage);
}

void survives_verdict_free(struct survives_verdict *verdict)
{
	for (size_t i = 0; i < verdict->n; i++)
		free(verdict->losses[i].why);
	free(verdict->losses);
	free(verdict->fates);
	buf_free(&verdict->yielders);
}
