/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The moments at which a VM is backed up: "02:00", "sun 03:00", "mon-fri,sun 22:30" or "every 4h".
 * All are whole minutes. Times of the day are local; intervals count from 1970 in UTC.
 */
#ifndef CLUSTERD_CORE_BACKUP_SCHEDULE_H
#define CLUSTERD_CORE_BACKUP_SCHEDULE_H

#include <stdint.h>

enum { MINUTE_MS = 60000, SCHEDULE_EVERY_MAX_DAYS = 31 };

struct schedule {
	uint32_t every_minutes;		/* 0: it has a time of the day */
	uint32_t minute;		/* of the day */
	uint8_t days;			/* bit 0 = Monday */
};

/* -EINVAL. */
int schedule_parse(const char *text, struct schedule *ret);
/* The last moment that is not after wall_ms; 0: there is none since 1970. */
uint64_t schedule_last_ms(const struct schedule *schedule, uint64_t wall_ms, int32_t utc_offset_s);
/* The longest time between two moments. */
uint64_t schedule_gap_ms(const struct schedule *schedule);

#endif
