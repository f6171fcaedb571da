/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The smallest command that would let the cluster survive a failure (verdict.h). */
#include "clusterd/control/survives/verdict.h"

#include "clusterd/control/protection.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"

/* vm: the one that lacks a proof; NULL: the other of two voters does. */
static void remedy_proof(const struct view_source *source, const struct failure *failure,
			 uint32_t id, const Wire__Vm *vm, struct buf *command)
{
	const struct state *state = source->state;
	struct fence_budget budget = fence_budget(state, source->standing.clock_ms);
	const Wire__Volume *witness = witness_candidate(state);
	const Wire__Fence *device = node_device(state, id);
	const char *node = node_name(state, id);
	bool is_dark = failure->kind == FAILURE_POWER || failure->kind == FAILURE_DOMAIN;

	if (disarm_left_ms(state, source->standing.clock_ms))
		buf_append_str(command, "clusterctl arm");
	else if (!is_dark && device && !node_answering_device(state, id))
		buf_printf(command, "clusterctl fence test %s %s", device->name, node);
	else if (failure_device(state, failure, id) && !fence_budget_left(&budget))
		buf_printf(command, "clusterctl settings set fence.budget %u",
			   (unsigned)budget.used + 1);
	else if (failure_device(state, failure, id))
		return;
	else if (witness && (!vm || volume_could_cut_off(state, vm)))
		buf_printf(command, "clusterctl volume set %s witness=yes", witness->name);
	else if (is_dark && state_cluster(state)->n_voters >= 3 &&
		 !state_setting_number(state, SET_FENCE_SELF))
		buf_append_str(command, "clusterctl settings set fence.self yes");
	else if (is_dark && state_cluster(state)->n_voters >= 3)
		buf_printf(command, "clusterctl node show %s", node);
	else if (failure->kind == FAILURE_DOMAIN)
		buf_append_str(command, "clusterctl node add NAME --address ADDRESS --witness");
	else if (is_dark)
		buf_printf(command, "clusterctl fence add PDU AGENT --node %s=PLUG", node);
	else
		buf_printf(command, "clusterctl fence add bmc-%s AGENT --node %s", node, node);
}

/* Two nodes get their second vote with a proof for each; any others need one more voter. */
static void remedy_quorum(const struct survives_scene *scene, const struct failure *failure,
			  struct buf *command)
{
	const struct state *state = scene->source.state;
	uint64_t electors = witness_electors(state), dying = electors & failure->nodes;
	uint64_t missing = electors & ~scene->source.standing.ring;

	if (missing) {
		buf_printf(command, "clusterctl node show %s",
			   node_name(state, plan_lowest(missing)));
		return;
	}
	if (__builtin_popcountll(electors) == 2 && __builtin_popcountll(dying) == 1 &&
	    !(electors & ~scene->nodes)) {
		remedy_proof(&scene->source, failure, plan_lowest(dying), NULL, command);
		if (!command->len)
			remedy_proof(&scene->source, failure, plan_lowest(electors & ~dying), NULL,
				     command);
	} else if (failure->kind == FAILURE_DOMAIN &&
		   2 * __builtin_popcountll(dying) > __builtin_popcountll(electors)) {
		buf_printf(command, "clusterctl node set %s failure_domain=ELSEWHERE",
			   node_name(state, plan_lowest(dying)));
	} else if (!(electors & ~scene->nodes) && failure->kind == FAILURE_DOMAIN) {
		buf_append_str(command, "clusterctl node add NAME --address ADDRESS --witness");
	} else if (__builtin_popcountll(electors) >= 5 && state_cluster(state)->n_voters < 5) {
		buf_append_str(command, "clusterctl settings set cluster.voters 5");
	}
}

static void remedy_room(const struct survives_scene *scene, const struct fate *fate,
			struct buf *command)
{
	const struct state *state = scene->source.state;

	for (uint64_t left = scene->projected.assignment->nodes; left; left &= left - 1) {
		const Wire__Node *node = state_node(state, plan_lowest(left));

		if (node->drained && !node->leaving[0] && node->state == WIRE__NODE__STATE__UP) {
			buf_printf(command, "clusterctl node resume %s", node->name);
			return;
		}
	}
	buf_printf(command, "clusterctl vm set %s memory=SIZE", fate->vm->name);
}

static bool has_other_owner(const struct survives_scene *scene, const struct failure *failure,
			    const Wire__Vm *vm)
{
	uint64_t left = scene->projected.assignment->nodes & scene->nodes & ~failure->nodes;

	while (left && !vm_allows_node(vm, plan_lowest(left)))
		left &= left - 1;
	return left || !vm->n_possible_owners;
}

static void remedy_vm(const struct survives_scene *scene, const struct failure *failure,
		      const struct fate *fate, enum loss_cause cause, struct buf *command)
{
	const Wire__Vm *vm = fate->vm;
	char why[JUDGE_WHY_SIZE];

	if (cause == LOSS_PROOF)
		remedy_proof(&scene->source, failure, fate->from, vm, command);
	else if (cause == LOSS_WAITS && protect_goes_on(&scene->source, failure, why, sizeof(why)))
		buf_printf(command, "clusterctl volume set %s on_loss=fence",
			   failure->volume->name);
	else if (cause == LOSS_ROOM)
		remedy_room(scene, fate, command);
	else if (cause == LOSS_OWN && !has_other_owner(scene, failure, vm))
		buf_printf(command, "clusterctl vm set %s owners=all", vm->name);
	else if (cause == LOSS_OWN)
		buf_printf(command, "clusterctl why vm %s", vm->name);
	else if (cause == LOSS_VOLUME && !*backup_schedule(vm))
		buf_printf(command, "clusterctl vm set %s backup=02:00", vm->name);
}

void survives_remedy(const struct survives_scene *scene, const struct survives_verdict *verdict,
		     struct buf *command)
{
	const struct failure *failure = &verdict->failure;

	if (verdict->bystander)
		buf_printf(command, "clusterctl vm migrate %s --quick", verdict->bystander->name);
	else if (failure->kind == FAILURE_LINK && verdict->note[0] && !verdict->is_unknown)
		buf_append_str(command, "clusterctl node set NODE link=ADDRESS,ADDRESS");
	else if (!verdict->goes_on)
		remedy_quorum(scene, failure, command);
	for (size_t i = 0; i < verdict->n && !command->len; i++)
		remedy_vm(scene, failure, &verdict->fates[i], verdict->losses[i].cause, command);
	for (size_t i = 0; i < verdict->n && !command->len; i++)
		if (survives_is_late(verdict, i))
			buf_printf(command, "clusterctl vm show %s", verdict->fates[i].vm->name);
}
