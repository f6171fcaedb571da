/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends a VM's newest point to a peer, as the difference to the newest one that both have. */
#ifndef PEER_SEND_H
#define PEER_SEND_H

#include "backup/replica_file.h"
#include "peer/connect.h"

struct peer_send {
	const struct peer_identity *identity;
	const struct peer_place *place;
	const char *store, *uuid;
	const struct backup_replica *replica;
	uint64_t rate;	      /* bytes a second; 0 = no limit */
	uint64_t patience_ms; /* with a line on which nothing moves */
	/* Called whenever the work moves, with the bytes of the disks that are to be looked at. */
	void (*moved)(void *context, uint64_t done, uint64_t total);
	void *context;
};

/*
 * Sends the newest good point that this site has made, after an older one whose transfer was cut.
 * *ret is the point that the peer has then; *ret_bytes went over the line. -ENODATA: the store has
 * no point of this site.
 */
int peer_send_point(const struct peer_send *send, struct backup_point **ret, uint64_t *ret_bytes,
		    struct buf *why);

#endif
