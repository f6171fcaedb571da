/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm snapshot add, list, revert and remove. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/selection.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/report/snapshot_steps.h"
#include "clusterctl/vm/revert_files.h"
#include "image/merge_space.h"

static json_t *snapshot_request(const struct cli_call *call, const char *verb)
{
	return json_pack("{s:s,s:s,s:s}", "do", verb, "name", cli_word(call, 0), "snapshot",
			 cli_word(call, 1));
}

static bool snapshot_ask_vm(struct ctl *ctl, const struct cli_call *call, json_t **ret_vm,
			    struct ctl_error *ret_error)
{
	return ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", cli_word(call, 0)),
			      ret_vm, ret_error);
}

/* Takes both over. Only a plan that the cluster has accepted is told. */
static int conclude_plan(struct ctl *ctl, json_t *verdict, json_t *steps,
			 const struct change *change)
{
	ctl_tell_steps(steps);
	json_object_set_new(verdict, "steps", steps);
	return change_conclude(ctl, verdict, change);
}

/*
 * QEMU's guest agent for Windows freezes by a backup of VSS, of the type that VssOption names, or
 * else a full one (qga/vss-win32/requester.cpp). It has no command that tells the value.
 */
static void warn_of_vss(const json_t *vm, json_t *verdict)
{
	if (!field_is(vm, "state", "running") ||
	    (!field_true(vm, "is_windows") &&
	     !strcasestr(field_text(json_object_get(vm, "guest"), "os"), "windows")))
		return;
	if (!json_is_array(json_object_get(verdict, "warnings")))
		json_object_set_new(verdict, "warnings", json_array());
	json_array_append_new(
		json_object_get(verdict, "warnings"),
		json_sprintf("SQL Server in %s treats a freeze as a full backup. Differential "
			     "backups that SQL Server takes afterwards cannot be restored, until "
			     "it takes its next full backup. To prevent that, use --no-freeze, or "
			     "set the DWORD VssOption to 5 in "
			     "HKLM\\SYSTEM\\CurrentControlSet\\Services\\QEMU Guest Agent VSS "
			     "Provider (QEMU guest agent 8.0 or later). The cluster cannot see "
			     "that value, so this warning appears even if it is set",
			     field_text(vm, "name")));
}

int cmd_vm_snapshot_add(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "the snapshot of %s was "
		"created" };
	bool memory = cli_has(call, "memory"), freeze = !cli_has(call, "no-freeze");
	const char *description = cli_value(call, "description") ?: "";
	_cleanup_(json_decrefp) json_t *vm = NULL;
	json_t *request, *verdict = NULL, *steps;
	struct ctl_error error = { 0 };

	if (!snapshot_ask_vm(ctl, call, &vm, &error))
		return ctl_fail(ctl, &error);
	request = snapshot_request(call, "vm-snapshot-add");
	json_object_set_new(request, "memory", json_boolean(memory));
	json_object_set_new(request, "freeze", json_boolean(freeze));
	if (*description)
		json_object_set_new(request, "description", json_string(description));
	if (!ctl_change(ctl, change_or_plan(ctl, request), &verdict, &error))
		return ctl_fail(ctl, &error);
	if (freeze && !memory)
		warn_of_vss(vm, verdict);
	if (!cli_has(call, "plan"))
		return change_conclude(ctl, verdict, &change);
	if (!snapshot_steps_may_fit(vm, &error)) {
		json_decref(verdict);
		return ctl_fail(ctl, &error);
	}
	steps = json_array();
	snapshot_steps_add(steps, vm, memory, freeze);
	return conclude_plan(ctl, verdict, steps, &change);
}

static const json_t *snapshot_named(const json_t *vm, const char *name)
{
	const json_t *snapshot;
	size_t i;

	json_array_foreach(json_object_get(vm, "snapshots"), i, snapshot)
		if (field_is(snapshot, "name", name))
			return snapshot;
	return NULL;
}

/*
 * True also if this machine does not see the images: the VM's node checks again. But below feature
 * level 3 its refusal comes after the snapshot has been given up.
 */
static bool merge_may_fit(const json_t *snapshot, struct ctl_error *ret_error)
{
	const json_t *layers = json_object_get(snapshot, "layers"), *layer;
	size_t i, n = json_array_size(layers);
	_cleanup_(freep) struct merge_images *images = mem_new_array(struct merge_images, n);
	_cleanup_(buf_free) struct buf why = { 0 };
	struct stat st;

	json_array_foreach(layers, i, layer) {
		const char *below = field_text(layer, "below");

		images[i] = (struct merge_images){ field_text(layer, "top"), below,
						   field_text(layer, "format"),
						   stat(below, &st) == 0 && S_ISBLK(st.st_mode) };
	}
	if (merge_space_check(images, n, field_text(snapshot, "image"), &why) != -ENOSPC)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "no-capacity",
				    "snapshot %s was not removed and is unchanged: %s. "
				    "Alternatively, add --forget to remove the snapshot without "
				    "merging its images, and then move the disk to another volume",
				    field_text(snapshot, "name"), buf_str(&why));
	return false;
}

/* The next start would make the new images from the record of the newest snapshot. */
static void warn_of_unmade_images(const json_t *vm, const json_t *snapshot)
{
	const json_t *all = json_object_get(vm, "snapshots"), *layer;
	size_t i;

	if (!field_lists(json_object_get(vm, "work"), "reverted") ||
	    snapshot != json_array_get(all, json_array_size(all) - 1))
		return;
	json_array_foreach(json_object_get(snapshot, "layers"), i, layer)
		ctl_warn("%s has not run since its revert, so the image of its disk %s may not "
			 "exist yet. Without the snapshot, the VM then starts only after you have "
			 "pointed that disk to %s with clusterctl vm edit",
			 field_text(vm, "name"), field_text(layer, "target"),
			 field_text(layer, "below"));
}

int cmd_vm_snapshot_remove(struct ctl *ctl, const struct cli_call *call)
{
	bool forget = cli_has(call, "forget"), is_plan = cli_has(call, "plan");
	struct change change = { .name = cli_word(call, 0),
				 .done = forget ? "the snapshot of %s was removed from the "
						  "records; its images are kept"
						: "the snapshot of %s is removed" };
	_cleanup_(json_decrefp) json_t *vm = NULL;
	json_t *request, *verdict = NULL, *steps;
	struct ctl_error error = { 0 };
	const json_t *snapshot;

	if (!snapshot_ask_vm(ctl, call, &vm, &error))
		return ctl_fail(ctl, &error);
	snapshot = snapshot_named(vm, cli_word(call, 1));
	/* The node's own refusal frees a VM from a stalled merge. */
	if (!forget && (is_plan || field_is(snapshot, "state", "ready")) &&
	    !merge_may_fit(snapshot, &error))
		return ctl_fail(ctl, &error);
	if (forget)
		warn_of_unmade_images(vm, snapshot);
	request = snapshot_request(call, "vm-snapshot-remove");
	json_object_set_new(request, "forget", json_boolean(forget));
	if (!is_plan)
		return change_run(ctl, request, &change);
	if (!ctl_change(ctl, change_or_plan(ctl, request), &verdict, &error))
		return ctl_fail(ctl, &error);
	steps = json_array();
	if (snapshot)
		snapshot_steps_remove(steps, vm, snapshot, forget);
	return conclude_plan(ctl, verdict, steps, &change);
}

/* ---- list ---- */

/* False: this machine does not see the file. */
static bool add_used_bytes(const char *path, json_int_t *sum)
{
	struct stat st;

	if (*path && stat(path, &st) < 0)
		return false;
	*sum += *path ? (json_int_t)st.st_blocks * 512 : 0;
	return true;
}

/* The room that its removal frees at most: the top images and its memory. */
static json_t *snapshot_used_bytes(const json_t *snapshot)
{
	json_int_t sum = 0;
	bool is_known = add_used_bytes(field_text(snapshot, "image"), &sum);
	const json_t *layer;
	size_t i;

	json_array_foreach(json_object_get(snapshot, "layers"), i, layer)
		is_known = is_known && add_used_bytes(field_text(layer, "top"), &sum);
	return is_known ? json_integer(sum) : json_null();
}

static void row_of_snapshot(struct table *table, const json_t *snapshot, void *context)
{
	const json_t *used = json_object_get(snapshot, "used_bytes");
	bool is_stalled = field_true(snapshot, "stalled");
	char time[SHOW_TIME_SIZE], size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(snapshot, "vm"));
	table_cell(table, field_text(snapshot, "name"));
	table_cell(table, show_time(time, field_number(snapshot, "at_ms")));
	table_cell(table, json_is_integer(used)
				  ? text_format_bytes(size, (uint64_t)json_integer_value(used))
				  : "");
	table_cell(table, *field_text(snapshot, "image")   ? "memory"
			  : field_true(snapshot, "frozen") ? "frozen disks"
							   : "disks");
	table_cell_toned(table, field_is(snapshot, "state", "ready") ? TABLE_PLAIN : TABLE_WARN,
			 is_stalled ? "stalled" : field_text(snapshot, "state"));
	table_cell(table, is_stalled ? field_text(snapshot, "text")
			  : field_is(snapshot, "state", "ready") &&
					  field_true(snapshot, "partly_merged")
				  ? "partly merged, so the VM cannot be reverted to it"
				  : field_text(snapshot, "description"));
}

int cmd_vm_snapshot_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",  "SNAPSHOT", "TAKEN",  "USED",
					       "HAS", "STATE",	  "DETAIL", NULL };
	static const struct show_list list = {
		.columns = columns, .right = 1 << 3, .row = row_of_snapshot, .undated = true,
		.empty = "No snapshots; create one with clusterctl vm snapshot add.",
	};
	json_t *vms = NULL, *rows, *vm, *snapshot;
	struct ctl_error error = { 0 };
	size_t v, s;
	int exit;

	if (!selection_ask(ctl, cli_word(call, 0), &vms, &error))
		return ctl_fail(ctl, &error);
	rows = json_array();
	json_array_foreach(vms, v, vm)
		json_array_foreach(json_object_get(vm, "snapshots"), s, snapshot) {
			json_t *row = json_pack("{s:s}", "vm", field_text(vm, "name"));

			json_object_update(row, snapshot);
			json_object_set_new(row, "used_bytes", snapshot_used_bytes(snapshot));
			json_array_append_new(rows, row);
		}
	if (!ctl->json && show_is_old(json_array_get(vms, 0)))
		show_say_as_of(ctl);
	exit = show_records(ctl, &list, rows);
	json_decref(vms);
	json_decref(rows);
	return exit;
}

/* ---- revert ---- */

struct revert {
	json_t *vm;
	const json_t *snapshot;
	struct buf newer;	/* the names of those that are dropped */
	char *xml;
	bool runs, has_memory;
};

static void revert_free(struct revert *revert)
{
	json_decref(revert->vm);
	buf_free(&revert->newer);
	free(revert->xml);
}

static bool revert_find(struct ctl *ctl, const struct cli_call *call, struct revert *revert,
			struct ctl_error *ret_error)
{
	const char *name = cli_word(call, 1), *vm = cli_word(call, 0);
	const json_t *snapshot;
	bool is_whole = true;
	size_t i;

	if (!snapshot_ask_vm(ctl, call, &revert->vm, ret_error))
		return false;
	json_array_foreach(json_object_get(revert->vm, "snapshots"), i, snapshot) {
		if (revert->snapshot) {
			buf_printf(&revert->newer, "%s%s", revert->newer.len ? ", " : "",
				   field_text(snapshot, "name"));
			continue;
		}
		is_whole &= field_is(snapshot, "state", "ready");
		if (field_is(snapshot, "name", name))
			revert->snapshot = snapshot;
	}
	revert->runs = !field_is(revert->vm, "wanted", "stopped") ||
		       json_array_size(json_object_get(revert->vm, "maybe"));
	revert->has_memory = *field_text(revert->snapshot, "image") && !cli_has(call, "cold");
	if (!revert->snapshot)
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "%s has no snapshot '%s': clusterctl vm snapshot list "
					    "%s shows its snapshots",
					    vm, name, vm);
	else if (!is_whole)
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state", "%s, or an older snapshot, "
					    "is being taken or removed: see clusterctl vm snapshot "
					    "list %s", name, vm);
	else if (revert->runs && !cli_has(call, "stop"))
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "%s is not stopped: run clusterctl vm stop %s first, "
					    "or add --stop", vm, vm);
	else
		return revert_read_definition(revert->snapshot, &revert->xml, ret_error) &&
		       revert_files_exist(revert->vm, revert->snapshot, revert->xml,
					  revert->has_memory, ret_error);
	return false;
}

static json_t *revert_losses(const struct revert *revert)
{
	const char *name = field_text(revert->vm, "name");
	json_int_t at_ms = field_number(revert->snapshot, "at_ms");
	json_t *losses = json_array();
	char time[SHOW_TIME_SIZE];
	const json_t *disk, *layer;
	size_t d, l;

	json_array_append_new(losses, consequence_dated(at_ms, consequence(SEVERITY_LOSS,
		"%s will return to the hardware configuration that it had at %s, and will lose "
		"everything that it has written since%s%s.", name, show_time(time, at_ms),
		revert->newer.len ? ", and every newer snapshot: " : "", buf_str(&revert->newer))));
	json_array_foreach(json_object_get(json_object_get(revert->vm, "essence"), "disks"), d,
			   disk) {
		bool is_kept = field_true(disk, "cdrom") || field_true(disk, "readonly");

		json_array_foreach(json_object_get(revert->snapshot, "layers"), l, layer)
			is_kept |= field_is(layer, "target", field_text(disk, "target"));
		if (!is_kept)
			json_array_append_new(
				losses, consequence(SEVERITY_LOSS,
						    "The VM will lose disk %s, which is not in the "
						    "snapshot; the oldest image of that disk will "
						    "stay on the volume.",
						    field_text(disk, "target")));
	}
	json_array_append_new(
		losses,
		json_sprintf("The guest's %smachine password in a Windows domain may be out of "
			     "date%s.",
			     revert->has_memory ? "clock and its " : "",
			     revert->has_memory ? "; its guest agent, if any, sets the clock"
						: "; the TPM state is not reverted"));
	return losses;
}

static bool revert_switch_off(struct ctl *ctl, const struct revert *revert,
			      struct ctl_error *ret_error)
{
	json_t *verdict = NULL, *operation = NULL;
	bool ok = ctl_change(ctl, json_pack("{s:s,s:{s:{s:s,s:s,s:b}}}", "do", "command", "command",
					    "vm_want", "name", field_text(revert->vm, "name"),
					    "wanted", "stopped", "force", true),
			     &verdict, ret_error);

	if (ok && field_number(verdict, "op"))
		ok = wait_operation(ctl, field_number(verdict, "op"), &operation, ret_error);
	json_decref(verdict);
	json_decref(operation);
	return ok;
}

static json_t *revert_request(const struct cli_call *call, const struct revert *revert, bool check)
{
	json_t *request = snapshot_request(call, "vm-snapshot-revert");

	json_object_set_new(request, "xml", json_string(revert->xml));
	json_object_set_new(request, "start", json_boolean(revert->runs || revert->has_memory));
	json_object_set_new(request, "cold", json_boolean(!revert->has_memory));
	json_object_set_new(request, "check", json_boolean(check));
	return request;
}

/* A refusal must come before the VM is switched off, and its memory is lost. */
static bool revert_check(struct ctl *ctl, const struct cli_call *call, const struct revert *revert,
			 struct ctl_error *ret_error)
{
	json_t *request = revert_request(call, revert, true), *verdict = NULL;
	bool ok;

	json_object_set_new(request, "plan", json_true());
	ok = ctl_change(ctl, request, &verdict, ret_error);
	change_warn(verdict);
	json_decref(verdict);
	return ok;
}

static int plan_revert(struct ctl *ctl, const struct cli_call *call, const struct revert *revert,
		       const struct change *change)
{
	struct ctl_error error = { 0 };
	json_t *verdict = NULL, *steps;

	if (!ctl_change(ctl, change_or_plan(ctl, revert_request(call, revert, true)), &verdict,
			&error))
		return ctl_fail(ctl, &error);
	steps = revert_losses(revert);
	snapshot_steps_revert(steps, revert->vm, revert->snapshot);
	json_array_append_new(steps,
			      consequence(revert->runs ? SEVERITY_OUTAGE : SEVERITY_NOTE,
					  "%s would %s%s afterwards%s.", change->name,
					  revert->runs ? "be powered off first, and would " : "",
					  revert->runs || revert->has_memory ? "run" : "be off",
					  revert->has_memory ? ", resuming from the snapshot's "
							       "memory" : ""));
	return conclude_plan(ctl, verdict, steps, change);
}

int cmd_vm_snapshot_revert(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(revert_free) struct revert revert = { 0 };
	struct change change = { .name = cli_word(call, 0) };
	_cleanup_(json_decrefp) json_t *losses = NULL;
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	int exit;

	if (!revert_find(ctl, call, &revert, &error))
		return ctl_fail(ctl, &error);
	change.done = revert.runs || revert.has_memory ? "%s was reverted and is running"
						       : "%s was reverted and is powered off";
	if (cli_has(call, "plan"))
		return plan_revert(ctl, call, &revert, &change);
	if (!revert_check(ctl, call, &revert, &error))
		return ctl_fail(ctl, &error);
	losses = revert_losses(&revert);
	ctl_tell_steps(losses);
	if (!cli_has(call, "yes") &&
	    !(confirm_can_ask("--yes") &&
	      confirm_ask("Type the name of the VM to revert it", field_text(revert.vm, "name"))))
		return EXIT_FAILED;
	if (revert.runs && !revert_switch_off(ctl, &revert, &error))
		return ctl_fail(ctl, &error);
	if (!ctl_change(ctl, revert_request(call, &revert, false), &verdict, &error))
		return ctl_fail(ctl, &error);
	/* The record is reverted now; the operation has only the start left. */
	exit = change_conclude(ctl, verdict, &change);
	if (exit == EXIT_FAILED)
		ctl_say("%s was nevertheless reverted: run clusterctl vm show %s to see its state",
			change.name, change.name);
	return exit;
}
