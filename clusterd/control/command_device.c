/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks and network cards that operators give to a VM, or take from it. */
#include "clusterd/control/command_hardware.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "messages/vm.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define NIC  WIRE__DOM_CHANGE__KIND__NIC

/* ---------------------------------------------------------------- disks */

/* "vda": the kind of its bus, and which one. */
static bool is_target(const char *text)
{
	size_t len = strlen(text);

	return (strncmp(text, "vd", 2) == 0 || strncmp(text, "sd", 2) == 0 ||
		strncmp(text, "hd", 2) == 0) &&
	       len >= 3 && len <= 4 &&
	       strspn(text + 2, "abcdefghijklmnopqrstuvwxyz") == len - 2;
}

static const Wire__Disk *disk_by_target(const Wire__Essence *essence, const char *target)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (strcasecmp(essence->disks[i]->target, target) == 0)
			return essence->disks[i];
	return NULL;
}

/* Also avoids targets that the running guest still has, but the definition does not. */
static void choose_target(const struct hardware_change *changing, char ret[HARDWARE_TARGET_SIZE])
{
	snprintf(ret, HARDWARE_TARGET_SIZE, "vda");
	while ((domain_edit_find(changing->hardware, DISK, ret, NULL) ||
		disk_by_target(changing->runs, ret)) &&
	       ret[2] < 'z')
		ret[2]++;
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
		choose_target(changing, free_target);
		ret->target = free_target;
	}
	if (ret->path[0] != '/')
		return REFUSE(builder, "invalid", MSG_VM_DISK_PATH, ret->path);
	if (strcmp(ret->format, "raw") != 0 && strcmp(ret->format, "qcow2") != 0)
		return REFUSE(builder, "invalid", MSG_VM_DISK_FORMAT, ret->format);
	if (!is_target(ret->target))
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

/* The guest gets the device as the new definition has it. */
static int device_plug(struct hardware_change *changing, hardware_kind kind, const char *device)
{
	_cleanup_(domain_edit_freep) struct hardware *after = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	const Wire__VmChange *change = changing->change;
	char why[DOMAIN_WHY_SIZE];
	Wire__DomChange *how;
	int error = hardware_change_finish(changing);

	how = error ? NULL : changing_guest(changing, kind, device);
	if (!how)
		return error;
	if (domain_edit_read(change->xml, strlen(change->xml), &after, why, sizeof(why)) < 0 ||
	    !domain_edit_find(after, kind, device, &xml))
		return REFUSE(changing->builder, "invalid", MSG_VM_DEVICE_UNREADABLE);
	wire_set(&how->xml, buf_str(&xml));
	return 0;
}

int command_disk_add(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "source", "format", "target", "readonly",
					    "thin", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	char free_target[HARDWARE_TARGET_SIZE];
	struct edit_disk disk = { 0 };
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = take_disk(&changing, free_target, &disk);
	if (error)
		return error;
	domain_edit_add_disk(changing.hardware, &disk);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_DISK_ADDED_NEXT : MSG_VM_DISK_ADDED,
		   disk.target, disk.path);
	return device_plug(&changing, DISK, disk.target);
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

static int device_unplug(struct hardware_change *changing, hardware_kind kind, const char *device)
{
	domain_edit_remove(changing->hardware, kind, device);
	changing_guest(changing, kind, device);
	return hardware_change_finish(changing);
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
	return device_unplug(&changing, DISK, target);
}

/* ---------------------------------------------------------------- network cards */

static bool is_mac(const char *text)
{
	static const char form[] = "xx:xx:xx:xx:xx:xx";

	for (size_t i = 0; i < sizeof(form) - 1; i++)
		if (form[i] == 'x' ? !text[i] || !strchr("0123456789abcdefABCDEF", text[i])
				   : text[i] != ':')
			return false;
	return !text[sizeof(form) - 1];
}

/* Two cards with one address disturb each other. */
static int check_mac(struct command_builder *builder, const char *mac)
{
	const struct state *state = builder->source->state;

	if (!is_mac(mac))
		return REFUSE(builder, "invalid", MSG_VM_MAC_INVALID, mac);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		for (size_t n = 0; vm->essence && n < vm->essence->n_nics; n++)
			if (strcasecmp(vm->essence->nics[n]->mac, mac) == 0)
				return REFUSE(builder, "exists", MSG_VM_MAC_TAKEN, mac, vm->name);
	}
	return 0;
}

static int take_nic(struct command_builder *builder, struct edit_nic *ret)
{
	const char *bridge = command_text(builder, "bridge");
	const char *network = command_text(builder, "network");
	const char *model = command_text(builder, "model");

	if (!bridge == !network)
		return REFUSE(builder, "bad-request", MSG_VM_NIC_WHERE);
	*ret = (struct edit_nic){
		.kind = bridge ? "bridge" : "network",
		.source = bridge ? bridge : network,
		.model = model ? model : "virtio",
		.mac = command_text(builder, "mac"),
	};
	if (!text_valid_name(ret->model, WIRE_NAME_MAX))
		return REFUSE(builder, "invalid", MSG_VM_NIC_MODEL, ret->model);
	return ret->mac ? check_mac(builder, ret->mac) : 0;
}

static bool has_nic(const Wire__Essence *essence, const char *mac)
{
	for (size_t i = 0; essence && i < essence->n_nics; i++)
		if (strcasecmp(essence->nics[i]->mac, mac) == 0)
			return true;
	return false;
}

/* As with targets: the guest may have one that the definition has no more. */
static int choose_mac(const struct hardware_change *changing, char free_mac[DOMAIN_MAC_SIZE],
		      struct edit_nic *nic)
{
	uint64_t position = 0;

	if (nic->mac && hardware_change_is_live(changing) && has_nic(changing->runs, nic->mac))
		return REFUSE(changing->builder, "exists", MSG_VM_RUNS_WITH_MAC, changing->vm->name,
			      nic->mac);
	if (nic->mac)
		return 0;
	do
		domain_mac(changing->vm->uuid, position++, free_mac);
	while (domain_edit_find(changing->hardware, NIC, free_mac, NULL) ||
	       has_nic(changing->runs, free_mac));
	nic->mac = free_mac;
	return 0;
}

int command_nic_add(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "bridge", "network", "model", "mac",
					    "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	char free_mac[DOMAIN_MAC_SIZE];
	struct edit_nic nic;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = take_nic(builder, &nic);
	if (!error)
		error = choose_mac(&changing, free_mac, &nic);
	if (error)
		return error;
	domain_edit_add_nic(changing.hardware, &nic);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_NIC_ADDED_NEXT : MSG_VM_NIC_ADDED,
		   nic.mac, nic.kind, nic.source);
	return device_plug(&changing, NIC, nic.mac);
}

int command_nic_remove(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "mac", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	const char *mac = NULL;
	int error = hardware_change_begin(builder, keys, &changing);

	if (!error)
		error = command_need_text(builder, "mac", &mac);
	if (error)
		return error;
	if (!domain_edit_find(changing.hardware, NIC, mac, NULL))
		return REFUSE(builder, "no-such", MSG_VM_NO_NIC, changing.vm->name, mac,
			      changing.vm->name);
	buf_printf(&changing.text,
		   hardware_change_waits(&changing) ? MSG_VM_NIC_REMOVED_NEXT : MSG_VM_NIC_REMOVED,
		   mac);
	return device_unplug(&changing, NIC, mac);
}
