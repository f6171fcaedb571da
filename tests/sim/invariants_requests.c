/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of the requests that nodes make, and of the results that they report. */
#include "tests/sim/invariants_private.h"

#include <inttypes.h>

#include "clusterd/core/core_private.h"
#include "clusterd/core/log/view_change.h"
#include "clusterd/core/state/record.h"

static void check_fence(struct invariants *invariants, const struct machine *machine,
			const struct ask *ask)
{
	const Wire__FenceCall *call = ask->request->fence;
	const Wire__Node *target = state_node_named(invariants->state, call->node_name);

	if (call->action == WIRE__FENCE_CALL__ACTION__OFF_VERIFIED &&
	    half_is_lost(core_state(machine->core), machine->read_ring) && target &&
	    !invariants_is_approved(core_state(machine->core), (uint32_t)target->id))
		world_fail(invariants->world, "n%u cuts power, and half of the nodes are not there",
			   machine->id);
	/* The check of a device only asks, and about a node whose death nobody has to prove. */
	if (call->action == WIRE__FENCE_CALL__ACTION__STATUS && target &&
	    core_in_ring(machine->core, (uint32_t)target->id))
		return;
	for (size_t i = 0; i < state_count(invariants->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op =
			state_at(invariants->state, WIRE__TABLE__TABLE_OPERATION, i);

		if ((op->kind == WIRE__OPERATION__KIND__FENCE ||
		     op->kind == WIRE__OPERATION__KIND__FENCE_TEST ||
		     op->kind == WIRE__OPERATION__KIND__SWITCH_TEST ||
		     op->kind == WIRE__OPERATION__KIND__POWER_ON) &&
		    op->to == machine->id && target && op->node == target->id)
			return;
	}
	world_fail(invariants->world, "n%u asks a power device, and no committed operation says so",
		   machine->id);
}

static void check_not_witness(struct invariants *invariants, uint32_t id, const char *vm)
{
	const Wire__Node *node = state_node(invariants->state, id);

	if (node && node->witness)
		world_fail(invariants->world, "n%u is a witness, and is to start %s", id, vm);
}

/* A removed node may look, and end its own Corosync. */
static bool may_ask_removed(const struct ask *ask)
{
	const Wire__AgentRequest *request = ask->request;

	return ask->agent != AGENT_FENCE &&
	       (request->body_case == WIRE__AGENT_REQUEST__BODY_WATCH ||
		(request->body_case == WIRE__AGENT_REQUEST__BODY_RING && request->ring->leave));
}

void invariants_asked(struct invariants *invariants, struct machine *machine, const struct ask *ask)
{
	const Wire__DomainRef *ref = ask->request->domain;
	const Wire__Vm *vm = ref ? state_vm(invariants->state, ref->vm) : NULL;
	const struct view_change *round = &machine->core->replica->round;

	if (machine->turned && machine->turned_epoch != round->epoch &&
	    ask->request->body_case != WIRE__AGENT_REQUEST__BODY_WATCH)
		world_fail(invariants->world, "n%u acts, and its state is not that of the others",
			   machine->id);
	if (ask->agent == AGENT_VOLUME && ask->request->volume->race) {
		if (round->open && ask->request->volume->race->number)
			world_fail(invariants->world, "n%u races in an open epoch", machine->id);
		return;
	}
	if (ask->agent == AGENT_FENCE && !round->open) {
		invariants_check_shot(invariants, machine, ask);
		return;
	}
	if (!round->open || round->phase != PHASE_READY)
		world_fail(invariants->world,
			   "n%u wants something done, and takes part in no epoch", machine->id);
	if (!state_node(core_state(machine->core), machine->id) && !may_ask_removed(ask))
		world_fail(invariants->world, "n%u wants something done, and is no node",
			   machine->id);
	if (ask->agent == AGENT_FENCE) {
		check_fence(invariants, machine, ask);
		return;
	}
	switch (ask->request->body_case) {
	case WIRE__AGENT_REQUEST__BODY_START:
	case WIRE__AGENT_REQUEST__BODY_RESTORE:
		check_not_witness(invariants, machine->id, ref->name);
		__attribute__((fallthrough));
	case WIRE__AGENT_REQUEST__BODY_RESUME:
	case WIRE__AGENT_REQUEST__BODY_MIGRATE:
	case WIRE__AGENT_REQUEST__BODY_SAVE:
		/* A node wrongly reported off does not know yet what others were given since. */
		if ((!vm || !vm_holds(vm, machine->id)) && !invariants->lies[machine->id].told)
			world_fail(invariants->world,
				   "n%u wants %s to run, save or move, and the log "
				   "does not know that it may",
				   machine->id, ref->name);
		break;
	default:
		break;
	}
}

/* By what the node has applied. */
static bool is_ordered(const struct machine *executor, uint32_t node, Wire__Operation__Kind kind)
{
	const struct state *state = core_state(executor->core);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == kind && op->node == node && op->to == executor->id &&
		    op->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
			return true;
	}
	return false;
}

/* A node in a power test has nothing that could be lost. */
static void check_empty(struct invariants *invariants, const struct machine *executor,
			uint32_t node)
{
	const struct machine *target = &invariants->world->machines[node];

	for (size_t i = 0; i < state_count(invariants->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(invariants->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->unmanaged && host_runs(target->host, vm->uuid))
			world_fail(invariants->world,
				   "n%u cuts the power of n%u by way of a test, and "
				   "%s runs there",
				   executor->id, node, vm->name);
	}
}

void invariants_cut(struct invariants *invariants, const struct machine *executor, uint32_t node)
{
	struct world *world = invariants->world;
	const struct machine *target = &world->machines[node];
	struct core_standing standing;

	world->counts.fences++;
	if (!executor->core || machine_frozen(executor))
		return;
	core_standing(executor->core, &standing);
	if (is_ordered(executor, node, WIRE__OPERATION__KIND__SWITCH_TEST)) {
		check_empty(invariants, executor, node);
		world->counts.tries++;
		return;
	}
	if (standing.open && !is_ordered(executor, node, WIRE__OPERATION__KIND__FENCE))
		world_fail(world,
			   "n%u cuts the power of n%u, and as it knows nobody wants that "
			   "any more",
			   executor->id, node);
	if (standing.ring & node_bit(node))
		world_fail(world, "n%u cuts the power of n%u, which it sees in the ring",
			   executor->id, node);
	/* The node cannot have learned of a recent change yet. */
	if (target->core && invariants->ready_us[node] &&
	    world->now_us > invariants->ready_us[node] + LONG_US && !machine_frozen(target) &&
	    standing.open)
		world_fail(world, "n%u cuts the power of n%u, which belongs to an epoch",
			   executor->id, node);
}

void invariants_acknowledged(struct invariants *invariants, const struct machine *machine,
			     uint64_t request, const Wire__Verdict *verdict)
{
	uint64_t index = (uint64_t)(uintptr_t)idmap_get(&invariants->requests, request);

	if (verdict->code != WIRE__VERDICT__CODE__OK)
		return;
	invariants->world->counts.acks++;
	if (!index || index > state_index(core_state(machine->core)))
		world_fail(invariants->world,
			   "n%u says that something is done, but it is not "
			   "committed",
			   machine->id);
	/* By a copy that is wrong it may have gone well, until that is outvoted. */
	else if (invariants->entries[index - 1].verdict != WIRE__VERDICT__CODE__OK &&
		 !machine->turned)
		world_fail(invariants->world,
			   "n%u says that something is done which entry %" PRIu64 " was refused",
			   machine->id, index);
}

bool invariants_is_known(const struct invariants *invariants, uint32_t node, uint64_t request)
{
	const struct core *core = invariants->world->machines[node].core;
	uint64_t index = (uint64_t)(uintptr_t)idmap_get(&invariants->requests, request);

	return core && index && index <= state_index(core_state(core));
}
