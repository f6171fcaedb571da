/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/retention.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

static const char letters[] = "hdwmy";

int retention_parse(const char *text, struct retention *ret)
{
	struct retention retention = { { 0 } };
	unsigned long sum = 0;

	do {
		enum retention_unit unit = RETENTION_LAST;
		unsigned long count;
		char *end;

		if (*text < '1' || *text > '9')
			return -EINVAL;
		count = strtoul(text, &end, 10);
		if (*end && strchr(letters, *end))
			unit = RETENTION_HOURS + (unsigned)(strchr(letters, *end++) - letters);
		if ((*end && *end != ',') || retention.counts[unit])
			return -EINVAL;
		if (count > RETENTION_POINTS_MAX - sum)
			return -ERANGE;
		sum += count;
		retention.counts[unit] = (uint32_t)count;
		text = end;
	} while (*text++);
	*ret = retention;
	return 0;
}

char *retention_widen(const char *before, const char *after)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	struct retention old, next;
	bool is_lower = false;

	if (retention_parse(before, &old) < 0 || retention_parse(after, &next) < 0)
		return NULL;
	for (size_t i = 0; i < RETENTION_UNITS; i++) {
		uint32_t count = old.counts[i] > next.counts[i] ? old.counts[i] : next.counts[i];

		is_lower |= next.counts[i] < count;
		if (count)
			buf_printf(&text, "%s%u", text.len ? "," : "", count);
		if (count && i != RETENTION_LAST)
			buf_printf(&text, "%c", letters[i - RETENTION_HOURS]);
	}
	if (!is_lower)
		return NULL;
	return mem_strdup(retention_parse(buf_str(&text), &next) == 0 ? buf_str(&text) : before);
}

bool retention_covers(const char *wide, const char *narrow)
{
	_cleanup_(freep) char *wider = retention_widen(narrow, wide);

	return !wider;
}
