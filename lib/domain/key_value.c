/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/key_value.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"

#define SPACE " \t\r"

static char *copy_trimmed(const char *text, size_t n)
{
	while (n > 0 && strchr(SPACE, *text)) {
		text++;
		n--;
	}
	while (n > 0 && strchr(SPACE, text[n - 1]))
		n--;
	if (n >= 2 && text[0] == '"' && text[n - 1] == '"') {
		text++;
		n -= 2;
	}
	return mem_strndup(text, n);
}

void key_value_read(const char *text, char separator, struct key_value *ret)
{
	*ret = (struct key_value){ 0 };
	for (size_t len; *text; text += len + (text[len] != '\0')) {
		const char *at;

		len = strcspn(text, "\r\n");
		at = memchr(text, separator, len);
		if (*text == '[')
			return;
		if (*text == '#' || !at)
			continue;
		ret->items = mem_resize(ret->items, ret->n + 1, sizeof(*ret->items));
		ret->items[ret->n++] = (struct line){
			copy_trimmed(text, (size_t)(at - text)),
			copy_trimmed(at + 1, len - (size_t)(at + 1 - text)),
		};
	}
}

void key_value_free(struct key_value *lines)
{
	for (size_t i = 0; i < lines->n; i++) {
		free(lines->items[i].key);
		free(lines->items[i].value);
		free(lines->items[i].rest);
	}
	free(lines->items);
	*lines = (struct key_value){ 0 };
}

const char *key_value_get(const struct key_value *lines, const char *format, ...)
{
	char key[128];
	va_list args;

	va_start(args, format);
	vsnprintf(key, sizeof(key), format, args);
	va_end(args);
	for (size_t i = 0; i < lines->n; i++)
		if (strcasecmp(lines->items[i].key, key) == 0) {
			lines->items[i].is_read = true;
			return lines->items[i].value;
		}
	return "";
}

/* The rest has commas in the place of each part that was read. */
static void strike_part(const struct key_value *lines, const char *value, const char *part)
{
	for (struct line *line = lines->items; line < lines->items + lines->n; line++) {
		if (line->value != value)
			continue;
		line->rest = line->rest ?: mem_strdup(value);
		memset(line->rest + (part - value), ',', strcspn(part, ","));
	}
}

char *key_value_part(const struct key_value *lines, const char *value, const char *name)
{
	const size_t n = name ? strlen(name) : 0;
	const char *at = value;

	while (name && *at && (strncmp(at, name, n) != 0 || at[n] != '=')) {
		at += strcspn(at, ",");
		at += *at == ',';
	}
	if (lines->n)
		strike_part(lines, value, at);
	at += name && *at ? n + 1 : 0;
	return mem_strndup(at, strcspn(at, ","));
}

void key_value_unread(const struct key_value *lines, struct buf *out)
{
	for (size_t i = 0; i < lines->n; i++) {
		const struct line *line = &lines->items[i];

		if (!line->is_read)
			buf_printf(out, "%s%s", out->len ? ", " : "", line->key);
		for (const char *at = line->rest ?: ""; *(at += strspn(at, ","));
		     at += strcspn(at, ","))
			buf_printf(out, "%s%.*s of %s", out->len ? ", " : "", (int)strcspn(at, ","),
				   at, line->key);
	}
}

bool key_value_is_on(const char *value)
{
	return strcasecmp(value, "true") == 0 || strcasecmp(value, "yes") == 0 ||
	       strcasecmp(value, "on") == 0 || strcmp(value, "1") == 0;
}
