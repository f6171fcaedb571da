/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How another site learns of this one. */
#ifndef CLUSTERCTL_CMD_SITE_PEER_H
#define CLUSTERCTL_CMD_SITE_PEER_H

#include "clusterctl/client/session.h"

/* Returns the command for the other site and its parts, or NULL. typed may be NULL. */
json_t *peer_introduction(struct ctl *ctl, const char *typed, struct ctl_error *ret_error);

#endif
