/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/template.h"

#include <string.h>

#include "domain/hardware.h"

static bool disk_is_built_on(const Wire__Disk *disk, const char *path)
{
	for (size_t i = 0; i < disk->n_chain; i++)
		if (strcmp(disk->chain[i], path) == 0)
			return true;
	return false;
}

bool template_is_below(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (disk_is_built_on(essence->disks[i], path))
			return true;
	return false;
}

const Wire__Vm *template_built_on(const struct state *state, const char *path, uint64_t but)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->id != but &&
		    (template_is_below(vm->essence, path) || template_is_below(vm->live, path)))
			return vm;
	}
	return NULL;
}

const Wire__Vm *template_find_clone(const struct state *state, const Wire__Vm *vm,
				    const char **ret_path)
{
	for (size_t i = 0; vm->essence && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];
		const Wire__Vm *clone = domain_disk_is_written(disk)
						? template_built_on(state, disk->source, vm->id)
						: NULL;

		if (!clone)
			continue;
		*ret_path = disk->source;
		return clone;
	}
	return NULL;
}

bool template_is_at_rest(const Wire__Vm *vm)
{
	return (vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED) &&
	       vm->wanted == WIRE__VM__WANTED__STOPPED && !vm->n_maybe && !vm->image[0];
}
