/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/keep.h"

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S, DAYS_IN_400_YEARS = 146097 };

/* Months since January 1970. */
static uint64_t month_of(uint64_t day)
{
	static const unsigned lengths[] = { 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };
	uint64_t month = day / DAYS_IN_400_YEARS * 400 * 12;

	for (day %= DAYS_IN_400_YEARS;; month++) {
		uint64_t year = 1970 + month / 12;
		bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
		unsigned length = lengths[month % 12] + (month % 12 == 1 && is_leap);

		if (day < length)
			return month;
		day -= length;
	}
}

static uint64_t period_of(enum retention_unit unit, uint64_t local_s, size_t index)
{
	switch (unit) {
	case RETENTION_HOURS:
		return local_s / HOUR_S;
	case RETENTION_DAYS:
		return local_s / DAY_S;
	case RETENTION_WEEKS: /* Weeks begin on Monday, and 1970 began on a Thursday. */
		return (local_s / DAY_S + 3) / 7;
	case RETENTION_MONTHS:
		return month_of(local_s / DAY_S);
	case RETENTION_YEARS:
		return month_of(local_s / DAY_S) / 12;
	default:
		return index;
	}
}

enum { ONLY_GOOD = 1, ONLY_BACKUPS = 2, ONLY_SCHEDULED = 4, ONLY_COMPLETE = 8, ALL_FILTERS = 15 };

static bool takes_a_place(const struct backup_candidate *candidate, unsigned int only)
{
	return !candidate->is_foreign && !candidate->is_pinned &&
	       !(only & ONLY_GOOD && !candidate->is_good) &&
	       !(only & ONLY_BACKUPS && candidate->for_replica) &&
	       !(only & ONLY_COMPLETE && candidate->is_partial) &&
	       !(only & ONLY_SCHEDULED && !candidate->is_scheduled);
}

static void keep_periods(enum retention_unit unit, uint32_t count, unsigned int only,
			 struct backup_candidate *candidates, size_t n)
{
	uint64_t last = UINT64_MAX;

	while (count && n-- > 0) {
		uint64_t period = period_of(unit, candidates[n].local_s, n);

		if (period == last || !takes_a_place(&candidates[n], only))
			continue;
		candidates[n].is_kept = true;
		last = period;
		count--;
	}
}

void backup_keep_choose(const struct retention *retention, struct backup_candidate *candidates,
			size_t n)
{
	for (size_t i = 0; i < n; i++)
		candidates[i].is_kept =
			i == n - 1 || candidates[i].is_foreign || candidates[i].is_pinned;
	for (enum retention_unit unit = 0; unit < RETENTION_UNITS; unit++)
		for (unsigned int only = 0; only <= ALL_FILTERS; only++)
			keep_periods(unit, retention->counts[unit], only, candidates, n);
}

static void keep_first_of_periods(enum retention_unit unit, uint32_t count,
				  struct backup_candidate *candidates, size_t n)
{
	struct backup_candidate *first = NULL;
	uint64_t last = UINT64_MAX;

	while (count && n-- > 0) {
		uint64_t period = period_of(unit, candidates[n].local_s, n);

		if (!candidates[n].is_good)
			continue;
		if (first && period != last) {
			first->is_kept = true;
			count--;
		}
		first = &candidates[n];
		last = period;
	}
	if (count && first)
		first->is_kept = true;
}

void backup_keep_firsts(const struct retention *retention, struct backup_candidate *candidates,
			size_t n)
{
	for (enum retention_unit unit = 0; unit < RETENTION_UNITS; unit++)
		keep_first_of_periods(unit, retention->counts[unit], candidates, n);
}

void backup_keep_defer(struct backup_candidate *candidates, size_t n)
{
	/* So many points are near the limit of a chain (chain.h). */
	enum { CROWD = 80, CROWD_BATCH = 4 };
	uint64_t kept_s = 0, above = 0;
	size_t going = 0;

	for (size_t i = n; i-- > 0;)
		if (candidates[i].is_kept)
			kept_s = candidates[i].local_s;
		else if (candidates[i].local_s + DAY_S < kept_s)
			return;
	for (size_t i = n; i-- > 0;) {
		candidates[i].is_kept |= candidates[i].bytes / 2 > above;
		above = candidates[i].bytes + (candidates[i].is_kept ? 0 : above);
		going += !candidates[i].is_kept;
	}
	for (size_t i = 0; i < n && going < (n < CROWD ? BACKUP_BATCH : CROWD_BATCH); i++)
		candidates[i].is_kept = true;
}
