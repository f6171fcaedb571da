/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/block_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "csv/driver/lun_partition.h"
#include "csv/driver/multipath.h"
#include "csv/storage/iscsi_session.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"
#include "process/clock.h"

enum {
	APPEAR_MS = 5000, /* disks, after a login */
	MAP_MS = 30000, /* for dm-multipath, which needs udev's results for each disk */
	MAKE_MS = 1000, /* before multipathd is asked for a map, and between two requests */
	TURN_MS = 100,
	BACK_S = 15, /* until all sessions of an array are back */
};

static const struct iscsi_place iscsi_here = { .root = "" };

const struct lun_place *block_place(const struct volume_spec *spec)
{
	return spec->place ? spec->place : &lun_path_here;
}

bool block_by_iscsi(const struct volume_spec *spec)
{
	return spec->iscsi.target && *spec->iscsi.target;
}

int block_explain(int error, const char *doing, const char *disk, char *why)
{
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_FAILED, doing, disk,
		 error == -EBADE        ? MSG_LUN_CUT_OFF
		 : error == -EOPNOTSUPP ? MSG_LUN_NO_RESERVATIONS
		 : error == -ENOBUFS    ? MSG_LUN_NO_REGISTRATIONS
		 : error == -EINPROGRESS ? MSG_LUN_SLOW_ABORT
					: strerror(-error));
	return error;
}

int block_check(const struct volume_spec *spec, char *why)
{
	if (block_by_iscsi(spec) || (spec->wwid && *spec->wwid))
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_NAMED, spec->name);
	return -EINVAL;
}

static uint32_t wait_s(const struct volume_spec *spec)
{
	return spec->array_failover_s + BACK_S;
}

/* The former portals, as if they were the volume's. */
static struct volume_iscsi by_former(const struct volume_spec *spec)
{
	struct volume_iscsi iscsi = spec->iscsi;

	iscsi.portals = iscsi.former;
	iscsi.portals_n = iscsi.former_n;
	return iscsi;
}

/* Guests may have no other paths than those by former portals. */
void block_keep_trying(const struct volume_spec *spec)
{
	const struct volume_iscsi former = by_former(spec);

	if (former.portals_n)
		iscsi_keep_trying(&iscsi_here, &former, wait_s(spec));
	iscsi_keep_trying(&iscsi_here, &spec->iscsi, wait_s(spec));
}

/* ---------------------------------------------------------------- the device */

int block_find(const struct volume_spec *spec, struct lun_device *ret, char *why)
{
	char wwid[VOLUME_WWID_SIZE] = "";
	int r = 0;

	if (spec->wwid && *spec->wwid)
		snprintf(wwid, sizeof(wwid), "%s", spec->wwid);
	else
		r = iscsi_wwid(&iscsi_here, &spec->iscsi, wwid);
	if (r == 0)
		r = lun_device_find(block_place(spec)->root, wwid, ret);
	if (r == -ENOENT && *wwid)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_MISSING, wwid);
	else if (r == -ENOENT)
		snprintf(why, VOLUME_WHY_SIZE, MSG_ISCSI_NO_LUN, spec->iscsi.target,
			 spec->iscsi.lun);
	else if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NO_LIST, strerror(-r));
	return r;
}

int block_reach(const struct volume_spec *spec, struct lun_device *ret, char *why)
{
	int r = block_find(spec, ret, why);

	if (r == 0)
		lun_path_ask(block_place(spec), ret);
	return r;
}

/* The target's LUN must be the one that the other nodes know. */
static int check_wwid(const struct volume_spec *spec, char *why)
{
	char wwid[VOLUME_WWID_SIZE];

	if (!block_by_iscsi(spec) || !spec->wwid || !*spec->wwid ||
	    iscsi_wwid(&iscsi_here, &spec->iscsi, wwid) < 0 || wwid_same(wwid, spec->wwid))
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_DIFFERS, spec->iscsi.lun, spec->iscsi.target, wwid,
		 spec->name, spec->wwid);
	return -EEXIST;
}

static bool has_multipathd(void)
{
	return access("/run/multipathd.pid", F_OK) == 0;
}

bool block_lacks_map(const struct volume_spec *spec, const struct lun_device *device)
{
	char name[VOLUME_WWID_SIZE];

	multipath_name(device->wwid, name);
	return *name && !*device->map && !*device->use && has_multipathd() &&
	       (device->paths_n > 1 || (block_by_iscsi(spec) && spec->iscsi.portals_n > 1));
}

/* Waits for all paths and the map above them, but not for long. */
static int wait_for_device(const struct volume_spec *spec, char *why)
{
	size_t wanted = block_by_iscsi(spec) ? iscsi_count(&iscsi_here, &spec->iscsi) : 1;
	struct lun_device device = { .paths_n = 0 };
	uint64_t begun_ms = clock_ms(), asked_ms = begun_ms;
	int r = -ENOENT;

	for (uint64_t now_ms = begun_ms; now_ms < begun_ms + MAP_MS; now_ms = clock_ms()) {
		bool is_late = now_ms >= begun_ms + APPEAR_MS, lacks_map;

		r = block_find(spec, &device, why);
		if (r < 0 && (r != -ENOENT || is_late))
			return r;
		lacks_map = r == 0 && block_lacks_map(spec, &device);
		if (r == 0 && (device.paths_n >= wanted || is_late) && !lacks_map)
			return 0;
		/* multipathd refuses as long as udev is not done with the disks. */
		if (lacks_map && now_ms >= asked_ms + MAKE_MS) {
			multipath_make(&device);
			asked_ms = clock_ms();
		}
		clock_sleep(TURN_MS);
	}
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NO_MULTIPATH, device.wwid);
	return -EAGAIN;
}

/* If the LUN is reached already, a silent portal delays nothing. */
static int log_in(const struct volume_spec *spec, char *why)
{
	struct volume_iscsi iscsi = spec->iscsi, one = spec->iscsi;
	const char *portals[ISCSI_PORTALS_MAX];
	char silent[VOLUME_WHY_SIZE] = "";
	int r;

	iscsi.portals = portals;
	iscsi.portals_n = 0;
	one.portals_n = 1;
	for (size_t i = 0; i < spec->iscsi.portals_n && i < ISCSI_PORTALS_MAX; i++) {
		one.portals = &spec->iscsi.portals[i];
		if (iscsi_count(&iscsi_here, &one) || iscsi_answers(*one.portals, silent))
			portals[iscsi.portals_n++] = *one.portals;
	}
	r = iscsi_login(&iscsi_here, iscsi.portals_n ? &iscsi : &spec->iscsi, wait_s(spec), why);
	if (r == 0 && !*why)
		memcpy(why, silent, sizeof(silent));
	return r;
}

/*
 * Without this lock, another volume's agent could find the session and use its LUN after this node
 * saw no other LUN of the target, and before it logs out.
 */
static int lock_target(const struct volume_spec *spec)
{
	const char *target = spec->iscsi.target;
	char name[40];

	if (!block_by_iscsi(spec))
		return -1;
	snprintf(name, sizeof(name), "target-%016" PRIx64, digest_bytes(target, strlen(target)));
	return lun_path_lock(block_place(spec), name);
}

static void unlockp(const int *fd)
{
	if (*fd >= 0)
		close(*fd);
}

/* ---------------------------------------------------------------- what multipathd was told */

/*
 * The file holds the key that multipathd has accepted. A boot empties run_dir, and the node gets a
 * new key.
 */
static char *block_told_file(const struct volume_spec *spec)
{
	const char *run_dir = block_place(spec)->run_dir;

	return run_dir ? mem_printf("%s/told-%" PRIu64, run_dir, spec->id) : NULL;
}

bool block_has_told(const struct volume_spec *spec, const struct lun_device *device)
{
	_cleanup_(freep) char *name = block_told_file(spec);
	FILE *file = name ? fopen(name, "re") : NULL;
	uint64_t key = 0;

	if (!name)
		return true;
	if (!file)
		return false;
	if (fscanf(file, "%" SCNx64, &key) != 1)
		key = 0;
	fclose(file);
	return key == spec->key && !multipath_lacks_key(device);
}

static void block_note_told(const struct volume_spec *spec)
{
	_cleanup_(freep) char *name = block_told_file(spec);
	FILE *file = name ? fopen(name, "we") : NULL;

	if (!file)
		return;
	fprintf(file, "%" PRIx64 "\n", spec->key);
	fclose(file);
}

void block_forget_told(const struct volume_spec *spec)
{
	_cleanup_(freep) char *name = block_told_file(spec);

	if (name)
		unlink(name);
}

int block_tell_paths(const struct volume_spec *spec, const struct lun_device *device, bool lasts,
		     char *why)
{
	int r;

	if (!*device->map)
		return 0;
	r = multipath_keep(device, spec->name, wait_s(spec), why);
	if (r == 0)
		r = multipath_tell_key(device, spec->key, lasts, why);
	if (r == 0)
		block_note_told(spec);
	return r;
}

/*
 * Whether the LUN is in use with a key that multipathd does not know: a new path would end that
 * use.
 */
static bool has_unknown_key(const struct volume_spec *spec)
{
	char why[VOLUME_WHY_SIZE];
	struct lun_device device;

	return spec->key && block_find(spec, &device, why) == 0 && *device.map && *device.use &&
	       !block_has_told(spec, &device);
}

static int block_tell_late(const struct volume_spec *spec, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct registrations found;
	struct lun_device device;
	bool lasts = false;
	int r = block_reach(spec, &device, why);

	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r == 0)
		r = block_read_registrations(spec, lun_scsi(lun), &found);
	if (r < 0 || !found.mine)
		return r;
	/* An array that does not report whether it can persist keys is not asked to. */
	if (pr_read_lasts(lun_scsi(lun), &lasts) < 0)
		lasts = false;
	return block_tell_paths(spec, &device, lasts, why);
}

/* ---------------------------------------------------------------- coming and going */

/* Only the login is under the lock, not the wait for the disks. */
static int reach_target(const struct volume_spec *spec, char *why)
{
	_cleanup_(unlockp) int lock = lock_target(spec);
	char later[VOLUME_WHY_SIZE];
	struct lun_device device;
	int r = log_in(spec, why);

	(void)lock;
	/* An existing session does not find new LUNs by itself. */
	if (r == 0 && block_find(spec, &device, later) < 0)
		r = iscsi_rescan(&iscsi_here, &spec->iscsi, later);
	return r;
}

int block_attach(const struct volume_spec *spec, char *why)
{
	char later[VOLUME_WHY_SIZE];
	struct lun_device device;
	int r;

	if (has_unknown_key(spec)) {
		r = block_tell_late(spec, why);
		if (r < 0)
			return r;
	}
	if (block_by_iscsi(spec)) {
		r = reach_target(spec, why);
		if (r < 0)
			return r;
	} else if (block_find(spec, &device, later) == -ENOENT) {
		/* block_drop_paths() may have removed the disks when this node was cut off. */
		lun_device_search("");
	}
	r = wait_for_device(spec, later);
	if (check_wwid(spec, why) < 0)
		return -EEXIST;
	if (r < 0)
		memcpy(why, later, sizeof(later));
	return r;
}

void block_keep(const struct volume_spec *spec, const struct lun_device *device, char *why)
{
	if (!*device->map)
		return;
	multipath_restore(device);
	multipath_keep(device, spec->name, wait_s(spec), why);
}

void block_drop_paths(const struct lun_device *device)
{
	multipath_drop(device);
	for (size_t i = 0; i < device->paths_n; i++)
		lun_path_tell_kernel(&lun_path_here, &device->paths[i], "device/delete", "1");
}

const char *block_former_portal(const struct volume_spec *spec)
{
	const struct iscsi_place place = { .root = block_place(spec)->root };
	struct volume_iscsi one = by_former(spec);

	one.portals_n = 1;
	for (size_t i = 0; i < spec->iscsi.former_n; i++, one.portals++)
		if (iscsi_count(&place, &one))
			return *one.portals;
	return NULL;
}

static int log_out(const struct volume_spec *spec, char *why)
{
	const struct volume_iscsi former = by_former(spec);
	int r = former.portals_n ? iscsi_logout(&iscsi_here, &former, why) : 0;
	int present = iscsi_logout(&iscsi_here, &spec->iscsi, why);

	return present < 0 ? present : r;
}

int block_detach(const struct volume_spec *spec, char *why)
{
	_cleanup_(unlockp) int lock = lock_target(spec);
	char wwid[VOLUME_WWID_SIZE];
	struct lun_device device;
	int r = block_find(spec, &device, why);

	(void)lock;
	if (r < 0 && r != -ENOENT)
		return r;
	if (r == 0) {
		r = lun_partition_remove(&device, spec->name);
		if (r == 0)
			r = block_find(spec, &device, why);
		if (r < 0 || *device.use) {
			snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_OF_VOLUME_IN_USE, spec->name,
				 *device.use ? device.use : strerror(-r));
			return -EBUSY;
		}
		/* The volume is no longer used here: new paths get no key. */
		multipath_forget_key(&device);
		block_forget_told(spec);
		if (block_by_iscsi(spec))
			block_drop_paths(&device);
		lun_path_resume_watch(block_place(spec), &device);
		if (!block_by_iscsi(spec))
			return 0;
	}
	multipath_forget(spec->name);
	/* Other volumes may use other LUNs of the target. */
	if (!block_by_iscsi(spec) || iscsi_any_wwid(&iscsi_here, &spec->iscsi, wwid) == 0)
		return 0;
	return log_out(spec, why);
}

int block_open_path(const struct volume_spec *spec, const struct lun_device *device, size_t path,
		    struct lun **ret)
{
	return lun_path_open(block_place(spec), device, device->paths[path].name, false, ret);
}

int block_open_any(const struct volume_spec *spec, const struct lun_device *device,
		   struct lun **ret, char *why)
{
	int r = -EIO;

	for (size_t i = 0; i < device->paths_n; i++) {
		if (!device->paths[i].up)
			continue;
		r = block_open_path(spec, device, i, ret);
		if (r == 0)
			return 0;
	}
	return block_explain(r, MSG_LUN_NO_PATH, device->wwid, why);
}

int block_open(const struct volume_spec *spec, struct lun **ret, char *why)
{
	struct lun_device device;
	int r = block_reach(spec, &device, why);

	return r < 0 ? r : block_open_any(spec, &device, ret, why);
}
