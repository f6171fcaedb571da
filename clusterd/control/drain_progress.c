/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/drain_progress.h"

#include <stdio.h>

#include "base/text.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "messages/vm.h"
#include "placement/move_time.h"

uint64_t drain_memory(const struct view_source *source, const Wire__Vm *vm)
{
	return loads_touched_mib(derived_vm_load(source, vm), vm);
}

/* Until a VM that is there is elsewhere; 0: not known, as for all that does not go live. */
static uint64_t needs_ms(const struct view_source *source, const Wire__Vm *vm, uint32_t to)
{
	uint64_t speed = network_forecast(source->state, vm->owner, to);
	uint64_t ms = move_time_of(drain_memory(source, vm), speed), spent_ms;

	if (vm->phase != WIRE__VM__PHASE__COPYING || !ms)
		return ms;
	spent_ms = source->wall_ms > vm->since_ms ? source->wall_ms - vm->since_ms : 0;
	return ms > spent_ms ? ms - spent_ms : 1;
}

static void drain_estimate_add_vm(const struct view_source *source, const Wire__Node *node,
				  const Wire__Vm *vm, struct move_time *pace)
{
	bool queued = vm->queued && vm->queued->how == WIRE__VM_MOVE__HOW__LIVE;
	uint32_t from = (uint32_t)node->id, to = 0;

	if (queued)
		to = vm->queued->to;
	else if (vm->phase == WIRE__VM__PHASE__COPYING && vm->from == from)
		to = vm->to;
	move_time_add(pace, from, to, to ? needs_ms(source, vm, to) : 0,
		      queue_at_once(source->state, from, to ? to : from));
}

bool drain_progress(const struct view_source *source, const Wire__Node *node,
		    struct drain_progress *ret)
{
	struct move_time pace = { 0 };

	if (!node->drain)
		return false;
	*ret = (struct drain_progress){ .vms = node->drain->vms };
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(source->state, WIRE__TABLE__TABLE_VM, i);

		if (!drain_waits_for(node, vm))
			continue;
		ret->left++;
		drain_estimate_add_vm(source, node, vm, &pace);
	}
	/* A VM may have arrived since, by a migration that had begun before. */
	if (ret->vms < ret->left)
		ret->vms = ret->left;
	ret->ms = move_time_all(&pace);
	ret->partly = pace.partly;
	return true;
}

void drain_say(const struct drain_progress *progress, char *ret_text, size_t size)
{
	char time[TEXT_QUANTITY_SIZE];
	char rest[100] = "";

	if (progress->ms)
		snprintf(rest, sizeof(rest),
			 progress->partly ? MSG_VM_DRAIN_TAKES_MORE : MSG_VM_DRAIN_TAKES,
			 text_format_ms(time, progress->ms));
	snprintf(ret_text, size, progress->left == 1 ? MSG_VM_DRAIN_LEFT_ONE : MSG_VM_DRAIN_LEFT,
		 progress->left, progress->vms, rest);
}
