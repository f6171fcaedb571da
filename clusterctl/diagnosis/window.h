/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_DIAGNOSIS_WINDOW_H
#define CLUSTERCTL_DIAGNOSIS_WINDOW_H

/* The window of time that a report covers. All times are in ms since 1970. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum { WINDOW_DEFAULT_MS = 3600 * 1000, WINDOW_MARGIN_MS = 600 * 1000 };

struct window {
	uint64_t since_ms, until_ms;
};

/* "30m" before now, or "2026-12-29 14:00:00" in local time, also without seconds, time or date. */
bool window_parse_time(const char *text, uint64_t now_ms, uint64_t *ret_ms);

/* From a margin before the incident to a margin after its last VM ran again, or to now. */
struct window window_of_incident(const json_t *incident, uint64_t now_ms);

#endif
