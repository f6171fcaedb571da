/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/carry/carry.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/host_resources.h"
#include "domain/hardware.h"
#include "messages/carry.h"

#define STEP(x) WIRE__CARRY__STEP__##x
#define WORK(x) WIRE__DOM_CARRY__WORK__##x

bool carry_is_over(const Wire__Carry *carry)
{
	return carry->step == STEP(MOVED) || carry->step == STEP(STAYED);
}

Wire__Carry *carry_under_way(const Wire__Vm *vm)
{
	Wire__Carry *last = vm->n_carries ? vm->carries[vm->n_carries - 1] : NULL;

	return last && !carry_is_over(last) ? last : NULL;
}

uint32_t carry_good_node(const Wire__Carry *carry)
{
	return carry->step == STEP(MOVED) ? carry->to : carry->from;
}

uint32_t carry_stale_node(const Wire__Carry *carry)
{
	return carry->step == STEP(MOVED) ? carry->from : carry->to;
}

uint32_t carry_next(const Wire__Carry *carry, Wire__DomCarry__Work *ret_work)
{
	if (carry_is_over(carry)) {
		*ret_work = carry->confirmed ? WORK(DROP) : WORK(CONFIRM);
		return carry->confirmed ? carry_stale_node(carry) : carry_good_node(carry);
	}
	*ret_work = carry->step == STEP(MEASURE) ? WORK(MEASURE) : WORK(MAKE);
	if (carry->step == STEP(COPY) || carry->text[0])
		return 0;
	return carry->step == STEP(MEASURE) ? carry->from : carry->to;
}

const Wire__Carry *carry_waiting_for(const Wire__Vm *vm, uint32_t node)
{
	Wire__DomCarry__Work work;

	for (size_t i = 0; i < vm->n_carries; i++) {
		const Wire__Carry *carry = vm->carries[i];

		if (carry_next(carry, &work) == node)
			return carry;
		/* A later carry would find the stale copy in its way. */
		if (carry_is_over(carry) && carry_stale_node(carry) == node)
			return NULL;
	}
	return NULL;
}

Wire__Carry *carry_left_on(const Wire__Vm *vm, uint32_t node)
{
	for (size_t i = 0; i < vm->n_carries; i++)
		if (carry_is_over(vm->carries[i]) && carry_stale_node(vm->carries[i]) == node)
			return vm->carries[i];
	return NULL;
}

static bool is_carried_by(const Wire__Carry *carry, const Wire__Essence *essence)
{
	for (size_t i = 0; essence && i < carry->n_disks; i++)
		if (host_resource_is_written(essence, carry->disks[i]->file))
			return true;
	return false;
}

uint64_t carry_stale_nodes(const Wire__Vm *vm, const Wire__Essence *essence)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < vm->n_carries; i++) {
		const Wire__Carry *carry = vm->carries[i];

		if (carry_is_over(carry) && is_carried_by(carry, essence))
			nodes |= vm->ran_on ? ~vm_phase_bit(vm->ran_on)
					    : vm_phase_bit(carry_stale_node(carry));
	}
	return nodes;
}

/* Only the source knows whether it is: a directory that is no volume may be shared all the same. */
static bool may_be_local(const struct state *state, const Wire__Disk *disk)
{
	return domain_disk_is_written(disk) && domain_disk_has_path(disk) &&
	       strcmp(disk->kind, "block") != 0 && !host_resource_is_on_volume(state, disk->source);
}

/* The first local file of the running VM that the node lacks; NULL: there is none. */
static const Wire__Disk *carry_lacked_disk(const struct state *state, const Wire__Vm *vm,
					   const Wire__Node *node, bool only_built_on)
{
	const Wire__Essence *essence = vm_in_force(vm);

	if (vm->phase != WIRE__VM__PHASE__RUN || !essence || !node->facts || node->id == vm->owner)
		return NULL;
	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];

		if (strcmp(disk->kind, "file") == 0 && (disk->n_chain || !only_built_on) &&
		    may_be_local(state, disk) &&
		    host_resource_is_in(node->facts->lacks, node->facts->n_lacks, disk->source))
			return disk;
	}
	return NULL;
}

bool carry_would_help(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	return carry_lacked_disk(state, vm, node, false);
}

bool carry_say_built_on(const struct state *state, const Wire__Vm *vm, uint32_t node,
			struct buf *out)
{
	/* The backing files of snapshots go with those, which the refusal of a carry advises. */
	if (vm->n_snapshots)
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__Disk *disk = !other->witness && (!node || other->id == node)
						 ? carry_lacked_disk(state, vm, other, true)
						 : NULL;

		if (disk) {
			buf_printf(out, MSG_CARRY_BUILT_ON, disk->target, vm->name, vm->name,
				   disk->target);
			return true;
		}
	}
	return false;
}

const Wire__Vm *carry_view_make(const struct state *state, const Wire__Vm *vm,
				struct carry_view *ret)
{
	const Wire__Essence *runs = vm->live ? vm->live : vm->essence;

	*ret = (struct carry_view){ .vm = *vm };
	if (!runs)
		return &ret->vm;
	ret->essence = *runs;
	ret->essence.disks = mem_new_array(Wire__Disk *, runs->n_disks);
	ret->essence.n_disks = 0;
	for (size_t i = 0; i < runs->n_disks; i++)
		if (!may_be_local(state, runs->disks[i]))
			ret->essence.disks[ret->essence.n_disks++] = runs->disks[i];
	ret->vm.live = &ret->essence;
	return &ret->vm;
}

void carry_view_free(struct carry_view *view)
{
	free(view->essence.disks);
}
