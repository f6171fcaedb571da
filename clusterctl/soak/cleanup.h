/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_CLEANUP_H
#define CLUSTERCTL_SOAK_CLEANUP_H

/*
 * Cleanup: ends a soak, and removes its guests and disks. Any process on any node may do that, also
 * twice or beside another one. Guests are known by their uuid, and disks by their exact names.
 */

#include "clusterctl/client/session.h"

/* order: its uuid, volume and guests, as in the record. state: its end, unless it has one. */
bool soak_clean(struct ctl *ctl, const json_t *order, const char *state,
		struct ctl_error *ret_error);
/* The same for the last soak, if it has been left behind. A failure is only said. */
void soak_clean_abandoned(struct ctl *ctl);

/* Forks a process that cleans if this one ends without dismissing it. A descriptor, or -errno. */
int soak_janitor_start(struct ctl *ctl, const json_t *order);
void soak_janitor_dismiss(int janitor);

#endif
