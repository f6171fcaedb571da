/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a volume's LUN on this node. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "csv/driver/block_private.h"
#include "csv/driver/lun_partition.h"
#include "csv/faults.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"

enum { PR_WRITE_EXCLUSIVE_REGISTRANTS = 5 };

static int look_rights(const struct volume_spec *spec, const struct lun_device *device,
		       struct lun *lun, struct volume_status *status, bool *ret_lasts)
{
	struct registrations found = { 0 };
	struct pr_holder holder = { 0 };
	uint64_t returned = 0;
	int r = block_read_registrations(spec, lun_scsi(lun), &found);

	if (r == 0)
		r = pr_read_holder(lun_scsi(lun), &holder);
	if (r == 0)
		r = lun_find_returned(lun, spec->keys, spec->keys_n, &returned);
	if (r < 0)
		return r;
	if (found.foreign)
		status->faults |= VOLUME_FOREIGN;
	if (!found.mine)
		return 0;
	r = block_beat_all(spec, device, &status->write_us);
	/* The writes prove the key of each path, unless any path may write, or has another key. */
	if (r == 0 &&
	    (holder.type != PR_WRITE_EXCLUSIVE_REGISTRANTS || found.former || found.before))
		r = block_check_paths(block_place(spec), device, spec->key, found.mine);
	/* A path may lack a registration, as after a new login. The node must be admitted again. */
	if (r == -EBADE)
		return 0;
	if (r < 0 || (found.before && !status->mounted))
		return r;
	if (pr_read_lasts(lun_scsi(lun), ret_lasts) < 0)
		*ret_lasts = true;
	status->key = spec->key;
	status->owned = holder.type == PR_WRITE_EXCLUSIVE_REGISTRANTS && !returned && !found.before;
	return 0;
}

/* Only the present key counts, as a newer one may be about to be registered. */
static int look_for_cut(const struct volume_spec *spec, const struct lun_device *device,
			struct lun *lun, struct volume_status *status)
{
	int r = lun_check_key(lun, spec->key);

	if (r == 0 && status->mounted)
		r = block_is_left_over(spec, device, lun);
	if (r <= 0 && r != -EBADE)
		return r;
	status->faults |= VOLUME_FENCED;
	return 0;
}

/* Reads the heartbeats of the nodes that may write. An unreadable one is ignored. */
static void look_at_beats(const struct volume_spec *spec, struct lun *lun,
			  struct volume_status *status)
{
	struct lun_heartbeat heartbeats[AREA_NODES];
	uint32_t last = 0;
	size_t n = 0;

	for (size_t i = 0; i < spec->keys_n; i++)
		if (reservation_key_node(spec->keys[i]) > last)
			last = reservation_key_node(spec->keys[i]);
	if (lun_read_beats_to(lun, last, heartbeats, &n) < 0)
		return;
	for (size_t i = 0; i < n; i++)
		status->heartbeats[heartbeats[i].node - 1] =
			heartbeats[i].boot << 32 ^ heartbeats[i].counter;
}

/* Reads the LUN by a path that is up. */
static int look_inside(const struct volume_spec *spec, block_is_whole is_whole,
		       const struct lun_device *device, struct volume_status *status,
		       bool *ret_lasts, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	int r = block_open_any(spec, device, &lun, why);

	if (r < 0)
		return r;
	r = block_is_ours(spec, lun);
	if (r == 0 && block_is_of_before(spec, lun) > 0)
		status->faults |= VOLUME_FOREIGN;
	if (r > 0)
		r = is_whole(spec, lun);
	status->formatted = r > 0;
	if (r > 0 && spec->key)
		r = look_rights(spec, device, lun, status, ret_lasts);
	if (r == 0 && status->formatted && spec->key && !status->key)
		r = look_for_cut(spec, device, lun, status);
	if (r == 0 && status->key)
		look_at_beats(spec, lun, status);
	return r < 0 ? block_explain(r, MSG_LUN_LOOKING, device->wwid, why) : 0;
}

static void explain_paths(const char *wwid, const struct volume_status *status, bool has_to_wait,
			  char *why)
{
	if (has_to_wait)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_SOME_PATHS_WAIT, status->paths_up,
			 status->paths, wwid);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_SOME_PATHS, status->paths_up, status->paths,
			 wwid);
}

/*
 * A portal was down when this node logged in. A mounted file system would withdraw if multipathd
 * had forgotten the node's key, and let it write by the new path. Such a path waits for the next
 * mount.
 */
static void judge_portals(const struct volume_spec *spec, const struct lun_device *device,
			  struct volume_status *status, char *why)
{
	bool lacks = block_by_iscsi(spec) && device->paths_n < spec->iscsi.portals_n;
	bool has_to_wait = lacks && status->mounted && *device->map;
	const char *former = block_former_portal(spec);

	bool has_unknown_key =
		status->mounted && *device->map && status->key && !block_has_told(spec, device);

	/* block_attach() logs in, and tells multipathd. */
	status->lacks_path = (lacks && !has_to_wait) || has_unknown_key;
	if (has_unknown_key && !*why)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_KEY_NOT_KNOWN, device->wwid);
	/* A former portal comes before missing paths: guests may have no other one. */
	if (former && !*why)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_FORMER_PORTAL, former);
	if (status->paths_up < status->paths && !*why)
		explain_paths(device->wwid, status, has_to_wait, why);
}

static int block_read_status(const struct volume_spec *spec, block_is_whole is_whole,
			     struct volume_status *ret, struct lun_device *ret_device, char *why)
{
	struct lun_device device = { .paths_n = 0 };
	bool lasts = true;
	int r = block_reach(spec, &device, why);

	*ret_device = device;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	/* block_attach() has the map made. */
	ret->attached = !(spec->mount && !ret->mounted && block_lacks_map(spec, &device));
	ret->paths_up = (uint32_t)(device.paths_up + device.paths_busy);
	ret->paths = (uint32_t)device.paths_n;
	if (block_by_iscsi(spec) && ret->paths < spec->iscsi.portals_n)
		ret->paths = (uint32_t)spec->iscsi.portals_n;
	ret->lun_mib = device.size >> 20;
	snprintf(ret->wwid, sizeof(ret->wwid), "%s", device.wwid);
	ret->faults |= device.read_only ? VOLUME_READ_ONLY : 0;
	ret->faults |= ret->paths_up == 0           ? VOLUME_NO_PATH
		       : ret->paths_up < ret->paths ? VOLUME_DEGRADED
						    : 0;
	if (!ret->paths_up) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_ALL_PATHS_DOWN, device.wwid,
			 device.paths[0].state);
		return 0;
	}
	/* The sessions may be older than the volume, or than its present failover time. */
	if (block_by_iscsi(spec) && !*device.map)
		block_keep_trying(spec);
	r = look_inside(spec, is_whole, &device, ret, &lasts, why);
	if (r == 0)
		judge_portals(spec, &device, ret, why);
	/* Some arrays can never persist keys: that must hide no other reason. */
	if (r == 0 && !lasts && !*why)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_KEYS_NOT_KEPT, device.wwid);
	return r;
}

/* ---------------------------------------------------------------- for what is mounted */

/* The partition may be smaller than the LUN: then guests can use no more. */
static void look_at_slice(const struct volume_spec *spec, const struct lun_device *device,
			  struct volume_status *ret)
{
	uint64_t end_mib = device->paths_n ? lun_partition_end(device, spec->name) >> 20 : 0;

	if (end_mib && end_mib < ret->lun_mib)
		ret->lun_mib = end_mib;
}

/*
 * Without dm-multipath a volume depends on one path, and others are of no use to it. That path may
 * be slow, as all requests of guests are in its queue.
 */
static bool has_lost_its_path(const struct volume_spec *spec, const struct lun_device *device,
			      block_stands_on stands_on)
{
	for (size_t i = 0; i < device->paths_n; i++)
		if (!device->paths[i].up && !device->paths[i].is_busy &&
		    stands_on(spec, device->paths[i].name))
			return true;
	return false;
}

int block_look(const struct volume_spec *spec, block_is_whole is_whole, block_stands_on stands_on,
	       struct volume_status *ret, char *why)
{
	struct lun_device device;
	int r = block_read_status(spec, is_whole, ret, &device, why);

	/*
	 * Guests cannot use the paths, whatever the kernel reports. But an error in listing the
	 * paths says nothing about them.
	 */
	if (r < 0 && ret->mounted && ret->attached) {
		ret->faults |= VOLUME_NO_PATH;
		return 0;
	}
	if (r < 0)
		return r;
	if (ret->mounted && !ret->attached) {
		ret->faults |= VOLUME_NO_PATH;
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_DEVICE_GONE, spec->path);
	}
	look_at_slice(spec, &device, ret);
	if (ret->mounted && has_lost_its_path(spec, &device, stands_on)) {
		ret->faults |= VOLUME_NO_PATH;
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_PATH_LOST, device.wwid, spec->path);
	}
	return 0;
}
