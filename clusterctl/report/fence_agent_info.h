/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agent: what clusterd's program for fence calls reports about a fence agent of this node. */
#ifndef CLUSTERCTL_REPORT_FENCE_AGENT_INFO_H
#define CLUSTERCTL_REPORT_FENCE_AGENT_INFO_H

#include "base/argv.h"

#include <stdbool.h>

/* Unknown facts are empty: a test of the device will show them. */
struct fence_agent {
	char *proves_nothing;	/* a sentence: it switches no power; NULL: not known to */
	struct argv params;	/* the parameters that its metadata name */
};

/* Asks the program in the directory; the caller frees what it said by fence_agent_free(). */
void fence_agent_look(const char *dir, const char *name, struct fence_agent *ret);
void fence_agent_free(struct fence_agent *agent);

/*
 * Whether it takes a parameter of that name, for all that is known. *ret_near: if not, the one
 * that may have been meant, borrowed from the agent, or NULL.
 */
bool fence_agent_takes(const struct fence_agent *agent, const char *key, const char **ret_near);

#endif
