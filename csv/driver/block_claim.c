/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a LUN this volume's: a new one, one of a cluster that is gone, or an existing one. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/block_private.h"
#include "csv/driver/device_users.h"
#include "csv/driver/existing/signs_of_use.h"
#include "csv/driver/lun_private.h"
#include "csv/lun_layout.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"

enum { BEHIND_SIZE = 1 << 20 }; /* where all kinds have their super block or label */

static bool volume_is_on_record(const struct volume_spec *spec, uint64_t volume)
{
	for (size_t i = 0; i < spec->volumes_n; i++)
		if (spec->volumes[i] == volume)
			return true;
	return false;
}

/*
 * Whether the LUN still belongs to another volume. An offline volume has no keys on its LUN. A
 * removed one may have left its keys. Without a list of all volumes, only keys count.
 */
static bool is_missed(const struct volume_spec *spec, const struct lun_content *content,
		      const struct registrations *found)
{
	return content->owner == LUN_OTHER_VOLUME &&
	       (spec->volumes_n ? volume_is_on_record(spec, content->volume) : found->others > 0);
}

static int judge_content(const struct volume_spec *spec, const struct lun_content *content,
			 const struct registrations *found, const char *wwid, bool force, char *why)
{
	if (is_missed(spec, content, found)) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_HAS_VOLUME, wwid, content->what);
		return -EEXIST;
	}
	if (found->earlier) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_HAS_EARLIER_VOLUME, wwid,
			 *content->what ? content->what : MSG_LUN_UNKNOWN_DATA);
		return -EEXIST;
	}
	if (force)
		return 0;
	if (found->foreign)
		return block_refuse_foreign(spec, found->foreign, wwid, why);
	if (content->owner == LUN_EMPTY || content->owner == LUN_OURS)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_HAS_DATA, wwid, content->what, spec->name);
	return -EEXIST;
}

/* The content and the registrations of a LUN when its future owner first looked. */
struct claim_state {
	struct lun_content content;
	uint64_t keys[PR_KEYS_MAX];
	size_t keys_n;
	bool is_marked;		/* has this node's key, perhaps from an earlier volume */
};

static int read_state(const struct volume_spec *spec, struct lun *lun, struct claim_state *ret)
{
	int r = lun_check_key(lun, spec->key);

	ret->is_marked = r == -EBADE;
	if (r == 0 || r == -EBADE)
		r = lun_identify(lun, spec->cluster, spec->id, &ret->content);
	return r < 0 ? r : pr_read_keys(lun_scsi(lun), ret->keys, PR_KEYS_MAX, &ret->keys_n, NULL);
}

/* Whether no other node has changed the LUN since. */
static bool is_as_before(const struct volume_spec *spec, const struct claim_state *before,
			 const struct claim_state *now)
{
	if (now->is_marked != before->is_marked || now->content.owner != before->content.owner ||
	    strcmp(now->content.what, before->content.what) != 0)
		return false;
	for (size_t i = 0; i < now->keys_n && i < PR_KEYS_MAX; i++) {
		bool known = now->keys[i] == spec->key;

		for (size_t k = 0; k < before->keys_n && k < PR_KEYS_MAX && !known; k++)
			known = before->keys[k] == now->keys[i];
		if (!known)
			return false;
	}
	return true;
}

/*
 * A node that hung here may have been taken for dead, and another one may have made the volume.
 * This node's key is registered by now, so it can be cut off: the state is final.
 */
static int check_again(const struct volume_spec *spec, const struct lun_device *device,
		       struct lun *lun, const struct claim_state *before, char *why)
{
	_cleanup_(freep) struct claim_state *now = mem_new(struct claim_state);
	char later[VOLUME_WHY_SIZE];
	struct registered none;
	int r = read_state(spec, lun, now);

	if (r == 0 && is_as_before(spec, before, now))
		return 0;
	if (r < 0)
		block_explain(r, MSG_LUN_READING, device->wwid, why);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_TAKEN_MEANWHILE, device->wwid,
			 *now->content.what ? now->content.what : MSG_LUN_UNKNOWN_DATA);
	block_register_all(spec, device, 0, &none, later);
	return r < 0 ? r : -EAGAIN;
}

/* others: also removes all keys of others. */
static int register_new(const struct volume_spec *spec, const struct lun_device *device,
			struct lun *lun, const struct claim_state *before, bool others, char *why)
{
	struct registered is;
	/* Another node that has made the volume meanwhile has marked this one's key. */
	int r = lun_check_key(lun, spec->key);

	if (r < 0 && (r != -EBADE || !before->is_marked))
		return block_explain(r, MSG_LUN_REGISTERING, device->wwid, why);
	r = block_register_all(spec, device, spec->key, &is, why);
	if (r < 0 || !others)
		return r;
	/* Only the keys that were seen may be removed. */
	r = check_again(spec, device, lun, before, why);
	if (r < 0)
		return r;
	r = pr_clear(lun_scsi(lun), spec->key);
	if (r < 0)
		return block_explain(r, MSG_LUN_ENDING_RESERVATION, device->wwid, why);
	return block_register_all(spec, device, spec->key, &is, why);
}

static int claim_format(const struct volume_spec *spec, const struct lun_device *device,
			struct lun *lun, const struct claim_state *before, bool others, char *why)
{
	_cleanup_(freep) uint8_t *nothing = mem_array(1, BEHIND_SIZE);
	struct lun_header header = { .volume = spec->id };
	int r = register_new(spec, device, lun, before, others, why);

	if (r < 0)
		return r;
	/* A node that was cut off, but still runs, could write to the new volume. */
	r = pr_reserve(lun_scsi(lun), spec->key);
	if (r < 0)
		return block_explain(r, MSG_LUN_RESERVING, device->wwid, why);
	r = check_again(spec, device, lun, before, why);
	if (r < 0)
		return r;
	/* Old data could be taken for the new volume's. */
	r = lun_write(lun, AREA_SIZE, nothing, BEHIND_SIZE);
	if (r < 0)
		return block_explain(r, MSG_LUN_WRITING, device->wwid, why);
	snprintf(header.cluster, sizeof(header.cluster), "%s", spec->cluster);
	snprintf(header.name, sizeof(header.name), "%s", spec->name);
	r = lun_format(lun, &header);
	/* The heartbeat shows that this node's use of the LUN belongs to this volume. */
	if (r == 0)
		r = block_beat_all(spec, device, NULL);
	return r < 0 ? block_explain(r, MSG_LUN_WRITING, device->wwid, why) : 0;
}

/* Whether the key is registered by any path. If so, this node has not been cut off. */
static int has_key(const struct volume_spec *spec, struct lun *lun)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n = 0;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	for (size_t i = 0; r == 0 && i < n && i < PR_KEYS_MAX; i++)
		if (keys[i] == spec->key || (reservation_key_node(keys[i]) == spec->node &&
					     block_is_key_of_before(spec, keys[i])))
			return 1;
	return r;
}

/* Guests would write without a key by a path that comes back, and GFS2 would withdraw. */
static int check_paths(const struct lun_device *device, size_t n, char *why)
{
	if (!*device->use || n >= device->paths_n)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_PATHS_DOWN, device->wwid, device->use, n,
		 device->paths_n);
	return -EAGAIN;
}

/* The paths that are up, and those that are only busy. */
static size_t count_running(const struct lun_device *device)
{
	size_t n = device->paths_up;

	for (size_t i = 0; i < device->paths_n; i++)
		n += device->paths[i].is_silent;
	return n;
}

/*
 * Takes over the volume of the cluster before, with its content; guests that use it here run on.
 * All other nodes of that cluster are cut off, dead or alive.
 */
static int take_over(const struct volume_spec *spec, const struct lun_device *device,
		     struct lun *lun, const char *what, char *why)
{
	struct lun_header header = { .volume = spec->id };
	struct registered is;
	int r = block_is_ours(spec, lun);

	if (r == 0)
		r = block_is_of_before(spec, lun);
	if (r == 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_THAT_VOLUME, device->wwid, spec->name,
			 *what ? what : MSG_LUN_NOTHING);
		return -EEXIST;
	}
	if (r > 0 && *device->use)
		r = has_key(spec, lun);
	if (r == 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_CUT_OFF_SINCE, device->wwid, device->use);
		return -EBUSY;
	}
	if (r > 0)
		r = check_paths(device, count_running(device), why);
	if (r == 0)
		r = block_register(spec, device, lun, &is, why);
	if (r == 0)
		r = check_paths(device, is.n, why);
	if (r < 0)
		return r;
	snprintf(header.cluster, sizeof(header.cluster), "%s", spec->cluster);
	snprintf(header.name, sizeof(header.name), "%s", spec->name);
	r = lun_take_over(lun, spec->node, spec->key, spec->before, spec->before_n, &header);
	if (r == 0)
		r = block_beat_all(spec, device, NULL);
	return r < 0 ? block_explain(r, MSG_LUN_TAKING_OVER, device->wwid, why) : 0;
}

int block_claim(const struct volume_spec *spec, bool force, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	_cleanup_(freep) struct claim_state *before = mem_new(struct claim_state);
	const struct lun_content *content = &before->content;
	struct registrations found = { 0 };
	struct lun_device device;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r < 0)
		return r;
	r = read_state(spec, lun, before);
	if (r == 0)
		r = block_read_registrations(spec, lun_scsi(lun), &found);
	if (r < 0)
		return block_explain(r, MSG_LUN_READING, device.wwid, why);
	if (spec->take_over)
		return found.foreign ? block_refuse_foreign(spec, found.foreign, device.wwid, why)
				     : take_over(spec, &device, lun, content->what, why);
	r = judge_content(spec, content, &found, device.wwid, force, why);
	if (r < 0)
		return r;
	if (content->owner == LUN_OURS) {
		struct registered is;

		return block_register(spec, &device, lun, &is, why);
	}
	if (*device.use) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_IN_USE, device.wwid, device.use);
		return -EBUSY;
	}
	r = device_users_check(block_place(spec)->root, &device, why);
	if (r < 0)
		return r;
	return claim_format(spec, &device, lun, before, found.foreign || found.others, why);
}

/* ---------------------------------------------------------------- an existing volume */

static int check_kind(const struct block_content *kind, struct lun *lun,
		      const struct lun_content *content, const char *wwid, char *why)
{
	int r;

	if (content->owner == LUN_EMPTY || content->owner == LUN_IN_USE) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NO_VOLUME_TO_OPEN, wwid,
			 *content->what ? content->what : MSG_LUN_NOTHING);
		return -EEXIST;
	}
	r = kind->is_there(lun);
	if (r != 0)
		return r < 0 ? block_explain(r, MSG_LUN_READING, wwid, why) : 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_OTHER_DRIVER, wwid, content->what, kind->driver);
	return -EEXIST;
}

/* An interrupted call may have left this volume's partition, which is no use. */
static int check_unused_here(const struct volume_spec *spec, const struct lun_device *device,
			     char *why)
{
	_cleanup_(freep) char *partition = mem_printf("clusterd-%s", spec->name);

	if (!*device->use || strcmp(device->holder, partition) == 0)
		return device_users_check(block_place(spec)->root, device, why);
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_IN_USE, device->wwid, device->use);
	return -EBUSY;
}

/*
 * A removed volume of this cluster may have left its keys. A copy has no keys, so those of a volume
 * that is still on record show the original, under another WWID.
 */
static int check_unused_elsewhere(const struct volume_spec *spec, struct lun *lun,
				  const struct lun_content *content,
				  const struct registrations *found, const char *wwid, char *why)
{
	uint64_t key = found->foreign;
	uint32_t node = 0;
	int r;

	if (key && reservation_key_is_test(key, spec->cluster))
		return block_refuse_foreign(spec, key, wwid, why);
	r = signs_watch_lun(lun, spec->quiet_ms, &node);
	if (r == 0 && !key && content->owner == LUN_OTHER_VOLUME &&
	    (!spec->volumes_n || volume_is_on_record(spec, content->volume)))
		r = signs_find_writer(lun, spec->keys, spec->keys_n, &key);
	if (r < 0)
		return block_explain(r, MSG_LUN_READING, wwid, why);
	if (node)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_STILL_BEATS, wwid, content->what, node);
	else if (key)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_KEYS_OF_OTHERS, wwid, key);
	return node || key ? -EEXIST : 0;
}

/* Old marks could name a key of this volume, and old leases one of its nodes. */
static int renew_area(const struct volume_spec *spec, struct lun *lun)
{
	enum { FROM = AREA_HEADER + AREA_BLOCK };
	_cleanup_(freep) uint8_t *nothing = mem_array(1, AREA_SIZE - FROM);
	struct lun_header header = { .volume = spec->id };
	uint8_t block[AREA_BLOCK];
	int r;

	snprintf(header.cluster, sizeof(header.cluster), "%s", spec->cluster);
	snprintf(header.name, sizeof(header.name), "%s", spec->name);
	r = lun_area_encode_header(&header, block);
	if (r == 0)
		r = lun_write(lun, FROM, nothing, AREA_SIZE - FROM);
	return r < 0 ? r : lun_write(lun, AREA_HEADER, block, sizeof(block));
}

static int claim_existing(const struct volume_spec *spec, const struct block_content *kind,
			  const struct lun_device *device, struct lun *lun,
			  const struct claim_state *before, bool others, char *why)
{
	int r = register_new(spec, device, lun, before, others, why);

	if (r < 0)
		return r;
	r = pr_reserve(lun_scsi(lun), spec->key);
	if (r < 0)
		return block_explain(r, MSG_LUN_RESERVING, device->wwid, why);
	r = check_again(spec, device, lun, before, why);
	if (r == 0)
		r = kind->rename(spec, lun, why);
	if (r < 0)
		return r;
	r = renew_area(spec, lun);
	if (r == 0)
		r = block_beat_all(spec, device, NULL);
	return r < 0 ? block_explain(r, MSG_LUN_WRITING, device->wwid, why) : 0;
}

int block_claim_existing(const struct volume_spec *spec, const struct block_content *kind,
			 char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	_cleanup_(freep) struct claim_state *before = mem_new(struct claim_state);
	struct registrations found = { 0 };
	struct lun_device device;
	struct registered is;
	int r = block_need_key(spec, why);

	if (r == 0)
		r = block_reach(spec, &device, why);
	if (r == 0)
		r = block_open_any(spec, &device, &lun, why);
	if (r < 0)
		return r;
	r = read_state(spec, lun, before);
	if (r == 0)
		r = block_read_registrations(spec, lun_scsi(lun), &found);
	if (r < 0)
		return block_explain(r, MSG_LUN_READING, device.wwid, why);
	r = check_kind(kind, lun, &before->content, device.wwid, why);
	if (r == 0 && before->content.owner == LUN_OURS)
		return block_register(spec, &device, lun, &is, why);
	if (r == 0)
		r = check_unused_here(spec, &device, why);
	if (r == 0)
		r = check_unused_elsewhere(spec, lun, &before->content, &found, device.wwid, why);
	return r < 0 ? r : claim_existing(spec, kind, &device, lun, before, found.others, why);
}
