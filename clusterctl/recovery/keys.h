/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys and the configuration of a node, as an archive has them: an object of files by name. */
#ifndef CLUSTERCTL_RECOVERY_KEYS_H
#define CLUSTERCTL_RECOVERY_KEYS_H

#include "base/buf.h"
#include "clusterctl/client/session.h"

#define KEYS_SECRET "secret.key"
#define KEYS_CONF "clusterd.conf"
#define KEYS_COROSYNC_CONF "corosync.conf"
#define KEYS_CA "cacert.pem"
#define KEYS_CA_KEY "ca.key"
#define KEYS_QEMU_CA "qemu-ca-cert.pem"
#define KEYS_QEMU_CA_KEY "qemu-ca.key"

/* Reads this node's secret key. Wipe it with secret_wipe(). */
bool keys_read_secret(struct buf *ret, struct ctl_error *ret_error);
/* A new key from that passphrase, wrapped by the secret key, for the caller to free. */
bool keys_make_seal(const char *passphrase, char **ret, struct ctl_error *ret_error);

/* Reads the files that this node has now. One that is there and cannot be read is an error. */
bool keys_gather(const struct buf *secret_key, json_t **ret, struct ctl_error *ret_error);
/* Appends a file; false: there is none of that name. */
bool keys_take(const json_t *files, const char *name, struct buf *out);
/* Writes all of them to a directory. */
bool keys_write(const json_t *files, const char *directory, struct ctl_error *ret_error);

#endif
