/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A copy is the directory of a VM in a store, to which a peer has sent points. */
#ifndef CLUSTERCTL_SITE_COPIES_H
#define CLUSTERCTL_SITE_COPIES_H

#include "backup/replica_file.h"
#include "backup/store.h"
#include "clusterctl/site/site.h"

struct copy {
	char *path, *uuid;
	char *name;			/* in this cluster, or else in its newest point */
	const char *store;		/* the name of the volume */
	const json_t *peer;		/* NULL: the sender is no peer any more */
	struct backup_replica replica;	/* what the sender has said; not to be trusted */
	struct backup_catalogue catalogue; /* read without the lock; has own points, too */
};

struct copies {
	struct copy *items;
	size_t n;
	struct ctl_error trouble;	/* why a store was not read; without a text: all were */
};

/* Those with that name or uuid, or all for NULL. They borrow from the site. */
void copies_read(const struct site *site, const char *name, struct copies *ret);
void copies_free(struct copies *copies);

/* The one that people mean by a name or uuid, borrowed from *ret, which the caller frees. */
struct copy *copies_find(const struct site *site, const char *name, struct copies *ret,
			 struct ctl_error *ret_error);
/* The same for a peer, which finds only what it has sent to its store. */
struct copy *copies_find_of(const struct site *site, const json_t *peer, const char *uuid,
			    struct copies *ret, struct ctl_error *ret_error);

/* The names of all, for completion; NULL if the daemon does not answer. */
json_t *copies_names(struct ctl *ctl);

/* Reads its points and the sender's words again. */
bool copy_refresh(struct copy *copy, struct ctl_error *ret_error);
/* What people call its sender. */
const char *copy_sender(const struct copy *copy);
bool copy_has_sent(const struct copy *copy, const struct backup_point *point);
/* The newest point that the sender has sent; NULL: there is none. */
const struct backup_point *copy_newest(const struct copy *copy);
/* That one, or the point that was typed; NULL with an error. */
const struct backup_point *copy_choose(const struct copy *copy, const char *typed,
				       struct ctl_error *ret_error);

#endif
