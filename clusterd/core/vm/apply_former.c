/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last definition that ran stays in the record until a newer one has started. Only an
 * administrator returns to it: the cluster cannot tell a slip from a deliberate edit.
 */
#include <string.h>

#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/host_resources.h"
#include "wire/limits.h"
#include "wire/message.h"

void apply_former_keep(struct apply *apply, Wire__Vm *vm, const char *xml)
{
	/* A first start may be under way, or an edit may be pending since before this feature. */
	bool has_run = (vm->booted_ms || host_resource_has_run(vm) ||
			vm->phase == WIRE__VM__PHASE__STARTING) && !vm->pending_restart;

	if (strcmp(vm->former_xml, xml) == 0)
		apply_former_drop(vm);
	else if (apply_has(apply, FEATURE_TRIALS) && !vm->former_xml[0] && has_run &&
		 strcmp(vm->xml, xml) != 0)
		wire_set(&vm->former_xml, vm->xml);
}

void apply_former_drop(Wire__Vm *vm)
{
	wire_set(&vm->former_xml, "");
}

void apply_former_settle(const struct apply *apply, Wire__Vm *vm)
{
	/* A change of a running guest needs room for one more definition, and so does a new VM. */
	if (vm->former_xml[0] &&
	    (protobuf_c_message_get_packed_size(&vm->base) > WIRE_RECORD_MAX * 3 / 5 ||
	     state_bytes(apply->state, WIRE__TABLE__TABLE_VM) > STATE_VMS_BYTES * 9 / 10))
		apply_former_drop(vm);
}
