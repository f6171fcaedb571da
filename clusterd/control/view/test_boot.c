/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/test_boot.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/backup/test_boot.h"
#include "clusterd/core/state/record.h"
#include "messages/test_boot.h"

enum { PROBLEMS_MAX = 20 };

static json_t *view_is_estimate(const struct view *view)
{
	return json_boolean(test_boot_estimate(view->whole->record));
}

static const struct view_field test_boot_fields[] = {
	{ "result", WORD, "whether the guest came up" },
	{ "text", TEXT, "what was seen" },
	{ "at_ms", NUMBER, "when it ended" },
	{ "node_name", NODE_NAME, "the node that booted the guest", .from = "node" },
	{ "on_failover_node", BOOLEAN, "the failover plan named that node at the time" },
	{ "point", TEXT, "the restore point that was booted" },
	{ "start_ms", NUMBER, "the time until QEMU ran" },
	{ "boot_ms", NUMBER, "the time from then until the guest agent responded; 0: it did not" },
	{ "is_estimate", BOOLEAN, "the VM's `outage` counts this boot, as no real one was timed",
	  view_is_estimate },
	{ "screenshot", TEXT, "the path of a picture of its screen on that node; `\"\"`: none" },
	{ 0 },
};
const struct view_table view_test_boot_table = { "Rehearsal", &wire__test_boot__descriptor,
						 test_boot_fields };

json_t *view_test_boot_problems(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM) &&
			   json_array_size(list) < PROBLEMS_MAX; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__TestBoot *boot = vm->test_boot;
		_cleanup_(freep) char *advice = NULL, *reason = NULL;

		if (!boot || boot->result != WIRE__TEST_BOOT__RESULT__FAILED)
			continue;
		advice = *boot->screenshot ? mem_printf(MSG_TEST_BOOT_SEE_SCREEN, vm->name) : NULL;
		reason = mem_printf(MSG_TEST_BOOT_PROBLEM, vm->name, node_name(state, boot->node),
				    boot->text, advice ?: "", vm->name);
		json_array_append_new(list, json_pack("{s:s,s:o}", "name", vm->name, "reason",
						      view_text(reason)));
	}
	return list;
}
