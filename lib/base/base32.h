/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Bytes as one word that can be copied by hand: base32 of RFC 4648, in small letters. */
#ifndef BASE_BASE32_H
#define BASE_BASE32_H

#include <stddef.h>
#include <stdint.h>

/* n is a multiple of 5. The text has 8 letters for 5 bytes, and a zero byte. */
void base32_write(const uint8_t *bytes, size_t n, char *ret_text);
/* Capitals are fine. -EINVAL: it is not the text of n bytes; ret may have been written then. */
int base32_read(const char *text, size_t n, uint8_t *ret);

#endif
