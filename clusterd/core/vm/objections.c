/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/objections.h"

#include "clusterd/core/state/record.h"
#include "messages/trial.h"

const Wire__Objection *objection_listed(const Wire__Node *node, uint64_t vm)
{
	for (size_t i = 0; node && node->objections && i < node->objections->n_list; i++)
		if (node->objections->list[i]->vm == vm)
			return node->objections->list[i];
	return NULL;
}

const Wire__Node *objection_first_node(const struct state *state, uint64_t vm)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++)
		if (objection_listed(state_at(state, WIRE__TABLE__TABLE_NODE, i), vm))
			return state_at(state, WIRE__TABLE__TABLE_NODE, i);
	return NULL;
}

static bool is_unlisted(const Wire__Node *node, const Wire__Vm *vm)
{
	return node->objections && node->objections->unlisted &&
	       vm->id >= node->objections->unlisted;
}

const char *objection_to_start(const Wire__Vm *vm, const Wire__Node *node, char *room, size_t size)
{
	const Wire__Objection *objection = objection_listed(node, vm->id);

	if (!objection)
		return is_unlisted(node, vm) ? MSG_TRIAL_UNLISTED : NULL;
	record_linef(room, size, MSG_TRIAL_OBJECTS, objection->why);
	return room;
}

/* After an edit, or if its own node objects too, the guest runs with another definition. */
const char *objection_to_arrival(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node, char *room, size_t size)
{
	const Wire__Objection *objection = objection_listed(node, vm->id);

	if (!objection || !objection->of_host || !vm->owner || vm->pending_restart ||
	    vm->former_xml[0] || objection_listed(state_node(state, vm->owner), vm->id))
		return NULL;
	return objection_to_start(vm, node, room, size);
}

uint64_t objections_nodes(const struct state *state, const Wire__Vm *vm)
{
	uint64_t objecting = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (objection_listed(node, vm->id) || is_unlisted(node, vm))
			objecting |= vm_phase_bit((uint32_t)node->id);
	}
	return objecting;
}

bool objections_exist(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->objections)
			return true;
	}
	return false;
}
