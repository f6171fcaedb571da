/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm list and vm show, and the requests for what a VM should do. */
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/selection.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/report/show_outage.h"
#include "clusterctl/report/vm_backup.h"
#include "clusterctl/vm/definition.h"
#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

/* ---- vm list ---- */

static enum table_tone tone_of_state(const char *state)
{
	if (strcmp(state, "failed") == 0 || strcmp(state, "unknown") == 0)
		return TABLE_BAD;
	if (strcmp(state, "running") == 0)
		return TABLE_GOOD;
	if (strcmp(state, "template") == 0)
		return TABLE_PLAIN;
	return strcmp(state, "stopped") == 0 ? TABLE_PLAIN : TABLE_WARN;
}

static void cell_place(struct table *table, const json_t *vm)
{
	if (*field_text(vm, "to_name") && *field_text(vm, "from_name"))
		table_cellf(table, "%s -> %s", field_text(vm, "from_name"),
			    field_text(vm, "to_name"));
	else
		table_cell(table, field_text(vm, "owner_name"));
}

static void cell_protected(struct table *table, const json_t *vm)
{
	const json_t *protected = json_object_get(vm, "protected");
	bool ok = field_true(protected, "ok");

	if (json_is_false(json_object_get(protected, "applies")))
		table_cell(table, "");
	else if (ok && json_is_false(json_object_get(protected, "power_loss")))
		table_cell_toned(table, TABLE_WARN, "not on power loss");
	else
		table_cell_toned(table, ok ? TABLE_GOOD : TABLE_WARN, ok ? "yes" : "no");
}

/*
 * The last known state of an unmanaged VM, which the cluster does not watch. NULL: it is managed.
 */
static char *known_before(const json_t *vm)
{
	const char *last = field_text(vm, "last_known"), *owner = field_text(vm, "owner_name");
	const char *state = *last ? last : field_text(vm, "state");
	char time[SHOW_TIME_SIZE];

	if (!field_true(vm, "unmanaged"))
		return NULL;
	return mem_printf("not managed; last known state: %s%s%s since %s",
			  state, *owner ? " on " : "",
			  owner, show_time(time, field_number(vm, "since_ms")));
}

/* "n3 is none of its owners"; "" if it is where it should be. The caller frees it. */
static char *misplacement_text(const json_t *vm)
{
	const char *which = show_vm_misplaced(vm);

	return which ? mem_printf("%s is %s", field_text(vm, "owner_name"), which) : mem_strdup("");
}

static char *detail_of_row(const json_t *vm, const char *before)
{
	char *detail = before ? mem_strdup(before) : show_vm_detail(vm, field_text(vm, "name"));

	if (*detail)
		return detail;
	free(detail);
	return misplacement_text(vm);
}

static void cell_tags(struct table *table, const json_t *vm)
{
	_cleanup_(buf_free) struct buf tags = { 0 };
	const json_t *tag;
	size_t i;

	json_array_foreach(json_object_get(vm, "tags"), i, tag)
		buf_printf(&tags, "%s%s", i ? "," : "",
			   json_is_string(tag) ? json_string_value(tag) : "");
	table_cell(table, buf_str(&tags));
}

/* The columns that appear with the first VM that has something in them. */
struct optional_columns {
	bool backups, tags;
};

static void row_of_vm(struct table *table, const json_t *vm, void *context)
{
	_cleanup_(freep) char *before = known_before(vm);
	_cleanup_(freep) char *detail = detail_of_row(vm, before);
	const json_t *size = json_object_get(vm, "in_force");
	json_int_t memory_mib = field_number(size, "memory_now_mib");
	const struct optional_columns *optional = context;
	const char *state = selection_state(vm);
	char text[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(vm, "name"));
	if (*field_text(vm, "doubt"))
		table_cellf(table, "%s?", state);
	else
		table_cell_toned(table, tone_of_state(state), state);
	cell_place(table, vm);
	table_cell(table, field_text(vm, "wanted"));
	table_cell(table, memory_mib > 0 ? text_format_mib(text, (uint64_t)memory_mib) : "");
	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(size, "vcpus_now"));
	table_cell(table, field_text(vm, "priority"));
	cell_protected(table, vm);
	if (optional->backups)
		vm_backup_cell(table, vm);
	if (optional->tags)
		cell_tags(table, vm);
	table_cell(table, detail);
}

/*
 * Prints why running VMs are not protected: only the commonest reason, so that one fault is one
 * line. status has the others.
 */
static void say_unprotected(const json_t *vms)
{
	json_t *counts = json_object(), *count;
	const char *reason, *common = NULL;
	json_int_t most = 0, all = 0;
	const json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm) {
		const json_t *protected = json_object_get(vm, "protected");

		reason = field_text(protected, "reason");
		if (!field_is(vm, "state", "running") || !*reason || field_true(protected, "ok") ||
		    json_is_false(json_object_get(protected, "applies")))
			continue;
		json_object_set_new(counts, reason, json_integer(field_number(counts, reason) + 1));
		all++;
	}
	json_object_foreach(counts, reason, count) {
		if (json_integer_value(count) <= most)
			continue;
		most = json_integer_value(count);
		common = reason;
	}
	if (common)
		ctl_say("Not protected: %s%s", common,
			most < all ? "; for other reasons, see clusterctl status" : "");
	json_decref(counts);
}

static json_t *those_of_node(json_t *vms, const char *node)
{
	json_t *few = json_array(), *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		if (selection_is_on(vm, node))
			json_array_append(few, vm);
	json_decref(vms);
	return few;
}

static int print_vms(struct ctl *ctl, json_t *vms, const char *empty)
{
	const char *columns[12] = { "NAME",   "STATE", "NODE",	   "WANTED",
				    "MEMORY", "VCPUS", "PRIORITY", "PROTECTED" };
	struct optional_columns optional = { 0 };
	const struct show_list list = { .columns = columns, .right = 1u << 4 | 1u << 5,
					.row = row_of_vm, .context = &optional, .empty = empty };
	const json_t *vm;
	size_t i, n = 8;

	json_array_foreach(vms, i, vm) {
		optional.backups |= vm_backup_is_used(vm);
		optional.tags |= json_array_size(json_object_get(vm, "tags")) > 0;
	}
	if (optional.backups)
		columns[n++] = "BACKUP";
	if (optional.tags)
		columns[n++] = "TAGS";
	columns[n] = "DETAIL";
	return show_records(ctl, &list, vms);
}

int cmd_vm_list(struct ctl *ctl, const struct cli_call *call)
{
	const char *word = cli_word(call, 0);
	const char *node = word && !selection_is(word) ? word : NULL;
	struct ctl_error error = { 0 };
	json_t *vms = NULL;
	json_int_t id;
	int exit;

	if (node && !arguments_node_id(ctl, node, &id, &error)) {
		_cleanup_(ctl_error_free) struct ctl_error of_vm = { 0 };

		if (error.exit != EXIT_NO_SUCH || !selection_ask(ctl, word, &vms, &of_vm))
			return ctl_fail(ctl, &error);
		ctl_error_free(&error);
		node = NULL;
	} else if (!selection_ask(ctl, node ? NULL : word, &vms, &error)) {
		return ctl_fail(ctl, &error);
	}
	if (node)
		vms = those_of_node(vms, node);
	exit = print_vms(ctl, vms,
			 node	? "No VM is on that node."
			 : word ? "No VM matches the selection."
				: "There are no VMs yet; add one with clusterctl vm add FILE.");
	if (!ctl->json)
		say_unprotected(vms);
	json_decref(vms);
	return exit;
}

/* ---- vm show ---- */

static void line_of_time(struct table *table, const char *key, json_int_t ms, const char *else_as)
{
	char text[TEXT_QUANTITY_SIZE];

	show_line(table, key, ms > 0 ? text_format_ms(text, (uint64_t)ms) : else_as);
}

static void line_of_percent(struct table *table, const json_t *vm, const char *key)
{
	if (field_number(vm, key))
		show_linef(table, key, "%" JSON_INTEGER_FORMAT " %%", field_number(vm, key));
}

static void lines_of_settings(struct table *table, const json_t *vm, const json_t *nodes)
{
	static const char *const affinity[] = { "apart", "spread", "together", "near" };
	_cleanup_(freep) char *owners = show_nodes(json_object_get(vm, "possible_owners"), nodes);
	_cleanup_(freep) char *prefer = show_nodes(json_object_get(vm, "preferred_owners"), nodes);
	_cleanup_(freep) char *after = show_texts(json_object_get(vm, "after"));
	const char *model = field_text(json_object_get(vm, "needs"), "cpu_model");

	show_line(table, "managed", field_true(vm, "unmanaged") ? "no" : "yes");
	show_line(table, "template", field_true(vm, "is_template") ? "yes" : "");
	show_line(table, "ha", field_true(vm, "no_ha") ? "no" : "yes");
	show_line(table, "yield", field_true(vm, "yields") ? "yes" : "");
	show_line(table, "balance", field_true(vm, "no_balance") ? "no" : "yes");
	show_line(table, "protect_network", field_true(vm, "no_protect_network") ? "no" : "");
	line_of_percent(table, vm, "max_cpu_wait");
	line_of_percent(table, vm, "max_memory_wait");
	show_line(table, "drain", field_text(vm, "drain"));
	show_line(table, "priority", field_text(vm, "priority"));
	show_line(table, "owners", *owners ? owners : "all nodes");
	show_line(table, "prefer", *prefer ? prefer : "none");
	for (size_t i = 0; i < ARRAY_SIZE(affinity); i++)
		show_line(table, affinity[i], field_text(vm, affinity[i]));
	show_line(table, "after", after);
	if (*field_text(vm, "ready"))
		show_linef(table, "ready", "%s%s", field_text(vm, "ready"),
			   field_true(vm, "is_ready") ? " (currently ready)" : "");
	show_line(table, "os", field_true(vm, "is_windows") ? "windows" : "");
	line_of_time(table, "stop_timeout", field_number(vm, "stop_timeout_s") * 1000,
		     "the cluster's vm.stop_timeout_s");
	show_line(table, "on_guest_shutdown",
		  field_true(vm, "restart_on_shutdown") ? "restart" : "stop");
	show_line(table, "on_hang", field_text(vm, "on_hang"));
	line_of_time(table, "hang_timeout", field_number(vm, "hang_timeout_s") * 1000, "");
	show_line(table, "cold_start_on_lost_save",
		  field_true(vm, "cold_start_on_lost_save") ? "yes" : "no");
	show_linef(table, "cpu", "%s%s%s%s", field_text(vm, "cpu"), *model ? " (" : "", model,
		   *model ? ")" : "");
	line_of_time(table, "downtime", field_number(vm, "max_blackout_ms"),
		     "the cluster's migration.max_blackout_ms");
	line_of_time(table, "migration_timeout", field_number(vm, "max_move_s") * 1000,
		     "the cluster's migration.max_total_s");
	show_line(table, "max_slowdown", field_text(vm, "max_slowdown"));
	line_of_time(table, "max_slowdown_time", field_number(vm, "max_slowdown_s") * 1000, "");
	show_line(table, "postcopy_if_needed", field_true(vm, "postcopy_if_needed") ? "yes" : "");
	show_line(table, "quick_if_needed", field_true(vm, "quick_if_needed") ? "yes" : "no");
}

static void lines_of_disks(struct table *table, const json_t *essence)
{
	const json_t *disk, *nic;
	size_t i;

	json_array_foreach(json_object_get(essence, "disks"), i, disk) {
		_cleanup_(freep) char *below = show_texts(json_object_get(disk, "chain"));

		show_linef(table, "disk", "%s %s%s%s%s%s%s", field_text(disk, "target"),
			   *field_text(disk, "source") ? field_text(disk, "source") : "(empty)",
			   *field_text(disk, "format") ? ", " : "", field_text(disk, "format"),
			   field_true(disk, "readonly") ? ", read only" : "",
			   *below ? ", based on " : "", below);
	}
	json_array_foreach(json_object_get(essence, "nics"), i, nic) {
		_cleanup_(buf_free) struct buf more = { 0 };

		if (field_number(nic, "vlan"))
			buf_printf(&more, ", VLAN %d", (int)field_number(nic, "vlan"));
		if (*field_text(nic, "net"))
			buf_printf(&more, ", net %s%s", field_text(nic, "net"),
				   field_true(nic, "behind") ? " (not yet moved)" : "");
		if (field_number(nic, "queues") > 1)
			buf_printf(&more, ", %d queues", (int)field_number(nic, "queues"));
		if (field_number(nic, "mtu"))
			buf_printf(&more, ", MTU %d", (int)field_number(nic, "mtu"));
		show_linef(table, "nic", "%s %s %s%s", field_text(nic, "mac"),
			   field_text(nic, "kind"), field_text(nic, "source"), buf_str(&more));
	}
	if (*field_text(essence, "pinned_cpus"))
		show_linef(table, "pinned to", "host CPUs %s", field_text(essence, "pinned_cpus"));
}

static void line_of_boot_order(struct table *table, const char *xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf order = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) == 0)
		domain_boot_order_read(hardware, &order);
	show_line(table, "boot", buf_str(&order));
}

static void lines_of_snapshots(struct table *table, const json_t *vm)
{
	char time[SHOW_TIME_SIZE];
	const json_t *snapshot;
	size_t i;

	json_array_foreach(json_object_get(vm, "snapshots"), i, snapshot)
		show_linef(table, "snapshot", "%s of %s%s", field_text(snapshot, "name"),
			   show_time(time, field_number(snapshot, "at_ms")),
			   *field_text(snapshot, "image") ? ", with memory" : "");
}

static void lines_of_warnings(struct table *table, const json_t *vm)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(vm, "warnings"), i, warning)
		show_line(table, "warning", json_string_value(warning));
	if (*field_text(vm, "not_live"))
		show_linef(table, "warning", "live migration may not be possible: %s",
			   field_text(vm, "not_live"));
}

static void line_of_protection(struct table *table, const json_t *protected)
{
	const char *reason = field_text(protected, "reason");

	if (json_is_false(json_object_get(protected, "applies")))
		show_linef(table, "protected", "- (%s)", reason);
	else if (field_true(protected, "ok") && *field_text(protected, "power_loss_reason"))
		show_linef(table, "protected", "not on power loss: %s",
			   field_text(protected, "power_loss_reason"));
	else
		show_linef(table, "protected", "%s%s%s", field_true(protected, "ok") ? "yes" : "no",
			   *reason ? ": " : "", reason);
}

static void lines_of_outage(struct table *table, const json_t *vm)
{
	const json_t *outage = json_object_get(vm, "outage");
	_cleanup_(freep) char *times = show_outage(json_object_get(outage, "times"));
	const char *warning = field_text(outage, "warning");

	if (json_is_object(outage))
		show_linef(table, "outage", "%s if its node %s", times,
			   field_is(outage, "failure", "power") ? "loses power" : "fails");
	if (*field_text(outage, "yielders"))
		show_linef(table, "gets room", "by the shutdown of %s (yield=yes)",
			   field_text(outage, "yielders"));
	if (field_number(vm, "back_s"))
		show_linef(table, "back", "%" JSON_INTEGER_FORMAT " s%s%s",
			   field_number(vm, "back_s"), *warning ? ": " : "", warning);
}

static void line_of_rehearsal(struct table *table, const json_t *vm)
{
	const json_t *last = json_object_get(vm, "rehearsal");
	_cleanup_(buf_free) struct buf more = { 0 };
	char time[SHOW_TIME_SIZE];

	if (field_true(last, "is_estimate"))
		buf_append_str(&more, "; the outage counts this boot as an estimate");
	if (*field_text(last, "screenshot"))
		buf_printf(&more, "; see clusterctl vm rehearsal-screen %s",
			   field_text(vm, "name"));
	if (json_is_object(last))
		show_linef(table, "rehearsed", "%s on %s%s: %s: %s%s",
			   show_time(time, field_number(last, "at_ms")),
			   *field_text(last, "node_name") ? field_text(last, "node_name")
							  : "a removed node",
			   field_true(last, "on_failover_node") ? "" : ", not its failover node",
			   field_text(last, "result"), field_text(last, "text"), buf_str(&more));
	else if (last && json_is_object(json_object_get(vm, "outage")))
		show_line(table, "rehearsed", "never");
}

static void line_of_pending(struct table *table, const json_t *vm)
{
	const char *name = field_text(vm, "name"), *what = field_text(vm, "pending");

	if (field_true(vm, "pending_restart"))
		show_linef(table, "pending",
			   "an edit%s%s%s takes effect at the next start, not at a reboot or "
			   "migration: run clusterctl vm stop %s, then clusterctl vm start %s",
			   *what ? " (" : "", what, *what ? ")" : "", name, name);
}

/* A setting cannot contain a newline, so the web console separates lines by U+2028. */
static void show_note_lines(struct table *table, const char *notes)
{
	static const char separator[] = "\u2028";
	const char *label = "notes";

	for (const char *end; (end = strstr(notes, separator)); label = " ") {
		_cleanup_(freep) char *line = mem_printf("%.*s", (int)(end - notes), notes);

		show_line(table, label, line);
		notes = end + strlen(separator);
	}
	show_line(table, label, notes);
}

static void lines_of_state(struct table *table, const json_t *vm)
{
	_cleanup_(freep) char *before = known_before(vm);
	_cleanup_(freep) char *retry = show_vm_retry(vm, field_text(vm, "name"));
	_cleanup_(freep) char *given_up = show_vm_given_up(vm, field_text(vm, "name"));
	_cleanup_(freep) char *paused = show_vm_paused(vm, field_text(vm, "name"));
	_cleanup_(freep) char *place = before ? NULL : misplacement_text(vm);
	_cleanup_(freep) char *former = show_texts(json_object_get(vm, "former_names"));
	_cleanup_(freep) char *tags = show_texts(json_object_get(vm, "tags"));
	char text[SHOW_TIME_SIZE];

	show_line(table, "name", field_text(vm, "name"));
	show_line(table, "formerly", former);
	show_line(table, "uuid", field_text(vm, "uuid"));
	show_line(table, "tags", tags);
	show_note_lines(table, field_text(vm, "notes"));
	if (before)
		show_line(table, "state", before);
	else if (*field_text(vm, "last_known"))
		show_line(table, "state", "unknown");
	/* A pause begins no phase, so since_ms is the time of the start or the last migration. */
	else if (field_is(vm, "state", "paused"))
		show_linef(table, "state", "paused on %s", field_text(vm, "owner_name"));
	else
		show_linef(table, "state", "%s%s%s since %s", selection_state(vm),
			   *field_text(vm, "owner_name") ? " on " : "",
			   field_text(vm, "owner_name"),
			   show_time(text, field_number(vm, "since_ms")));
	if (*field_text(vm, "to_name") && *field_text(vm, "from_name"))
		show_linef(table, "moving", "%s -> %s", field_text(vm, "from_name"),
			   field_text(vm, "to_name"));
	show_line(table, "misplaced", place);
	show_as_of(table, vm);
	show_line(table, "unknown because", field_text(vm, "why"));
	show_line(table, "doubtful because", field_text(vm, "doubt"));
	show_line(table, "wanted", field_text(vm, "wanted"));
	if (strcmp(field_text(vm, "detail"), paused) != 0)
		show_line(table, "detail", field_text(vm, "detail"));
	show_line(table, "retry", retry);
	show_line(table, "retry", given_up);
	show_line(table, "paused", paused);
	show_line(table, "changed outside", field_text(vm, "changed_outside"));
	show_line(table, "being changed", field_text(vm, "change"));
	line_of_pending(table, vm);
	lines_of_snapshots(table, vm);
	show_line(table, "saved in", field_text(vm, "image"));
	line_of_protection(table, json_object_get(vm, "protected"));
	lines_of_outage(table, vm);
	line_of_rehearsal(table, vm);
	if (field_number(vm, "tries") && !given_up)
		show_linef(table, "failures", "%" JSON_INTEGER_FORMAT, field_number(vm, "tries"));
	if (field_number(vm, "op"))
		show_linef(table, "operation", "%" JSON_INTEGER_FORMAT, field_number(vm, "op"));
}

/* "2 GiB", or "2 GiB of 4 GiB" where it may have more. The caller frees it. */
static char *vm_memory_text(const json_t *size)
{
	json_int_t now = field_number(size, "memory_now_mib");
	json_int_t max = field_number(size, "memory_mib");
	char text[TEXT_QUANTITY_SIZE], all[TEXT_QUANTITY_SIZE];

	text_format_mib(text, (uint64_t)now);
	text_format_mib(all, (uint64_t)max);
	return now == max ? mem_strdup(all) : mem_printf("%s of %s", text, all);
}

static char *vcpus_of(const json_t *size)
{
	json_int_t now = field_number(size, "vcpus_now"), max = field_number(size, "vcpus");

	return now == max ? mem_printf("%" JSON_INTEGER_FORMAT, max)
			  : mem_printf("%" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT, now,
				       max);
}

/* The size that the VM runs with, and the size after its next start if that differs. */
static void line_of_size(struct table *table, const json_t *vm, const char *key,
			 char *(*of)(const json_t *size))
{
	_cleanup_(freep) char *now = of(json_object_get(vm, "in_force"));
	_cleanup_(freep) char *next = of(json_object_get(vm, "at_next_start"));

	if (strcmp(now, next) == 0)
		show_line(table, key, now);
	else
		show_linef(table, key, "%s; pending: %s", now, next);
}

static void print_vm(struct ctl *ctl, const json_t *vm, const json_t *nodes)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);

	lines_of_state(table, vm);
	line_of_size(table, vm, "memory", vm_memory_text);
	line_of_size(table, vm, "vcpus", vcpus_of);
	show_vm_load(table, vm);
	lines_of_disks(table, json_object_get(vm, "essence"));
	line_of_boot_order(table, field_text(vm, "xml"));
	show_vm_guest(table, vm);
	lines_of_warnings(table, vm);
	lines_of_settings(table, vm, nodes);
	vm_backup_lines(table, vm);
	table_write(table, stdout, ctl->colour);
}

int cmd_vm_show(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	json_t *vm = NULL, *nodes = NULL;
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &error))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(vm);
	if (ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error))
		print_vm(ctl, vm, nodes);
	else
		exit = ctl_fail(ctl, &error);
	json_decref(vm);
	json_decref(nodes);
	return exit;
}

/* ---- what it should do ---- */

/*
 * The options of these commands are fields of the request. An action such as reset does not change
 * the wanted state, which is running.
 */
int cmd_vm_act(struct ctl *ctl, const struct cli_call *call)
{
	const struct vm_action *action = vm_action_named(call->command->words + strlen("vm "));
	struct change change = { .name = cli_word(call, 0), .done = action->done };
	char wanted[WIRE_NAME_MAX];
	json_t *fields = json_pack("{s:s,s:s}", "name", change.name, "wanted",
				   wire_enum_word(&wire__vm__wanted__descriptor, action->wanted,
						  wanted, sizeof(wanted)));

	if (action->action)
		json_object_set_new(fields, "action", json_string(action->word));
	for (const struct cli_option *option = call->command->options; option->name; option++)
		if (strcmp(option->name, "plan") != 0 && strcmp(option->name, "yes") != 0)
			json_object_set_new(fields, option->name,
					    json_boolean(cli_has(call, option->name)));
	return change_command(ctl, "vm_want", fields, &change);
}

/* measure: only how a live migration would go. */
static json_t *move_request(const struct cli_call *call, json_int_t to, bool measure)
{
	json_t *move = json_pack("{s:s,s:I,s:s,s:b}", "name", cli_word(call, 0), "to", to, "how",
				 cli_has(call, "quick") ? "quick" : "live", "plan", measure);

	/* A daemon of the first release does not know the field. */
	if (cli_has(call, "with-disks"))
		json_object_set_new(move, "with_disks", json_true());
	return json_pack("{s:s,s:{s:o}}", "do", "command", "command", "vm_move", move);
}

/* The plan is still of use to someone who may not read the definition. */
static void warn_of_definition(struct ctl *ctl, const char *name)
{
	_cleanup_(freep) char *xml = NULL;
	struct ctl_error unseen = { 0 };

	if (definition_get(ctl, name, &xml, &unseen))
		definition_warn_of_obstacle(xml);
	else
		ctl_error_free(&unseen);
}

/*
 * With --plan, asks first where the VM would go and what that means for others, then how it would
 * move. Both go into one answer.
 */
static bool ask_move(struct ctl *ctl, const struct cli_call *call, json_int_t to,
		     json_t **ret_verdict, struct ctl_error *ret_error)
{
	json_t *predicted = NULL;
	bool ok;

	if (!cli_has(call, "plan"))
		return ctl_change(ctl, move_request(call, to, false), ret_verdict, ret_error);
	if (!ctl_change(ctl, change_or_plan(ctl, move_request(call, to, false)), &predicted,
			ret_error))
		return false;
	warn_of_definition(ctl, cli_word(call, 0));
	ok = ctl_change(ctl, move_request(call, to, true), ret_verdict, ret_error);
	/* The prediction takes no notice of a migration that waits already. */
	if (ok || strcmp(ret_error->code, "busy") != 0)
		ctl_say("%s", field_text(predicted, "text"));
	if (ok)
		json_object_update_missing(*ret_verdict, predicted);
	json_decref(predicted);
	return ok;
}

/*
 * As with vm start, a VM that already runs on the target is a success: the refusal becomes a good
 * verdict.
 */
static bool runs_there(struct ctl *ctl, const char *name, json_int_t to, struct ctl_error *error,
		       json_t **ret_verdict)
{
	struct ctl_error unseen = { 0 };
	json_t *vm = NULL;
	bool is_there;

	if (!to || strcmp(error->code, "wrong-state") != 0)
		return false;
	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &unseen))
		ctl_error_free(&unseen);
	is_there = field_number(vm, "owner") == to && field_is(vm, "phase", "run");
	if (is_there) {
		*ret_verdict = json_pack("{s:i,s:I,s:s}", "op", 0, "record", field_number(vm, "id"),
					 "text", error->text);
		ctl_error_free(error);
	}
	json_decref(vm);
	return is_there;
}

int cmd_vm_migrate(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "%s was moved" };
	const char *node = cli_word(call, 1);
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	json_int_t to = 0;

	if (cli_has(call, "quick") && (cli_has(call, "live") || cli_has(call, "plan"))) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "--%s and --quick cannot be used together",
				       cli_has(call, "live") ? "live" : "plan");
		return ctl_fail(ctl, &error);
	}
	if (cli_has(call, "quick") && cli_has(call, "with-disks")) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "--with-disks and --quick cannot be used together: disks "
				       "can only be copied while the VM is running");
		return ctl_fail(ctl, &error);
	}
	if (node && !arguments_node_id(ctl, node, &to, &error))
		return ctl_fail(ctl, &error);
	if (ask_move(ctl, call, to, &verdict, &error) ||
	    runs_there(ctl, change.name, to, &error, &verdict))
		return change_conclude(ctl, verdict, &change);
	return ctl_fail(ctl, &error);
}

int cmd_vm_cancel(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "%s: cancelled",
				 .cancels = true };

	return change_command(ctl, "vm_cancel", json_pack("{s:s}", "name", change.name), &change);
}

int cmd_vm_rename(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 1),
				 .done = "the VM was renamed to %s; its disks keep their paths" };

	return change_run(ctl, json_pack("{s:s,s:s,s:s}", "do", "vm-rename", "name",
					 cli_word(call, 0), "new_name", change.name), &change);
}

/* A wrong claim makes the VM run twice, so the user must confirm it. */
static bool is_vouched_for(const struct cli_call *call, const char *nodes)
{
	const char *name = cli_word(call, 0);

	ctl_say("The state of %s has not been reported by %s. If the VM is running there, it will "
		"run twice and both guests will write to its disks: check there first (virsh "
		"list).", name, nodes);
	if (cli_has(call, "yes"))
		return true;
	return confirm_can_ask("--yes") &&
	       confirm_ask("Type the name of the VM to confirm that it is not running there",
			   name);
}

/* Whether it is clear what is vouched for. A VM that waits for no node needs no question. */
static bool may_accept(struct ctl *ctl, const struct cli_call *call, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *nodes = NULL;
	json_t *vm = NULL;
	bool is_unchecked;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", cli_word(call, 0)),
			    &vm, ret_error))
		return false;
	nodes = show_texts(json_object_get(vm, "not_looked"));
	is_unchecked = cli_has(call, "not-running") && field_number(vm, "look");
	json_decref(vm);
	/* No node looks for a VM that is stopped. */
	if (!*nodes && is_unchecked)
		return is_vouched_for(call, "any node");
	return !*nodes || is_vouched_for(call, nodes);
}

int cmd_vm_accept(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "%s: accepted" };
	bool changed = cli_has(call, "changed"), not_running = cli_has(call, "not-running");
	struct ctl_error error = { 0 };

	if (changed && not_running) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "--changed and --not-running cannot be used together");
		return ctl_fail(ctl, &error);
	}
	if (!changed && !may_accept(ctl, call, &error))
		return error.text ? ctl_fail(ctl, &error) : EXIT_FAILED;
	return change_command(ctl, "vm_accept",
			      json_pack("{s:s,s:s}", "name", change.name, "what",
					changed       ? "changed"
					: not_running ? "not-running"
						      : "waiting"),
			      &change);
}
