/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of guests, their disks, and the images of their memory. */
#include "tests/sim/invariants_private.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "clusterd/core/log/view_change.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/location_check.h"

static void truth_check_held(struct invariants *invariants, struct guest_truth *guest)
{
	const Wire__Vm *vm = state_vm_named(invariants->state, guest->uuid);

	if (!vm || vm->unmanaged)
		guest->outside |= guest->runs;
	else if (vm->look)
		/* The node has not been checked since the VM became managed again. */
		guest->outside |= guest->runs & location_check_missing(invariants->state, vm);
	for (uint64_t left = guest->runs; left; left &= left - 1)
		if (vm && vm_holds(vm, nodes_lowest(left)))
			guest->outside &= ~(left & -left);
		else if (!(guest->outside & left & -left))
			world_fail(invariants->world,
				   "%s runs on n%u, and the log does not know that "
				   "it may",
				   vm->name, nodes_lowest(left));
}

void invariants_check_guests(struct invariants *invariants)
{
	for (size_t i = 0; i < invariants->guests_n; i++)
		if (invariants->guests[i].runs)
			truth_check_held(invariants, &invariants->guests[i]);
}

void invariants_check_due_guests(struct invariants *invariants)
{
	const Wire__Vm *vm;

	idmap_each (&invariants->due, i, vm)
		truth_check_held(invariants, invariants_guest(invariants, vm->uuid));
}

/* ---------------------------------------------------------------- guests */

struct guest_truth *invariants_guest(struct invariants *invariants, const char *uuid)
{
	struct guest_truth *guest = uuid_map_get(&invariants->by_uuid, uuid);

	if (guest)
		return guest;
	assert(invariants->guests_n < WORLD_VMS + invariants->world->config.vms);
	guest = &invariants->guests[invariants->guests_n++];
	uuid_map_put(&invariants->by_uuid, uuid, guest);
	snprintf(guest->uuid, sizeof(guest->uuid), "%s", uuid);
	guest->disk = ++invariants->last_stamp;
	return guest;
}

uint64_t invariants_disk(struct invariants *invariants, const char *uuid)
{
	return invariants_guest(invariants, uuid)->disk;
}

uint64_t invariants_runs(struct invariants *invariants, uint32_t node, const char *uuid,
			 uint64_t memory)
{
	struct guest_truth *guest = invariants_guest(invariants, uuid);

	/* No invariant applies to a stray guest. */
	if (guest->stray & node_bit(node))
		return ++invariants->last_stamp;
	if (guest->runs)
		world_fail(invariants->world, "%s runs on n%u and on n%u", uuid,
			   nodes_lowest(guest->runs), node);
	if (memory != guest->disk)
		world_fail(invariants->world,
			   "%s runs on n%u with memory that is older than its disk", uuid, node);
	guest->runs |= node_bit(node);
	guest->disk = ++invariants->last_stamp;
	truth_check_held(invariants, guest);
	return guest->disk;
}

void invariants_rests(struct invariants *invariants, uint32_t node, const char *uuid)
{
	struct guest_truth *guest = invariants_guest(invariants, uuid);

	guest->runs &= ~node_bit(node);
	guest->outside &= ~node_bit(node);
}

/* ---------------------------------------------------------------- images */

static struct image *image_of(const struct invariants *invariants, const char *path)
{
	for (size_t i = 0; i < INVARIANTS_IMAGES; i++)
		if (strcmp(invariants->images[i].path, path) == 0)
			return (struct image *)&invariants->images[i];
	return NULL;
}

void invariants_image_put(struct invariants *invariants, const char *path, uint64_t memory)
{
	struct image *image = image_of(invariants, path);

	if (!image)
		image = image_of(invariants, "");
	if (!image) {
		world_fail(invariants->world, "images are left over on the volume, %d of them",
			   INVARIANTS_IMAGES);
		return;
	}
	snprintf(image->path, sizeof(image->path), "%s", path);
	image->memory = memory;
	image->consumed = false;
}

uint64_t invariants_image(const struct invariants *invariants, const char *path, bool *ret_consumed)
{
	const struct image *image = *path ? image_of(invariants, path) : NULL;

	*ret_consumed = image && image->consumed;
	return image ? image->memory : 0;
}

void invariants_image_consume(struct invariants *invariants, const char *path)
{
	struct image *image = image_of(invariants, path);

	if (image)
		image->consumed = true;
}

bool invariants_image_drop(struct invariants *invariants, const char *path)
{
	struct image *image = *path ? image_of(invariants, path) : NULL;

	if (image)
		*image = (struct image){ 0 };
	return image;
}
