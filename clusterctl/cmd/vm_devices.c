/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm disk list and vm nic list: the devices of VMs, with their settings as defined. */
#include <string.h>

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

struct device_list {
	const char *field;	/* of the essence */
	/* Adds to what the daemon says of the device. */
	void (*describe)(const struct hardware *hardware, json_t *device);
	struct show_list show;
};

static void set_number(json_t *object, const char *key, uint64_t number)
{
	json_object_set_new(object, key, json_integer((json_int_t)number));
}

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
		json_array_append_new(devices, row);
	}
	return true;
}

static int list_devices(struct ctl *ctl, const struct cli_call *call,
			const struct device_list *list)
{
	json_t *vms = NULL, *devices = json_array(), *vm;
	struct ctl_error error = { 0 };
	bool ok = selection_ask(ctl, cli_word(call, 0), &vms, &error);
	size_t i;
	int exit;

	json_array_foreach(vms, i, vm)
		ok = ok && append_devices(ctl, list, vm, devices, &error);
	if (ok && !ctl->json && show_is_old(json_array_get(vms, 0)))
		show_say_as_of(ctl);
	exit = ok ? show_records(ctl, &list->show, devices) : ctl_fail(ctl, &error);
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
	table_cell(table, field_text(disk, "source"));
}

int cmd_vm_disk_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",   "TARGET", "FORMAT",  "SIZE",   "USED",
					       "RATE", "IOPS",	 "DISCARD", "SOURCE", NULL };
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

static void row_of_nic(struct table *table, const json_t *nic, void *context)
{
	uint64_t rate_kbit = (uint64_t)field_number(nic, "rate_kbit");
	char rate[NIC_RATE_SIZE];

	table_cell(table, field_text(nic, "vm"));
	table_cell(table, field_text(nic, "mac"));
	table_cell(table, field_text(nic, "model"));
	table_cellf(table, "%s %s", field_text(nic, "kind"), field_text(nic, "source"));
	cell_number(table, field_number(nic, "vlan"));
	table_cell_toned(table, field_is(nic, "link", "down") ? TABLE_WARN : TABLE_PLAIN,
			 field_text(nic, "link"));
	table_cell(table, rate_kbit ? nic_rate_text(rate, rate_kbit) : "");
	cell_number(table, field_number(nic, "queues"));
	cell_number(table, field_number(nic, "mtu"));
}

int cmd_vm_nic_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",   "MAC",  "MODEL",  "ON",  "VLAN",
					       "LINK", "RATE", "QUEUES", "MTU", NULL };
	static const struct device_list list = {
		"nics", describe_nic,
		{ .columns = columns, .right = 1 << 4 | 1 << 6 | 1 << 7 | 1 << 8,
		  .row = row_of_nic, .undated = true,
		  .empty = "No network cards; add one with clusterctl vm nic add." },
	};

	return list_devices(ctl, call, &list);
}
