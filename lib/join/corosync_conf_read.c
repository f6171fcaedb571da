/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/corosync_conf_read.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

enum { WORD_MAX = 256 };

struct line {
	char key[WORD_MAX], value[WORD_MAX];
};

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

static void copy_word(const char *from, const char *end, char to[WORD_MAX])
{
	while (from < end && is_blank(*from))
		from++;
	while (end > from && is_blank(end[-1]))
		end--;
	snprintf(to, WORD_MAX, "%.*s", (int)(end - from < WORD_MAX ? end - from : WORD_MAX - 1),
		 from);
}

/* The next "key: value"; false at the end. */
static bool next_line(const char **at, struct line *ret)
{
	while (**at) {
		const char *line = *at, *end = line + strcspn(line, "\n"), *colon;

		*at = *end ? end + 1 : end;
		while (line < end && is_blank(*line))
			line++;
		colon = memchr(line, ':', (size_t)(end - line));
		if (*line == '#' || !colon)
			continue;
		copy_word(line, colon, ret->key);
		copy_word(colon + 1, end, ret->value);
		return true;
	}
	return false;
}

static bool is_address(const char *key)
{
	return strcmp(key, "bindnetaddr") == 0 ||
	       (strncmp(key, "ring", 4) == 0 && strstr(key, "_addr"));
}

bool corosync_conf_read_unused(const char *corosync_conf, char *ret_cluster, size_t size)
{
	struct line line;
	bool unused = true;

	ret_cluster[0] = '\0';
	while (next_line(&corosync_conf, &line)) {
		if (strcmp(line.key, "cluster_name") == 0)
			snprintf(ret_cluster, size, "%s", line.value);
		if (is_address(line.key) && !text_is_loopback(line.value))
			unused = false;
	}
	return unused;
}

bool corosync_conf_read_node(const char *corosync_conf, uint32_t node)
{
	struct line line;
	uint64_t id;

	while (next_line(&corosync_conf, &line))
		if (strcmp(line.key, "nodeid") == 0 &&
		    text_parse_uint(line.value, 1, UINT32_MAX, &id) == 0 && id == node)
			return true;
	return false;
}
