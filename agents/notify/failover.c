/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/failover.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/text.h"

enum { VMS_NAMED = 10 };

struct toll {
	int waiting, restarted;
	json_int_t last_ms;
};

/* For the proof that its node is dead, or after that for its start. */
static bool vm_waits(const json_t *incident, const json_t *vm)
{
	return field_true(vm, "awaited") ||
	       (field_is(incident, "end", "open") && !field_number(vm, "free_ms") &&
		!field_number(vm, "up_ms") && !field_true(vm, "stopped"));
}

static struct toll toll_of(const json_t *incident)
{
	struct toll toll = { 0 };
	const json_t *vm;
	size_t i;

	json_array_foreach(json_object_get(incident, "vms"), i, vm) {
		toll.waiting += vm_waits(incident, vm);
		toll.restarted += field_number(vm, "up_ms") != 0;
		if (field_number(vm, "up_ms") > toll.last_ms)
			toll.last_ms = field_number(vm, "up_ms");
	}
	return toll;
}

static bool node_died(const json_t *incident)
{
	return field_is(incident, "end", "off") || field_is(incident, "end", "booted");
}

bool failover_matters(const json_t *incident)
{
	struct toll toll = toll_of(incident);

	return !field_is(incident, "kind", "daemon-down") &&
	       (toll.waiting || toll.restarted ||
		(field_is(incident, "kind", "lost") && node_died(incident) &&
		 !field_true(incident, "excused")));
}

bool failover_is_done(const json_t *incident)
{
	return !toll_of(incident).waiting;
}

bool failover_has_vm(const json_t *incident, const char *name)
{
	const json_t *vm;
	size_t i;

	json_array_foreach(json_object_get(incident, "vms"), i, vm)
		if (field_is(vm, "name", name))
			return true;
	return field_number(incident, "vms_more") > 0;
}

json_t *failover_details(const json_t *incident)
{
	struct toll toll = toll_of(incident);
	json_t *vms = json_array();
	const json_t *vm;
	size_t i;

	json_array_foreach(json_object_get(incident, "vms"), i, vm) {
		json_t *row = json_pack("{s:s,s:s,s:I}", "name", field_text(vm, "name"), "node",
					field_text(vm, "node_name"), "up_ms",
					field_number(vm, "up_ms"));

		/* The list may be cut, and the VMs that still wait matter most. */
		if (vm_waits(incident, vm))
			json_array_insert(vms, 0, row);
		else if (field_number(vm, "up_ms"))
			json_array_append(vms, row);
		json_decref(row);
	}
	return json_pack("{s:s,s:s,s:i,s:i,s:I,s:I,s:o}", "node", field_text(incident, "name"),
			 "kind", field_text(incident, "kind"), "restarted", toll.restarted,
			 "waiting", toll.waiting, "uncounted", field_number(incident, "vms_more"),
			 "last_ms", toll.last_ms, "vms", vms);
}

static void name_vms(struct buf *out, const json_t *incident, bool waiting)
{
	char took[TEXT_QUANTITY_SIZE];
	const json_t *vm;
	size_t i, n = 0;

	json_array_foreach(json_object_get(incident, "vms"), i, vm) {
		uint64_t up_ms = (uint64_t)field_number(vm, "up_ms");

		if (!(waiting ? vm_waits(incident, vm) : up_ms != 0) || n++ >= VMS_NAMED)
			continue;
		buf_printf(out, "%s%s", n > 1 ? ", " : waiting ? "\nWaiting: " : "\nRunning: ",
			   field_text(vm, "name"));
		if (!waiting)
			buf_printf(out, " on %s after %s", field_text(vm, "node_name"),
				   text_format_ms(took, up_ms));
	}
	if (n > VMS_NAMED)
		buf_printf(out, " and %zu more", n - VMS_NAMED);
}

char *failover_report(const json_t *incident)
{
	const char *how = field_text(incident, field_is(incident, "end", "open") ? "why" : "text");
	struct toll toll = toll_of(incident);
	char took[TEXT_QUANTITY_SIZE];
	struct buf out = { 0 };

	buf_printf(&out, "%s %s; ", field_text(incident, "name"),
		   field_is(incident, "kind", "storage-lost") ? "lost a volume"
		   : node_died(incident)		      ? "died"
		   : field_is(incident, "end", "open")	      ? "is lost" : "was lost");
	if (toll.waiting)
		buf_printf(&out, "%d %s to be restarted", toll.waiting,
			   toll.waiting == 1 ? "VM is still waiting" : "VMs are still waiting");
	else if (toll.restarted)
		buf_printf(&out, "%d %s after %s", toll.restarted,
			   toll.restarted == 1 ? "VM is running again"
					       : "VMs are running again, the "
			   "last one",
			   text_format_ms(took, (uint64_t)toll.last_ms));
	else
		buf_append_str(&out, "no VM was restarted");
	name_vms(&out, incident, true);
	name_vms(&out, incident, false);
	if (field_number(incident, "vms_more"))
		buf_printf(&out, "\nNot counted: %lld more VMs",
			   field_number(incident, "vms_more"));
	if (*how)
		buf_printf(&out, "\nThe node: %s", how);
	buf_printf(&out, "\nDetails: clusterctl incident show %lld", field_number(incident, "id"));
	return buf_steal_str(&out);
}
