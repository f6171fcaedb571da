/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/fence/quote.h"

#include <stdbool.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

/* Marks all bytes of the text that belong to one value of the secret, wherever it is in it. */
static void mark_value(const char *text, size_t len, const char *value, size_t size, bool *hidden)
{
	const char *at = text, *hit;

	while ((hit = memmem(at, len - (size_t)(at - text), value, size)) != NULL) {
		memset(hidden + (hit - text), true, size);
		at = hit + 1;
	}
}

/* The end of a text that was cut may be the beginning of the value. */
static void mark_beginning(const char *text, size_t len, const char *value, size_t size,
			   bool *hidden)
{
	for (size_t n = size - 1 < len ? size - 1 : len; n > 0; n--)
		if (memcmp(text + len - n, value, n) == 0) {
			memset(hidden + len - n, true, n);
			return;
		}
}

static void mark_secret(const char *text, size_t len, const char *secret, size_t secret_len,
			bool cut, bool *hidden)
{
	while (secret_len > 0) {
		const char *end = memchr(secret, '\n', secret_len);
		size_t n = end ? (size_t)(end - secret) : secret_len;
		const char *equals = memchr(secret, '=', n);
		size_t value = equals ? (size_t)(secret + n - equals) - 1 : n;

		if (value > 0)
			mark_value(text, len, secret + n - value, value, hidden);
		if (value > 0 && cut)
			mark_beginning(text, len, secret + n - value, value, hidden);
		secret += end ? n + 1 : n;
		secret_len -= end ? n + 1 : n;
	}
}

/* Two values may overlap in the text: all are marked first, so that no part of either stays. */
static char *secrets_mask(const char *text, size_t len, const void *secret, size_t secret_len,
			  bool cut)
{
	_cleanup_(freep) bool *hidden = mem_new_array(bool, len);
	struct buf out = { 0 };

	mark_secret(text, len, secret, secret_len, cut, hidden);
	for (size_t i = 0; i < len; i++)
		if (!hidden[i])
			buf_append_byte(&out, (uint8_t)text[i]);
		else if (i == 0 || !hidden[i - 1])
			buf_append_str(&out, "***");
	return buf_steal_str(&out);
}

char *fence_mask(const char *text, size_t len, const void *secret, size_t secret_len)
{
	return secrets_mask(text, len, secret, secret_len, false);
}

const char *fence_skip_time(const char *line)
{
	static const char form[] = "0000-00-00 00:00:00,000 ";
	size_t i = 0;

	while (form[i] && (form[i] == '0' ? line[i] >= '0' && line[i] <= '9' : line[i] == form[i]))
		i++;
	return form[i] ? line : line + i;
}

const char *fence_last_line(char *text)
{
	size_t len = strlen(text);

	for (;;) {
		char *start, *line;

		while (len && (text[len - 1] == '\n' || text[len - 1] == ' '))
			len--;
		text[len] = '\0';
		start = strrchr(text, '\n');
		line = start ? start + 1 : text;
		if (!start || !strstr(line, "'-h' for usage"))
			return line;
		/* Above it may be nothing but empty lines. */
		if (strspn(text, " \n") >= (size_t)(start - text))
			return line;
		len = (size_t)(start - text);
	}
}

char *fence_quote(const char *text, size_t len, const void *secret, size_t secret_len)
{
	_cleanup_(freep) char *clean =
		secrets_mask(text, len, secret, secret_len, len >= FENCE_OUTPUT_MAX);

	for (char *c = clean; *c; c++) {
		if (((unsigned char)*c < ' ' && *c != '\n') || (unsigned char)*c > '~')
			*c = ' ';
	}
	return mem_strndup(fence_skip_time(fence_last_line(clean)), FENCE_QUOTE_MAX);
}
