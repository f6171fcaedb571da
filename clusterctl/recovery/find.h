/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the archives of clusters from a path: a store, a cluster's directory, or one archive. */
#ifndef CLUSTERCTL_RECOVERY_FIND_H
#define CLUSTERCTL_RECOVERY_FIND_H

#include "backup/cluster/archive.h"
#include "clusterctl/client/session.h"

/* An array with a row for each, the oldest of a directory first. It may be empty. */
bool archives_list(const struct ctl *ctl, const char *from, json_t **ret,
		   struct ctl_error *ret_error);

/*
 * Reads the newest one. It never guesses among several clusters, nor takes an older one for a
 * damaged one: the error names the choices. The caller frees *ret in any case.
 */
bool archives_read_newest(const struct ctl *ctl, const char *from, struct archive *ret,
			  struct ctl_error *ret_error);

/* Says which archive it is, asks for the passphrase, and opens it. */
bool archives_unseal(const struct ctl *ctl, const struct archive *archive,
		     struct archive_contents *ret, struct ctl_error *ret_error);

#endif
