/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of cluster rekey that cluster restore --new-keys uses. */
#ifndef CLUSTERCTL_CMD_CLUSTER_REKEY_H
#define CLUSTERCTL_CMD_CLUSTER_REKEY_H

#include "clusterctl/client/session.h"

/*
 * Begins a rekey unless one is running, and follows it to its end. *ret_steps are the sentences,
 * which were printed, about what a person must still do.
 */
bool rekey_run(struct ctl *ctl, json_t **ret_steps, struct ctl_error *ret_error);

#endif
