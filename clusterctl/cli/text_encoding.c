/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/text_encoding.h"

#include "base/cleanup.h"
#include "base/mem.h"

#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <string.h>

enum { LOW_FIRST, HIGH_FIRST };
enum { DECLARED_WITHIN = 4096, ENCODING_MAX = 32 };

static uint32_t unit_at(const struct buf *text, size_t at, int order)
{
	const uint8_t *bytes = text->data + at;

	return order == LOW_FIRST ? (uint32_t)(bytes[0] | bytes[1] << 8)
				  : (uint32_t)(bytes[1] | bytes[0] << 8);
}

static void utf8_append_char(struct buf *out, uint32_t letter)
{
	if (letter < 0x80) {
		buf_append_byte(out, (uint8_t)letter);
		return;
	}
	if (letter < 0x800) {
		buf_append_byte(out, (uint8_t)(0xc0 | letter >> 6));
	} else {
		if (letter < 0x10000) {
			buf_append_byte(out, (uint8_t)(0xe0 | letter >> 12));
		} else {
			buf_append_byte(out, (uint8_t)(0xf0 | letter >> 18));
			buf_append_byte(out, (uint8_t)(0x80 | (letter >> 12 & 0x3f)));
		}
		buf_append_byte(out, (uint8_t)(0x80 | (letter >> 6 & 0x3f)));
	}
	buf_append_byte(out, (uint8_t)(0x80 | (letter & 0x3f)));
}

/* Characters beyond the first 65536 take two units; half of such a pair is invalid. */
static void from_utf16(struct buf *text, size_t at, int order)
{
	struct buf out = { 0 };

	for (; at + 1 < text->len; at += 2) {
		uint32_t letter = unit_at(text, at, order);
		uint32_t next = at + 3 < text->len ? unit_at(text, at + 2, order) : 0;

		if (letter >= 0xd800 && letter < 0xdc00 && next >= 0xdc00 && next < 0xe000) {
			letter = 0x10000 + ((letter - 0xd800) << 10) + (next - 0xdc00);
			at += 2;
		} else if (letter >= 0xd800 && letter < 0xe000) {
			letter = 0xfffd;
		}
		utf8_append_char(&out, letter);
	}
	buf_free(text);
	*text = out;
}

/* Without a mark: a text in UTF-16 begins with a letter that has a zero byte on one side. */
static bool is_utf16(const struct buf *text, int order)
{
	enum { ENOUGH = 4 };

	for (size_t at = 0; at < 2 * ENOUGH; at += 2)
		if (at + 1 >= text->len || !text->data[at + (order == HIGH_FIRST)] ||
		    text->data[at + (order == LOW_FIRST)])
			return false;
	return true;
}

/*
 * False if the text is not in that encoding, or iconv does not know the encoding. An incomplete
 * character at the end is dropped.
 */
static bool encoding_convert(const struct buf *text, const char *encoding, struct buf *out)
{
	char *from = (char *)text->data;
	size_t left = text->len, room = 4 * text->len + 16, space = room;
	char *to = (char *)buf_reserve(out, room);
	iconv_t how = iconv_open("UTF-8", encoding);
	bool ok = how != (iconv_t)-1 &&
		  (iconv(how, &from, &left, &to, &space) != (size_t)-1 || errno == EINVAL);

	if (how != (iconv_t)-1)
		iconv_close(how);
	out->len += ok ? room - space : 0;
	out->data[out->len] = '\0';
	return ok;
}

/* The word in encoding="…", as VMware and XML have it; the caller frees it. NULL: there is none. */
static char *declared_encoding(const struct buf *text)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_";
	size_t n = text->len < DECLARED_WITHIN ? text->len : DECLARED_WITHIN;
	_cleanup_(freep) char *head = mem_strndup((const char *)text->data, n);
	const char *word = strstr(head, "encoding");

	if (!word)
		return NULL;
	word += strlen("encoding");
	word += strspn(word, " =\"'");
	n = strspn(word, letters);
	return n > 0 && n <= ENCODING_MAX ? mem_strndup(word, n) : NULL;
}

/* Valid UTF-8 is left alone, whatever encoding it declares. */
static void from_declared(struct buf *text)
{
	_cleanup_(freep) char *encoding = declared_encoding(text);
	_cleanup_(buf_free) struct buf same = { 0 };
	struct buf out = { 0 };

	if (!encoding || encoding_convert(text, "UTF-8", &same) ||
	    !encoding_convert(text, encoding, &out)) {
		buf_free(&out);
		return;
	}
	buf_free(text);
	*text = out;
}

void text_encoding_text(struct buf *text)
{
	static const char marks[][4] = { "\xff\xfe", "\xfe\xff", "\xef\xbb\xbf" };

	for (int order = LOW_FIRST; order <= HIGH_FIRST; order++)
		if (text->len >= 2 && memcmp(text->data, marks[order], 2) == 0) {
			from_utf16(text, 2, order);
			return;
		}
	for (int order = LOW_FIRST; order <= HIGH_FIRST; order++)
		if (is_utf16(text, order)) {
			from_utf16(text, 0, order);
			return;
		}
	if (text->len >= 3 && memcmp(text->data, marks[2], 3) == 0)
		buf_consume(text, 3);
	from_declared(text);
}

bool text_encoding_is_text(const struct buf *text)
{
	for (size_t i = 0; i < text->len; i++)
		if (text->data[i] < ' ' && !strchr("\t\r\n\f\x1a", text->data[i]))
			return false;
	return text->len > 0 && !memchr(text->data, 0, text->len);
}
