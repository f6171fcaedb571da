/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/machine_type.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

/* "7.2" as one number; false for what is none, like the names that distributions add. */
static bool read_version(const char *text, uint64_t *ret)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	char *dot = strchr(copy, '.');
	uint64_t major, minor;

	if (!dot)
		return false;
	*dot = '\0';
	if (text_parse_uint(copy, 0, UINT16_MAX, &major) < 0 ||
	    text_parse_uint(dot + 1, 0, UINT16_MAX, &minor) < 0)
		return false;
	*ret = major << 16 | minor;
	return true;
}

/* The prefix of its versions. */
static char *stem_of(const char *defined)
{
	if (!*defined || strcmp(defined, "pc") == 0)
		return mem_strdup("pc-i440fx-");
	return strcmp(defined, "q35") == 0 ? mem_strdup("pc-q35-") : mem_printf("%s-", defined);
}

char *machine_newest(const char *set, const char *defined)
{
	_cleanup_(freep) char *stem = stem_of(defined), *names = mem_strdup(set);
	char *rest = names, *name, *newest = NULL;
	uint64_t version, best = 0;

	while ((name = strsep(&rest, " ")))
		if (strncmp(name, stem, strlen(stem)) == 0 &&
		    read_version(name + strlen(stem), &version) && version >= best) {
			best = version;
			newest = name;
		}
	return newest ? mem_strdup(newest) : NULL;
}
