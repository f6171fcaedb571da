/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/wwid.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"

/* The hexadecimal digits of a name of type NAA (SPC-4 7.8.6.6); NULL: it is of another one. */
static const char *naa_of(const char *wwid)
{
	static const char *const heads[] = { "naa.", "wwn-0x", "0x", "scsi-3", "dm-uuid-mpath-3",
					     "3" };

	for (size_t i = 0; i < ARRAY_SIZE(heads); i++) {
		const char *digits = wwid + strlen(heads[i]);

		if (strncasecmp(wwid, heads[i], strlen(heads[i])) == 0 &&
		    (strlen(digits) == 16 || strlen(digits) == 32) &&
		    strspn(digits, "0123456789abcdefABCDEF") == strlen(digits))
			return digits;
	}
	return NULL;
}

bool wwid_same(const char *a, const char *b)
{
	const char *naa_a = naa_of(a), *naa_b = naa_of(b);

	if (naa_a && naa_b)
		return strcasecmp(naa_a, naa_b) == 0;
	/* Digits as well; others may differ by it. */
	if (strncasecmp(a, "eui.", 4) == 0)
		return strcasecmp(a, b) == 0;
	return *a && strcmp(a, b) == 0;
}

bool wwid_same_path(const char *a, const char *b)
{
	static const char by_id[] = "/dev/disk/by-id/";
	size_t len = strlen(by_id);

	if (strncmp(a, by_id, len) == 0 && strncmp(b, by_id, len) == 0)
		return wwid_same(a + len, b + len);
	return *a && strcmp(a, b) == 0;
}
