/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/base32.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

enum { BITS = 5 };

static const char letters[] = "abcdefghijklmnopqrstuvwxyz234567";

void base32_write(const uint8_t *bytes, size_t n, char *ret_text)
{
	uint32_t bits = 0, bits_n = 0;

	for (size_t i = 0; i < n; i++) {
		bits = bits << 8 | bytes[i];
		for (bits_n += 8; bits_n >= BITS; bits_n -= BITS)
			*ret_text++ = letters[bits >> (bits_n - BITS) & 31];
	}
	*ret_text = '\0';
}

int base32_read(const char *text, size_t n, uint8_t *ret)
{
	size_t len = n * 8 / BITS;
	uint32_t bits = 0, bits_n = 0;

	if (strnlen(text, len + 1) != len)
		return -EINVAL;
	for (; *text; text++) {
		bool is_capital = *text >= 'A' && *text <= 'Z';
		const char *at = strchr(letters, is_capital ? *text - 'A' + 'a' : *text);

		if (!at)
			return -EINVAL;
		bits = bits << BITS | (uint32_t)(at - letters);
		bits_n += BITS;
		if (bits_n < 8)
			continue;
		bits_n -= 8;
		*ret++ = (uint8_t)(bits >> bits_n);
	}
	return 0;
}
