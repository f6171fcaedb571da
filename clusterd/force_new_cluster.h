/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_FORCE_NEW_CLUSTER_H
#define CLUSTERD_FORCE_NEW_CLUSTER_H

/*
 * Force makes the store of a stopped daemon that of a new cluster with this node as its only voter
 * (clusterd/core/cluster/force.h): `clusterd --force-new-cluster`. Before the confirmation it shows
 * what there is to go on with, and what is given up.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "clusterd/core/cluster/force.h"
#include "clusterd/store/store.h"

struct forcing;

/*
 * Reads the whole store, which stays the caller's. restore: it is that of a backup, and has its new
 * disk id. Errors with a sentence: -ENODATA: there is nothing to go on with, or not for this node;
 * -EPROTO; -EBADMSG: it is damaged; else what reading came to.
 */
int force_new_cluster_new(struct store *store, bool restore, struct forcing **ret, char *ret_why,
			  size_t size);
void force_new_cluster_free(struct forcing *forcing);

/*
 * The nodes that a forcing of this store would have, whichever it goes on with: what the log has
 * and the records have not yet counts. None of a store of which force_new_cluster_new says what is
 * wrong.
 */
void force_new_cluster_each_node(struct store *store,
				 void (*each)(void *context, const Wire__Node *node),
				 void *context);

/* The name of the cluster that it goes on from. */
const char *force_new_cluster_name(const struct forcing *forcing);
/* For an administrator: what there is, what will be, what is lost. command: how it is done. */
void force_new_cluster_tell(const struct forcing *forcing, uint64_t wall_ms, const char *command,
			    FILE *out);

/*
 * For a cluster that was forced before: prints when and as what, and what it means to do it again.
 * Returns whether anything was printed.
 */
bool force_new_cluster_tell_again(const struct forcing *forcing, FILE *out);

/* Says so if there are fence devices whose secrets the key file at path does not open. */
void force_new_cluster_tell_key(const struct forcing *forcing, const char *path, FILE *out);

/* The new cluster is to begin on a bare server, which is borrowed until it is written. */
void force_new_cluster_set_bare(struct forcing *forcing, const struct bare_server *server);

/* One transaction: does it, or nothing. A sentence for each failure. */
int force_new_cluster_write(struct forcing *forcing, const char *who, char *ret_why, size_t size);

#endif
