/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/utf8.h"

#include <stdint.h>
#include <string.h>

/* The bytes of the character at text[0] if it is well formed within size, else 0. */
static size_t utf8_decode(const unsigned char *text, size_t size, uint32_t *ret_code)
{
	static const uint32_t lowest[] = { 0, 0, 0x80, 0x800, 0x10000 };
	size_t need = text[0] < 0x80 ? 1 : text[0] < 0xc0 ? 0 : text[0] < 0xe0 ? 2 :
		      text[0] < 0xf0 ? 3 : text[0] < 0xf8 ? 4 : 0;
	uint32_t code = need == 1 ? text[0] : text[0] & (0x7fu >> need);

	if (need == 0 || need > size)
		return 0;
	for (size_t i = 1; i < need; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (text[i] & 0x3f);
	}
	if (code < lowest[need] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
		return 0;
	*ret_code = code;
	return need;
}

/* Eight bytes that are printable ASCII? All of them at once: definitions are long. */
static bool is_printable_ascii(const unsigned char *text)
{
	const uint64_t ones = UINT64_C(0x0101010101010101), high = ones * 0x80;
	uint64_t eight, too_low, too_high;

	memcpy(&eight, text, sizeof(eight));
	too_high = eight | (eight + ones);
	too_low = ~((eight | high) - ones * 0x20);
	return ((too_low | too_high) & high) == 0;
}

/* As many as there are, up to eight. */
static bool starts_plain(const unsigned char *text, size_t size)
{
	unsigned char eight[sizeof(uint64_t)];

	if (size >= sizeof(eight))
		return is_printable_ascii(text);
	memset(eight, ' ', sizeof(eight));
	memcpy(eight, text, size);
	return is_printable_ascii(eight);
}

bool wire_text_ok(const char *text, size_t size, bool lines)
{
	const unsigned char *at = (const unsigned char *)text;

	for (size_t n; size > 0; at += n, size -= n) {
		uint32_t code;

		n = size < sizeof(uint64_t) ? size : sizeof(uint64_t);
		if (starts_plain(at, n))
			continue;
		n = utf8_decode(at, size, &code);
		if (n == 0)
			return false;
		if (lines && (code == '\n' || code == '\t'))
			continue;
		/* C1 too: a terminal may take U+009B for the start of a control sequence. */
		if (code < 0x20 || (code >= 0x7f && code < 0xa0))
			return false;
	}
	return true;
}

size_t wire_text_fit(const char *text, size_t max)
{
	size_t size = strnlen(text, max + 1);

	if (size <= max)
		return size;
	size = max;
	while (size > 0 && ((unsigned char)text[size] & 0xc0) == 0x80)
		size--;
	return size;
}

void wire_text_repair(char *text)
{
	size_t size = strlen(text);

	if (wire_text_ok(text, size, true))
		return;
	for (size_t n; size > 0; text += n, size -= n) {
		uint32_t code;

		n = utf8_decode((const unsigned char *)text, size, &code);
		if (n == 0 || !wire_text_ok(text, n, true)) {
			n = n ? n : 1;
			memset(text, ' ', n);
		}
	}
}

void wire_text_line(char *text)
{
	wire_text_repair(text);
	for (char *c = text; *c; c++)
		if ((unsigned char)*c < ' ')
			*c = ' ';
}
