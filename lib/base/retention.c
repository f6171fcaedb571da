/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/retention.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int retention_parse(const char *text, struct retention *ret)
{
	static const char letters[] = "hdwmy";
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
