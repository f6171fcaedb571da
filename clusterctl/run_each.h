/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs a command for each VM of a selection (client/selection.h). All requests are made before the
 * first operation is waited for, so that the cluster works on them side by side, within its limits.
 */
#ifndef CLUSTERCTL_RUN_EACH_H
#define CLUSTERCTL_RUN_EACH_H

#include "clusterctl/client/session.h"

/* Whether the call has a selection where its command takes the name of a VM. */
bool run_each_is_asked(const struct cli_call *call);
/* Returns the exit. */
int run_each(struct ctl *ctl, const struct cli_call *call);

#endif
