/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The owner of a LUN, and the nodes that may write to it. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/block_private.h"
#include "csv/driver/lun_private.h"
#include "csv/lun_layout.h"
#include "csv/reservation_key.h"
#include "csv/storage/mounts.h"
#include "csv/storage/persistent_reservation.h"
#include "file/file.h"
#include "messages/volume.h"
#include "process/clock.h"

/* ---------------------------------------------------------------- whose it is */

int block_is_ours(const struct volume_spec *spec, struct lun *lun)
{
	uint8_t *block = mem_array(1, AREA_BLOCK);
	struct lun_header header;
	int r = lun_read(lun, AREA_HEADER, block, AREA_BLOCK);

	if (r == 0)
		r = lun_area_decode_header(block, &header) == 0 && header.volume == spec->id &&
		    strcmp(header.cluster, spec->cluster) == 0;
	free(block);
	return r;
}

int block_is_of_before(const struct volume_spec *spec, struct lun *lun)
{
	_cleanup_(freep) uint8_t *block = mem_array(1, AREA_BLOCK);
	struct lun_header header;
	int r = spec->before_n ? lun_read(lun, AREA_HEADER, block, AREA_BLOCK) : 0;

	if (r < 0 || !spec->before_n || lun_area_decode_header(block, &header) < 0)
		return r;
	for (size_t i = 0; i < spec->before_n; i++)
		if (strcmp(spec->before[i], header.cluster) == 0)
			return header.volume == spec->id;
	return 0;
}

static void explain_before(const struct volume_spec *spec, const char *wwid, char *why)
{
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_OF_PREVIOUS, wwid, spec->name);
}

/* Says why the LUN does not have this volume, and what to do. */
static int explain_missing(const struct volume_spec *spec, struct lun *lun, const char *wwid,
			   char *why)
{
	_cleanup_(freep) uint8_t *block = mem_array(1, AREA_BLOCK);
	struct lun_header header;
	int r = lun_read(lun, AREA_HEADER, block, AREA_BLOCK);

	if (r < 0)
		return block_explain(r, MSG_LUN_READING, wwid, why);
	if (spec->existing)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_IS_BEING_OPENED, wwid);
	else if (lun_area_decode_header(block, &header) == 0 &&
		 (header.volume != spec->id || strcmp(header.cluster, spec->cluster) != 0))
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_HAS_OLD_VOLUME, wwid, header.name);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_FORMATTED, spec->name, wwid);
	return -EAGAIN;
}

/*
 * A partition of ours (lun_partition.h) may be left over, and is no use while nothing is mounted.
 */
static bool is_used_by_others(const struct lun_device *device)
{
	static const char partition[] = "clusterd-";

	return *device->use && strncmp(device->holder, partition, strlen(partition)) != 0;
}

int block_is_left_over(const struct volume_spec *spec, const struct lun_device *device,
		       struct lun *lun)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	int r = lun_has_written(lun, spec->node, spec->cluster);

	/* This node may use it for the cluster before, or for an earlier volume on this LUN. */
	if (r == 0 || r == -ENOENT)
		return is_used_by_others(device) || mounts_find(spec->path, &entry) != -ENOENT;
	return r < 0 ? r : 0;
}

/* ---------------------------------------------------------------- rights */

static uint64_t boot_of_node(void)
{
	FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
	uint64_t boot = 0;

	if (!file)
		return 0;
	if (fscanf(file, "%8" SCNx64, &boot) != 1)
		boot = 0;
	fclose(file);
	return boot;
}

static int write_heartbeat(const struct volume_spec *spec, struct lun *lun, uint32_t *ret_write_us)
{
	return lun_beat(lun,
			&(struct lun_heartbeat){
				.node = spec->node,
				.key = spec->key,
				.counter = clock_ms(),
				.boot = boot_of_node(),
				.time_ms = clock_wall_ms(),
			},
			ret_write_us);
}

bool block_is_key_of_before(const struct volume_spec *spec, uint64_t key)
{
	for (size_t i = 0; i < spec->before_n; i++)
		if (reservation_key_is_ours(key, spec->before[i]))
			return true;
	return false;
}

int block_read_registrations(const struct volume_spec *spec, struct scsi *scsi,
			      struct registrations *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	struct registrations found = { 0 };
	size_t n = 0;
	int r = pr_read_keys(scsi, keys, PR_KEYS_MAX, &n, NULL);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n && i < PR_KEYS_MAX; i++) {
		found.mine += keys[i] == spec->key;
		for (size_t k = 0; k < spec->earlier_n; k++)
			found.earlier += reservation_key_is_ours(keys[i], spec->earlier[k]);
		if (block_is_key_of_before(spec, keys[i]))
			found.before++;
		else if (!reservation_key_is_ours(keys[i], spec->cluster))
			found.foreign = keys[i];
		else if (reservation_key_node(keys[i]) != spec->node)
			found.others++;
		else
			found.former += keys[i] != spec->key;
	}
	*ret = found;
	return 0;
}

int block_refuse_foreign(const struct volume_spec *spec, uint64_t key, const char *wwid, char *why)
{
	if (reservation_key_is_test(key, spec->cluster))
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_TEST_KEYS, wwid, wwid);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_FOREIGN_KEY, wwid, key);
	return -EEXIST;
}

int block_check_paths(const struct lun_place *place, const struct lun_device *device, uint64_t key,
		      size_t listed)
{
	int r = 0;

	for (size_t i = 0; r == 0 && listed < device->paths_up && i < device->paths_n; i++) {
		_cleanup_(lun_closep) struct lun *lun = NULL;

		if (!device->paths[i].up)
			continue;
		r = lun_path_open(place, device, device->paths[i].name, false, &lun);
		if (r == 0)
			r = pr_has_key(lun_scsi(lun), key);
	}
	return r;
}

int block_beat_all(const struct volume_spec *spec, const struct lun_device *device,
		   uint32_t *ret_write_us)
{
	int worst = 0;

	lun_path_stop_watch(block_place(spec), device);
	for (size_t i = 0; i < device->paths_n; i++) {
		_cleanup_(lun_closep) struct lun *lun = NULL;
		int r;

		if (!device->paths[i].up)
			continue;
		r = block_open_path(spec, device, i, &lun);
		if (r == 0)
			r = write_heartbeat(spec, lun, ret_write_us);
		if (r < 0 && worst != -EBADE)
			worst = r;
	}
	return worst;
}

int block_register_all(const struct volume_spec *spec, const struct lun_device *device,
		       uint64_t key, struct registered *ret, char *why)
{
	struct registered is = { .lasts = true };
	int r;

	/* Registering needs all paths; anything else works with those that are known. */
	if (key && device->more) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_TOO_MANY_PATHS, device->wwid,
			 DEVICE_PATHS_MAX);
		return -E2BIG;
	}
	r = block_register_silent(spec, device, key, &is, why);
	/* A path that does not answer must not keep this node's key registered. */
	if (!key)
		r = 0;

	for (size_t i = 0; r == 0 && i < device->paths_n; i++) {
		_cleanup_(lun_closep) struct lun *lun = NULL;
		bool lasts = false;

		if (!device->paths[i].up)
			continue;
		r = block_open_path(spec, device, i, &lun);
		if (r == 0)
			r = pr_register_to_last(lun_scsi(lun), key, &lasts);
		/* A path without a key would fail writes of guests. */
		if (r < 0)
			return block_explain(r, MSG_LUN_REGISTERING, device->paths[i].name, why);
		is.n++;
		is.lasts &= lasts;
	}
	if (r == 0)
		*ret = is;
	return r;
}

/* -EBADE: another cluster has taken over the LUN. */
static int check_header(const struct volume_spec *spec, struct lun *lun)
{
	int r = block_is_ours(spec, lun);

	if (r == 0 && spec->take_over)
		r = block_is_of_before(spec, lun);
	return r < 0 ? r : r > 0 ? 0 : -EBADE;
}

int block_register(const struct volume_spec *spec, const struct lun_device *device, struct lun *lun,
		   struct registered *ret, char *why)
{
	char later[VOLUME_WHY_SIZE];
	int r = lun_check_key(lun, spec->key);
	struct registered none;

	/* Checked before, too: a node that was slow must not register a key that was cut off. */
	if (r == 0)
		r = block_register_all(spec, device, spec->key, ret, why);
	if (r < 0)
		return r == -EBADE ? block_explain(r, MSG_LUN_REGISTERING, device->wwid, why) : r;
	r = lun_check_key(lun, spec->key);
	if (r == 0)
		r = check_header(spec, lun);
	if (r == -EBADE)
		block_register_all(spec, device, 0, &none, later);
	if (r < 0)
		return block_explain(r, MSG_LUN_REGISTERING, device->wwid, why);
	block_tell_paths(spec, device, ret->lasts, why);
	return 0;
}

int block_need_key(const struct volume_spec *spec, char *why)
{
	if (spec->key)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NO_KEY, spec->name);
	return -EAGAIN;
}

int block_admit(const struct volume_spec *spec, block_is_whole is_whole, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct registrations found = { 0 };
	char later[VOLUME_WHY_SIZE];
	struct registered is = { 0 };
	struct lun_device device;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r < 0)
		return r;
	r = block_is_ours(spec, lun);
	if (r == 0 && block_is_of_before(spec, lun) > 0) {
		explain_before(spec, device.wwid, why);
		return -EAGAIN;
	}
	if (r > 0 && *device.use) {
		r = block_is_left_over(spec, &device, lun);
		if (r > 0) {
			snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_USED_BEFORE, device.wwid, device.use,
				 spec->name);
			return -EBADE;
		}
		r = r < 0 ? r : 1;
	}
	if (r > 0)
		r = is_whole(spec, lun);
	if (r == 0)
		return explain_missing(spec, lun, device.wwid, why);
	if (r > 0)
		r = block_read_registrations(spec, lun_scsi(lun), &found);
	if (r < 0)
		return block_explain(r, MSG_LUN_READING, device.wwid, why);
	if (found.foreign)
		return block_refuse_foreign(spec, found.foreign, device.wwid, why);
	r = block_register(spec, &device, lun, &is, why);
	if (r < 0)
		return r;
	/* multipathd registers new paths from now on. Paths that came up before have no key yet. */
	r = block_reach(spec, &device, later);
	if (r < 0)
		return block_explain(r, MSG_LUN_READING, device.wwid, why);
	/*
	 * No node mounts the volume while nodes of the earlier cluster may write (look_rights()).
	 */
	r = lun_cut_clusters(lun, spec->node, spec->key, spec->before, spec->before_n);
	if (r == 0)
		r = block_read_registrations(spec, lun_scsi(lun), &found);
	if (r == 0 && !found.mine)
		r = -EIO;
	if (r < 0)
		return block_explain(r, MSG_LUN_REGISTERING, device.wwid, why);
	r = block_check_paths(block_place(spec), &device, spec->key, found.mine);
	if (r == -EBADE) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NEW_PATH, device.wwid);
		return -EAGAIN;
	}
	if (r == 0)
		r = block_beat_all(spec, &device, NULL);
	return r < 0 ? block_explain(r, MSG_LUN_TEST_WRITE, device.wwid, why) : 0;
}

/* Each look reports such keys (look_rights()). */
static int cut_returned(const struct volume_spec *spec, struct lun *lun)
{
	uint64_t key = 0;
	int r = lun_find_returned(lun, spec->keys, spec->keys_n, &key);

	for (int i = 0; r == 0 && key && i < AREA_NODES; i++) {
		r = lun_cut(lun, spec->node, spec->key, key, NULL);
		if (r == 0)
			r = lun_find_returned(lun, spec->keys, spec->keys_n, &key);
	}
	return r;
}

int block_own(const struct volume_spec *spec, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct lun_device device;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r < 0)
		return r;
	r = pr_reserve(lun_scsi(lun), spec->key);
	if (r == -EEXIST) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_OTHER_RESERVATION, device.wwid);
		return r;
	}
	/* The node that took the volume over may have died before it had cut off all. */
	if (r == 0)
		r = lun_cut_clusters(lun, spec->node, spec->key, spec->before, spec->before_n);
	if (r == 0)
		r = cut_returned(spec, lun);
	return r < 0 ? block_explain(r, MSG_LUN_RESERVING, device.wwid, why) : 0;
}

/* NULL: there is no place for it. */
static char *cut_file(const struct volume_spec *spec, const struct lun_device *device,
		      uint32_t node)
{
	const char *run_dir = block_place(spec)->run_dir;

	return run_dir && !strchr(device->wwid, '/')
		       ? mem_printf("%s/cutting-%s-%" PRIu32, run_dir, device->wwid, node)
		       : NULL;
}

bool block_cut_begin(const struct volume_spec *spec, const struct lun_device *device, uint32_t node)
{
	_cleanup_(freep) char *file = cut_file(spec, device, node);
	_cleanup_(closep) int fd =
		file ? open(file, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;

	return file && fd < 0 && errno == EEXIST;
}

int block_cut_end(const struct volume_spec *spec, const struct lun_device *device, uint32_t node,
		  struct lun *lun, bool follows_failure, int result)
{
	_cleanup_(freep) char *file = cut_file(spec, device, node);
	bool is_refused = result == -EBADE || result == -EINVAL;

	if (result == 0 && follows_failure && scsi_reset(lun_scsi(lun)) < 0)
		return -EINPROGRESS;
	if (file && (result == 0 || (is_refused && !follows_failure)))
		unlink(file);
	return result;
}

int block_cut(const struct volume_spec *spec, uint64_t victim, char *why)
{
	uint32_t node = reservation_key_node(victim);
	struct lun_device device;
	bool follows_failure;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r < 0)
		return r;
	follows_failure = block_cut_begin(spec, &device, node);
	r = -EIO;
	for (size_t i = 0; i < device.paths_n; i++) {
		_cleanup_(lun_closep) struct lun *lun = NULL;

		if (!device.paths[i].up)
			continue;
		r = block_open_path(spec, &device, i, &lun);
		if (r == 0)
			r = lun_cut(lun, spec->node, spec->key, victim, NULL);
		r = block_cut_end(spec, &device, node, lun, follows_failure, r);
		follows_failure |= r == -EINPROGRESS;
		/* Another path only helps if this one does not answer. */
		if (r == 0 || r == -EBADE || r == -EINVAL)
			break;
	}
	return r < 0 ? block_explain(r, MSG_LUN_CUTTING, device.wwid, why) : 0;
}

int block_prove(const struct volume_spec *spec, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct lun_device device;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r < 0)
		return r;
	r = lun_check_key(lun, spec->key);
	if (r == 0)
		r = block_beat_all(spec, &device, NULL);
	return r < 0 ? block_explain(r, MSG_LUN_TEST_WRITE, device.wwid, why) : 0;
}
