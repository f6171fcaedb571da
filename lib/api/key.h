/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef API_KEY_H
#define API_KEY_H

/* The secret of a key for clusterd-gate. The cluster keeps only its sum. */

enum { API_KEY_SUM_SIZE = 65 };

/* A new secret, which the caller frees; NULL: the system has no random numbers. */
char *api_key_new(void);
/* SHA-256 in hex. The secret has 256 random bits, so it needs neither salt nor a slow hash. */
void api_key_sum(const char *secret, char ret[API_KEY_SUM_SIZE]);

#endif
