/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_SECRETS_H
#define CLUSTERD_SECRETS_H

/*
 * A seal is the cluster's key for secrets: what it seals (AES-256-GCM) can be kept and sent by any
 * node, and opened only by a node that has the key file, only under the name it was sealed for.
 *
 * Sealed: version byte 1, nonce 12 bytes, ciphertext, tag 16 bytes. The name goes in as
 * associated data. Nonces are random; a cluster seals far fewer than the 2^32 messages
 * for which that is good (NIST SP 800-38D, 8.3).
 */

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/cleanup.h"

struct secrets;

/*
 * The name under which the password of a volume's array is sealed; a fence device cannot have such
 * a name.
 */
enum { SEAL_NAME_SIZE = 140 };
void secrets_name_volume(const char *volume, char ret[SEAL_NAME_SIZE]);
/* The same for a channel of notifications. */
void secrets_name_channel(const char *channel, char ret[SEAL_NAME_SIZE]);

enum { SEAL_KEY_SIZE = 32, SEAL_OVERHEAD = 1 + 12 + 16, SEAL_CLEAR_MAX = 4000 };

/*
 * Reads the key: a file of exactly 32 bytes, owned by root (or by the effective user), mode 0400 or
 * 0600. A sentence in ret_why when it is not: -ENOENT there is none, -EPERM owner or mode, -EINVAL
 * size.
 */
int secrets_load(const char *path, struct secrets **ret, char *ret_why, size_t size);
void secrets_free(struct secrets *seal);
DEFINE_CLEANUP(struct secrets *, secrets_free);

/* Makes a key file, mode 0400. -EEXIST: there is something already, which stays. */
int secrets_make_key(const char *path);

/* Appends to out. -EMSGSIZE: clear is longer than SEAL_CLEAR_MAX. */
int secrets_close(const struct secrets *seal, const char *name, const void *clear,
		  size_t clear_size, struct buf *out);

/*
 * ret_clear is allocated, ret_size bytes; wipe it with secrets_wipe(). -EBADMSG: damaged, sealed
 * with another key or for another name.
 */
int secrets_open(const struct secrets *seal, const char *name, const void *sealed,
		 size_t sealed_size, uint8_t **ret_clear, size_t *ret_size);

/*
 * During a rekey (file/secret_key.h): appends the secret under the present key, if only the other
 * key opens it. Otherwise it appends nothing.
 */
int secrets_reseal(const struct secrets *seal, const char *name, const void *sealed,
		   size_t sealed_size, struct buf *out);

/* Overwrites and frees. NULL is fine. */
void secrets_wipe(uint8_t *clear, size_t size);

#endif
