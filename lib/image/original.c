/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/original.h"

#include <string.h>

#include "base/mem.h"
#include "image/parts.h"

static bool is_overlay_of_import(const char *path)
{
	static const char end[] = "." ORIGINAL_OVERLAY_END;
	size_t len = strlen(path);

	return len >= strlen(end) && strcmp(path + len - strlen(end), end) == 0;
}

size_t original_count_above(const char *image, char *const *chain, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_overlay_of_import(i ? chain[i - 1] : image))
			return i;
	return n;
}

static void note_format(void *context, const char *name, const char *value)
{
	char **format = context;

	if (!*format && strlen(name) > strlen(IMAGE_PART) &&
	    strncmp(name, IMAGE_PART, strlen(IMAGE_PART)) == 0)
		*format = mem_strdup(name + strlen(IMAGE_PART));
}

char *original_format(const char *overlay)
{
	char *format = NULL;

	image_parts_find(overlay, note_format, &format);
	return format;
}
