/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keys of encrypted restore points that this process knows. A program adds them before it opens
 * such a point, and they last until it ends. Removing points and checking their sums needs no key.
 */
#ifndef BACKUP_KEYS_H
#define BACKUP_KEYS_H

#include "backup/cluster/seal.h"
#include "backup/point.h"

/* QEMU's name for the secret object that backup_keys_object() defines. */
#define BACKUP_KEY_OBJECT "backup-key"

/* Returns what the record of a point says of this key. */
struct backup_encryption backup_keys_add(const struct seal *seal);
/*
 * The same for those that the cluster's records keep under the secret key in that file. Unless ret
 * is NULL, it gets the last one, which then must open.
 */
int backup_keys_add_wrapped(char *const *wrapped, size_t n, const char *key_file,
			    struct backup_encryption *ret, struct buf *why);
/* -EKEYREJECTED: the point was encrypted with another passphrase. */
int backup_keys_add_passphrase(const struct backup_encryption *encryption, const char *passphrase);

/* Whether the point can be read: it is plain, or its key is known. */
bool backup_keys_open(const struct backup_point *point);

/*
 * The argument of QEMU's --object, for the caller to free. It names a file in this process's
 * memory, so the key is on no disk and in no command line. -ENOKEY, here and below.
 */
int backup_keys_object(const struct backup_encryption *encryption, char **ret, struct buf *why);

/* Appends the clear content of a point's file that is not an image. */
int backup_point_get(const struct backup_point *point, const char *name, size_t max,
		     struct buf *out, struct buf *why);
/* Writes such a file, encrypted if the point is. */
int backup_point_put(const struct backup_point *point, const char *name, const struct buf *clear,
		     struct buf *why);

#endif
