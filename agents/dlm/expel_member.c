/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/dlm/expel_member.h"

#include <corosync/cfg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "csv/driver/dlm_split.h"
#include "process/clock.h"

enum { LOOKS = 3, LOOK_MS = 10000 };

/* A node that has rebooted shows that sooner: then dlm_controld ends this process. */
enum { PROOF_MS = 3000 };
/* Corosync needs this long to report that a node is gone. */
enum { LEAVE_MS = 250 };

/* A busy dlm_controld takes its time. One that never answers must not hold up the fence. */
static char *ask_status(void)
{
	char *status = NULL;

	for (int i = 0; i < LOOKS && (!status || !*status); i++) {
		free(status);
		status = dlm_ask_status(LOOK_MS);
	}
	return status;
}

static cs_error_t end_corosync_of(uint32_t node)
{
	corosync_cfg_handle_t cfg;
	cs_error_t r = corosync_cfg_initialize(&cfg, NULL);

	if (r != CS_OK)
		return r;
	r = corosync_cfg_kill_node(cfg, node,
				   "clusterd has cut this node off, and DLM is waiting for it");
	corosync_cfg_finalize(cfg);
	return r;
}

bool dlm_expel(const char *path, uint32_t node, char ret_why[DLM_WHY_SIZE])
{
	_cleanup_(freep) char *first = ask_status(), *status = NULL;
	cs_error_t r;

	if (!dlm_has_member(first, node))
		return true;
	clock_sleep(PROOF_MS);
	status = ask_status();
	if (!dlm_has_member(status, node))
		return true;
	/* The node has rebooted. A yes would be taken as the answer to its next failure. */
	if (!dlm_has_split_member(status, node)) {
		snprintf(ret_why, DLM_WHY_SIZE,
			 "the node is a DLM member, and DLM no longer needs it fenced");
		return false;
	}
	/* All that has taken its time, and the node may have its storage again. */
	if (!dlm_ask(path, node, 0, 0, ret_why))
		return false;
	r = end_corosync_of(node);
	snprintf(ret_why, DLM_WHY_SIZE,
		 "the node is cut off, but its dlm_controld is still a member: its Corosync was "
		 "told to exit (result %d)", (int)r);
	clock_sleep(LEAVE_MS);
	return false;
}
