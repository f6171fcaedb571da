/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The CDs that operators put into the drives of a VM, and the order in which it boots. */
#include "clusterd/control/command/hardware.h"

#include <string.h>
#include <strings.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "domain/device/boot_order.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "messages/message.h"
#include "messages/vm.h"
#include "messages/way_on.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

static bool has_drive(const Wire__Essence *essence, const char *target)
{
	const Wire__Disk *disk = snapshots_disk(essence, target);

	return disk && disk->cdrom;
}

static bool owner_changes_media(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *owner = state_node(state, vm->owner);

	return !owner || feature_known_by(owner) >= FEATURE_THIRD;
}

static void say_medium(struct buf *text, const char *target, const char *path, const char *when)
{
	if (*path)
		buf_printf(text, MSG_VM_CD_INSERTED, path, target, when);
	else
		buf_printf(text, MSG_VM_CD_EJECTED, target, when);
}

/* ---------------------------------------------------------------- insert and eject */

/* The seed of cloud-init is replaced or ejected only by its target. */
static bool is_free_to_choose(const Wire__Disk *disk)
{
	const char *file = strrchr(disk->source, '/');

	return disk->cdrom && !(file && strncmp(file, "/cloud-init", strlen("/cloud-init")) == 0);
}

/* The only drive, else the first empty one to fill, or the only full one to eject. */
static int choose_drive(struct hardware_change *changing, bool inserts, const char **ret)
{
	const Wire__Essence *essence = changing->vm->essence;
	_cleanup_(buf_free) struct buf names = { 0 };
	const char *any = NULL, *fitting = NULL;
	size_t all = 0, fit = 0;

	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];

		if (disk->cdrom)
			buf_printf(&names, "%s%s", names.len ? ", " : "", disk->target);
		if (!is_free_to_choose(disk))
			continue;
		all++;
		any = disk->target;
		if (inserts == !*disk->source && fit++ == 0)
			fitting = disk->target;
	}
	*ret = fit == 1 || (inserts && fit) ? fitting : all == 1 ? any : NULL;
	if (*ret || (inserts && !all))
		return 0;
	if (!names.len)
		return REFUSE(changing->builder, "no-such", MSG_VM_CD_NO_DRIVE, changing->vm->name,
			      "", changing->vm->name);
	return REFUSE(changing->builder, "invalid", MSG_VM_CD_WHICH_DRIVE, changing->vm->name,
		      buf_str(&names));
}

/* A VM without a drive gets one for an insertion. */
static int take_drive(struct hardware_change *changing, bool inserts,
		      char room[HARDWARE_TARGET_SIZE], const char **ret)
{
	struct command_builder *builder = changing->builder;
	const Wire__Vm *vm = changing->vm;
	_cleanup_(freep) char *named = NULL;
	int error = command_given(builder, "target") ? command_need_text(builder, "target", ret)
						     : choose_drive(changing, inserts, ret);

	if (error || (*ret && has_drive(vm->essence, *ret)))
		return error;
	if (*ret) {
		named = mem_printf(" %.40s", *ret);
		return REFUSE(builder, "no-such", MSG_VM_CD_NO_DRIVE, vm->name, named, vm->name);
	}
	*ret = room;
	return domain_medium_add_drive(changing->hardware, room)
		       ? 0
		       : REFUSE(builder, "invalid", MSG_VM_CD_BUS_FULL, vm->name);
}

/* path: "" ejects. */
static int change_medium(struct hardware_change *changing, const char *path)
{
	const struct state *state = changing->builder->source->state;
	const char *target = NULL, *when = "";
	char room[HARDWARE_TARGET_SIZE];
	const Wire__Vm *vm = changing->vm;
	bool force = false;
	int error = command_take_bool(changing->builder, "force", &force);

	if (!error)
		error = take_drive(changing, *path, room, &target);
	if (error)
		return error;
	if (hardware_change_waits(changing))
		when = MSG_VM_FROM_NEXT_START;
	if (hardware_change_is_live(changing) && !has_drive(changing->runs, target)) {
		changing->change->waits = true;
		when = MSG_VM_CD_NEW_DRIVE;
	}
	if (hardware_change_is_live(changing) && !owner_changes_media(state, vm))
		return REFUSE(changing->builder, "wrong-state", MSG_VM_CD_OLD_NODE, vm->name,
			      node_name(state, vm->owner));
	domain_medium_set(changing->hardware, target, path);
	domain_medium_forget(changing->hardware, target);
	say_medium(&changing->text, target, path, when);
	error = hardware_change_plug(changing, DISK, target);
	if (!error && force && changing->change->how)
		hardware_order_setting(changing->change->how, "force", "yes");
	return error;
}

/* The written disk that has that image, on top or below; NULL: there is none. */
static const Wire__Disk *find_disk_of_image(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (domain_disk_is_written(essence->disks[i]) &&
		    snapshots_disk_has(essence->disks[i], path))
			return essence->disks[i];
	return NULL;
}

/*
 * QEMU lets nobody write an image that a drive holds: that VM could not start, or not merge. The VM
 * with the drive counts as it will be: an edit may turn its disk into a drive.
 */
static int refuse_disk_as_medium(struct command_builder *builder, const Wire__Vm *own,
				 const Wire__Essence *edited, const char *path)
{
	const struct state *state = builder->source->state;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool is_own = own && vm->id == own->id;
		const Wire__Disk *disk = find_disk_of_image(is_own ? edited : vm->essence, path);

		if (!disk && !is_own)
			disk = find_disk_of_image(vm_in_force(vm), path);
		if (disk)
			return REFUSE(builder, "invalid", MSG_VM_CD_IS_DISK, path, disk->target,
				      vm->name);
	}
	return 0;
}

static bool has_medium(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (essence->disks[i]->cdrom && strcmp(essence->disks[i]->source, path) == 0)
			return true;
	return false;
}

int command_check_media(struct command_builder *builder, const Wire__Vm *vm,
			const Wire__Essence *edited)
{
	int error = 0;

	for (size_t i = 0; !error && i < edited->n_disks; i++) {
		const Wire__Disk *drive = edited->disks[i];

		if (drive->cdrom && *drive->source && !has_medium(vm->essence, drive->source))
			error = refuse_disk_as_medium(builder, vm, edited, drive->source);
	}
	return error;
}

int command_cd_insert(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "source", "target", "force", "next_start",
					    NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	const char *path = NULL;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = command_need_text(builder, "source", &path);
	if (!error && path[0] != '/')
		error = REFUSE(builder, "invalid", MSG_VM_DISK_PATH, path);
	if (!error)
		error = refuse_disk_as_medium(builder, NULL, NULL, path);
	return error ? error : change_medium(&changing, path);
}

int command_cd_eject(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "target", "force", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	int error = hardware_change_begin(builder, keys, &changing);

	return error ? error : change_medium(&changing, "");
}

/* ---------------------------------------------------------------- an edit of a medium */

static bool takes_change_now(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *owner = state_node(state, vm->owner);

	/* A migration of the balancer gives way to the edit. */
	return (vm->phase == WIRE__VM__PHASE__RUN || arbiter_has_vm(state, vm)) &&
	       vm->wanted == WIRE__VM__WANTED__RUNNING && vm->seen == WIRE__VM__SEEN__ACTIVE &&
	       !vm_work_against(state, vm, VM_ASK_MEDIUM, WORK_MOVES) && owner &&
	       owner->state == WIRE__NODE__STATE__UP && owner_changes_media(state, vm);
}

/* The first drive that gets a medium which drives_change() of the agent can insert. */
static const Wire__Disk *find_edited_drive(const Wire__Vm *vm, const Wire__Essence *edited)
{
	for (size_t i = 0; i < edited->n_disks; i++) {
		const Wire__Disk *new = edited->disks[i];
		const Wire__Disk *old = snapshots_disk(vm->essence, new->target);

		if (new->cdrom && old && strcmp(old->source, new->source) != 0 &&
		    has_drive(vm_in_force(vm), new->target) && strcmp(new->kind, "file") == 0 &&
		    strcmp(new->format, "raw") == 0 && !new->optional &&
		    strncmp(new->source, "/dev/", strlen("/dev/")) != 0)
			return new;
	}
	return NULL;
}

/* The definition with that drive empty, and the drive as it was. */
static void split_drive(const char *xml, const char *target, struct buf *rest, struct buf *drive)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return;
	domain_edit_find(hardware, DISK, target, drive);
	domain_medium_set(hardware, target, "");
	domain_edit_write(hardware, rest);
}

void command_edit_medium(struct command_builder *builder, const Wire__Vm *vm)
{
	_cleanup_(buf_free) struct buf before = { 0 }, after = { 0 }, xml = { 0 }, text = { 0 };
	Wire__VmEdit *edit = builder->command->vm_edit;
	const Wire__Disk *drive = takes_change_now(builder->source->state, vm)
					  ? find_edited_drive(vm, edit->essence)
					  : NULL;
	Wire__VmChange *change;

	if (!drive)
		return;
	split_drive(vm->xml, drive->target, &before, NULL);
	split_drive(edit->xml, drive->target, &after, &xml);
	if (!before.len || strcmp(buf_str(&before), buf_str(&after)) != 0)
		return;
	say_medium(&text, drive->target, drive->source, "");
	change = wire_new(&wire__vm_change__descriptor);
	change->digest = digest_bytes(vm->xml, strlen(vm->xml));
	change->text = message_cut(buf_str(&text), WIRE_TEXT_MAX - 80);
	wire_set(&change->name, vm->name);
	wire_set(&change->xml, edit->xml);
	change->how = wire_new(&wire__dom_change__descriptor);
	change->how->kind = DISK;
	wire_set(&change->how->device, drive->target);
	wire_set(&change->how->xml, buf_str(&xml));
	change->essence = steal_ptr(edit->essence);
	wire_free(edit);
	builder->command->body_case = WIRE__COMMAND__BODY_VM_CHANGE;
	builder->command->vm_change = change;
}

/* ---------------------------------------------------------------- boot order */

int command_vm_boot(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "order", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	_cleanup_(buf_free) struct buf devices = { 0 };
	char why[DOMAIN_WHY_SIZE];
	const char *order = NULL;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = command_need_text(builder, "order", &order);
	if (error)
		return error;
	if (domain_boot_order_set(changing.hardware, order, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	changing.change->waits = true;
	domain_boot_order_read(changing.hardware, &devices);
	buf_printf(&changing.text, MSG_VM_BOOTS_FROM, buf_str(&devices),
		   changing.runs ? MSG_VM_FROM_NEXT_START : "",
		   domain_boots_kernel(changing.hardware) ? MSG_VM_BOOTS_KERNEL : "");
	return hardware_change_finish(&changing);
}
