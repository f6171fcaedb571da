/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/apparmor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

int apparmor_drop_denial(const char *root, const char *uuid, const char *image)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/etc/apparmor.d/libvirt/libvirt-%s.files", root, uuid);
	_cleanup_(freep) char *real = NULL, *denial = NULL, *line = NULL;
	_cleanup_(buf_free) struct buf rules = { 0 };
	FILE *file = fopen(path, "re");
	bool is_denied = false;
	size_t size = 0;
	int r;

	if (!file)
		return errno == ENOENT ? 0 : -errno;
	real = realpath(image, NULL);
	denial = mem_printf("  deny \"%s\" w,\n", real ?: image);
	while (getline(&line, &size, file) > 0)
		if (strcmp(line, denial) == 0)
			is_denied = true;
		else
			buf_append_str(&rules, line);
	r = ferror(file) ? -EIO : 0;
	fclose(file);
	return r == 0 && is_denied ? layer_file_write(path, buf_str(&rules)) : r;
}
