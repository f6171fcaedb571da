/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "conf/shell_groups.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

void shell_groups_read(const char *root, struct argv *groups)
{
	_cleanup_(freep) char *path = mem_printf("%s%s", root, SHELL_GROUPS_FILE);
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t size = 0;

	if (!file)
		return;
	while (getline(&line, &size, file) > 0) {
		line[strcspn(line, "\r\n")] = '\0';
		if (*line)
			argv_add(groups, line);
	}
	free(line);
	fclose(file);
}
