/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Rehearsal: the cluster's part in a test boot (clusterd/core/backup/test_boot.h). It says where a
 * VM is rehearsed, with which CPU, and when the test guest has to go, and it keeps the result.
 *
 * A backup can be verified without a daemon, so these questions may go unanswered.
 */
#ifndef CLUSTERCTL_BACKUP_REHEARSAL_H
#define CLUSTERCTL_BACKUP_REHEARSAL_H

#include "backup/point.h"
#include "clusterctl/backup/trial.h"
#include "clusterctl/client/session.h"

/* The answer to the question "rehearsal", for the caller to free; NULL: none. vm may be NULL. */
json_t *rehearsal_ask(const struct ctl *ctl, const char *vm);
/* Whether this node is the one that the failover plan names. */
bool rehearsal_is_on_failover_node(const json_t *plan);
/* True, with a sentence: a test guest with that much memory must not run on this node now. */
bool rehearsal_must_give_way(const struct ctl *ctl, uint64_t guest_mib, struct buf *why);

/* Gives a definition the CPU and the machine type with which the VM would restart on this node. */
int rehearsal_give_cpu(const json_t *plan, struct buf *xml, struct buf *why);

/* Whether the VM's ready= asks a port, which a test guest does not have. */
bool rehearsal_needs_network(const json_t *plan);

struct rehearsal_result {
	const char *word;	/* passed, failed or unknown */
	const char *text;
	const char *screenshot;	/* NULL: there is none */
	const struct trial_result *trial;
};
/* Puts the result on record. */
bool rehearsal_report(struct ctl *ctl, const json_t *plan, const struct backup_point *point,
		      const struct rehearsal_result *result, struct ctl_error *ret_error);

#endif
