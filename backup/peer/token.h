/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A token tells one site how to recognise another. It is no secret. The text is 40 bytes in base32:
 * version, kind, port, the hash of the key, and a checksum that reveals typing errors.
 */
#ifndef BACKUP_PEER_TOKEN_H
#define BACKUP_PEER_TOKEN_H

#include <stdbool.h>

#include "backup/peer/identity.h"

enum { PEER_TOKEN_TEXT_SIZE = 65, PEER_PORT_DEFAULT = 16524 };

struct peer_token {
	uint16_t port;
	bool is_vault;
	char key[PEER_KEY_SIZE];
};

void peer_token_write(const struct peer_token *token, char ret[PEER_TOKEN_TEXT_SIZE]);
/*
 * -EINVAL: no token; -EBADMSG: it has the form of one, but a character is wrong; -EPROTONOSUPPORT:
 * a later version has made it.
 */
int peer_token_read(const char *text, struct peer_token *ret);

#endif
