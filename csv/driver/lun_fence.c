/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Cuts off a node that may be about to register. The mark comes first, then the key is removed. A
 * node that registered before loses its key; one that registers later finds the mark.
 */
#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"

enum { OLDER_MAX = 8 }; /* registered by different paths */

static int mark_alone(struct lun *lun, uint32_t node, uint64_t victim)
{
	uint64_t at = lun_area_cuts_offset(node);
	uint32_t whose = reservation_key_node(victim);
	struct lun_cuts cuts = { 0 };
	uint8_t block[AREA_BLOCK];
	int r;

	/* The key is not one of ours. */
	if (whose < 1 || whose > AREA_NODES)
		return 0;
	r = lun_read(lun, at, block, sizeof(block));
	if (r < 0)
		return r;
	/*
	 * A damaged block is replaced. A mark with a newer key of the node says more than this one.
	 */
	if (lun_area_decode_cuts(block, &cuts) == 0 &&
	    (cuts.keys[whose - 1] == victim ||
	     reservation_key_is_older(victim, cuts.keys[whose - 1])))
		return 0;
	cuts.keys[whose - 1] = victim;
	lun_area_encode_cuts(&cuts, block);
	return lun_write(lun, at, block, sizeof(block));
}

/* Several processes of this node write the same block. */
static int lun_mark_cut_off(struct lun *lun, uint32_t node, uint64_t victim)
{
	uint64_t at = lun_area_cuts_offset(node);
	int r = lun_lock(lun, at, AREA_BLOCK, true);

	if (r < 0)
		return r;
	r = mark_alone(lun, node, victim);
	lun_lock(lun, at, AREA_BLOCK, false);
	return r;
}

/* An older registered key of the same node; 0: none. */
static int find_older(struct lun *lun, uint64_t than, uint64_t *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	*ret = 0;
	for (size_t i = 0; r == 0 && i < n && i < PR_KEYS_MAX; i++)
		if (reservation_key_is_older(keys[i], than))
			*ret = keys[i];
	return r;
}

/*
 * A node that was lost after a boot, but before it reached the LUN, has not replaced its old key,
 * which would keep the old leases valid.
 */
static int cut_older(struct lun *lun, uint64_t key, uint64_t victim)
{
	uint64_t older;
	int r = find_older(lun, victim, &older);

	for (int i = 0; r == 0 && older && i < OLDER_MAX; i++) {
		r = pr_cut(lun_scsi(lun), key, older, NULL);
		if (r == 0)
			r = find_older(lun, victim, &older);
	}
	return r == 0 && older ? -EAGAIN : r;
}

int lun_cut(struct lun *lun, uint32_t node, uint64_t key, uint64_t victim, bool *ret_no_abort)
{
	int r;

	if (node < 1 || node > AREA_NODES || !victim || key == victim)
		return -EINVAL;
	r = lun_mark_cut_off(lun, node, victim);
	if (r == 0)
		r = cut_older(lun, key, victim);
	if (r == 0)
		r = pr_cut(lun_scsi(lun), key, victim, ret_no_abort);
	/*
	 * An older call that hung on another path holds no lock on this one, and may have restored
	 * the old block: then the mark is written again.
	 */
	return r < 0 ? r : lun_mark_cut_off(lun, node, victim);
}

int lun_check_key(struct lun *lun, uint64_t key)
{
	enum { SIZE = AREA_NODES * AREA_BLOCK };
	_cleanup_(freep) uint8_t *blocks = mem_array(1, SIZE);
	uint32_t node = reservation_key_node(key);
	int r;

	if (node < 1 || node > AREA_NODES)
		return -EINVAL;
	r = lun_read(lun, lun_area_cuts_offset(1), blocks, SIZE);
	for (size_t i = 0; r == 0 && i < AREA_NODES; i++) {
		struct lun_cuts cuts;

		/* Keys older than one that was cut off are cut off, too. */
		if (lun_area_decode_cuts(blocks + i * AREA_BLOCK, &cuts) == 0 &&
		    (cuts.keys[node - 1] == key ||
		     reservation_key_is_older(key, cuts.keys[node - 1])))
			r = -EBADE;
	}
	return r;
}

static bool key_is_listed(uint64_t key, const uint64_t *keys, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (keys[i] == key)
			return true;
	return false;
}

int lun_find_returned(struct lun *lun, const uint64_t *admitted, size_t admitted_n, uint64_t *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	uint64_t found = 0;
	size_t n;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	for (size_t i = 0; r == 0 && !found && i < n && i < PR_KEYS_MAX; i++) {
		if (key_is_listed(keys[i], admitted, admitted_n))
			continue;
		r = lun_check_key(lun, keys[i]);
		if (r == -EBADE)
			found = keys[i];
		/* Keys without a node are not ours. */
		if (r == -EBADE || r == -EINVAL)
			r = 0;
	}
	if (r == 0)
		*ret = found;
	return r;
}

/* ---------------------------------------------------------------- a whole cluster */

/* A registered key of one of these clusters; 0: none. */
static int find_of(struct lun *lun, const char *const *clusters, size_t clusters_n, uint64_t *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	*ret = 0;
	for (size_t i = 0; r == 0 && i < n && i < PR_KEYS_MAX; i++)
		for (size_t j = 0; j < clusters_n; j++)
			if (reservation_key_is_ours(keys[i], clusters[j]))
				*ret = keys[i];
	return r;
}

int lun_cut_clusters(struct lun *lun, uint32_t node, uint64_t key, const char *const *clusters,
		     size_t clusters_n)
{
	uint64_t victim = 0;
	int r = clusters_n ? find_of(lun, clusters, clusters_n, &victim) : 0;

	/* Nodes that are alive may register again meanwhile, each once. */
	for (int i = 0; r == 0 && victim && i < 2 * AREA_NODES; i++) {
		r = lun_cut(lun, node, key, victim, NULL);
		if (r == 0)
			r = find_of(lun, clusters, clusters_n, &victim);
	}
	return r == 0 && victim ? -EAGAIN : r;
}

int lun_has_written(struct lun *lun, uint32_t node, const char *cluster)
{
	struct lun_heartbeat heartbeats[AREA_NODES];
	size_t n = 0;
	int r = lun_read_beats(lun, heartbeats, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (heartbeats[i].node == node)
			return reservation_key_is_ours(heartbeats[i].key, cluster);
	return r < 0 ? r : -ENOENT;
}

int lun_take_over(struct lun *lun, uint32_t node, uint64_t key, const char *const *from,
		  size_t from_n, const struct lun_header *header)
{
	uint8_t block[AREA_BLOCK];
	int r = lun_area_encode_header(header, block);

	if (r == 0)
		r = lun_cut_clusters(lun, node, key, from, from_n);
	/* Without any keys there may be no reservation, and any machine could write. */
	if (r == 0)
		r = pr_reserve(lun_scsi(lun), key);
	if (r == 0)
		r = lun_write(lun, AREA_HEADER, block, sizeof(block));
	return r < 0 ? r : lun_cut_clusters(lun, node, key, from, from_n);
}
