/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/volume/stale_image.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "messages/volume.h"

static const char directory[] = "/.clusterd/state/";

const Wire__Volume *stale_image_volume(const struct state *state, const char *path,
				       const char **ret_name)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		size_t len = strlen(volume->target);

		if (strncmp(path, volume->target, len) != 0 ||
		    strncmp(path + len, directory, strlen(directory)) != 0 ||
		    strchr(path + len + strlen(directory), '/'))
			continue;
		if (ret_name)
			*ret_name = path + len + strlen(directory);
		return volume;
	}
	return NULL;
}

char *stale_image_path(const Wire__Volume *volume, const char *name)
{
	return mem_printf("%s%s%s", volume->target, directory, name);
}

/* Among volumes with files: one that the VM has a disk on, or else the first. */
static const Wire__Volume *volume_for(const struct state *state, const Wire__Vm *vm)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VOLUME);
	const Wire__Volume *first = NULL;

	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		size_t len = strlen(volume->target);

		if (lvm_disks_are_all(volume) || volume->for_backups)
			continue;
		if (!first)
			first = volume;
		for (size_t d = 0; vm->essence && d < vm->essence->n_disks; d++)
			if (strncmp(vm->essence->disks[d]->source, volume->target, len) == 0 &&
			    vm->essence->disks[d]->source[len] == '/')
				return volume;
	}
	return first;
}

char *stale_image_place(const struct state *state, const Wire__Vm *vm, char *ret_why, size_t size)
{
	const Wire__Volume *volume = volume_for(state, vm);

	if (volume)
		return stale_image_path(volume, vm->uuid);
	snprintf(ret_why, size, MSG_VOLUME_IMAGE_NO_PLACE, vm->name);
	return NULL;
}

static bool node_reaches_volume(const Wire__Node *node, const Wire__Volume *volume)
{
	const Wire__NodeFacts *facts = node->facts;

	if (node->state != WIRE__NODE__STATE__UP || node->witness || !facts || !facts->agent_ok)
		return false;
	for (size_t i = 0; i < facts->n_volumes; i++)
		if (strcmp(facts->volumes[i], volume->name) == 0)
			return true;
	return false;
}

uint64_t stale_image_nodes(const struct state *state, const Wire__Volume *volume)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node_reaches_volume(node, volume))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

/* The first of them after so many others, going round. */
static uint32_t nth_node(uint64_t nodes, uint32_t after)
{
	if (!nodes)
		return 0;
	for (uint32_t id = 1;; id = id % 64 + 1)
		if ((nodes & vm_phase_bit(id)) && after-- == 0)
			return id;
}

uint32_t stale_image_turn(uint64_t nodes, const Wire__Leftover *leftover)
{
	uint64_t fresh = nodes & ~(leftover->absent | leftover->failed);
	uint64_t again = nodes & leftover->failed;

	if (fresh)
		return nth_node(fresh, 0);
	if (again)
		return nth_node(again, leftover->failures % (uint32_t)__builtin_popcountll(again));
	return nth_node(nodes, 0);
}

bool stale_image_is_gone(uint64_t nodes, const Wire__Leftover *leftover)
{
	return nodes && !(nodes & ~leftover->absent);
}
