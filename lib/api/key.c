/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/key.h"

#include <gnutls/crypto.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"

enum { BYTES = 32 };

static void write_hex(const uint8_t bytes[BYTES], char ret[API_KEY_SUM_SIZE])
{
	for (size_t i = 0; i < BYTES; i++)
		snprintf(ret + 2 * i, 3, "%02x", bytes[i]);
}

/* The prefix lets scanners find a key that has got into a repository. */
char *api_key_new(void)
{
	char hex[API_KEY_SUM_SIZE];
	uint8_t bytes[BYTES];

	if (gnutls_rnd(GNUTLS_RND_KEY, bytes, sizeof(bytes)) < 0)
		return NULL;
	write_hex(bytes, hex);
	return mem_printf("clusterd_%s", hex);
}

void api_key_sum(const char *secret, char ret[API_KEY_SUM_SIZE])
{
	uint8_t sum[BYTES];

	ret[0] = '\0';
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, secret, strlen(secret), sum) == 0)
		write_hex(sum, ret);
}
