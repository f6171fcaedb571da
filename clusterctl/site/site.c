/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/site.h"

#include <stdarg.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/report/change.h"
#include "clusterctl/vm/new_disk.h"
#include "process/clock.h"

enum { PAUSE_MS = 200 };

bool site_refuse(struct ctl_error *ret_error, const char *code, const char *format, ...)
{
	_cleanup_(freep) char *text = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	*ret_error = ctl_error_make(exit_of_code(code), code, "%s", text);
	return false;
}

bool site_open(struct site *site, struct ctl *ctl, struct ctl_error *ret_error)
{
	*site = (struct site){ .ctl = ctl };
	return ctl_ask_list(ctl, ctl_request("peers"), &site->peers, ret_error) &&
	       ctl_ask_list(ctl, ctl_request("volumes"), &site->volumes, ret_error) &&
	       ctl_ask_list(ctl, ctl_request("site-vms"), &site->vms, ret_error);
}

void site_close(struct site *site)
{
	json_decref(site->peers);
	json_decref(site->volumes);
	json_decref(site->vms);
}

bool site_refresh(struct site *site, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *status = NULL;
	json_t *vms = NULL;

	if (!ctl_ask_list(site->ctl, ctl_request("site-vms"), &vms, ret_error))
		return false;
	json_decref(site->vms);
	site->vms = vms;
	/* A list without VMs does not tell whether it is current. */
	if (!json_array_size(vms) &&
	    !ctl_ask_object(site->ctl, ctl_request("status"), &status, ret_error))
		return false;
	return field_true(status ? status : json_array_get(vms, 0), "current") ||
	       site_refuse(ret_error, "no-quorum",
			   "the cluster has no quorum, so it does not know which VMs are running");
}

json_t *site_find(const json_t *records, const char *key, const char *text)
{
	json_t *record;
	size_t i;

	json_array_foreach(records, i, record)
		if (field_is(record, key, text))
			return record;
	return NULL;
}

json_t *site_get_peer(const struct site *site, const char *name, struct ctl_error *ret_error)
{
	json_t *peer = site_find(site->peers, "name", name);

	if (!peer)
		*ret_error = ctl_error_no_such(name,
					       "there is no peer '%s': clusterctl peer list shows "
					       "all peers", name);
	return peer;
}

const char *site_store(const struct site *site, const char *name, struct ctl_error *ret_error)
{
	const json_t *volume = site_find(site->volumes, "name", name);

	if (!field_true(volume, "for_backups")) {
		site_refuse(ret_error, "not-ready",
			    "there is no volume for backups: add one with clusterctl volume add "
			    "NAME nfs:SERVER:/EXPORT --for backups");
		return NULL;
	}
	if (!store_answers(field_text(volume, "target"), ret_error))
		return NULL;
	if (new_disk_volume_is_mounted(volume))
		return field_text(volume, "target");
	site_refuse(ret_error, "not-ready",
		    "backup store %s is not mounted on this node: run clusterctl volume show %s to "
		    "see why", name, name);
	return NULL;
}

static bool is_in_time(const struct ctl *ctl, struct ctl_error *ret_error)
{
	if (!ctl->end_ms || clock_ms() < ctl->end_ms)
		return true;
	ctl_error_free(ret_error);
	return site_refuse(ret_error, "unknown-outcome", "the command timed out (--timeout)");
}

bool site_pause(struct ctl *ctl, struct ctl_error *ret_error)
{
	clock_sleep(PAUSE_MS);
	return is_in_time(ctl, ret_error);
}

bool site_ask_vm(struct ctl *ctl, const char *name, json_t **vm, struct ctl_error *ret_error)
{
	json_t *fresh = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &fresh,
			    ret_error)) {
		/* A query that ran into our own deadline is no fault of the daemon. */
		is_in_time(ctl, ret_error);
		return false;
	}
	json_decref(*vm);
	*vm = fresh;
	return true;
}

static bool has_merge(const json_t *vm)
{
	const json_t *snapshot;
	size_t i;

	json_array_foreach(json_object_get(vm, "snapshots"), i, snapshot)
		if (field_number(snapshot, "backup") && !field_true(snapshot, "stalled"))
			return true;
	return field_true(vm, "parked");
}

/* The bytes that its backup has copied, and that the merge afterwards has. */
static bool ask_work_done(struct ctl *ctl, const json_t *vm, json_int_t *ret_bytes,
			  struct ctl_error *ret_error)
{
	json_t *request = json_pack("{s:s,s:s}", "do", "progress", "name", field_text(vm, "name"));
	_cleanup_(json_decrefp) json_t *records = NULL;

	if (!ctl_ask(ctl, request, &records, ret_error))
		return false;
	*ret_bytes = field_number(json_object_get(json_object_get(vm, "backup"), "job"), "done") +
		     field_number(json_array_get(records, 0), "done");
	return true;
}

bool site_await_merge(struct ctl *ctl, const char *name, uint64_t stall_ms, json_t **vm,
		      struct ctl_error *ret_error)
{
	uint64_t look_ms = clock_ms() + stall_ms;
	json_int_t before = 0, done = 0;

	while (has_merge(*vm)) {
		if (clock_ms() >= look_ms) {
			if (!ask_work_done(ctl, *vm, &done, ret_error))
				return false;
			if (done == before)
				return true;
			before = done;
			look_ms = clock_ms() + stall_ms;
		}
		if (!site_pause(ctl, ret_error) || !site_ask_vm(ctl, name, vm, ret_error))
			return false;
	}
	return true;
}

bool site_await(struct ctl *ctl, const json_t *verdict, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *operation = NULL;

	if (!field_number(verdict, "op"))
		return true;
	if (!wait_operation(ctl, field_number(verdict, "op"), &operation, ret_error))
		return false;
	if (wait_exit(operation, false) == EXIT_OK)
		return true;
	return site_refuse(ret_error, "not-ready",
			   "operation %" JSON_INTEGER_FORMAT " (%s of %s) did not succeed: %s",
			   field_number(verdict, "op"),
			   field_text(operation, "kind"), field_text(operation, "vm_name"),
			   field_text(operation, *field_text(operation, "text") ? "text"
										: "outcome"));
}

bool site_vm_fails_to_start(const json_t *vm)
{
	return field_number(vm, "tries") && field_is(vm, "wanted", "running") &&
	       !field_true(vm, "parked") &&
	       (field_is(vm, "state", "starting") || field_is(vm, "state", "stopped"));
}

bool site_command(struct ctl *ctl, const char *body, json_t *fields, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *verdict = NULL;

	if (!ctl_change(ctl, json_pack("{s:s,s:{s:o}}", "do", "command", "command", body, fields),
			&verdict, ret_error))
		return false;
	change_warn(verdict);
	return site_await(ctl, verdict, ret_error);
}

bool site_stop_vm(struct ctl *ctl, const char *name, bool force, struct ctl_error *ret_error)
{
	return site_command(ctl, "vm_want", json_pack("{s:s,s:s,s:b}", "name", name, "wanted",
						      "stopped", "force", force), ret_error);
}
