/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends a point of a VM to a peer, as the difference to the newest one that both have. */
#ifndef BACKUP_PEER_SEND_H
#define BACKUP_PEER_SEND_H

#include "backup/peer/connect.h"
#include "backup/replica_file.h"
#include "base/argv.h"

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
	bool each_backup;      /* the oldest backup that the peer lacks goes first */
	const char *last_sent; /* the name of the last point that has arrived; NULL: none has */
	uint64_t since_ms;     /* a peer without a point of this site misses no older backup */
	const char *cluster;   /* its uuid: another cluster may write to the same store */
	bool is_vault;	       /* it gets an encrypted point as that is stored */
};

struct peer_sent {
	struct backup_point *point; /* that the peer has now */
	uint64_t bytes;		    /* went over the line */
	bool has_newer;		    /* another call is due */
	struct argv skipped;	    /* older backups, which the peer will never get */
};
void peer_sent_free(struct peer_sent *sent);

/*
 * Sends the newest good point that this site has made, after an older one whose transfer was cut;
 * or, with each_backup, only the next one. -ENODATA: the store has no point of this site. The
 * caller frees *ret in any case.
 */
int peer_send_point(const struct peer_send *send, struct peer_sent *ret, struct buf *why);

#endif
