/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/token.h"

#include <errno.h>
#include <stdlib.h>

#include "backup/peer/frame.h"
#include "backup/sums.h"
#include "base/base32.h"
#include "base/crc32c.h"

enum { VERSION = 1, AT_KIND = 1, AT_PORT = 2, AT_KEY = 4, AT_CHECK = 36, BYTES = 40 };

void peer_token_write(const struct peer_token *token, char ret[PEER_TOKEN_TEXT_SIZE])
{
	uint8_t bytes[BYTES] = { VERSION, token->is_vault };

	peer_number_write(token->port, 2, bytes + AT_PORT);
	for (size_t i = 0; i < AT_CHECK - AT_KEY; i++) {
		const char pair[] = { token->key[2 * i], token->key[2 * i + 1], '\0' };

		bytes[AT_KEY + i] = (uint8_t)strtoul(pair, NULL, 16);
	}
	peer_number_write(crc32c(bytes, AT_CHECK), 4, bytes + AT_CHECK);
	base32_write(bytes, BYTES, ret);
}

int peer_token_read(const char *text, struct peer_token *ret)
{
	uint8_t bytes[BYTES];

	if (base32_read(text, BYTES, bytes) < 0)
		return -EINVAL;
	if (peer_number_read(bytes + AT_CHECK, 4) != crc32c(bytes, AT_CHECK))
		return -EBADMSG;
	if (bytes[0] != VERSION || bytes[AT_KIND] > 1)
		return -EPROTONOSUPPORT;
	if (!peer_number_read(bytes + AT_PORT, 2))
		return -EINVAL;
	ret->port = (uint16_t)peer_number_read(bytes + AT_PORT, 2);
	ret->is_vault = bytes[AT_KIND];
	backup_sha256_text(bytes + AT_KEY, ret->key);
	return 0;
}
