/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a node leave DLM before it is reported as fenced. After a short split the node may take
 * part again. A dlm_controld that gets "fenced" then begins anew with that node, throws it out, and
 * takes its own next message for refused: "skip N is nacked" (match_change() in
 * dlm_controld/cpg.c). It then grants no more locks.
 */
#ifndef AGENTS_DLM_EXPEL_MEMBER_H
#define AGENTS_DLM_EXPEL_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "agents/dlm/ask_daemon.h"

/*
 * True: the node, which has been cut off, takes no part. False: look again. If it is still to be
 * fenced, and clusterd at that path still says that it has been, its Corosync has been told to end,
 * as dlm_controld would do later. That takes seconds.
 */
bool dlm_expel(const char *path, uint32_t node, char ret_why[DLM_WHY_SIZE]);

#endif
