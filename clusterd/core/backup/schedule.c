/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/backup/schedule.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "base/text.h"

enum { DAY_MINUTES = 24 * 60, WEEK_DAYS = 7, ALL_DAYS = 0x7F };
enum { FIRST_WEEKDAY = 3 };	/* 1970 began on a Thursday */

/* Programs' locales must not decide what apply accepts. */
static bool take_day(const char **text, unsigned *ret)
{
	static const char *const names[WEEK_DAYS] = { "mon", "tue", "wed", "thu",
						      "fri", "sat", "sun" };

	for (unsigned day = 0; day < WEEK_DAYS; day++) {
		if (((*text)[0] | 0x20) != names[day][0] ||
		    strncmp(*text + 1, names[day] + 1, 2) != 0)
			continue;
		*text += 3;
		*ret = day;
		return true;
	}
	return false;
}

/* Up to the blank before the time, and past it. "fri-mon" has the weekend. */
static bool take_days(const char **text, uint8_t *ret)
{
	*ret = 0;
	do {
		unsigned day, last;

		if (!take_day(text, &day))
			return false;
		last = day;
		if (**text == '-' && (++*text, !take_day(text, &last)))
			return false;
		for (; day != last; day = (day + 1) % WEEK_DAYS)
			*ret |= (uint8_t)(1u << day);
		*ret |= (uint8_t)(1u << last);
	} while (*(*text)++ == ',');
	return (*text)[-1] == ' ';
}

static bool parse_time_of_day(const char *text, uint32_t *ret_minute)
{
	size_t digits = strspn(text, "0123456789");
	const char *rest = text + digits;
	uint32_t hour = 0;

	if (digits < 1 || digits > 2 || rest[0] != ':' || rest[1] < '0' || rest[1] > '5' ||
	    rest[2] < '0' || rest[2] > '9' || rest[3])
		return false;
	for (; text < rest; text++)
		hour = hour * 10 + (uint32_t)(*text - '0');
	*ret_minute = hour * 60 + (uint32_t)(rest[1] - '0') * 10 + (uint32_t)(rest[2] - '0');
	return hour < 24;
}

int schedule_parse(const char *text, struct schedule *ret)
{
	static const char every[] = "every ";
	struct schedule schedule = { .days = ALL_DAYS };
	uint64_t ms;

	if (strncmp(text, every, strlen(every)) == 0) {
		if (text_parse_duration(text + strlen(every), &ms) < 0 || !ms || ms % MINUTE_MS ||
		    ms / MINUTE_MS > SCHEDULE_EVERY_MAX_DAYS * DAY_MINUTES)
			return -EINVAL;
		schedule.every_minutes = (uint32_t)(ms / MINUTE_MS);
	} else if ((strchr(text, ' ') && !take_days(&text, &schedule.days)) ||
		   !parse_time_of_day(text, &schedule.minute)) {
		return -EINVAL;
	}
	*ret = schedule;
	return 0;
}

uint64_t schedule_last_ms(const struct schedule *schedule, uint64_t wall_ms, int32_t utc_offset_s)
{
	int64_t now = (int64_t)(wall_ms / MINUTE_MS), offset = utc_offset_s / 60;

	if (schedule->every_minutes)
		return (uint64_t)(now - now % schedule->every_minutes) * MINUTE_MS;
	for (int64_t day = (now + offset) / DAY_MINUTES; day > 0; day--) {
		int64_t moment = day * DAY_MINUTES + schedule->minute - offset;

		if (moment <= now && (schedule->days >> (day + FIRST_WEEKDAY) % WEEK_DAYS & 1))
			return (uint64_t)moment * MINUTE_MS;
	}
	return 0;
}

uint64_t schedule_gap_ms(const struct schedule *schedule)
{
	uint64_t gap = 0, longest = 0;

	if (schedule->every_minutes)
		return (uint64_t)schedule->every_minutes * MINUTE_MS;
	for (unsigned day = 0; day < 2 * WEEK_DAYS; day++) {
		longest = ++gap > longest ? gap : longest;
		if (schedule->days >> day % WEEK_DAYS & 1)
			gap = 0;
	}
	return longest * DAY_MINUTES * MINUTE_MS;
}
