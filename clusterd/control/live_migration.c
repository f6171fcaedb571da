/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/live_migration.h"

#include <string.h>

#include "clusterd/core/placement/judge.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "messages/carry.h"
#include "messages/judge.h"
#include "messages/vm.h"

/* Goes by the start of a line of domain/hardware_devices.c. */
static const char *device_obstacle(const Wire__Essence *essence)
{
	static const struct {
		const char *start, *what;
	} kinds[] = {
		{ "filesystem ", MSG_VM_SHARES_DIRECTORY },
		{ "shmem", MSG_VM_SHARES_MEMORY },
	};

	for (size_t i = 0; i < essence->n_devices; i++)
		for (size_t k = 0; k < ARRAY_SIZE(kinds); k++)
			if (strncmp(essence->devices[i], kinds[k].start, strlen(kinds[k].start)) ==
			    0)
				return kinds[k].what;
	for (size_t i = 0; i < essence->n_nics; i++)
		if (strcmp(essence->nics[i]->kind, "vhostuser") == 0)
			return MSG_VM_VHOST_USER;
	return NULL;
}

static bool needs_its_disks(const struct state *state, const Wire__Vm *vm)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->witness && vm_allows_node(vm, (uint32_t)node->id) &&
		    carry_would_help(state, vm, node))
			return true;
	}
	return false;
}

static void say_how_disks_move(const struct state *state, const Wire__Vm *vm, struct buf *out)
{
	if (!carry_say_built_on(state, vm, 0, out))
		buf_printf(out, MSG_CARRY_ONLY_IF_ASKED, vm->name);
}

/* As the source's agent judges it (migrate/libvirt/migrate.c). */
static const Wire__Disk *cached_disk(const Wire__Essence *essence)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];

		if (disk->source[0] && !disk->readonly && !disk->cdrom && !disk->shareable &&
		    strcmp(disk->kind, "network") != 0 && strcmp(disk->cache, "none") != 0 &&
		    strcmp(disk->cache, "directsync") != 0)
			return disk;
	}
	return NULL;
}

bool live_obstacle(const struct view_source *source, const Wire__Vm *vm, struct buf *out)
{
	const Wire__Essence *essence = vm_in_force(vm);
	const struct vm_load *load = derived_vm_load(source, vm);
	const char *device = essence ? device_obstacle(essence) : NULL;

	if (vm->phase != WIRE__VM__PHASE__RUN)
		return false;
	if (load && load->told && load->told->snapshot[0]) {
		buf_printf(out, MSG_VM_LIVE_SNAPSHOT, load->told->snapshot, vm->name);
		return true;
	}
	if (judge_definition(vm, JUDGE_LIVE))
		buf_append_str(out, judge_definition(vm, JUDGE_LIVE));
	else if (judge_definition(vm, JUDGE_BY_SAVING))
		buf_append_str(out, MSG_JUDGE_REENLIGHTENED);
	else if (device)
		buf_printf(out, MSG_VM_LIVE_DEVICE, device);
	else if (needs_its_disks(source->state, vm))
		say_how_disks_move(source->state, vm, out);
	else if (cached_disk(essence) && !vm->no_ha)
		buf_printf(out, MSG_JUDGE_CACHED, cached_disk(essence)->target, vm->name);
	else
		return false;
	return true;
}
