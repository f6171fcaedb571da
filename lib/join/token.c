/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/token.h"

#include <errno.h>
#include <string.h>

#include "base/base32.h"
#include "base/crc32c.h"

enum { BITS = 5, CHECK_AT = 2 + TOKEN_PIN_SIZE + TOKEN_SECRET_SIZE, BYTES = CHECK_AT + 1 };
_Static_assert(BYTES * 8 == (TOKEN_TEXT_SIZE - 1) * BITS, "no bit is left over");

static uint8_t check_of(const uint8_t bytes[BYTES])
{
	return (uint8_t)crc32c(bytes, CHECK_AT);
}

void token_write(const struct token *token, char ret[TOKEN_TEXT_SIZE])
{
	uint8_t bytes[BYTES] = { (uint8_t)(token->port >> 8), (uint8_t)token->port };

	memcpy(bytes + 2, token->pin, TOKEN_PIN_SIZE);
	memcpy(bytes + 2 + TOKEN_PIN_SIZE, token->secret, TOKEN_SECRET_SIZE);
	bytes[CHECK_AT] = check_of(bytes);
	base32_write(bytes, BYTES, ret);
}

int token_read(const char *text, struct token *ret)
{
	uint8_t bytes[BYTES];

	if (base32_read(text, BYTES, bytes) < 0)
		return -EINVAL;
	if (bytes[CHECK_AT] != check_of(bytes))
		return -EBADMSG;
	ret->port = (uint16_t)(bytes[0] << 8 | bytes[1]);
	memcpy(ret->pin, bytes + 2, TOKEN_PIN_SIZE);
	memcpy(ret->secret, bytes + 2 + TOKEN_PIN_SIZE, TOKEN_SECRET_SIZE);
	return 0;
}
