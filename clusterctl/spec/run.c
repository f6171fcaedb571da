/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries a plan out: all checks, the new files, one change in the cluster, and what follows it. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/removal.h"
#include "clusterctl/relay/remote.h"
#include "clusterctl/report/change.h"
#include "clusterctl/spec/plan.h"
#include "clusterctl/spec/settings.h"
#include "clusterctl/vm/vm_directory.h"
#include "process/clock.h"

struct spec_run {
	struct spec_plan *plan;
	struct ctl *ctl;
	const char *name, *power;
	bool is_plan, changes_power;
	bool defers_power;		/* the power state changes last, by a request of its own */
	json_t *verdict;		/* of the last request */
};

/* ---------------------------------------------------------------- requests */

static json_t *request_add(const struct spec_run *run, bool is_plan)
{
	const struct spec_plan *plan = run->plan;
	json_auto_t *defaults = spec_settings_read(NULL, NULL, NULL);
	json_auto_t *base = json_copy(plan->before);
	json_t *request;

	/* The cluster gives a clone all settings that it inherits, except those of its backups. */
	json_object_set(base, "backup", json_object_get(defaults, "backup"));
	request =
		json_pack("{s:s,s:s,s:s,s:b,s:b,s:o,s:b}", "do", "vm-add", "xml", plan->import.xml,
			  "wanted", run->defers_power && !is_plan ? "stopped" : run->power, "ha",
			  field_true(plan->after, "ha"), "template",
			  field_true(plan->after, "template"), "set",
			  spec_settings_changes(base, plan->after), "plan", is_plan);
	json_object_set_new(request, "strict", json_true());
	if (plan->clone)
		json_object_update(request, clone_draft(plan->clone).keys);
	return request;
}

static json_t *request_change(const struct spec_run *run, bool is_plan)
{
	const struct spec_plan *plan = run->plan;
	bool has_power = run->changes_power && (is_plan || !run->defers_power);

	return json_pack("{s:s,s:s,s:O*,s:s*,s:O,s:o,s:s*,s:b,s:b,s:b}",
			 "do", "vm-apply", "name", run->name,
			 "revision", json_object_get(plan->record, "revision"),
			 "xml", plan->changes_definition ? plan->import.xml : NULL,
			 "live", plan->steps,
			 "set", spec_settings_changes(plan->before, plan->after),
			 "wanted", has_power ? run->power : NULL, "restart", plan->restarts,
			 "behind", plan->leaves_behind, "plan", is_plan);
}

static void request_drop_steps(json_t *request, const char *target)
{
	json_t *steps = json_copy(json_object_get(request, "live"));

	for (size_t i = json_array_size(steps); i-- > 0;)
		if (field_is(json_array_get(steps, i), "device", target))
			json_array_remove(steps, i);
	if (steps)
		json_object_set_new(request, "live", steps);
}

/* The cluster refuses a logical volume that it has not made yet, so a trial goes without those. */
static void request_drop_unmade(const struct spec_plan *plan, json_t *request)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (!plan->disks.n || domain_edit_read(plan->import.xml, strlen(plan->import.xml),
					       &hardware, why, sizeof(why)) < 0)
		return;
	for (size_t i = 0; i < plan->disks.n; i++) {
		const json_t *disk = vm_spec_device(json_object_get(plan->essence, "disks"),
						    "source", plan->disks.disks[i].path);
		const char *target = field_text(disk, "target");

		if (!plan->disks.disks[i].is_device || plan->disks.disks[i].is_there)
			continue;
		domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__DISK, target);
		request_drop_steps(request, target);
	}
	domain_edit_write(hardware, &xml);
	json_object_set_new(request, "xml", json_string(buf_str(&xml)));
}

static bool run_ask(struct spec_run *run, json_t *request, struct ctl_error *ret_error)
{
	json_decref(steal_ptr(run->verdict));
	return ctl_change(run->ctl, request, &run->verdict, ret_error);
}

static bool run_send(struct spec_run *run, bool is_plan, struct ctl_error *ret_error)
{
	json_t *request = (run->plan->record ? request_change : request_add)(run, is_plan);

	if (is_plan)
		request_drop_unmade(run->plan, request);
	if (!run_ask(run, request, ret_error))
		return false;
	if (is_plan == run->is_plan)
		change_warn(run->verdict);
	return true;
}

/* Waits for the operation before, and asks for the wanted power state. */
static bool run_power(struct spec_run *run, struct ctl_error *ret_error)
{
	return wait_success(run->ctl, run->verdict, ret_error) &&
	       run_ask(run, json_pack("{s:s,s:s,s:s}", "do", "vm-apply", "name", run->name,
				      "wanted", run->power), ret_error);
}

/* A disk grows in one of three ways, each with its own checks, so vm disk grow does it. */
static bool run_grow(const struct spec_run *run, bool is_plan, struct ctl_error *ret_error)
{
	const char *target;
	json_t *mib;

	setenv("CLUSTERD_SOCKET", run->ctl->socket, 1);
	json_object_foreach(run->plan->growths, target, mib) {
		json_auto_t *order = json_pack("{s:[s,s,s,s,s,o,s*]}", "args", "vm", "disk", "grow",
					       run->name, target,
					       json_sprintf("%lldM", json_integer_value(mib)),
					       is_plan ? "--plan" : NULL);
		json_auto_t *line = remote_run(order, true);

		if (!remote_has_succeeded(line, is_plan == run->is_plan, ret_error))
			return false;
	}
	return true;
}

/* ---------------------------------------------------------------- files */

static bool run_fill_disks(struct spec_plan *plan, struct ctl_error *ret_error)
{
	bool is_filled = true;

	for (size_t i = 0; is_filled && i < plan->disks.n; i++) {
		const struct new_disk *disk = &plan->disks.disks[i];
		const struct import_copy copy = { plan->images[i], disk->format, .file = disk->file,
						  .is_device = true };
		_cleanup_(freep) char *directory = NULL;

		if (!copy.image.path)
			continue;
		directory = mem_strndup(disk->path, strlen(disk->path) - strlen(disk->file) - 1);
		job_begin(plan->import.ctl, plan->import.name);
		subprocess_hold_signals();
		is_filled = import_convert_image(&plan->import, &copy, directory, ret_error);
		subprocess_let_signals();
	}
	return is_filled;
}

/* Makes the new files and commits the change. A refusal leaves none of them behind. */
static bool run_commit(struct spec_run *run, struct ctl_error *ret_error)
{
	struct spec_plan *plan = run->plan;
	const char *seed = plan->import.seed.path;
	bool has_disks, has_files, is_done, is_unknown;

	if (plan->clone && !clone_copy(plan->clone, ret_error))
		return false;
	has_disks = new_disks_make(&plan->disks, run->ctl, ret_error);
	has_files = has_disks && run_fill_disks(plan, ret_error) &&
		    (!seed || import_copy_all(&plan->import, ret_error));
	if (has_files)
		job_no_return();
	if (run->ctl->timeout_ms)
		run->ctl->end_ms = clock_ms() + run->ctl->timeout_ms;
	is_done = has_files && run_send(run, false, ret_error);
	is_unknown = has_files && !is_done &&
		     (!ret_error->json || ret_error->exit == EXIT_UNKNOWN || run->ctl->repeated);
	if (is_unknown && (seed || plan->disks.n))
		ctl_say("The new files of %s were kept, because the change may have been made",
			run->name);
	if (!is_done && !is_unknown && has_files && seed)
		unlink(seed);
	if (!is_done && !is_unknown && has_disks)
		new_disks_undo(&plan->disks);
	if (plan->clone)
		clone_settle(plan->clone, is_done, is_unknown ? EXIT_UNKNOWN : EXIT_FAILED);
	return is_done;
}

static bool run_owns_file(const struct spec_run *run, const char *path)
{
	const char *volume = field_text(volume_of_file(run->plan->import.volumes, path), "target");
	const json_t *former;
	size_t i;

	json_array_foreach(json_object_get(run->plan->record, "former_names"), i, former)
		if (*volume && vm_directory_has(volume, json_string_value(former), path))
			return true;
	return *volume && vm_directory_has(volume, run->name, path);
}

/* A disk that a clone does not want has only just been copied. */
static bool run_deletes(const struct spec_run *run)
{
	return json_object_size(run->plan->detached) &&
	       (run->plan->clone || cli_has(run->ctl->call, "delete-disks"));
}

/* The search for its users reads all volumes, and one of them may hang. */
static bool run_delete_file(const struct spec_run *run, const char *path,
			    struct ctl_error *ret_error)
{
	bool ok;

	content_deadline_begin(run->ctl);
	ok = content_remove(run->ctl, run->plan->import.volumes, path, false, ret_error);
	content_deadline_end();
	return ok;
}

static void run_settle_detached(const struct spec_run *run)
{
	const char *target;
	json_t *item;

	json_object_foreach(run->plan->detached, target, item) {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
		const char *path = json_string_value(item);

		if (!run_deletes(run))
			ctl_warn("the file of a detached disk is kept: %s; the field file "
				 "of a disk attaches it again", path);
		else if (!run_owns_file(run, path))
			ctl_warn("%s is kept, because it is not in a directory of %s", path,
				 run->name);
		else if (run->is_plan && !run->plan->clone)
			ctl_warn("%s would be deleted with all its data, unless a VM still "
				 "uses it then", path);
		else if (!run->is_plan && !run_delete_file(run, path, &error))
			ctl_warn("a detached disk is kept: %s", error.text);
	}
}

/* ---------------------------------------------------------------- the whole */

/* The steps after the commit are repeatable: the same spec does what is still missing. */
static bool run_follow_up(struct spec_run *run, struct ctl_error *ret_error)
{
	const struct spec_plan *plan = run->plan;
	bool grows = json_object_size(plan->growths);

	if (grows && (!wait_success(run->ctl, run->verdict, ret_error) ||
		      !run_grow(run, false, ret_error)))
		return false;
	if (run->defers_power && !run_power(run, ret_error))
		return false;
	return (!run->ctl->wait && !run_deletes(run)) ||
	       wait_success(run->ctl, run->verdict, ret_error);
}

static bool run_change(struct spec_run *run, struct ctl_error *ret_error)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const struct spec_plan *plan = run->plan;
	bool is_whole;

	if (!new_disks_plan_devices(&plan->disks, run->ctl, ret_error) ||
	    !run_send(run, true, ret_error) || (plan->record && !run_grow(run, true, ret_error)))
		return false;
	if (run->is_plan ? plan->clone && !clone_copy(plan->clone, ret_error)
			 : !run_commit(run, ret_error))
		return false;
	is_whole = run->is_plan || run_follow_up(run, &error);
	run_settle_detached(run);
	if (!is_whole)
		*ret_error =
			ctl_error_make(error.exit == EXIT_UNKNOWN ? error.exit : EXIT_FAILED,
				       error.exit == EXIT_UNKNOWN ? "unknown-outcome" : "failed",
				       "%s is %s, but not yet in the wanted state: %s", run->name,
				       plan->record ? "changed" : "created", error.text);
	return is_whole;
}

static json_t *run_sentence(const struct spec_run *run, bool is_changed)
{
	const struct spec_plan *plan = run->plan;
	bool is_typed = json_object_get(run->verdict, "forecast");
	const char *forecast = field_text(run->verdict, is_typed ? "forecast" : "text");
	_cleanup_(buf_free) struct buf text = { 0 };

	if (!is_changed)
		return json_sprintf("%s already has this spec", run->name);
	buf_printf(&text, "%s %s %s", run->name, run->is_plan ? "would be" : "is",
		   !plan->record		    ? "created"
		   : !json_array_size(plan->changes) ? "restarted"
		   : plan->restarts		    ? "changed and restarted"
						    : "changed");
	if (vm_spec_device(plan->changes, "when", "next-start"))
		buf_append_str(&text, "; some changes wait for its next start");
	/* The forecast for a VM that starts names its node, or says why there is none. */
	if (run->is_plan && *forecast && strcmp(run->power, "stopped") != 0 &&
	    (!plan->record || field_is(plan->before, "power", "stopped")))
		buf_printf(&text, "; %s", forecast);
	return json_string(buf_str(&text));
}

json_t *spec_plan_run(struct spec_plan *plan, struct ctl_error *ret_error)
{
	struct spec_run run = { plan, plan->import.ctl, plan->import.name,
				field_text(plan->after, "power"),
				cli_has(plan->import.call, "plan") };
	const char *power_before = plan->record ? field_text(plan->before, "power") : "stopped";
	bool is_changed = json_array_size(plan->changes) || plan->restarts || plan->retries;
	json_t *vm = NULL, *result = NULL;

	run.changes_power = strcmp(power_before, run.power) != 0 || plan->retries;
	run.defers_power = run.changes_power && !plan->restarts &&
			   (json_object_size(plan->growths) || json_array_size(plan->steps));
	if ((!is_changed || run_change(&run, ret_error)) &&
	    (run.is_plan || (vm = spec_ask_vm(run.ctl, run.name, ret_error))))
		result = json_pack("{s:b,s:b,s:b,s:b,s:o,s:O,s:I,s:O?,s:O,s:o?}",
				   "changed", is_changed, "created", !plan->record,
				   "plan", run.is_plan, "restarted", plan->restarts,
				   "text", run_sentence(&run, is_changed), "changes", plan->changes,
				   "op", field_number(run.verdict, "op"),
				   "before", plan->record ? plan->before : NULL,
				   "after", plan->after, "vm", vm);
	if (*field_text(run.verdict, "waits"))
		ctl_warn("%s could not start: %s", run.name, field_text(run.verdict, "waits"));
	json_decref(run.verdict);
	return result;
}
