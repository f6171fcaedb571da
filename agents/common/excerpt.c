/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/common/excerpt.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "wire/limits.h"
#include "wire/message.h"

static char *clean(const char *line)
{
	char *copy = mem_strndup(line, wire_field_max(&wire__excerpt__descriptor, "lines"));

	for (char *c = copy; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = *c == '\t' ? ' ' : '?';
	return copy;
}

void excerpt_add(Wire__Excerpt *excerpt, const char *line, size_t max)
{
	excerpt->lines = mem_resize(excerpt->lines, excerpt->n_lines + 1, sizeof(*excerpt->lines));
	excerpt->lines[excerpt->n_lines++] = clean(line);
	if (excerpt->n_lines <= max)
		return;
	free(excerpt->lines[0]);
	memmove(excerpt->lines, excerpt->lines + 1, --excerpt->n_lines * sizeof(*excerpt->lines));
}

void excerpt_set(char **field, const char *line)
{
	_cleanup_(freep) char *copy = clean(line);

	wire_set(field, copy);
}
