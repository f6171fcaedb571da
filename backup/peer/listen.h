/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The receiver: it answers peers on a port, each connection in a process of its own. */
#ifndef BACKUP_PEER_LISTEN_H
#define BACKUP_PEER_LISTEN_H

#include "backup/peer/room.h"
#include "backup/point.h"

struct peer_partner {
	const char *name, *key;
	const char *store;	/* takes its points; "" = that is not reached from here */
	struct peer_room *room; /* NULL: no limit */
	const char *new_key;	/* as of struct peer_place */
};

struct peer_site {
	const struct peer_identity *identity;
	const struct peer_partner *partners;
	size_t n_partners;
	const char *handler; /* the path of clusterctl; NULL: this site is a vault */

	/* How a cluster stores what it receives. A vault does as the sender has done. */
	bool has_block_sums;
	struct backup_encryption encryption;

	/* A vault is asked before it takes backups, or gives them out. NULL: it is a cluster. */
	int (*may_receive)(const void *context, struct buf *why);
	int (*may_restore)(const void *context, const struct peer_partner *partner,
			   struct buf *why);
	const void *context;
};

/* A socket that listens on an IP address, or on all for NULL. */
int peer_listen_open(const char *address, uint16_t port, int *ret_fd, struct buf *why);
/* Serves until the process is ended, and all that it has started ends with it. */
int peer_listen(const struct peer_site *site, int fd, struct buf *why);

#endif
