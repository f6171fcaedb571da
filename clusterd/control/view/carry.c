/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/carry.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "messages/carry.h"

static const struct view_field carried_fields[] = {
	{ "target", TEXT, "its name in the guest" },
	{ "file", TEXT, "its path on both nodes" },
	{ "format", TEXT, "`raw` or `qcow2`" },
	{ "size", NUMBER, "its virtual size, in bytes" },
	{ "used", NUMBER, "the space that it uses on the source, in bytes" },
	{ "room", NUMBER, "the space that its copy may use, in bytes" },
	{ 0 },
};
static const struct view_table carried_table = { "Copied disk", &wire__carried_disk__descriptor,
						 carried_fields };

static const struct view_field carry_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "from", NUMBER, "the id of the source; 0: it was removed" },
	{ "from_name", NODE_NAME, "that node's name", .from = "from" },
	{ "to", NUMBER, "the id of the destination; 0: it was removed" },
	{ "to_name", NODE_NAME, "that node's name", .from = "to" },
	{ "step", WORD, "the current step; the destination has the valid copy only at `moved`" },
	{ "disks", OBJECTS, "the disks that are copied", .of = &carried_table },
	{ "plan", NUMBER, "for a dry run, the id of its operation; else 0" },
	{ "text", TEXT, "why its last step failed; else `\"\"`" },
	{ "confirmed", BOOLEAN, "the valid copy is confirmed, so the stale one can be deleted" },
	{ "keeps_both", BOOLEAN, "the stale copy may have been used, and is not deleted" },
	{ 0 },
};
const struct view_table view_carry_table = { "Migration with disks", &wire__carry__descriptor,
					     carry_fields };

static char *carry_warning(const struct state *state, const Wire__Carry *carry)
{
	const char *stale = node_name(state, carry_stale_node(carry));
	Wire__DomCarry__Work work;
	uint32_t next = carry_next(carry, &work);

	if (!next)
		return mem_printf(MSG_CARRY_STALE_STAYS, stale, carry->disks[0]->file);
	if (carry->text[0])
		return mem_printf(MSG_CARRY_NOT_TIDIED, node_name(state, next), carry->text);
	return mem_printf(MSG_CARRY_STALE_WAITS, stale, carry->disks[0]->file,
			  node_name(state, next));
}

void view_carry_warn(const struct view *view, json_t *list)
{
	const Wire__Vm *vm = view->record;

	for (size_t i = 0; i < vm->n_carries; i++) {
		const Wire__Carry *carry = vm->carries[i];
		_cleanup_(freep) char *text = NULL;

		if (!carry_is_over(carry) || !carry_stale_node(carry) || !carry->n_disks)
			continue;
		text = carry_warning(view->source->state, carry);
		json_array_append_new(list, view_text(text));
	}
}
