/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm disk list and vm nic list: the devices of VMs, with their settings. */
#include <string.h>
#include <strings.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/selection.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/image_size.h"
#include "domain/definition.h"
#include "domain/device/disk_discard.h"
#include "domain/device/disk_limits.h"
#include "domain/device/nic.h"
#include "domain/device/platform.h"

struct device_list {
	const char *field;	/* of the essence */
	/* Adds to what the daemon says of the device. */
	void (*describe)(const struct hardware *hardware, json_t *device);
	struct show_list show;
	/* For devices that can wait for the next start: the columns if one does. Else NULL. */
	const char *const *pending_columns;
};

static void set_number(json_t *object, const char *key, uint64_t number)
{
	json_object_set_new(object, key, json_integer((json_int_t)number));
}

/* ---- changes of network cards that wait for the next start ---- */

/* NULL: no edit of the VM is pending. */
static const json_t *cards_before_edit(const json_t *vm)
{
	const json_t *live = json_object_get(vm, "live");

	return field_true(vm, "pending_restart") ? json_object_get(live, "nics") : NULL;
}

static json_t *same_card(const json_t *cards, const json_t *card)
{
	json_t *other;
	size_t i;

	json_array_foreach(cards, i, other)
		if (strcasecmp(field_text(other, "mac"), field_text(card, "mac")) == 0)
			return other;
	return NULL;
}

/* The fields in which the running card differs. */
static json_t *current_values(json_t *running, const json_t *defined)
{
	json_t *values = json_object(), *value;
	const char *key;

	json_object_foreach(running, key, value)
		if (!json_equal(value, json_object_get(defined, key)))
			json_object_set(values, key, value);
	return values;
}

static void note_pending(const json_t *vm, const json_t *card, json_t *row)
{
	static const char *const numbers[] = { "vlan", "queues", "mtu" };
	json_t *running = same_card(cards_before_edit(vm), card);
	json_t *current = current_values(running, card);
	_cleanup_(buf_free) struct buf text = { 0 };

	if (cards_before_edit(vm) && !running)
		buf_append_str(&text, " added");
	if (json_object_get(current, "model"))
		buf_printf(&text, " model=%s", field_text(card, "model"));
	if (json_object_get(current, "net") && *field_text(card, "net"))
		buf_printf(&text, " net=%s", field_text(card, "net"));
	if (json_object_get(current, "kind") || json_object_get(current, "source"))
		buf_printf(&text, " %s=%s", field_text(card, "kind"), field_text(card, "source"));
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
		json_int_t number = field_number(card, numbers[i]);

		if (json_object_get(current, numbers[i]) && number)
			buf_printf(&text, " %s=%" JSON_INTEGER_FORMAT, numbers[i], number);
		else if (json_object_get(current, numbers[i]))
			buf_printf(&text, " %s=none", numbers[i]);
	}
	json_object_set_new(row, "pending", json_string(text.len ? buf_str(&text) + 1 : ""));
	json_object_set_new(row, "current", current);
}

static void append_removed_cards(const json_t *vm, json_t *rows)
{
	const json_t *defined = json_object_get(json_object_get(vm, "essence"), "nics");
	json_t *card;
	size_t i;

	json_array_foreach(cards_before_edit(vm), i, card)
		if (!same_card(defined, card))
			json_array_append_new(rows, json_pack("{s:s,s:s,s:O}", "vm",
							      field_text(vm, "name"), "pending",
							      "removed", "current", card));
}

/* ---- both lists ---- */

static bool append_devices(struct ctl *ctl, const struct device_list *list, const json_t *vm,
			   json_t *devices, struct ctl_error *ret_error)
{
	const json_t *all = json_object_get(json_object_get(vm, "essence"), list->field);
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(freep) char *xml = NULL;
	char why[DOMAIN_WHY_SIZE];
	json_t *device;
	size_t i;

	if (!json_array_size(all))
		return true;
	if (!definition_get(ctl, field_text(vm, "name"), &xml, ret_error))
		return false;
	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s",
					    field_text(vm, "name"), why);
		return false;
	}
	json_array_foreach(all, i, device) {
		json_t *row = json_pack("{s:s}", "vm", field_text(vm, "name"));

		json_object_update(row, device);
		list->describe(hardware, row);
		if (list->pending_columns)
			note_pending(vm, device, row);
		json_array_append_new(devices, row);
	}
	return true;
}

static int list_devices(struct ctl *ctl, const struct cli_call *call,
			const struct device_list *list)
{
	json_t *vms = NULL, *devices = json_array(), *vm, *device;
	struct show_list show = list->show;
	bool any_pending = false;
	struct ctl_error error = { 0 };
	bool ok = selection_ask(ctl, cli_word(call, 0), &vms, &error);
	size_t i;
	int exit;

	json_array_foreach(vms, i, vm) {
		ok = ok && append_devices(ctl, list, vm, devices, &error);
		/* Scripts rely on getting exactly the cards of the definition. */
		if (list->pending_columns && !ctl->json)
			append_removed_cards(vm, devices);
	}
	json_array_foreach(devices, i, device)
		any_pending |= *field_text(device, "pending") != '\0';
	show.context = &any_pending;
	if (any_pending)
		show.columns = list->pending_columns;
	if (ok && !ctl->json && show_is_old(json_array_get(vms, 0)))
		show_say_as_of(ctl);
	exit = ok ? show_records(ctl, &show, devices) : ctl_fail(ctl, &error);
	json_decref(vms);
	json_decref(devices);
	return exit;
}

/* ---- disks ---- */

static void describe_disk(const struct hardware *hardware, json_t *disk)
{
	struct disk_limits limits = { 0 };
	struct image_size size;

	if (image_size_read(field_text(disk, "source"), field_text(disk, "format"), &size) == 0) {
		set_number(disk, "size_bytes", size.bytes > INT64_MAX ? INT64_MAX : size.bytes);
		set_number(disk, "used_bytes", size.used);
	} else {
		json_object_set_new(disk, "size_bytes", json_null());
		json_object_set_new(disk, "used_bytes", json_null());
	}
	domain_disk_limits_read(hardware, field_text(disk, "target"), &limits);
	set_number(disk, "rate_bytes_s", limits.bytes_s);
	set_number(disk, "iops", limits.iops);
	json_object_set_new(disk, "bus",
			    json_string(domain_platform_bus(hardware, field_text(disk, "target"))));
	json_object_set_new(disk, "discard",
			    json_boolean(domain_disk_discards(hardware,
							      field_text(disk, "target"))));
}

static void cell_bytes(struct table *table, const json_t *number, const char *per)
{
	char text[TEXT_QUANTITY_SIZE];

	if (json_integer_value(number) || (json_is_integer(number) && !*per))
		table_cellf(table, "%s%s",
			    text_format_bytes(text, (uint64_t)json_integer_value(number)), per);
	else
		table_cell(table, "");
}

static void cell_number(struct table *table, json_int_t number)
{
	if (number)
		table_cellf(table, "%" JSON_INTEGER_FORMAT, number);
	else
		table_cell(table, "");
}

static void row_of_disk(struct table *table, const json_t *disk, void *context)
{
	table_cell(table, field_text(disk, "vm"));
	table_cell(table, field_text(disk, "target"));
	table_cell(table, field_true(disk, "cdrom") ? "cdrom" : field_text(disk, "format"));
	cell_bytes(table, json_object_get(disk, "size_bytes"), "");
	cell_bytes(table, json_object_get(disk, "used_bytes"), "");
	cell_bytes(table, json_object_get(disk, "rate_bytes_s"), "/s");
	cell_number(table, field_number(disk, "iops"));
	table_cell(table, field_true(disk, "discard") ? "yes" : "");
	table_cell(table, field_text(disk, "bus"));
	table_cell(table, field_text(disk, "source"));
}

int cmd_vm_disk_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",   "TARGET", "FORMAT",  "SIZE",   "USED",
					       "RATE", "IOPS",	 "DISCARD", "BUS",    "SOURCE",
					       NULL };
	static const struct device_list list = {
		"disks", describe_disk,
		{ .columns = columns, .right = 0xf << 3, .row = row_of_disk, .undated = true,
		  .empty = "No disks; add one with clusterctl vm disk add." },
	};

	return list_devices(ctl, call, &list);
}

/* ---- network cards ---- */

static void describe_nic(const struct hardware *hardware, json_t *nic)
{
	struct nic_settings settings = { 0 };

	domain_nic_read(hardware, field_text(nic, "mac"), &settings);
	json_object_set_new(nic, "link",
			    json_string(settings.link == NIC_LINK_DOWN ? "down" : "up"));
	set_number(nic, "rate_kbit", settings.rate_kbit);
	set_number(nic, "queues", settings.queues ?: 1);
	set_number(nic, "mtu", settings.mtu);
}

static void row_of_nic(struct table *table, const json_t *row, void *context)
{
	json_auto_t *nic = json_deep_copy(row);
	const bool *any_pending = context;
	uint64_t rate_kbit = (uint64_t)field_number(nic, "rate_kbit");
	char rate[NIC_RATE_SIZE];

	json_object_update(nic, json_object_get(row, "current"));
	table_cell(table, field_text(nic, "vm"));
	table_cell(table, field_text(nic, "mac"));
	table_cell(table, field_text(nic, "model"));
	if (*field_text(nic, "net"))
		table_cellf(table, "net %s (%s%s)", field_text(nic, "net"),
			    field_text(nic, "source"),
			    field_true(nic, "behind") ? ", not yet moved" : "");
	else
		table_cellf(table, "%s %s", field_text(nic, "kind"), field_text(nic, "source"));
	cell_number(table, field_number(nic, "vlan"));
	table_cell_toned(table, field_is(nic, "link", "down") ? TABLE_WARN : TABLE_PLAIN,
			 field_text(nic, "link"));
	table_cell(table, rate_kbit ? nic_rate_text(rate, rate_kbit) : "");
	cell_number(table, field_number(nic, "queues"));
	cell_number(table, field_number(nic, "mtu"));
	if (*any_pending)
		table_cell(table, field_text(nic, "pending"));
}

#define NIC_COLUMNS "VM", "MAC", "MODEL", "ON", "VLAN", "LINK", "RATE", "QUEUES", "MTU"

int cmd_vm_nic_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { NIC_COLUMNS, NULL };
	static const char *const pending_columns[] = { NIC_COLUMNS, "AT NEXT START", NULL };
	static const struct device_list list = {
		"nics", describe_nic,
		{ .columns = columns, .right = 1 << 4 | 1 << 6 | 1 << 7 | 1 << 8,
		  .row = row_of_nic, .undated = true,
		  .empty = "No network cards; add one with clusterctl vm nic add." },
		pending_columns,
	};

	return list_devices(ctl, call, &list);
}
