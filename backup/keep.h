/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the points that a retention keeps. It touches nothing but its arguments. */
#ifndef BACKUP_KEEP_H
#define BACKUP_KEEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/retention.h"

struct backup_candidate {
	uint64_t local_s; /* its moment since 1970, with the offset of the time zone */
	bool is_good;	  /* no damage is known */
	bool is_kept;	  /* the result */
	uint64_t bytes;	  /* of its own files; only for backup_keep_defer() */
	bool for_replica;
	bool is_scheduled; /* a schedule has made it, or may have */
	bool is_foreign;  /* a peer has sent it, or another cluster has made it */
	bool is_partial;  /* it lacks a disk that the guest wrote */
	bool is_pinned;	  /* it stays, and takes no place */
};

/*
 * The candidates are in the order in which they were made, the oldest first. The present time plays
 * no part, and a jump of the clock only begins another hour, day, week, month or year. The newest
 * one stays. Damaged ones age like all others, but never push out a good one. Likewise, those
 * for a replica never push out a backup, those made by hand never a scheduled one, and partial ones
 * never a complete one. Foreign ones all stay, and take no place: their cluster counts on them,
 * and after its loss they are the only copies.
 */
void backup_keep_choose(const struct retention *retention, struct backup_candidate *candidates,
			size_t n);

/*
 * Keeps more, for a vault: the first good one of each period. A later point, which an intruder may
 * have sent, so never takes the place of an earlier one in its period.
 */
void backup_keep_firsts(const struct retention *retention, struct backup_candidate *candidates,
			size_t n);

/*
 * Keeps more, for points that come every few minutes. A removal rewrites the data of the point, so
 * a large one waits until half as much has gathered on top of it, and small ones wait until they
 * are a batch. None waits once one is a day older than the next that is kept.
 */
enum { BACKUP_BATCH = 16 };
void backup_keep_defer(struct backup_candidate *candidates, size_t n);

#endif
