/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks that operators give to a VM, change, or take from it. */
#include "clusterd/control/command/hardware.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/vm/template.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "domain/device/bus.h"
#include "domain/device/choice.h"
#include "domain/device/disk_limits.h"
#include "messages/cluster.h"
#include "messages/ports.h"
#include "messages/snapshot.h"
#include "messages/vm.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

static const Wire__Disk *disk_by_target(const Wire__Essence *essence, const char *target)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (strcasecmp(essence->disks[i]->target, target) == 0)
			return essence->disks[i];
	return NULL;
}

/* The running guest may still have a target that the definition has lost. */
static bool guest_has_target(const void *runs, const char *target)
{
	return disk_by_target(runs, target);
}

/* Twice in one guest, a disk is written to by two as well. */
static int check_source(const struct hardware_change *changing, const Wire__Essence *essence,
			const char *path)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->source, path) == 0)
			return REFUSE(changing->builder, "exists", MSG_VM_HAS_DISK_FILE,
				      changing->vm->name, path, essence->disks[i]->target);
	return 0;
}

static int take_disk(struct hardware_change *changing, char free_target[HARDWARE_TARGET_SIZE],
		     struct edit_disk *ret)
{
	struct command_builder *builder = changing->builder;
	const struct choice choice = { .bus = command_text(builder, "bus"),
				       .is_taken = guest_has_target, .context = changing->runs };
	int error = command_need_text(builder, "source", &ret->path);
	bool thin = false;

	if (!error)
		error = command_need_text(builder, "format", &ret->format);
	if (!error)
		error = command_take_bool(builder, "readonly", &ret->readonly);
	if (!error)
		error = command_take_bool(builder, "thin", &thin);
	if (error)
		return error;
	if (command_given(builder, "thin"))
		ret->room = thin ? HARDWARE_ROOM_THIN : HARDWARE_ROOM_FULL;
	ret->target = command_text(builder, "target");
	if (!ret->target || !*ret->target) {
		choice_target(changing->hardware, &choice, free_target);
		ret->target = free_target;
	}
	if (ret->path[0] != '/')
		return REFUSE(builder, "invalid", MSG_VM_DISK_PATH, ret->path);
	if (strcmp(ret->format, "raw") != 0 && strcmp(ret->format, "qcow2") != 0)
		return REFUSE(builder, "invalid", MSG_VM_DISK_FORMAT, ret->format);
	if (!domain_edit_is_target(ret->target))
		return REFUSE(builder, "invalid", MSG_VM_DISK_TARGET, ret->target);
	if (domain_edit_find(changing->hardware, DISK, ret->target, NULL))
		return REFUSE(builder, "exists", MSG_VM_HAS_TARGET, changing->vm->name,
			      ret->target);
	ret->is_device = lvm_disks_volume_at(builder->source->state, ret->path) != NULL;
	error = check_source(changing, changing->vm->essence, ret->path);
	if (error || !hardware_change_is_live(changing))
		return error;
	if (disk_by_target(changing->runs, ret->target))
		return REFUSE(builder, "exists", MSG_VM_RUNS_WITH_TARGET, changing->vm->name,
			      ret->target);
	return check_source(changing, changing->runs, ret->path);
}

static int take_bus(struct hardware_change *changing, struct edit_disk *disk)
{
	struct command_builder *builder = changing->builder;
	char why[DOMAIN_WHY_SIZE];

	if (!command_given(builder, "bus"))
		disk->bus = choice_bus(changing->hardware, disk->target);
	else if (command_need_text(builder, "bus", &disk->bus) < 0)
		return -EINVAL;
	else if (domain_bus_check(changing->hardware, disk->bus, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	if (hardware_change_is_live(changing) && text_list_has("sata,ide", disk->bus))
		return REFUSE(builder, "wrong-state", MSG_PORTS_BUS_NOT_LIVE, disk->bus,
			      changing->vm->name);
	return 0;
}

int command_disk_add(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "source", "format", "target", "readonly",
					    "thin", "bus", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	char free_target[HARDWARE_TARGET_SIZE];
	struct edit_disk disk = { 0 };
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = take_disk(&changing, free_target, &disk);
	if (!error)
		error = take_bus(&changing, &disk);
	if (error)
		return error;
	domain_edit_add_disk(changing.hardware, &disk);
	domain_bus_connect(changing.hardware, disk.target);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_DISK_ADDED_NEXT : MSG_VM_DISK_ADDED,
		   disk.target, disk.path);
	return hardware_change_plug(&changing, DISK, disk.target);
}

/* The disk's source; "" for an empty drive. */
static const char *disk_source(const Wire__Essence *essence, const char *target)
{
	const Wire__Disk *disk = disk_by_target(essence, target);

	return disk ? disk->source : "";
}

/* After an edit that waits for a start, the guest may have another one in that place. */
static bool runs_with_another(const struct hardware_change *changing, const char *target)
{
	return hardware_change_is_live(changing) && disk_by_target(changing->runs, target) &&
	       strcmp(disk_source(changing->runs, target),
		      disk_source(changing->vm->essence, target)) != 0;
}

int command_disk_remove(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "target", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	_cleanup_(buf_free) struct buf stays = { 0 };
	const char *target = NULL, *source;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = command_need_text(builder, "target", &target);
	if (error)
		return error;
	if (!domain_edit_find(changing.hardware, DISK, target, NULL))
		return REFUSE(builder, "no-such", MSG_VM_NO_DISK, changing.vm->name, target,
			      changing.vm->name);
	if (runs_with_another(&changing, target))
		return REFUSE(builder, "wrong-state", MSG_VM_RUNS_WITH_OTHER_DISK,
			      changing.vm->name, target, disk_source(changing.runs, target));
	source = disk_source(changing.vm->essence, target);
	if (*source)
		buf_printf(&stays, MSG_VM_DISK_STAYS, source);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_DISK_REMOVED_NEXT
						    : MSG_VM_DISK_REMOVED,
		   target, buf_str(&stays));
	return hardware_change_unplug(&changing, DISK, target);
}

/* The disk that "target" names. A change waits for the next start if the disk itself does. */
static int take_present_disk(struct hardware_change *changing, const Wire__Disk **ret)
{
	const Wire__Vm *vm = changing->vm;
	const char *target = NULL;
	int error = command_need_feature(changing->builder, FEATURE_DEVICE_SETTINGS);

	if (!error)
		error = command_need_text(changing->builder, "target", &target);
	if (error)
		return error;
	*ret = disk_by_target(vm->essence, target);
	if (!*ret)
		return REFUSE(changing->builder, "no-such", MSG_VM_NO_DISK, vm->name, target,
			      vm->name);
	if (changing->runs &&
	    (!disk_by_target(changing->runs, target) || runs_with_another(changing, target)))
		changing->change->waits = true;
	return 0;
}

/* Also orders them of the guest, and writes them down for people: "rate=100M iops=none". */
static int take_limits(struct hardware_change *changing, Wire__DomChange *how,
		       struct disk_limits *ret, struct buf *ret_text)
{
	char why[DOMAIN_WHY_SIZE];

	for (const char *const *key = disk_limit_keys; *key; key++) {
		const char *value = command_text(changing->builder, *key);

		if (!value && command_given(changing->builder, *key))
			return REFUSE(changing->builder, "bad-request", MSG_REQUEST_NO_TEXT, *key);
		if (!value)
			continue;
		if (disk_limits_take(ret, *key, value, why, sizeof(why)) < 0)
			return REFUSE(changing->builder, "invalid", "%s", why);
		if (how)
			hardware_order_setting(how, *key, value);
		buf_printf(ret_text, "%s%s=%s", ret_text->len ? " " : "", *key,
			   *value ? value : "none");
	}
	if (!ret_text->len)
		return REFUSE(changing->builder, "invalid", MSG_VM_DEVICE_NO_SETTING, "rate, iops");
	return 0;
}

int command_disk_set(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "target", "rate", "iops", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	_cleanup_(buf_free) struct buf text = { 0 };
	struct disk_limits limits = { 0 };
	const Wire__Disk *disk = NULL;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = take_present_disk(&changing, &disk);
	if (!error)
		error = take_limits(&changing,
				    changing_guest(&changing, WIRE__DOM_CHANGE__KIND__DISK_SET,
						   disk->target),
				    &limits, &text);
	if (!error && domain_disk_limits_are_shared(changing.hardware, disk->target))
		error = REFUSE(builder, "invalid", MSG_VM_DISK_IN_GROUP, disk->target,
			       changing.vm->name);
	if (error)
		return error;
	domain_disk_limits_change(changing.hardware, disk->target, &limits);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_DISK_CHANGED_NEXT
						    : MSG_VM_DISK_CHANGED,
		   disk->target, buf_str(&text));
	return hardware_change_finish(&changing);
}

/* NULL: nothing keeps it from growing. */
static const char *why_disk_is_fixed(const struct hardware_change *changing, const Wire__Disk *disk)
{
	if (disk->cdrom || disk->readonly)
		return MSG_VM_GROW_READONLY;
	if (disk->shareable)
		return MSG_VM_GROW_SHARED;
	/* A merge could not enlarge the device. */
	if (snapshots_cover_device(changing->vm, disk->target))
		return MSG_SNAPSHOT_COVERS_DEVICE;
	if (!lvm_disks_volume_at(changing->builder->source->state, disk->source) &&
	    strcmp(disk->kind, "file") != 0)
		return MSG_VM_GROW_NO_FILE;
	if (strcmp(disk->format, "raw") != 0 && strcmp(disk->format, "qcow2") != 0)
		return MSG_VM_GROW_FORMAT;
	return changing->change->waits ? MSG_VM_GROW_PENDING : NULL;
}

static int check_no_clone(struct hardware_change *changing, const Wire__Disk *disk)
{
	const Wire__Vm *clone =
		template_built_on(changing->builder->source->state, disk->source, changing->vm->id);

	return clone ? REFUSE(changing->builder, "wrong-state", MSG_VM_TEMPLATE_IN_USE, clone->name,
			      disk->source, changing->vm->name)
		     : 0;
}

/*
 * Only QEMU touches an image here. That of a VM that is off is the client's to enlarge, and so is a
 * disk on a volume without files.
 */
int command_disk_grow(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "target", "size_mib", "from_mib", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	const Wire__Disk *disk = NULL;
	char from[TEXT_QUANTITY_SIZE], size[TEXT_QUANTITY_SIZE];
	Wire__DomChange *how;
	uint32_t from_mib = 0, size_mib = 0;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = take_present_disk(&changing, &disk);
	if (!error)
		error = command_take_number(builder, "size_mib", &size_mib);
	if (!error && !size_mib)
		error = REFUSE(builder, "bad-request", MSG_REQUEST_NO_NUMBER, "size_mib");
	if (!error)
		error = command_take_number(builder, "from_mib", &from_mib);
	if (!error && why_disk_is_fixed(&changing, disk))
		error = REFUSE(builder, "invalid", MSG_VM_CANNOT_GROW, disk->target,
			       changing.vm->name, why_disk_is_fixed(&changing, disk));
	if (!error)
		error = check_no_clone(&changing, disk);
	if (error)
		return error;
	how = changing_guest(&changing, WIRE__DOM_CHANGE__KIND__DISK_GROW, disk->target);
	if (how)
		how->size_mib = size_mib;
	buf_printf(&changing.text, MSG_VM_DISK_GROWN, disk->target,
		   text_format_mib(size, size_mib));
	if (from_mib && from_mib != size_mib) {
		_cleanup_(freep) char *key = mem_printf("disk %s/size", disk->target);

		command_list_change(builder, key, text_format_mib(from, from_mib), size);
	}
	return hardware_change_finish(&changing);
}
