/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The question "rehearsal": whether this node may run a test guest, and where a VM's belongs. */
#include "clusterd/control/read_private.h"

#include "base/cleanup.h"
#include "clusterd/core/backup/test_boot.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "wire/json.h"
#include "wire/message.h"

static void add_plan(const struct view_source *source, const Wire__Vm *vm, json_t *json)
{
	const struct state *state = source->state;
	_cleanup_(wire_freep) Wire__CpuGiven *cpu =
		cpu_for_start(state, vm, state_node(state, source->node));
	struct test_boot_place place;

	test_boot_place(state, source->busy.loads, source->standing.ready, vm, &place);
	view_set_text(json, "node", derived_name(state, place.node));
	view_set_text(json, "failover_node", derived_name(state, place.failover_node));
	view_set_text(json, "why", place.why);
	view_set_text(json, "ready", vm->ready);
	json_object_set_new(json, "cpu", cpu ? wire_to_json(&cpu->base, false) : json_null());
}

int read_rehearsal(struct read_request *reading, const struct view_source *source,
		   json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const struct state *state = source->state;
	const Wire__Vm *vm = *reading->name ? state_vm_named(state, reading->name) : NULL;
	const Wire__Node *self = state_node(state, source->node);
	char room[JUDGE_WHY_SIZE];
	json_t *json;

	if (*reading->name && !vm)
		return refuse_vm(ret_refusal, reading->name);
	json = json_object();
	view_set_text(json, "self", self ? self->name : "");
	view_set_bool(json, "can_record", feature_level(state) >= FEATURE_TEST_BOOTS);
	view_set_text(json, "obstacle",
		      test_boot_obstacle(state, source->node, source->wall_ms, room, sizeof(room))
			      ?: "");
	if (self && self->facts && self->facts->memory_mib)
		view_set_number(json, "spare_mib",
				test_boot_spare_mib(state, source->busy.loads, self));
	if (vm)
		add_plan(source, vm, json);
	*ret_data = json;
	*ret_last = true;
	return 0;
}
