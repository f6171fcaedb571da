/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm-apply: a VM's definition, settings and power state change in one entry of the log. */
#include <inttypes.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/command/hardware.h"
#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "domain/device/disk_limits.h"
#include "messages/cluster.h"
#include "messages/spec.h"
#include "messages/vm.h"
#include "wire/limits.h"

#define KIND(name) WIRE__DOM_CHANGE__KIND__##name

static const char *const apply_keys[] = { "name", "revision", "xml", "live", "set", "wanted",
					  "others", "restart", "behind", NULL };

/* ---------------------------------------------------------------- settings and power */

static Wire__VmAlso__Settings *also_add_settings(Wire__Command *command, const char *name)
{
	Wire__VmAlso__Settings *entry = wire_new(&wire__vm_also__settings__descriptor);
	Wire__VmAlso *also = command->also ?: wire_new(&wire__vm_also__descriptor);

	command->also = also;
	also->settings = mem_resize(also->settings, also->n_settings + 1, sizeof(*also->settings));
	also->settings[also->n_settings++] = entry;
	entry->set = wire_new(&wire__vm_set__descriptor);
	wire_set(&entry->set->name, name);
	return entry;
}

int command_take_settings(struct command_builder *builder, const char *name)
{
	Wire__VmAlso__Settings *entry = also_add_settings(builder->command, name);
	json_t *given = json_object_get(builder->request, "set"), *value;
	Wire__VmSet *set = entry->set;
	const char *key;

	if (given && !json_is_object(given))
		return REFUSE(builder, "bad-request", "'set' must be an object of strings");
	set->changes = mem_new_array(Wire__Param *, json_object_size(given) + 1);
	json_object_foreach(given, key, value) {
		Wire__Param *change = wire_new(&wire__param__descriptor);

		set->changes[set->n_changes++] = change;
		if (!json_is_string(value))
			return REFUSE(builder, "bad-request", MSG_REQUEST_NO_TEXT, key);
		wire_set(&change->key, key);
		wire_set(&change->value, json_string_value(value));
	}
	return command_take_id(builder, "revision", &entry->revision)
		       ?: command_check_vm_settings(builder, set);
}

static int take_settings_of_others(struct command_builder *builder)
{
	const json_t *others = json_object_get(builder->request, "others");
	struct command_builder inner = *builder;
	int error = 0;

	if ((others && !json_is_array(others)) || json_array_size(others) >= WIRE_LIST_MAX)
		return REFUSE(builder, "limit", "one change can cover a list of at most %d VMs",
			      WIRE_LIST_MAX);
	for (size_t i = 0; !error && i < json_array_size(others); i++) {
		const Wire__Vm *vm = NULL;

		inner.request = json_array_get(others, i);
		error = command_take_vm(&inner, &vm) ?: command_take_settings(&inner, vm->name);
	}
	return error;
}

static int take_power(struct command_builder *builder, const Wire__Vm *vm)
{
	Wire__VmAlso *also = builder->command->also;
	bool restarts = false, is_behind = false;
	int wanted = WIRE__VM__WANTED__RUNNING;

	if (command_take_word(builder, "wanted", &wire__vm__wanted__descriptor, &wanted) < 0 ||
	    command_take_bool(builder, "restart", &restarts) < 0 ||
	    command_take_bool(builder, "behind", &is_behind) < 0)
		return -EINVAL;
	also->restarts = restarts;
	also->leaves_behind = is_behind;
	if (!restarts && !command_given(builder, "wanted"))
		return 0;
	also->want = wire_new(&wire__vm_want__descriptor);
	also->want->wanted = (Wire__Vm__Wanted)wanted;
	wire_set(&also->want->name, vm->name);
	return 0;
}

/* ---------------------------------------------------------------- the running guest */

static void order_size(const struct hardware_change *changing, Wire__DomChange *how,
		       const json_t *keys)
{
	const Wire__Essence *next = changing->change->essence, *runs = changing->runs;

	how->memory_before_mib = runs->memory_now_mib ?: runs->memory_mib;
	if (field_lists(keys, "memory"))
		how->memory_mib = next->memory_now_mib ?: next->memory_mib;
	if (field_lists(keys, "vcpus"))
		how->vcpus = next->vcpus_now ?: next->vcpus;
}

static void order_limit(Wire__DomChange *how, const json_t *keys, const char *key, uint64_t limit,
			const char *unit)
{
	_cleanup_(freep) char *text = mem_printf("%" PRIu64 "%s", limit, unit);

	if (field_lists(keys, key))
		hardware_order_setting(how, key, limit ? text : "none");
}

/* A step only names a device: all values come from the definition, so the two cannot differ. */
static int take_step(struct hardware_change *changing, const json_t *step, Wire__DomChange *how)
{
	const json_t *keys = json_object_get(step, "keys");
	struct command_builder inner = *changing->builder;
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct disk_limits limits;
	int kind = KIND(DISK_GROW);

	inner.request = step;
	if (command_take_word(&inner, "kind", &wire__dom_change__kind__descriptor, &kind) < 0 ||
	    kind == KIND(DISK_GROW))
		return REFUSE(&inner, "bad-request", "the kind of a step in 'live' must be size, "
			      "disk, disk-set, nic or nic-set");
	how->kind = (hardware_kind)kind;
	wire_set(&how->device, field_text(step, "device"));
	if ((kind == KIND(DISK) || kind == KIND(NIC)) &&
	    domain_edit_find(changing->hardware, how->kind, how->device, &xml))
		wire_set(&how->xml, buf_str(&xml));
	if (kind == KIND(SIZE))
		order_size(changing, how, keys);
	if (kind == KIND(NIC) || kind == KIND(NIC_SET))
		hardware_order_card(changing, how, keys);
	if (kind == KIND(DISK_SET) &&
	    domain_disk_limits_read(changing->hardware, how->device, &limits)) {
		order_limit(how, keys, "rate", limits.bytes_s / 1024, "K");
		order_limit(how, keys, "iops", limits.iops, "");
	}
	return 0;
}

static int edit_anew(struct hardware_change *changing, const char *xml)
{
	char why[DOMAIN_WHY_SIZE];

	domain_edit_free(steal_ptr(changing->hardware));
	if (domain_edit_read(xml, strlen(xml), &changing->hardware, why, sizeof(why)) < 0)
		return REFUSE(changing->builder, "invalid", "%s", why);
	return 0;
}

static int take_steps(struct hardware_change *changing)
{
	const json_t *steps = json_object_get(changing->builder->request, "live");
	Wire__VmChange *change = changing->change;
	size_t n = changing->runs ? json_array_size(steps) : 0;
	int error = edit_anew(changing, change->xml);

	if (error)
		return error;
	if (n > WIRE_LIST_MAX)
		return REFUSE(changing->builder, "limit", "one change can cover at most %d devices "
			      "of a running VM", WIRE_LIST_MAX);
	/* libvirt refuses a device whose place in the boot order conflicts with the running one. */
	domain_boot_order_set_kinds(changing->hardware, "");
	change->later = mem_new_array(Wire__DomChange *, n + 1);
	for (size_t i = 0; !error && i < n; i++) {
		Wire__DomChange *how = wire_new(&wire__dom_change__descriptor);

		if (change->how)
			change->later[change->n_later++] = how;
		else
			change->how = how;
		error = take_step(changing, json_array_get(steps, i), how);
	}
	change->waits = changing->runs && !change->how;
	return error;
}

/* ---------------------------------------------------------------- the request */

static int take_hardware(struct command_builder *builder)
{
	_cleanup_(hardware_change_end) struct hardware_change changing;
	_cleanup_(domain_freep) struct domain *domain = NULL;
	int error = hardware_change_begin(builder, apply_keys, &changing);
	const char *xml = NULL;

	if (!error)
		error = command_need_text(builder, "xml", &xml);
	if (!error)
		error = command_definition(builder, xml, changing.vm, &domain);
	if (!error)
		error = edit_anew(&changing, xml);
	if (error)
		return error;
	if (strcmp(domain_uuid(domain), changing.vm->uuid) != 0 ||
	    strcmp(domain_name(domain), changing.vm->name) != 0)
		return REFUSE(builder, "invalid", MSG_VM_NAME_STAYS, changing.vm->name);
	changing.change->at_once = true;
	buf_append_str(&changing.text, MSG_SPEC_CHANGED);
	error = command_check_media(builder, changing.vm, domain_essence(domain));
	if (!error)
		error = hardware_change_finish(&changing);
	return error ?: take_steps(&changing);
}

int command_vm_apply(struct command_builder *builder)
{
	Wire__Command *command = builder->command;
	const Wire__Vm *vm = NULL;
	int error = command_only_keys(builder, apply_keys);

	if (!error)
		error = command_need_feature(builder, FEATURE_VM_APPLY);
	if (!error)
		error = command_take_vm(builder, &vm);
	if (!error)
		error = command_take_settings(builder, vm->name);
	if (!error)
		error = take_settings_of_others(builder);
	if (!error)
		error = take_power(builder, vm);
	if (error || command_given(builder, "xml"))
		return error ?: take_hardware(builder);
	command->body_case = WIRE__COMMAND__BODY_VM_SET;
	command->vm_set = wire_new(&wire__vm_set__descriptor);
	wire_set(&command->vm_set->name, vm->name);
	return 0;
}
