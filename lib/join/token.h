/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A token lets one machine into the cluster, once. It contains the pin of the node's key, by which
 * the machine recognises the node, and a secret, by which the node recognises the machine. As text
 * it is one word, to be copied by hand or mouse.
 *
 * The text is 35 bytes in base32 (RFC 4648, small letters): port, pin, secret, and one byte that
 * tells a typing error from a wrong token.
 */
#ifndef JOIN_TOKEN_H
#define JOIN_TOKEN_H

#include <stddef.h>
#include <stdint.h>

enum {
	TOKEN_PIN_SIZE = 16, /* of the SHA-256 of the public key */
	TOKEN_SECRET_SIZE = 16,
	TOKEN_TEXT_SIZE = 57,     /* with the zero byte */
	TOKEN_PORT_FIRST = 16515, /* TCP; the next to that of libvirtd */
	TOKEN_PORTS = 8,          /* so many tokens at a time */
};

struct token {
	uint16_t port;
	uint8_t pin[TOKEN_PIN_SIZE], secret[TOKEN_SECRET_SIZE];
};

void token_write(const struct token *token, char ret[TOKEN_TEXT_SIZE]);

/* -EINVAL: no token; -EBADMSG: it has the form of one, but a character is wrong. */
int token_read(const char *text, struct token *ret);

#endif
