/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/diagnosis/window.h"

#include <time.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/text.h"

static bool parse_date(const char *text, const char *format, time_t now, uint64_t *ret_ms)
{
	struct tm tm, typed;
	const char *rest;
	time_t at;

	if (!localtime_r(&now, &tm))
		return false;
	tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
	rest = strptime(text, format, &tm);
	if (!rest || *rest)
		return false;
	tm.tm_isdst = -1;
	typed = tm;
	at = mktime(&tm);
	/* mktime() takes February 30 for a day in March. */
	if (at < 0 || tm.tm_mday != typed.tm_mday)
		return false;
	*ret_ms = (uint64_t)at * 1000;
	return true;
}

bool window_parse_time(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
	static const char *const formats[] = { "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S",
					       "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d",
					       "%H:%M:%S", "%H:%M" };
	uint64_t ago_ms;

	if (text_parse_duration(text, &ago_ms) == 0) {
		*ret_ms = ago_ms < now_ms ? now_ms - ago_ms : 0;
		return true;
	}
	for (size_t i = 0; i < ARRAY_SIZE(formats); i++)
		if (parse_date(text, formats[i], (time_t)(now_ms / 1000), ret_ms))
			return true;
	return false;
}

struct window window_of_incident(const json_t *incident, uint64_t now_ms)
{
	uint64_t begun_ms = (uint64_t)field_number(incident, "lost_ms"), until_ms;
	json_int_t took_ms = field_number(incident, "end_ms");
	const json_t *vm;
	size_t i;

	json_array_foreach(json_object_get(incident, "vms"), i, vm)
		if (field_number(vm, "up_ms") > took_ms)
			took_ms = field_number(vm, "up_ms");
	until_ms = begun_ms + (uint64_t)took_ms + WINDOW_MARGIN_MS;
	return (struct window){
		.since_ms = begun_ms > WINDOW_MARGIN_MS ? begun_ms - WINDOW_MARGIN_MS : 0,
		.until_ms = field_true(incident, "over") && until_ms < now_ms ? until_ms : now_ms,
	};
}
