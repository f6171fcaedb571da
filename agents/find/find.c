/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/find/find.h"

#include <stdio.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "wire/utf8.h"

void find_tell(const struct find *find, const char *key, json_t *value)
{
	json_auto_t *result = json_pack("{s:o}", key, value);

	if (find->results) {
		json_array_append(find->results, result);
	} else if (json_dumpf(result, stdout, JSON_COMPACT) == 0) {
		putchar('\n');
		fflush(stdout);
	}
}

void find_say(const struct find *find, const char *key, const char *format, ...)
{
	_cleanup_(freep) char *line = NULL;
	struct buf text = { 0 };
	va_list args;

	va_start(args, format);
	buf_vprintf(&text, format, args);
	va_end(args);
	line = buf_steal_str(&text);
	wire_text_line(line);
	find_tell(find, key, json_string(line));
}
