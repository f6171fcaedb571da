/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file/secret_key.h"

#include <glob.h>

#include "base/cleanup.h"
#include "base/mem.h"

bool secret_key_try_others(const char *path, bool (*fits)(const char *other, void *context),
			   void *context)
{
	_cleanup_(freep) char *pattern =
		mem_printf("%s{" SECRET_KEY_RETIRED "," SECRET_KEY_NEXT "}*Z", path);
	_cleanup_(globfree) glob_t found = { 0 };

	glob(pattern, GLOB_BRACE, NULL, &found);
	for (size_t i = found.gl_pathc; i-- > 0;)
		if (fits(found.gl_pathv[i], context))
			return true;
	return false;
}
