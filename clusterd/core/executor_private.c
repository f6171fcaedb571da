/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/executor_private.h"

#include <stdlib.h>

#include "base/mem.h"
#include "wire/message.h"

struct local_vm *executor_vm(struct executor *executor, uint64_t vm)
{
	struct local_vm *local = idmap_get(&executor->vms, vm);

	if (local)
		return local;
	local = mem_new(struct local_vm);
	local->vm = vm;
	idmap_put(&executor->vms, vm, local);
	return local;
}

void exec_free(void *value)
{
	struct local_vm *local = value;

	free(local->reason);
	free(local->text);
	wire_free(local->live);
	wire_free(local->needs);
	wire_free(local->ports);
	free(local->live_xml);
	free(local->agreed_xml);
	free(local->upkeep.clock_failure);
	wire_free(local->carry.measured);
	wire_free(local->way_on.emptied);
	free(local->destination.given_up);
	for (unsigned slot = 0; slot < SLOTS; slot++) {
		free(local->done[slot].text);
		free(local->done[slot].chain);
	}
	free(local);
}
