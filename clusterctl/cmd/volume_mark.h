/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps that volume add and volume mark share: both tell the nodes which directory to use. */
#ifndef CLUSTERCTL_CMD_VOLUME_MARK_H
#define CLUSTERCTL_CMD_VOLUME_MARK_H

#include "clusterctl/client/session.h"

/*
 * Asks for a change that names a mark, which is written to path already; "" for none. The mark is
 * removed if the cluster refuses. Takes the request over.
 */
bool volume_mark_send(struct ctl *ctl, json_t *request, const char *path, const char *mark,
		      json_t **ret_verdict, struct ctl_error *ret_error);

/*
 * Gives the nodes a moment to find the directory, and adds those that do not to the verdict.
 * Returns the volume, or NULL with --no-wait or if the volume is gone.
 */
json_t *volume_mark_await_nodes(struct ctl *ctl, json_t *verdict);

/* Warns of the nodes that lack that volume, which may be NULL. */
void volume_mark_warn(const json_t *volume, const char *name, const char *path, bool is_store);

#endif
