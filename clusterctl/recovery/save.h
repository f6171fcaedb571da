/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes one backup of the cluster in its store, and tells the cluster how that went. */
#ifndef CLUSTERCTL_RECOVERY_SAVE_H
#define CLUSTERCTL_RECOVERY_SAVE_H

#include "clusterctl/client/session.h"

/* What the daemon says of these backups. */
struct save_state {
	json_t *status, *volumes;
	const json_t *backup;	/* of the status */
	const json_t *store;	/* of the volumes; NULL: there is none */
};

/* The caller frees *ret in any case. It may hold an earlier answer. */
bool save_state_ask(struct ctl *ctl, struct save_state *ret, struct ctl_error *ret_error);
void save_state_free(struct save_state *state);
bool save_is_enabled(const struct save_state *state, struct ctl_error *ret_error);
/* Whether there is a store, and it is mounted here and answers. */
bool save_store_is_here(const struct save_state *state, struct ctl_error *ret_error);

/*
 * *ret_path, for the caller to free, is the new archive. It may be set after a failure, too, which
 * is then of a later step. With if_due it stays NULL if this node has nothing to do.
 */
bool save_cluster(struct ctl *ctl, bool if_due, char **ret_path, struct ctl_error *ret_error);

#endif
