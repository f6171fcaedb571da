/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk that an operator moves to another volume. Its new image gets its name here. */
#include "clusterd/control/command/private.h"

#include <string.h>
#include <strings.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "csv/volume.h"
#include "domain/device/disk_image.h"
#include "domain/device/disk_limits.h"
#include "domain/hardware.h"
#include "messages/disk_move.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "messages/volume.h"

/* NULL: nothing is against it. */
static const char *why_disk_stays(const struct hardware *hardware, const Wire__Disk *disk)
{
	if (!domain_disk_is_written(disk))
		return MSG_DISK_MOVE_READONLY;
	if ((strcmp(disk->kind, "file") != 0 && strcmp(disk->kind, "block") != 0) ||
	    disk->source[0] != '/' || strchr(disk->target, '/') ||
	    domain_disk_image_is_lun(hardware, disk->target))
		return MSG_DISK_MOVE_NO_IMAGE;
	if (disk->shareable)
		return MSG_SNAPSHOT_DISK_SHARED;
	return domain_disk_image_is_plain(hardware, disk->target) ? NULL
								  : MSG_SNAPSHOT_DISK_WRAPPED;
}

static int take_moving_disk(struct command_builder *builder, const Wire__Vm *vm,
			    const Wire__Disk **ret)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const char *target = NULL, *stays;
	char why[DOMAIN_WHY_SIZE];
	int error = command_need_text(builder, "target", &target);

	if (error)
		return error;
	for (size_t i = 0; i < vm->essence->n_disks; i++)
		if (strcasecmp(vm->essence->disks[i]->target, target) == 0)
			*ret = vm->essence->disks[i];
	if (!*ret)
		return REFUSE(builder, "no-such", MSG_VM_NO_DISK, vm->name, target, vm->name);
	if (domain_edit_read(vm->xml, strlen(vm->xml), &hardware, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	stays = why_disk_stays(hardware, *ret);
	return stays ? REFUSE(builder, "invalid", MSG_DISK_MOVE_UNFIT, (*ret)->target, vm->name,
			      stays)
		     : 0;
}

/* A disk keeps its format, unless that is one of another hypervisor, or the volume has no files. */
static int take_new_format(struct command_builder *builder, const Wire__Disk *disk,
			   const Wire__Volume *volume, Wire__DiskMove *move)
{
	bool is_raw = !*disk->format || strcmp(disk->format, "raw") == 0;
	const char *format = is_raw || move->to_device ? "raw" : "qcow2";
	int error = command_given(builder, "format") ? command_need_text(builder, "format", &format)
						     : 0;

	if (error)
		return error;
	if (strcmp(format, "raw") != 0 && strcmp(format, "qcow2") != 0)
		return REFUSE(builder, "invalid", MSG_VM_DISK_FORMAT, format);
	if (move->to_device && strcmp(format, "raw") != 0)
		return REFUSE(builder, "invalid", MSG_DISK_MOVE_ONLY_RAW, volume->name);
	wire_set(&move->format, format);
	return 0;
}

static int take_copy_rate(struct command_builder *builder, Wire__DiskMove *move)
{
	struct disk_limits limits = { 0 };
	char why[DOMAIN_WHY_SIZE];
	const char *rate = "";
	int error = command_given(builder, "rate") ? command_need_text(builder, "rate", &rate) : 0;

	if (!error && disk_limits_take(&limits, "rate", rate, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	move->rate = limits.bytes_s;
	return error;
}

static bool is_directory_of_another(const struct state *state, const Wire__Vm *vm,
				    const char *directory)
{
	_cleanup_(freep) char *inside = mem_printf("%s/", directory);

	for (size_t i = 0; i < vm->essence->n_disks; i++)
		if (domain_disk_is_written(vm->essence->disks[i]) &&
		    volume_holds(directory, vm->essence->disks[i]->source))
			return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (other->id != vm->id && strstr(other->xml, inside))
			return true;
	}
	return false;
}

/* A renamed VM keeps its directory, so the next VM of that name has NAME@2, as in clusterctl. */
static char *directory_on(const struct state *state, const Wire__Vm *vm, const Wire__Volume *volume)
{
	char *directory = mem_printf("%s/%s", volume->target, vm->name);

	for (int n = 2; is_directory_of_another(state, vm, directory); n++) {
		free(directory);
		directory = mem_printf("%s/%s@%d", volume->target, vm->name, n);
	}
	return directory;
}

/*
 * "web1/vda.5f3a9c01.raw": a file by such a name is this move's, so it may be written and deleted.
 * A device is the client's to make, and to name.
 */
static int name_new_image(struct command_builder *builder, const Wire__Vm *vm,
			  const Wire__Volume *volume, Wire__DiskMove *move)
{
	_cleanup_(freep) char *directory = directory_on(builder->source->state, vm, volume);
	_cleanup_(freep) char *path = NULL;
	const char *device = NULL;
	int error = move->to_device ? command_need_text(builder, "device", &device) : 0;

	if (error)
		return error;
	path = device ? mem_printf("%s/%s", volume->target, device)
		      : mem_printf("%s/%s.%08x.%s", directory, move->target,
				   (unsigned)builder->source->random, move->format);
	wire_set(&move->to, path);
	return 0;
}

static int take_new_image(struct command_builder *builder, const Wire__Vm *vm,
			  const Wire__Disk *disk, Wire__DiskMove *move)
{
	const Wire__Volume *volume;
	const char *name = NULL;
	int error = command_need_text(builder, "volume", &name);

	if (error)
		return error;
	volume = state_volume_named(builder->source->state, name);
	if (!volume)
		return REFUSE(builder, "no-such", MSG_VOLUME_NO_SUCH, name);
	move->to_device = lvm_disks_are_all(volume);
	error = take_new_format(builder, disk, volume, move);
	if (error)
		return error;
	/* A linked clone may stay where it is: its copy no longer needs the template. */
	if (volume_holds(volume->target, disk->source) && !disk->n_chain &&
	    strcmp(*disk->format ? disk->format : "raw", move->format) == 0)
		return REFUSE(builder, "exists", MSG_DISK_MOVE_THERE, disk->target, vm->name,
			      volume->name);
	return name_new_image(builder, vm, volume, move);
}

int command_disk_move(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "target", "volume", "format",
					    "rate", "device", "check",	NULL };
	Wire__DiskMoveAsk *ask = wire_new(&wire__disk_move_ask__descriptor);
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	_cleanup_(freep) char *xml = NULL;
	const Wire__Disk *disk = NULL;
	const Wire__Vm *vm = NULL;
	bool check = false;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_DISK_MOVE_ASK;
	builder->command->disk_move_ask = ask;
	ask->move = wire_new(&wire__disk_move__descriptor);
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_vm(builder, &vm);
	if (!error)
		error = command_need_feature(builder, FEATURE_DISK_MOVE);
	if (!error)
		error = command_take_bool(builder, "check", &check);
	if (!error)
		error = take_copy_rate(builder, ask->move);
	if (!error)
		error = take_moving_disk(builder, vm, &disk);
	if (error)
		return error;
	ask->check = check;
	ask->digest = digest_bytes(vm->xml, strlen(vm->xml));
	wire_set(&ask->name, vm->name);
	wire_set(&ask->move->target, disk->target);
	wire_set(&ask->move->from, disk->source);
	error = take_new_image(builder, vm, disk, ask->move);
	/* The guest would stand still for ever if its owner could not write the new definition. */
	if (!error && !disk_move_define(vm, ask->move, &xml, &essence))
		error = REFUSE(builder, "invalid", MSG_DISK_MOVE_UNFIT, disk->target, vm->name,
			       MSG_DISK_MOVE_RECORD_FULL);
	return error;
}
