/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many backups are kept, as people write it: "7d,4w,6m" keeps the newest one of each of the
 * last 7 days, 4 weeks and 6 months that have any. The other units are h and y; a number alone
 * keeps so many of the newest.
 */
#ifndef BASE_RETENTION_H
#define BASE_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

#define RETENTION_DEFAULT "7d,4w"
/* Without the count, a second backup by hand would remove the first one of that day. */
#define RETENTION_DEFAULT_LEVEL_3 "3," RETENTION_DEFAULT

enum retention_unit {
	RETENTION_LAST, RETENTION_HOURS, RETENTION_DAYS, RETENTION_WEEKS, RETENTION_MONTHS,
	RETENTION_YEARS, RETENTION_UNITS
};

/* Each point may add an image to a chain, and QEMU needs a descriptor and a cache for each. */
enum { RETENTION_POINTS_MAX = 200 };

struct retention {
	uint32_t counts[RETENTION_UNITS];
};

/* -EINVAL, also for a count of 0 and a unit that comes twice; -ERANGE: too many together. */
int retention_parse(const char *text, struct retention *ret);

/*
 * The retention that keeps all that either does, for free(); `before` if that would be too many.
 * NULL: `after` already keeps all that `before` does.
 */
char *retention_widen(const char *before, const char *after);
/* Whether `wide` keeps all that `narrow` does. It is also true if one of them is not valid. */
bool retention_covers(const char *wide, const char *narrow);

#endif
