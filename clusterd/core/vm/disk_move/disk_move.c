/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/disk_move/disk_move.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "domain/device/disk_image.h"
#include "domain/hardware.h"
#include "wire/limits.h"
#include "wire/message.h"

bool disk_move_is_due(const Wire__Vm *vm)
{
	return vm->disk_move && !vm->disk_move->stalled;
}

bool disk_move_holds(const Wire__Vm *vm, const char *path)
{
	return vm->disk_move &&
	       (strcmp(vm->disk_move->to, path) == 0 || strcmp(vm->disk_move->from, path) == 0);
}

bool disk_move_is_reached(const struct state *state, const Wire__DiskMove *move, uint32_t node)
{
	const Wire__Volume *volume = volume_of_path(state, move->to);

	return volume && volume_is_reached(state, volume, node);
}

bool disk_move_define(const Wire__Vm *vm, const Wire__DiskMove *move, char **ret_xml,
		      Wire__Essence **ret_essence)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(wire_freep) Wire__Essence *read = NULL, *essence = wire_dup(&vm->essence->base);
	_cleanup_(buf_free) struct buf text = { 0 };
	Wire__Disk *disk = snapshots_disk(essence, move->target);
	char why[DOMAIN_WHY_SIZE];

	if (!disk || domain_edit_read(vm->xml, strlen(vm->xml), &hardware, why, sizeof(why)) < 0 ||
	    !domain_disk_image_move(hardware, move))
		return false;
	domain_edit_write(hardware, &text);
	if (text.len > WIRE_XML_MAX ||
	    domain_essence_read(buf_str(&text), text.len, NULL, &read, why, sizeof(why)) < 0)
		return false;
	/* The rest stays: only the record knows the other disks' chains, and what is local. */
	essence->digest = read->digest;
	wire_set(&disk->source, move->to);
	wire_set(&disk->format, move->format);
	wire_set(&disk->kind, move->to_device ? "block" : "file");
	record_texts(&disk->n_chain, &disk->chain, NULL, 0);
	*ret_xml = buf_steal_str(&text);
	*ret_essence = steal_ptr(essence);
	return true;
}
