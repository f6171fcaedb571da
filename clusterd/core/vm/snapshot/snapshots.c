/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/snapshots.h"

#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "domain/device/disk_image.h"
#include "domain/hardware.h"
#include "messages/surroundings.h"
#include "wire/limits.h"
#include "wire/message.h"

Wire__VmSnapshot *snapshots_named(const Wire__Vm *vm, const char *name)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (strcmp(vm->snapshots[i]->name, name) == 0)
			return vm->snapshots[i];
	return NULL;
}

Wire__VmSnapshot *snapshots_with_id(const Wire__Vm *vm, uint64_t id)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (vm->snapshots[i]->id == id)
			return vm->snapshots[i];
	return NULL;
}

Wire__VmSnapshot *snapshots_unfinished(const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (vm->snapshots[i]->state != SNAPSHOT_STATE(READY))
			return vm->snapshots[i];
	return NULL;
}

Wire__SnapshotLayer *snapshots_layer(const Wire__VmSnapshot *snapshot, const char *target)
{
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (strcmp(snapshot->layers[i]->target, target) == 0)
			return snapshot->layers[i];
	return NULL;
}

Wire__Disk *snapshots_disk(const Wire__Essence *essence, const char *target)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->target, target) == 0)
			return essence->disks[i];
	return NULL;
}

int snapshots_on_disk(const Wire__Vm *vm, const char *target)
{
	int count = 0;

	for (size_t i = 0; i < vm->n_snapshots; i++)
		count += snapshots_layer(vm->snapshots[i], target) != NULL;
	return count;
}

bool snapshots_cover_device(const Wire__Vm *vm, const char *target)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (snapshots_layer(vm->snapshots[i], target) &&
		    snapshots_layer(vm->snapshots[i], target)->device)
			return true;
	return false;
}

bool snapshots_may_lie_on(const Wire__Volume *volume)
{
	return volume && !lvm_disks_are_all(volume) && !volume->for_backups &&
	       (volume->declared_shared || volume_is_mounted(volume)) &&
	       volume->want == WIRE__VOLUME__WANT__WANT_ONLINE;
}

uint64_t snapshots_digest(const Wire__Vm *vm)
{
	return digest_bytes(vm->xml, strlen(vm->xml));
}

bool snapshots_are_switching(const Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	return vm->disk_move || (snapshot && snapshot->state == SNAPSHOT_STATE(SWITCHING));
}

bool snapshots_are_busy(const Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	return vm->action == WIRE__VM__ACTION__SNAPSHOT || vm->parked || vm->disk_move ||
	       (snapshot && snapshot->state != SNAPSHOT_STATE(MERGING));
}

bool snapshots_yield_to_drain(const Wire__Node *owner, const Wire__Vm *vm)
{
	return owner && owner->drain &&
	       (vm->drain != WIRE__VM__DRAIN__LEAVE || owner->drain->shutdown);
}

bool snapshots_must_yield(const struct state *state, const Wire__Vm *vm)
{
	return state_cluster(state)->halt ||
	       snapshots_yield_to_drain(state_node(state, vm->owner), vm);
}

const char *snapshots_obstacle(const struct state *state, const Wire__Vm *vm, char *room,
			       size_t size)
{
	const Wire__Node *owner = vm->n_maybe ? state_node(state, vm->owner) : NULL;

	if (!owner)
		return NULL;
	if (owner->state == WIRE__NODE__STATE__DAEMON_DOWN ||
	    owner->state == WIRE__NODE__STATE__LEFT)
		snprintf(room, size, MSG_STUCK_OWNER_NO_DAEMON, owner->name);
	else if (owner->state != WIRE__NODE__STATE__UP)
		snprintf(room, size, MSG_STUCK_OWNER_AWAY, owner->name, owner->name);
	else if (owner->facts && !owner->facts->agent_ok)
		snprintf(room, size, MSG_STUCK_OWNER_NO_LIBVIRT, owner->name, owner->name);
	else
		return NULL;
	return room;
}

bool snapshots_may_delete(const struct state *state, const Wire__Vm *vm, const char *path)
{
	const Wire__Volume *volume = volume_of_path(state, path);

	return !volume || volume_is_reached(state, volume, vm->owner);
}

/* ------------------------------------------------------------------ the images of a disk */

/* 0: the one that the guest writes; "": there are fewer. */
static const char *image_at(const Wire__Disk *disk, size_t depth)
{
	return depth == 0 ? disk->source : depth <= disk->n_chain ? disk->chain[depth - 1] : "";
}

/* Beyond the last one if it is none of them. */
static size_t depth_of(const Wire__Disk *disk, const char *image)
{
	size_t depth = 0;

	while (depth <= disk->n_chain && strcmp(image_at(disk, depth), image) != 0)
		depth++;
	return depth;
}

bool snapshots_disk_has(const Wire__Disk *disk, const char *image)
{
	return disk && depth_of(disk, image) <= disk->n_chain;
}

bool snapshots_layer_is_in(const Wire__SnapshotLayer *layer, const Wire__Essence *essence)
{
	const Wire__Disk *disk = snapshots_disk(essence, layer->target);

	return disk && *layer->below &&
	       strcmp(image_at(disk, depth_of(disk, layer->top) + 1), layer->below) == 0;
}

bool snapshots_is_in(const Wire__VmSnapshot *snapshot, const Wire__Essence *essence)
{
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (!snapshots_layer_is_in(snapshot->layers[i], essence))
			return false;
	return true;
}

void snapshots_disk_push(Wire__Disk *disk, const char *top)
{
	disk->chain = mem_resize(disk->chain, disk->n_chain + 1, sizeof(char *));
	memmove(disk->chain + 1, disk->chain, disk->n_chain++ * sizeof(char *));
	disk->chain[0] = mem_strdup(disk->source);
	wire_set(&disk->source, top);
	wire_set(&disk->format, "qcow2");
	wire_set(&disk->kind, "file");
}

static void describe_below(Wire__Disk *disk, const Wire__SnapshotLayer *layer)
{
	wire_set(&disk->format, layer->format);
	wire_set(&disk->kind, layer->device ? "block" : "file");
}

/* An image lies below the one at that depth. */
static void drop_image_at(Wire__Disk *disk, size_t depth)
{
	size_t at = depth ? depth - 1 : 0;

	if (depth == 0)
		wire_set(&disk->source, disk->chain[0]);
	if (disk->chain[at] != protobuf_c_empty_string)
		free(disk->chain[at]);
	memmove(disk->chain + at, disk->chain + at + 1, (--disk->n_chain - at) * sizeof(char *));
}

void snapshots_disk_merge(Wire__Disk *disk, const Wire__SnapshotLayer *layer)
{
	size_t depth = depth_of(disk, layer->top);

	if (depth >= disk->n_chain)
		return;
	drop_image_at(disk, depth);
	if (depth == 0)
		describe_below(disk, layer);
}

void snapshots_disk_cut(Wire__Disk *disk, const Wire__SnapshotLayer *layer)
{
	if (!snapshots_disk_has(disk, layer->below))
		return;
	while (strcmp(disk->source, layer->below) != 0)
		drop_image_at(disk, 0);
	describe_below(disk, layer);
}

static bool define_disk(struct hardware *hardware, const Wire__Disk *disk)
{
	return strcmp(disk->kind, "block") == 0
		       ? domain_disk_image_set_device(hardware, disk->target, disk->source)
		       : domain_disk_image_set(hardware, disk->target, disk->source, disk->format);
}

char *snapshots_define(const char *xml, const Wire__VmSnapshot *snapshot, Wire__Essence *essence)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(wire_freep) Wire__Essence *read = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return NULL;
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__Disk *disk = snapshots_disk(essence, snapshot->layers[i]->target);

		if (!disk || !define_disk(hardware, disk))
			return NULL;
	}
	domain_edit_write(hardware, &text);
	if (text.len > WIRE_XML_MAX ||
	    domain_essence_read(buf_str(&text), text.len, NULL, &read, why, sizeof(why)) < 0)
		return NULL;
	essence->digest = read->digest;
	return buf_steal_str(&text);
}
