/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/original.h"

#include <string.h>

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

static void note_vhdx(void *is_vhdx, const char *name, const char *value)
{
	*(bool *)is_vhdx |= strcmp(name, IMAGE_PART "vhdx") == 0;
}

bool original_is_vhdx(const char *overlay)
{
	bool is_vhdx = false;

	image_parts_find(overlay, note_vhdx, &is_vhdx);
	return is_vhdx;
}
