/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/command/hardware.h"

#include <errno.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/state/record.h"
#include "domain/device/ports.h"
#include "domain/hardware.h"
#include "domain/way_back.h"
#include "messages/message.h"
#include "messages/ports.h"
#include "messages/trial.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/vm_action.h"

void hardware_change_end(struct hardware_change *changing)
{
	domain_edit_free(changing->hardware);
	buf_free(&changing->text);
}

bool hardware_change_is_live(const struct hardware_change *changing)
{
	return changing->runs && !changing->change->waits;
}

bool hardware_change_waits(const struct hardware_change *changing)
{
	return changing->runs && changing->change->waits;
}

int hardware_change_begin(struct command_builder *builder, const char *const *keys,
			  struct hardware_change *ret)
{
	Wire__VmChange *change = wire_new(&wire__vm_change__descriptor);
	char why[DOMAIN_WHY_SIZE];
	const Wire__Vm *vm = NULL;
	bool waits = false;
	int error;

	*ret = (struct hardware_change){ .builder = builder, .change = change };
	builder->command->body_case = WIRE__COMMAND__BODY_VM_CHANGE;
	builder->command->vm_change = change;
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_vm(builder, &vm);
	if (!error)
		error = command_take_bool(builder, "next_start", &waits);
	if (error)
		return error;
	ret->vm = vm;
	change->waits = waits;
	change->digest = digest_bytes(vm->xml, strlen(vm->xml));
	wire_set(&change->name, vm->name);
	if (vm->phase != WIRE__VM__PHASE__OFF && vm->phase != WIRE__VM__PHASE__FAILED)
		ret->runs = vm->live ? vm->live : vm->essence;
	if (domain_edit_read(vm->xml, strlen(vm->xml), &ret->hardware, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	return 0;
}

Wire__DomChange *changing_guest(const struct hardware_change *changing, hardware_kind kind,
				const char *device)
{
	Wire__DomChange *how;

	if (!hardware_change_is_live(changing))
		return NULL;
	how = changing->change->how = wire_new(&wire__dom_change__descriptor);
	how->kind = kind;
	wire_set(&how->device, device);
	return how;
}

int hardware_change_finish(struct hardware_change *changing)
{
	_cleanup_(buf_free) struct buf xml = { 0 }, canonical = { 0 };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(freep) char *text = NULL;
	Wire__VmChange *change = changing->change;
	int error;

	domain_edit_write(changing->hardware, &xml);
	error = command_definition(changing->builder, buf_str(&xml), changing->vm, &domain);
	if (error)
		return error;
	domain_canonical(domain, &canonical);
	wire_set(&change->xml, buf_str(&canonical));
	change->essence = wire_dup(&domain_essence(domain)->base);
	/* A long path is cut: it is in the definition. */
	text = message_cut(buf_str(&changing->text), WIRE_TEXT_MAX - 80);
	wire_set(&change->text, text);
	return 0;
}

/* If the ports are not on record, libvirt decides. A change under way may free one. */
static bool guest_has_port(const struct hardware_change *changing, hardware_kind kind,
			   const char *device)
{
	const Wire__Needs *needs = changing->vm->needs;
	Wire__GuestPorts ports;

	if (!needs || !needs->ports || changing->vm->change)
		return true;
	ports = *needs->ports;
	return domain_ports_take(&ports, changing->hardware, kind, device);
}

int hardware_change_plug(struct hardware_change *changing, hardware_kind kind, const char *device)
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
	if (!guest_has_port(changing, kind, device))
		return REFUSE(changing->builder, "wrong-state", MSG_PORTS_NONE_FREE,
			      changing->vm->name);
	if (domain_edit_read(change->xml, strlen(change->xml), &after, why, sizeof(why)) < 0 ||
	    !domain_edit_find(after, kind, device, &xml))
		return REFUSE(changing->builder, "invalid", MSG_VM_DEVICE_UNREADABLE);
	wire_set(&how->xml, buf_str(&xml));
	return 0;
}

int hardware_change_unplug(struct hardware_change *changing, hardware_kind kind, const char *device)
{
	domain_edit_remove(changing->hardware, kind, device);
	changing_guest(changing, kind, device);
	return hardware_change_finish(changing);
}

void hardware_order_setting(Wire__DomChange *how, const char *key, const char *value)
{
	Wire__Param *setting = wire_new(&wire__param__descriptor);

	wire_set(&setting->key, key);
	wire_set(&setting->value, value);
	how->settings = mem_resize(how->settings, how->n_settings + 1, sizeof(*how->settings));
	how->settings[how->n_settings++] = setting;
}

static bool is_optional_disk(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (essence->disks[i]->optional && strcmp(essence->disks[i]->source, path) == 0)
			return true;
	return false;
}

/* A lost file that no start needs because of the edit, as a clause about the VM. */
static bool edit_avoids_loss(const struct state *state, const Wire__Vm *vm, char *ret, size_t size)
{
	struct needed_notes notes = needed_notes_of(state, vm);
	const Wire__NeededFile *note;
	const Wire__Node *by;

	while ((note = needed_notes_next(&notes, &by))) {
		if (note->use != WIRE__NEEDED_FILE__USE__RUNNING ||
		    note->role == WIRE__NEEDED_FILE__ROLE__MEDIUM ||
		    note->role == WIRE__NEEDED_FILE__ROLE__STATE ||
		    is_optional_disk(vm->live, note->path) ||
		    !needed_note_is_loss(state, vm, note, by))
			continue;
		needed_note_say_loss(note, by, ret, size);
		return true;
	}
	return false;
}

/* No guest can say which definition it runs with, so the record has kept it. */
static int return_to_former(struct hardware_change *changing)
{
	_cleanup_(domain_edit_freep) struct hardware *present = steal_ptr(changing->hardware);
	const char *xml = changing->vm->former_xml;
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &changing->hardware, why, sizeof(why)) < 0)
		return REFUSE(changing->builder, "invalid", "%s", why);
	domain_way_back(changing->hardware, present);
	changing->change->waits = changing->runs != NULL;
	if (hardware_change_finish(changing) < 0)
		return -EINVAL;
	/* A guest keeps the devices that it has got while it ran. */
	if (strcmp(changing->change->xml, changing->vm->xml) == 0 ||
	    (changing->runs && changing->change->essence->digest != changing->runs->digest))
		return REFUSE(changing->builder, "wrong-state", MSG_VM_NO_EDIT_WAITS,
			      changing->vm->name);
	domain_essence_diff(changing->vm->essence, changing->change->essence, why, sizeof(why));
	record_textf(&changing->change->text, MSG_TRIAL_RETURNED, why);
	return 0;
}

int command_discard_edit(struct command_builder *builder)
{
	static const char *const keys[] = { "name", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	int error = hardware_change_begin(builder, keys, &changing);
	const Wire__Vm *vm = changing.vm;
	char loss[WIRE_TEXT_MAX];

	if (!error)
		error = command_need_feature(builder, FEATURE_PENDING_EDITS);
	if (error)
		return error;
	if (vm->former_xml[0] && !vm->image[0] && (!changing.runs || !vm->pending_restart))
		return return_to_former(&changing);
	if ((!changing.runs && !vm->image[0]) || !vm->pending_restart || !vm->live)
		return REFUSE(builder, "wrong-state", MSG_VM_NO_EDIT_WAITS, vm->name);
	if ((vm->phase != WIRE__VM__PHASE__RUN && !arbiter_has_vm(builder->source->state, vm)) ||
	    vm->wanted != WIRE__VM__WANTED__RUNNING ||
	    vm->seen == WIRE__VM__SEEN__SUSPENDED)
		return REFUSE(builder, "wrong-state", MSG_VM_DISCARD_NOT_RUNNING, vm->name);
	if (edit_avoids_loss(builder->source->state, vm, loss, sizeof(loss)))
		return REFUSE(builder, "wrong-state", MSG_VM_DISCARD_FILE_LOST, vm->name, loss);
	/* The checks of an edit then apply to the hardware that the definition will have. */
	changing.change->essence = wire_dup(&vm->live->base);
	wire_set(&changing.change->xml, vm->xml);
	wire_set(&changing.change->text, MSG_VM_EDIT_DISCARDED);
	hardware_order_setting(changing_guest(&changing, WIRE__DOM_CHANGE__KIND__SIZE, ""),
			       DOM_CHANGE_DISCARD, "yes");
	return 0;
}
