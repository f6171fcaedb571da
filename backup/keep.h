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
};

/*
 * The candidates are in the order in which they were made, the oldest first. The present time plays
 * no part, and a jump of the clock only begins another hour, day, week, month or year. The newest
 * one stays. Damaged ones age like all others, but never push out a good one.
 */
void backup_keep_choose(const struct retention *retention, struct backup_candidate *candidates,
			size_t n);

#endif
