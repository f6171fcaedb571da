/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/lvm_disk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/volume.h"
#include "process/clock.h"

enum { LOOK_PAUSE_MS = 200, SAY_MS = 10000, MIB = 1 << 20 };

bool volume_disk_is_for(const json_t *volume)
{
	return volume_has_devices(volume);
}

const json_t *volume_first_for_files(const json_t *volumes)
{
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume)
		if (!volume_disk_is_for(volume) && !field_true(volume, "for_backups"))
			return volume;
	return NULL;
}

const char *volume_disk_name(const json_t *volumes, const char *path, const json_t **ret_volume)
{
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume) {
		const char *target = field_text(volume, "target");
		size_t len = strlen(target);

		if (!volume_disk_is_for(volume) || strncmp(path, target, len) != 0 ||
		    path[len] != '/')
			continue;
		*ret_volume = volume;
		return path + len + 1;
	}
	return NULL;
}

static const json_t *lvm_disk_find(const json_t *volume, const char *name)
{
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(volume, "disks"), i, disk)
		if (field_is(disk, "name", name))
			return disk;
	return NULL;
}

bool volume_disk_exists(const json_t *volume, const char *name)
{
	return lvm_disk_find(volume, name) != NULL;
}

static bool lvm_volume_set(struct ctl *ctl, const char *volume, const char *key, const char *value,
			   bool plan, struct ctl_error *ret_error)
{
	json_t *verdict = NULL;
	bool ok = ctl_change(ctl,
			     json_pack("{s:s,s:{s:o},s:o*}", "do", "command", "command",
				       "volume_set", volume_setting(volume, key, value), "plan",
				       plan ? json_true() : NULL),
			     &verdict, ret_error);

	json_decref(verdict);
	return ok;
}

/* The disk has been requested by now, and would still be made. */
static bool lvm_disk_give_up(struct ctl *ctl, const char *volume, const char *name, const char *why,
			     struct ctl_error *ret_error)
{
	struct ctl_error later = { 0 };

	*ret_error = ctl_error_make(EXIT_FAILED, "timeout",
				    "gave up waiting for disk %s to be created on volume %s%s%s",
				    name, volume, *why ? ": " : "", why);
	if (!volume_disk_drop(ctl, volume, name, &later))
		ctl_error_free(&later);
	return false;
}

/* The obstacles that nodes report, or the nodes that are silent; the caller frees the text. */
static char *what_is_in_the_way(const json_t *volume)
{
	char *why = volume_obstacles(volume);

	if (*why)
		return why;
	free(why);
	why = volume_growing(volume);
	/* The volume owner is working on it. */
	if (strcmp(why, VOLUME_IN_PROGRESS) == 0)
		*why = '\0';
	return why;
}

static bool lvm_disk_await(struct ctl *ctl, const char *volume, const char *name,
			   struct ctl_error *ret_error)
{
	uint64_t said_ms = clock_ms();

	for (;;) {
		json_t *now = volume_named(ctl, volume, ret_error);
		_cleanup_(freep) char *why = now ? what_is_in_the_way(now) : NULL;
		bool there = now && field_is(lvm_disk_find(now, name), "state", "there");

		json_decref(now);
		if (!now || there)
			return there;
		if (subprocess_interrupted())
			return lvm_disk_give_up(ctl, volume, name,
						"the command was interrupted", ret_error);
		/* The deadline would interrupt the next query. */
		if (ctl->end_ms && clock_ms() + 2 * LOOK_PAUSE_MS >= ctl->end_ms)
			return lvm_disk_give_up(ctl, volume, name, why, ret_error);
		if (clock_ms() >= said_ms + SAY_MS) {
			ctl_say("waiting for the disk %s on volume %s%s%s", name, volume,
				*why ? ": " : "", why);
			said_ms = clock_ms() + 2 * SAY_MS;
		}
		clock_sleep(LOOK_PAUSE_MS);
	}
}

bool volume_disk_request(struct ctl *ctl, const char *volume, const char *name, uint64_t bytes,
			 bool plan, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *value =
		mem_printf("%s:%" PRIu64, name, bytes / MIB + (bytes % MIB != 0));

	return lvm_volume_set(ctl, volume, "disk", value, plan, ret_error);
}

bool volume_disk_make(struct ctl *ctl, const char *volume, const char *name, uint64_t bytes,
		      struct ctl_error *ret_error)
{
	return volume_disk_request(ctl, volume, name, bytes, false, ret_error) &&
	       lvm_disk_await(ctl, volume, name, ret_error);
}

uint64_t volume_disk_bytes(const json_t *volume, const char *name)
{
	uint64_t bytes = (uint64_t)field_number(lvm_disk_find(volume, name), "size_mib") * MIB;

	return (bytes + LVM_EXTENT_BYTES - 1) / LVM_EXTENT_BYTES * LVM_EXTENT_BYTES;
}

/* Whether the disk has that size, or is growing to it. */
static bool lvm_disk_gets(const json_t *volume, const char *name, uint64_t bytes)
{
	json_int_t id = field_number(lvm_disk_find(volume, name), "id");
	const json_t *part;
	size_t i;

	json_array_foreach (json_object_get(volume, "disks"), i, part)
		if (id && field_number(part, "extends") == id &&
		    field_is(part, "state", "wanted") &&
		    (uint64_t)field_number(part, "total_mib") * MIB == bytes)
			return true;
	return volume_disk_bytes(volume, name) == bytes;
}

static bool lvm_disk_await_size(struct ctl *ctl, const char *volume, const char *name,
				uint64_t bytes, struct ctl_error *ret_error)
{
	for (uint64_t said_ms = clock_ms();; clock_sleep(LOOK_PAUSE_MS)) {
		json_t *now = volume_named(ctl, volume, ret_error);
		_cleanup_(freep) char *why = now ? what_is_in_the_way(now) : NULL;
		bool comes = now && lvm_disk_gets(now, name, bytes);
		bool there = comes && volume_disk_bytes(now, name) == bytes &&
			     field_is(lvm_disk_find(now, name), "state", "there");

		json_decref(now);
		if (!now)
			ctl_say("%s may still grow on volume %s; if you repeat the command, "
				"specify the total size, not +SIZE", name, volume);
		if (!now || there)
			return there;
		if (!comes) {
			*ret_error = ctl_error_make(EXIT_FAILED, "stale",
						    "the resize of %s was aborted in the meantime",
						    name);
			return false;
		}
		if (ctl->end_ms && clock_ms() + 2 * LOOK_PAUSE_MS >= ctl->end_ms) {
			*ret_error = ctl_error_make(EXIT_UNKNOWN, "timeout",
						    "%s is still growing on volume %s%s%s; repeat "
						    "the command with the total size, not +SIZE",
						    name, volume, *why ? ": " : "", why);
			return false;
		}
		if (clock_ms() >= said_ms + SAY_MS) {
			ctl_say("waiting for the disk %s on volume %s%s%s", name, volume,
				*why ? ": " : "", why);
			said_ms = clock_ms() + 2 * SAY_MS;
		}
	}
}

bool volume_disk_extend(struct ctl *ctl, const json_t *volume, const char *name, uint64_t bytes,
			bool may_join, bool plan, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *value = mem_printf("%s:%" PRIu64, name, bytes / MIB);
	const char *volume_name = field_text(volume, "name");
	json_t *verdict = NULL;

	if (!(may_join && lvm_disk_gets(volume, name, bytes)) &&
	    !ctl_change(ctl,
			json_pack("{s:s,s:{s:o},s:b}", "do", "command", "command", "volume_set",
				  volume_setting(volume_name, "extend", value), "plan", plan),
			&verdict, ret_error))
		return false;
	json_decref(verdict);
	return plan || lvm_disk_await_size(ctl, volume_name, name, bytes, ret_error);
}

bool volume_disk_drop(struct ctl *ctl, const char *volume, const char *name,
		      struct ctl_error *ret_error)
{
	return lvm_volume_set(ctl, volume, "drop", name, false, ret_error);
}
