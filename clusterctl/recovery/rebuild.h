/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a bare server the first node of a cluster from an archive: a setup like that of create,
 * with the old secret key, the old CAs and the old records.
 *
 * Corosync gets a new key. So an old server that comes back can neither join nor disturb.
 */
#ifndef CLUSTERCTL_RECOVERY_REBUILD_H
#define CLUSTERCTL_RECOVERY_REBUILD_H

#include "backup/cluster/archive.h"
#include "clusterctl/join/setup.h"

/* What the setup is to be, with this server as that node of the archive. Takes the links over. */
json_t *rebuild_wanted(const struct archive *archive, const struct archive_contents *contents,
		       const json_t *node, json_t *links);

/* Writes the files and the store. setup_look() has agreed. */
bool rebuild_install(struct setup *setup, const struct archive_contents *contents,
		     struct ctl_error *ret_error);

#endif
