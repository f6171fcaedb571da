/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/restore_device.h"

#include <inttypes.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/vm/lvm_disk.h"
#include "domain/definition.h"
#include "domain/device/disk_image.h"
#include "process/clock.h"

bool restore_device_place(struct restore *restore, struct restore_file *file, const json_t *volume,
			  const char *stem, struct ctl_error *ret_error)
{
	uint64_t extents = (file->copy.image.size + LVM_EXTENT_BYTES - 1) / LVM_EXTENT_BYTES;
	_cleanup_(freep) char *word = mem_printf("%s:%" PRIu64 "M", field_text(volume, "name"),
						 extents * (LVM_EXTENT_BYTES >> 20));
	struct new_disks *devices = &restore->devices;
	char size[TEXT_QUANTITY_SIZE];
	const struct new_disk *made;

	devices->vm = restore->import.name;
	if (!new_disks_read(devices, restore->import.volumes, word, ret_error))
		return false;
	new_disks_place(devices, devices->n - 1, stem);
	made = &devices->disks[devices->n - 1];
	file->copy.format = "raw";
	file->copy.is_device = true;
	file->copy.file = mem_strdup(made->file);
	file->volume = field_text(volume, "target");
	file->path = mem_strdup(made->path);
	ctl_say("%s: %s (%s%s)", file->copy.what, file->path, text_format_bytes(size, made->bytes),
		made->bytes == file->copy.image.size ? "" : ", rounded up to a multiple of 4 MiB");
	return true;
}

void restore_devices_define(const struct restore *restore, struct hardware *hardware)
{
	for (size_t i = 0; i < restore->disks_n; i++)
		if (restore->files[i].copy.is_device)
			domain_disk_image_set_device(hardware, restore->files[i].copy.what,
						     restore->files[i].path);
}

char *restore_devices_leave_out(const struct restore *restore)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const char *xml = restore->import.xml;
	char why[DOMAIN_WHY_SIZE];
	struct buf text = { 0 };

	if (!restore->devices.n ||
	    domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return mem_strdup(xml);
	for (size_t i = 0; i < restore->disks_n; i++)
		if (restore->files[i].copy.is_device)
			domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__DISK,
					   restore->files[i].copy.what);
	domain_edit_write(hardware, &text);
	return buf_steal_str(&text);
}

/* --timeout is for the cluster, not for the copying. */
static void renew_deadline(struct ctl *ctl)
{
	if (ctl->timeout_ms)
		ctl->end_ms = clock_ms() + ctl->timeout_ms;
}

bool restore_devices_fill(struct restore *restore, struct ctl_error *ret_error)
{
	struct import *import = &restore->import;
	bool ok = true;

	if (!restore->devices.n)
		return true;
	renew_deadline(import->ctl);
	if (!new_disks_make(&restore->devices, import->ctl, ret_error))
		return false;
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(import->ctl);
	import->done = "restored";
	subprocess_hold_signals();
	for (struct restore_file *file = restore->files;
	     ok && file < restore->files + restore->disks_n; file++) {
		_cleanup_(freep) char *directory = NULL;

		if (!file->copy.is_device)
			continue;
		directory = mem_printf("%s/%s", file->volume, import->name);
		ok = file->has_landed = import_convert_image(import, &file->copy, directory,
							     ret_error);
	}
	/* A signal that was held ends the program as soon as it is let in. */
	if (!ok)
		restore_devices_undo(restore);
	subprocess_let_signals();
	return ok;
}

void restore_devices_undo(struct restore *restore)
{
	renew_deadline(restore->import.ctl);
	new_disks_undo(&restore->devices);
}
