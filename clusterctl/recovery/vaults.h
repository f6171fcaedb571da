/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends an archive to the peers that are vaults. */
#ifndef CLUSTERCTL_RECOVERY_VAULTS_H
#define CLUSTERCTL_RECOVERY_VAULTS_H

#include "clusterctl/client/session.h"

/* All vaults are tried; the error is that of the first one that fails. */
bool vaults_send(struct ctl *ctl, const char *path, struct ctl_error *ret_error);

#endif
