/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/wait_backup.h"

#include "api/json_field.h"
#include "process/clock.h"

enum { LOOK_EVERY_MS = 200 };
enum hold { HOLD_NONE, HOLD_SHORT, HOLD_OTHER };

static enum hold backup_hold(struct ctl *ctl, const char *name)
{
	json_t *request = ctl_request("vm"), *vm = NULL;
	struct ctl_error error = { 0 };
	const json_t *backup, *job;
	enum hold hold;

	json_object_set_new(request, "name", json_string(name));
	if (!ctl_ask_object(ctl, request, &vm, &error)) {
		ctl_error_free(&error);
		return HOLD_OTHER;
	}
	backup = json_object_get(vm, "backup");
	job = json_object_get(backup, "job");
	/* Only the jobs of replicas have no operation. */
	if (!json_is_object(job))
		hold = json_is_object(backup) ? HOLD_NONE : HOLD_OTHER;
	else if (!field_number(job, "op") || field_is(job, "state", "snapshot") ||
		 field_is(job, "state", "merging"))
		hold = HOLD_SHORT;
	else
		hold = HOLD_NONE;
	json_decref(vm);
	return hold;
}

bool backup_wait_out(struct ctl *ctl, const struct ctl_error *refusal, uint64_t end_ms)
{
	const char *name = field_text(json_object_get(refusal->json, "args"), "vm");
	enum hold hold = HOLD_OTHER;

	if (field_is(refusal->json, "message", "snapshot.busy") ||
	    field_is(refusal->json, "message", "backup.under-way"))
		hold = backup_hold(ctl, name);
	if (hold == HOLD_SHORT && ctl->live)
		ctl_say("waiting up to %d s: %s is locked by a backup", BACKUP_WAIT_S, name);
	while (hold == HOLD_SHORT && clock_ms() < end_ms) {
		clock_sleep(LOOK_EVERY_MS);
		hold = backup_hold(ctl, name);
	}
	return hold == HOLD_NONE;
}
