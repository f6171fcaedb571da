/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/command/clone.h"

#include <string.h>

#include "base/mem.h"
#include "messages/vm.h"

static uint32_t *copy_nodes(const uint32_t *nodes, size_t n)
{
	return n ? memcpy(mem_new_array(uint32_t, n), nodes, n * sizeof(*nodes)) : NULL;
}

/* Settings that the request leaves out are the source's. */
static void inherit_settings(const struct command_builder *builder, const Wire__Vm *source,
			     Wire__Vm *vm)
{
	if (!command_given(builder, "priority"))
		vm->priority = source->priority;
	if (!command_given(builder, "ha"))
		vm->no_ha = source->no_ha;
	if (!command_given(builder, "stop_timeout_s"))
		vm->stop_timeout_s = source->stop_timeout_s;
	if (!command_given(builder, "os"))
		vm->is_windows = source->is_windows;
	if (!command_given(builder, "possible_owners")) {
		vm->n_possible_owners = source->n_possible_owners;
		vm->possible_owners = copy_nodes(source->possible_owners, vm->n_possible_owners);
	}
	if (!command_given(builder, "preferred_owners")) {
		vm->n_preferred_owners = source->n_preferred_owners;
		vm->preferred_owners = copy_nodes(source->preferred_owners, vm->n_preferred_owners);
	}
}

int command_take_origin(struct command_builder *builder, Wire__VmAdd *add)
{
	static const char *const keys[] = { "vm", "generation", "digest", "chains",
					    "from_snapshot", "snapshot", NULL };
	struct command_builder inner = *builder;
	const Wire__Vm *source;
	const json_t *generation;
	bool from_snapshot = false;
	int error;

	inner.request = json_object_get(builder->request, "clone_of");
	if (!inner.request)
		return 0;
	generation = json_object_get(inner.request, "generation");
	if (!json_is_integer(generation) || json_integer_value(generation) < 0)
		return REFUSE(builder, "bad-request", MSG_VM_CLONE_REQUEST);
	add->origin = wire_new(&wire__vm_origin__descriptor);
	add->origin->generation = (uint64_t)json_integer_value(generation);
	add->origin->linked = command_given(&inner, "chains");
	error = command_need_feature(builder, FEATURE_TEMPLATES);
	if (!error)
		error = command_only_keys(&inner, keys);
	if (!error)
		error = command_take_id(&inner, "vm", &add->origin->vm);
	if (!error)
		error = command_take_id(&inner, "digest", &add->origin->digest);
	if (!error)
		error = command_take_bool(&inner, "from_snapshot", &from_snapshot);
	if (!error)
		error = command_take_id(&inner, "snapshot", &add->origin->snapshot);
	add->origin->from_snapshot = from_snapshot;
	source = error ? NULL : state_vm(builder->source->state, add->origin->vm);
	if (source)
		inherit_settings(builder, source, add->vm);
	return error;
}

static bool take_chain(const json_t *paths, Wire__Disk *disk)
{
	size_t n = json_array_size(paths);

	if (!n || n > wire_list_max(&wire__disk__descriptor, "chain") || disk->n_chain)
		return false;
	disk->chain = mem_new_array(char *, n);
	for (size_t i = 0; i < n; i++) {
		const char *path = json_string_value(json_array_get(paths, i));

		if (!path || *path != '/')
			return false;
		disk->chain[disk->n_chain++] = mem_strdup(path);
	}
	return true;
}

int command_take_chains(struct command_builder *builder, Wire__Essence *essence)
{
	const json_t *chains =
		json_object_get(json_object_get(builder->request, "clone_of"), "chains");
	size_t taken = 0;

	for (size_t i = 0; i < essence->n_disks; i++)
		taken += take_chain(json_object_get(chains, essence->disks[i]->target),
				    essence->disks[i]);
	if (chains && (!json_is_object(chains) || taken != json_object_size(chains)))
		return REFUSE(builder, "bad-request", MSG_VM_CLONE_REQUEST);
	return 0;
}
