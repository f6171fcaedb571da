/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/phase.h"

#include <assert.h>
#include <stddef.h>

#define TO(p) SM_BIT(VM_PHASE_##p)

const struct sm_state vm_phases[VM_PHASES] = {
	[VM_PHASE_OFF] = { "off", TO(STARTING) | TO(RUN) | TO(FAILED), false },
	[VM_PHASE_STARTING] = { "starting", TO(RUN) | TO(OFF) | TO(FAILED), false },
	[VM_PHASE_RUN] = { "run", TO(STOPPING) | TO(COPYING) | TO(SAVING) | TO(OFF), false },
	[VM_PHASE_STOPPING] = { "stopping", TO(OFF) | TO(RUN) | TO(SAVING), false },
	[VM_PHASE_COPYING] = { "copying", TO(GO) | TO(RESUMING) | TO(ABORTING) | TO(RUN) | TO(OFF),
			       false },
	[VM_PHASE_GO] = { "go", TO(RESUMING) | TO(ABORTING) | TO(RUN) | TO(OFF), false },
	[VM_PHASE_RESUMING] = { "resuming", TO(RUN) | TO(OFF), false },
	[VM_PHASE_ABORTING] = { "aborting", TO(RUN) | TO(OFF), false },
	[VM_PHASE_SAVING] = { "saving", TO(SAVED) | TO(RUN) | TO(OFF), false },
	[VM_PHASE_SAVED] = { "saved", TO(RESTORING) | TO(OFF) | TO(FAILED), false },
	[VM_PHASE_RESTORING] = { "restoring", TO(CONSUMED) | TO(SAVED), false },
	[VM_PHASE_CONSUMED] = { "consumed", TO(RUN) | TO(OFF), false },
	[VM_PHASE_FAILED] = { "failed", TO(OFF) | TO(SAVED) | TO(STARTING), false },
};

_Static_assert(sizeof(vm_phases) / sizeof(vm_phases[0]) == VM_PHASES, "a row a phase");

static bool phase_node_holds(const struct vm_phase_state *op, uint32_t node)
{
	return (op->maybe & vm_phase_bit(node)) != 0;
}

/* A post-copy has lost its destination, and only the source knows whether the guest had left. */
static bool awaits_source(const struct vm_phase_state *op)
{
	return op->postcopy && op->phase == VM_PHASE_COPYING && op->owner &&
	       !phase_node_holds(op, op->to);
}

/* Owner, and the other end of a move, as each phase demands them. */
const char *vm_phase_broken(const struct vm_phase_state *op)
{
	switch (op->phase) {
	case VM_PHASE_OFF:
	case VM_PHASE_FAILED:
	case VM_PHASE_SAVED:
		return op->owner ? "nobody owns a VM that is not held" : NULL;
	case VM_PHASE_STARTING:
	case VM_PHASE_RUN:
	case VM_PHASE_STOPPING:
		return !phase_node_holds(op, op->owner)
			       ? "the owner is one of those who may hold it"
			       : NULL;
	case VM_PHASE_COPYING:
	case VM_PHASE_ABORTING:
		if (op->from == op->to || (!phase_node_holds(op, op->to) && !awaits_source(op)))
			return "the destination may hold it";
		if (op->owner == 0)
			return phase_node_holds(op, op->from)
				       ? "the source owns it while it is there"
				       : NULL;
		return op->owner != op->from || !phase_node_holds(op, op->from)
			       ? "the source owns it"
			       : NULL;
	case VM_PHASE_GO:
		if (op->owner != op->to || !phase_node_holds(op, op->to))
			return "the destination owns it";
		return !phase_node_holds(op, op->from) ? "the source has yet to die" : NULL;
	case VM_PHASE_RESUMING:
		if (op->owner != op->to || !phase_node_holds(op, op->to))
			return "the destination owns it";
		return phase_node_holds(op, op->from) ? "the source is gone" : NULL;
	case VM_PHASE_SAVING:
		if (op->from == op->to)
			return "it is moved to another node";
		return op->owner != op->from || !phase_node_holds(op, op->from)
			       ? "the source owns it"
			       : NULL;
	case VM_PHASE_RESTORING:
	case VM_PHASE_CONSUMED:
		return op->owner != op->to || !phase_node_holds(op, op->to)
			       ? "the destination owns it"
			       : NULL;
	case VM_PHASES:
		break;
	}
	return "a known phase";
}

const char *vm_phase_try(struct vm_phase_state *op, enum vm_phase next)
{
	struct vm_phase_state moved = *op;
	const char *broken;

	if (!sm_may_move(vm_phases, VM_PHASES, op->phase, next))
		return "no such change of phase";
	moved.phase = next;
	broken = vm_phase_broken(&moved);
	if (!broken)
		*op = moved;
	return broken;
}

void vm_phase_move(struct vm_phase_state *op, enum vm_phase next)
{
	const char *why = vm_phase_try(op, next);

	assert(why == NULL);
	(void)why;
}

static enum vm_phase_gone phase_stop(struct vm_phase_state *op)
{
	op->owner = 0;
	vm_phase_move(op, VM_PHASE_OFF);
	return VM_PHASE_GONE_STOPPED;
}

static enum vm_phase_gone back_to_source(struct vm_phase_state *op)
{
	if (op->postcopy || !phase_node_holds(op, op->from))
		return phase_stop(op);
	op->owner = op->from;
	vm_phase_move(op, VM_PHASE_RUN);
	return VM_PHASE_GONE_BACK;
}

/* The guest may have run on after it was copied: its disks may be newer than the copy. */
static enum vm_phase_gone phase_give_up(struct vm_phase_state *op)
{
	op->owner = 0;
	if (op->phase != VM_PHASE_ABORTING)
		vm_phase_move(op, VM_PHASE_ABORTING);
	return VM_PHASE_GONE_GIVE_UP;
}

static enum vm_phase_gone handed_over_by_source(struct vm_phase_state *op)
{
	if (op->phase == VM_PHASE_GO) {
		vm_phase_move(op, VM_PHASE_RESUMING);
		return VM_PHASE_GONE_GO_ON;
	}
	op->owner = 0;
	return VM_PHASE_GONE_WAIT;
}

static enum vm_phase_gone source_gone(struct vm_phase_state *op, bool handed_over)
{
	if (awaits_source(op))
		return phase_stop(op);
	switch (op->phase) {
	case VM_PHASE_COPYING:
	case VM_PHASE_GO:
		return handed_over ? handed_over_by_source(op) : phase_give_up(op);
	case VM_PHASE_ABORTING:
		return phase_give_up(op);
	case VM_PHASE_SAVING:
		return phase_stop(op);
	default:
		return VM_PHASE_GONE_NOTHING;
	}
}

static enum vm_phase_gone destination_gone(struct vm_phase_state *op)
{
	if (awaits_source(op))
		return VM_PHASE_GONE_WAIT;
	switch (op->phase) {
	case VM_PHASE_COPYING:
	case VM_PHASE_ABORTING:
	case VM_PHASE_GO:
		return back_to_source(op);
	case VM_PHASE_RESUMING:
	case VM_PHASE_CONSUMED:
		return phase_stop(op);
	case VM_PHASE_RESTORING:
		/* vCPUs never ran there: the memory in the image is still the newest. */
		op->owner = 0;
		vm_phase_move(op, VM_PHASE_SAVED);
		return VM_PHASE_GONE_IMAGE;
	default:
		return VM_PHASE_GONE_NOTHING;
	}
}

enum vm_phase_gone vm_phase_node_gone(struct vm_phase_state *op, uint32_t node, bool handed_over)
{
	if (!phase_node_holds(op, node))
		return VM_PHASE_GONE_NOTHING;
	op->maybe &= ~vm_phase_bit(node);
	switch (op->phase) {
	case VM_PHASE_STARTING:
	case VM_PHASE_RUN:
	case VM_PHASE_STOPPING:
		return op->owner == node ? phase_stop(op) : VM_PHASE_GONE_NOTHING;
	case VM_PHASE_OFF:
	case VM_PHASE_SAVED:
	case VM_PHASE_FAILED:
		return VM_PHASE_GONE_NOTHING;
	default:
		if (node == op->to)
			return destination_gone(op);
		if (node == op->from)
			return source_gone(op, handed_over || op->postcopy);
		return VM_PHASE_GONE_NOTHING;
	}
}

bool vm_phase_node_found(struct vm_phase_state *op, uint32_t node)
{
	bool gone =
		op->phase == VM_PHASE_RESUMING ||
		((op->phase == VM_PHASE_COPYING || op->phase == VM_PHASE_ABORTING) && !op->owner);
	bool back = (gone && node == op->from) || (awaits_source(op) && node == op->to);

	op->maybe |= vm_phase_bit(node);
	if (!back)
		return false;
	op->owner = 0;
	vm_phase_move(op, VM_PHASE_OFF);
	return true;
}

uint32_t vm_phase_runner(const struct vm_phase_state *op)
{
	/* At GO the source is frozen and the destination waits: neither runs. */
	switch (op->phase) {
	case VM_PHASE_GO:
	case VM_PHASE_SAVED:
	case VM_PHASE_RESTORING:
	case VM_PHASE_OFF:
	case VM_PHASE_FAILED:
		return 0;
	default:
		return op->owner;
	}
}

bool vm_phase_moving(enum vm_phase phase)
{
	return phase >= VM_PHASE_COPYING && phase <= VM_PHASE_CONSUMED;
}
