/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lines of vm show about the guest: what it says of itself, and whether it hangs. */
#include "api/json_field.h"
#include "base/text.h"
#include "clusterctl/report/show.h"

static void lines_of_file_systems(struct table *table, const json_t *guest)
{
	char used[TEXT_QUANTITY_SIZE], size[TEXT_QUANTITY_SIZE];
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(guest, "file_systems"), i, one) {
		if (field_number(one, "size_mib") > 0)
			show_linef(table, "file system", "%s (%s), %s of %s used",
				   field_text(one, "mount"), field_text(one, "type"),
				   text_format_mib(used, (uint64_t)field_number(one, "used_mib")),
				   text_format_mib(size, (uint64_t)field_number(one, "size_mib")));
		else
			show_linef(table, "file system", "%s (%s)", field_text(one, "mount"),
				   field_text(one, "type"));
	}
}

static void lines_of_guest_facts(struct table *table, const json_t *guest)
{
	char time[SHOW_TIME_SIZE];
	const json_t *one;
	size_t i;

	show_linef(table, "guest", "as reported by the guest at %s%s",
		   show_time(time, field_number(guest, "told_ms")),
		   field_true(guest, "cut") ? "; the list is truncated" : "");
	show_line(table, "host name", field_text(guest, "host_name"));
	show_line(table, "os", field_text(guest, "os"));
	show_line(table, "kernel", field_text(guest, "kernel"));
	json_array_foreach(json_object_get(guest, "addresses"), i, one)
		show_linef(table, "address", "%s/%" JSON_INTEGER_FORMAT " on %s",
			   field_text(one, "address"), field_number(one, "prefix"),
			   field_text(one, "interface"));
	lines_of_file_systems(table, guest);
}

void show_vm_guest(struct table *table, const json_t *vm)
{
	const json_t *guest = json_object_get(vm, "guest");
	const json_t *trouble = json_object_get(vm, "trouble");
	const char *next = field_text(trouble, "next");
	char time[SHOW_TIME_SIZE];

	if (json_is_object(guest))
		lines_of_guest_facts(table, guest);
	if (field_is(trouble, "state", "well"))
		show_line(table, "heartbeat",
			  "monitored: the guest agent has answered since the guest booted");
	else if (field_is(trouble, "state", "unwatched") && field_is(vm, "state", "running") &&
		 !field_is(vm, "on_hang", "tell") && !field_is(vm, "on_hang", "none"))
		show_line(table, "heartbeat", "not monitored until a guest agent answers");
	if (field_number(trouble, "hangs"))
		show_linef(table, "hangs",
			   "%" JSON_INTEGER_FORMAT ", the last at %s; next step: %s",
			   field_number(trouble, "hangs"),
			   show_time(time, field_number(trouble, "found_ms")),
			   *next ? next : "none");
	show_line(table, "captured on", field_text(trouble, "capture"));
}
