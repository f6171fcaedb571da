/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BACKUP_CLUSTER_BACKUP_H
#define CLUSTERD_CORE_BACKUP_CLUSTER_BACKUP_H

/*
 * The records of the cluster's own backup. clusterctl makes that backup when a node's timer finds
 * it due, and reports the outcome. Two internal settings hold what all nodes must know:
 *
 *   cluster_backup.seal     the key that was derived from the passphrase, encrypted by the secret
 *                           key of the nodes; "off": disabled; "": nobody has decided yet
 *   cluster_backup.outcome  "GOOD_MS PROBLEM": the date of the last good backup, and what went
 *                           wrong in the last attempt, if anything
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

#define CLUSTER_BACKUP_OFF "off"

/* The texts are borrowed from the state. */
struct cluster_backup {
	bool is_enabled, is_declined;
	const char *seal;		/* "" unless it is enabled */
	const Wire__Volume *store;	/* NULL: there is none */
	uint64_t good_ms;		/* 0: there is none with this seal */
	const char *problem;
};

struct cluster_backup cluster_backup_of(const struct state *state);

/* The moment of the schedule that still needs a backup; 0: none. */
uint64_t cluster_backup_due_ms(const struct state *state, uint64_t wall_ms, int32_t utc_offset_s);
/* A message if an administrator should act, for the caller to free; else NULL. */
char *cluster_backup_warning(const struct state *state, uint64_t wall_ms);

#endif
