/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests a fence device that was added or changed. The test is part of the command, because an
 * untested device protects nothing.
 */
#ifndef CLUSTERCTL_CMD_FENCE_PROVE_H
#define CLUSTERCTL_CMD_FENCE_PROVE_H

#include "clusterctl/client/session.h"

struct fence_prove {
	const char *device;
	const char *done;	/* "added" */
	const json_t *nodes;	/* the names of those that it fences */
	bool has_password;	/* as far as is known */
};

/* Asks the device for each node, says what came of it, and returns the exit. Takes the verdict. */
int fence_prove_run(struct ctl *ctl, const struct fence_prove *proving, json_t *verdict);

#endif
