/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/token.h"

#include <errno.h>
#include <string.h>

#include "base/crc32c.h"

enum { BITS = 5, CHECK_AT = 2 + TOKEN_PIN_SIZE + TOKEN_SECRET_SIZE, BYTES = CHECK_AT + 1 };
_Static_assert(BYTES * 8 == (TOKEN_TEXT_SIZE - 1) * BITS, "no bit is left over");

static const char letters[] = "abcdefghijklmnopqrstuvwxyz234567";

static uint8_t check_of(const uint8_t bytes[BYTES])
{
	return (uint8_t)crc32c(bytes, CHECK_AT);
}

void token_write(const struct token *token, char ret[TOKEN_TEXT_SIZE])
{
	uint8_t bytes[BYTES] = { (uint8_t)(token->port >> 8), (uint8_t)token->port };
	uint32_t bits = 0, bits_n = 0;

	memcpy(bytes + 2, token->pin, TOKEN_PIN_SIZE);
	memcpy(bytes + 2 + TOKEN_PIN_SIZE, token->secret, TOKEN_SECRET_SIZE);
	bytes[CHECK_AT] = check_of(bytes);
	for (size_t i = 0; i < BYTES; i++) {
		bits = bits << 8 | bytes[i];
		for (bits_n += 8; bits_n >= BITS; bits_n -= BITS)
			*ret++ = letters[bits >> (bits_n - BITS) & 31];
	}
	*ret = '\0';
}

/* -1: none of ours. Capitals are fine, for tokens that were written down. */
static int token_letter_value(char letter)
{
	const char *at;

	if (letter >= 'A' && letter <= 'Z')
		letter = (char)(letter - 'A' + 'a');
	at = letter ? strchr(letters, letter) : NULL;
	return at ? (int)(at - letters) : -1;
}

int token_read(const char *text, struct token *ret)
{
	uint8_t bytes[BYTES];
	uint32_t bits = 0, bits_n = 0;
	size_t n = 0;

	if (strnlen(text, TOKEN_TEXT_SIZE) != TOKEN_TEXT_SIZE - 1)
		return -EINVAL;
	for (; *text; text++) {
		int value = token_letter_value(*text);

		if (value < 0)
			return -EINVAL;
		bits = bits << BITS | (uint32_t)value;
		bits_n += BITS;
		if (bits_n < 8)
			continue;
		bits_n -= 8;
		bytes[n++] = (uint8_t)(bits >> bits_n);
	}
	if (bytes[CHECK_AT] != check_of(bytes))
		return -EBADMSG;
	ret->port = (uint16_t)(bytes[0] << 8 | bytes[1]);
	memcpy(ret->pin, bytes + 2, TOKEN_PIN_SIZE);
	memcpy(ret->secret, bytes + 2 + TOKEN_PIN_SIZE, TOKEN_SECRET_SIZE);
	return 0;
}
