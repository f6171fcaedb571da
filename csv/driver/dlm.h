/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * DLM, the lock manager of GFS2, with its daemon dlm_controld. Before dlm_controld gives the locks
 * of a lost node to others, it must ask clusterd whether that node is fenced (dlm.conf(5),
 * fence_all).
 */
#ifndef CSV_DRIVER_DLM_H
#define CSV_DRIVER_DLM_H

#include <stdbool.h>

#include "csv/driver/dlm_split.h"

/*
 * Makes dlm_controld run and ask clusterd. Writes /etc/dlm/dlm.conf if there is none, and leaves a
 * different one as it is. run_dir: see dlm_split.h. why has VOLUME_WHY_SIZE bytes.
 *
 *	-EEXIST		dlm.conf says something else
 *	-EBUSY		dlm_controld runs without it, or has ended, and cannot begin anew: there are
 *			lockspaces
 *	-EAGAIN		it does not start
 */
int dlm_prepare(const char *run_dir, char *why);
/*
 * After a boot, Corosync gives one of two nodes no quorum until it has seen the other. This ends
 * that wait. DLM still grants no lock until the absent node has been cut off.
 */
void dlm_stop_waiting_for_all(void);

/*
 * Whether dlm_controld has ended and left mounts. Only a boot mends that: here all requests for
 * locks wait, and elsewhere those for this node's locks, until it is cut off.
 */
bool dlm_has_ended(void);
/*
 * Whether this node is a member of that lockspace, so that others must ask it for locks. A file
 * system leaves it as the last step of an unmount or a withdrawal. Never blocks.
 */
bool dlm_is_member(const char *lockspace);

/*
 * Whether dlm_controld grants no locks, because nodes that were apart are together again. That
 * lasts until most of them have booted, or were cut off and reset. False also if dlm_controld does
 * not answer. ret_split: otherwise, the nodes that it waits for.
 */
bool dlm_waits_for_merge(struct dlm_split *ret_split);

/*
 * Corosync's name of the cluster (totem.cluster_name), which is part of the name of GFS2's lock
 * table. Blocks as long as Corosync does.
 *
 *	-EAGAIN		Corosync does not say
 *	-EINVAL		no name, or one that DLM does not accept
 */
enum { DLM_CLUSTER_MAX = 32 };
int dlm_cluster(char ret[DLM_CLUSTER_MAX + 1], char *why);

/* ---------------------------------------------------------------- parts, for tests */

/* Parts with another root. 1: the file was written; 0: it was right. */
int dlm_configure(const char *root, const char *program, char *why);
/* By the output of dlm_tool status -v. */
bool dlm_says_merge(const char *status);

#endif
