/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/cleanup.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "process/clock.h"
#include "wire/soak.h"

enum { CLEAN_MS = 5 * 60 * 1000, AGAIN_MS = 500 };

/* Passes over an error that means: another process has done it. */
static bool forgive(struct ctl_error *error, const char *code)
{
	if (strcmp(error->code, code) != 0)
		return false;
	ctl_error_free(error);
	return true;
}

static bool remove_guests(struct ctl *ctl, const char *uuid, struct ctl_error *ret_error)
{
	json_auto_t *vms = NULL;
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, vm) {
		/* If one does not stop, its removal says so. */
		_cleanup_(ctl_error_free) struct ctl_error refused = { 0 };

		if (!soak_owns(uuid, field_text(vm, "uuid")) || field_true(vm, "cancel") ||
		    field_is(vm, "phase", "aborting"))
			continue;
		if (field_is(vm, "state", "migrating"))
			soak_command(ctl, "vm_cancel", json_pack("{s:s}", "name",
				     field_text(vm, "name")), NULL, &refused);
		else if (!field_true(vm, "force"))
			soak_command(ctl, "vm_want",
				     json_pack("{s:s,s:s,s:b}", "name", field_text(vm, "name"),
					       "wanted", "stopped", "force", true), NULL, &refused);
	}
	json_array_foreach(vms, i, vm)
		if (soak_owns(uuid, field_text(vm, "uuid")) &&
		    !soak_command(ctl, "vm_remove",
				  json_pack("{s:s,s:b}", "name", field_text(vm, "name"),
					    "with_disks", true), NULL, ret_error))
			return false;
	return true;
}

static bool remove_disk(struct ctl *ctl, const json_t *volume, const char *name,
			struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", field_text(volume, "target"), name);

	if (volume_disk_is_for(volume))
		return !volume_disk_exists(volume, name) ||
		       volume_disk_drop(ctl, field_text(volume, "name"), name, ret_error);
	if (!new_disk_volume_is_mounted(volume) || access(field_text(volume, "target"), F_OK) < 0)
		return SOAK_REFUSE(ret_error, "failed", "volume %s is not mounted on this node",
				   field_text(volume, "name"));
	return (access(path, F_OK) < 0 && errno == ENOENT) || unlink(path) == 0 ||
	       errno == ENOENT || SOAK_REFUSE(ret_error, "failed", "%s cannot be removed: %s", path,
					      strerror(errno));
}

static bool remove_disks(struct ctl *ctl, const json_t *order, struct ctl_error *ret_error)
{
	json_auto_t *volume = volume_named(ctl, field_text(order, "volume"), ret_error);
	const char *uuid = field_text(order, "uuid");
	_cleanup_(freep) char *folder =
		mem_printf("%s/" SOAK_FOLDER, field_text(volume, "target"), uuid);

	if (!volume)
		return forgive(ret_error, "no-such");
	for (unsigned i = 1; i <= field_number(order, "guests"); i++) {
		_cleanup_(freep) char *name = mem_printf(SOAK_DISK, uuid, i);

		if (!remove_disk(ctl, volume, name, ret_error))
			return false;
	}
	if (!volume_disk_is_for(volume) && rmdir(folder) < 0 && errno != ENOENT)
		ctl_say("%s stays: %s", folder, strerror(errno));
	return true;
}

static bool clean_once(struct ctl *ctl, const json_t *order, const char *state,
		       struct ctl_error *ret_error)
{
	const char *uuid = field_text(order, "uuid");

	if (!soak_record_step(ctl, uuid, "end", json_pack("{s:s}", "state", state), ret_error) &&
	    !forgive(ret_error, "stale"))
		return false;
	return remove_guests(ctl, uuid, ret_error) && remove_disks(ctl, order, ret_error) &&
	       (soak_record_step(ctl, uuid, "cleaned", json_object(), ret_error) ||
		forgive(ret_error, "stale"));
}

bool soak_clean(struct ctl *ctl, const json_t *order, const char *state,
		struct ctl_error *ret_error)
{
	uint64_t end_ms = clock_ms() + CLEAN_MS;

	while (!clean_once(ctl, order, state, ret_error)) {
		if (clock_ms() >= end_ms || ret_error->exit == EXIT_DENIED ||
		    strcmp(ret_error->code, "failed") == 0)
			return false;
		ctl_error_free(ret_error);
		clock_sleep(AGAIN_MS);
	}
	return true;
}

void soak_clean_abandoned(struct ctl *ctl)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *record = soak_record_read(ctl, &error);

	if (!json_is_object(record) || field_true(record, "cleaned") ||
	    (field_is(record, "state", "running") && !soak_record_is_silent(record)))
		return;
	if (!soak_clean(ctl, record, "abandoned", &error))
		ctl_say("The guests of the last soak test could not be removed: %s", error.text);
}

int soak_janitor_start(struct ctl *ctl, const json_t *order)
{
	struct ctl_error error = { 0 };
	int ends[2], r;
	char byte;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	ctl_disconnect(ctl);
	r = fork();
	if (r != 0) {
		r = r < 0 ? -errno : ends[1];
		close(ends[0]);
		if (r < 0)
			close(ends[1]);
		return r;
	}
	/* This process must outlive whatever ends the command. */
	setsid();
	signal(SIGTERM, SIG_IGN);
	close(ends[1]);
	_exit(read(ends[0], &byte, 1) == 0 && !soak_clean(ctl, order, "abandoned", &error));
}

void soak_janitor_dismiss(int janitor)
{
	send(janitor, "", 1, MSG_NOSIGNAL);
	close(janitor);
}
