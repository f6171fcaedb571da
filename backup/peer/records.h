/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends a file of the cluster's records to a vault. */
#ifndef BACKUP_PEER_RECORDS_H
#define BACKUP_PEER_RECORDS_H

#include "backup/peer/connect.h"

#define PEER_RECORDS_PREFIX "cluster-"

enum { PEER_RECORDS_MAX = 1 << 30 }; /* bytes */

/*
 * The file at path becomes DIRECTORY/NAME in the vault's store. The directory is cluster-NAME-UUID,
 * and the name a valid one (base/text.h) of at most 128 bytes. A name is written once: the same
 * content again is fine. -EREMOTE: the peer refuses, as one that is no vault does. Other errors as
 * in connect.h and line.h; this ends when no byte has moved for PEER_PATIENCE_MS.
 */
int peer_send_records(const struct peer_identity *identity, const struct peer_place *place,
		      const char *directory, const char *name, const char *path, struct buf *why);

#endif
