/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/block_witness.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/block_private.h"
#include "csv/driver/lun_private.h"
#include "csv/driver/multipath.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/witness.h"
#include "process/clock.h"

/*
 * A registration may restore a key that the rival has just removed. The rival gets this long to
 * write its claim, so that the loser does not take the LUN from it.
 */
enum { RIVAL_CLAIMS_MS = 3000 };

/* The highest readable copy counts; UINT64_MAX: every copy is damaged. */
static int read_claim(struct lun *lun, const char *cluster, uint32_t node, uint64_t *ret)
{
	enum { SIZE = AREA_CLAIM_COPIES * AREA_BLOCK };
	_cleanup_(freep) uint8_t *blocks = mem_array(1, SIZE);
	int r = lun_read(lun, lun_area_claim_offset(node), blocks, SIZE);
	uint64_t highest = 0;
	size_t damaged = 0;

	if (r < 0)
		return r;
	for (size_t i = 0; i < AREA_CLAIM_COPIES; i++) {
		struct lun_witness_claim claim;

		r = lun_area_decode_claim(blocks + i * AREA_BLOCK, &claim);
		damaged += r < 0 && r != -ENOENT;
		if (r == 0 && strcmp(claim.cluster, cluster) == 0 && claim.epoch > highest)
			highest = claim.epoch;
	}
	*ret = damaged == AREA_CLAIM_COPIES ? UINT64_MAX : highest;
	return 0;
}

/*
 * Each copy is a write of its own. An earlier race that was given up has at most one write in
 * flight, which can therefore put an older claim into only one copy.
 */
static int write_claim(const struct volume_spec *spec, struct lun *lun, uint64_t epoch)
{
	struct lun_witness_claim claim = { .epoch = epoch };
	uint8_t block[AREA_BLOCK];
	int r = text_copy(claim.cluster, sizeof(claim.cluster), spec->cluster);

	if (r == 0)
		r = lun_area_encode_claim(&claim, block);
	for (uint64_t i = 0; r == 0 && i < AREA_CLAIM_COPIES; i++)
		r = lun_write(lun, lun_area_claim_offset(spec->node) + i * AREA_BLOCK, block,
			      sizeof(block));
	return r;
}

/* The newest registered key of a node; 0: it has none. */
static int find_newest_key(struct lun *lun, const char *cluster, uint32_t node, uint64_t *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	uint64_t newest = 0;
	size_t n = 0;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n && i < PR_KEYS_MAX; i++)
		if (reservation_key_is_ours(keys[i], cluster) &&
		    reservation_key_node(keys[i]) == node &&
		    (!newest || reservation_key_is_older(newest, keys[i])))
			newest = keys[i];
	*ret = newest;
	return 0;
}

/* lun_cut() would not do: it first marks the key, so the loser could mark the winner. */
static int remove_rival(const struct volume_spec *spec, struct lun *lun, uint32_t rival)
{
	int r = pr_reserve(lun_scsi(lun), spec->key);

	for (int i = 0; r == 0 && i <= DEVICE_PATHS_MAX; i++) {
		uint64_t victim = 0;

		r = find_newest_key(lun, spec->cluster, rival, &victim);
		if (r < 0 || !victim)
			return r;
		r = pr_cut(lun_scsi(lun), spec->key, victim, NULL);
	}
	return r < 0 ? r : -EAGAIN;
}

static int take_from_rival(const struct volume_spec *spec, const struct lun_device *device,
			   struct lun *lun, uint32_t rival)
{
	bool follows_failure = block_cut_begin(spec, device, rival);

	return block_cut_end(spec, device, rival, lun, follows_failure,
			     remove_rival(spec, lun, rival));
}

/* After a crash, the records may name an older key than the LUN does: spec gets the newer one. */
static int look_at_keys(struct volume_spec *spec, struct lun *lun, struct witness_sight *sight)
{
	struct pr_holder holder = { 0 };
	uint64_t key = 0;
	int r = find_newest_key(lun, spec->cluster, spec->node, &key);

	if (r == 0)
		r = pr_read_holder(lun_scsi(lun), &holder);
	if (r < 0)
		return r;
	if (reservation_key_is_older(spec->key, key))
		spec->key = key;
	sight->is_listed = key != 0;
	sight->may_write &= key == spec->key && holder.type != 0;
	sight->is_reserved = holder.type != 0;
	r = lun_check_key(lun, spec->key);
	sight->is_marked = r == -EBADE;
	return sight->is_marked ? 0 : r;
}

static int look_at_witness(struct volume_spec *spec, const struct lun_device *device,
			   struct lun *lun, const struct witness_race *race,
			   struct witness_sight *sight)
{
	int r = 0;

	if (race->step == WITNESS_BEGIN && race->mode != WITNESS_MODE_LOOK) {
		r = block_beat_all(spec, device, NULL);
		sight->may_write = r == 0;
	}
	if (r == 0 || r == -EBADE)
		r = look_at_keys(spec, lun, sight);
	return r < 0 ? r : read_claim(lun, spec->cluster, race->rival, &sight->rival_claim);
}

static int run_race_steps(struct volume_spec spec, const struct lun_device *device, struct lun *lun,
			  struct witness_race *race)
{
	struct registered registered = { 0 };
	char why[VOLUME_WHY_SIZE];
	int r = 0;

	while (r == 0 && race->step != WITNESS_END) {
		struct witness_sight sight = { 0 };

		r = look_at_witness(&spec, device, lun, race, &sight);
		if (r < 0)
			return r;
		witness_race_next(race, &sight);
		if (race->step == WITNESS_REGISTER)
			r = block_register(&spec, device, lun, &registered, why);
		else if (race->step == WITNESS_TAKE)
			r = take_from_rival(&spec, device, lun, race->rival);
		else if (race->step == WITNESS_CLAIM)
			r = write_claim(&spec, lun, race->claim);
		if (race->step == WITNESS_REGISTER && sight.is_reserved)
			clock_sleep(RIVAL_CLAIMS_MS);
	}
	if (r == 0 && registered.n && race->result != WITNESS_WON) {
		multipath_forget_key(device);
		block_forget_told(&spec);
		block_register_all(&spec, device, 0, &registered, why);
	}
	return r;
}

int block_witness_race(const struct volume_spec *spec, struct witness_race *race, char *why)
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
	r = block_is_ours(spec, lun);
	if (r == 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_WITNESS_OTHER_CONTENT, device.wwid);
		return -EEXIST;
	}
	if (r > 0)
		r = run_race_steps(*spec, &device, lun, race);
	return r < 0 ? block_explain(r, MSG_WITNESS_RACING, device.wwid, why) : 0;
}
