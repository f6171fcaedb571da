/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_MAINTAIN_FLAWS_H
#define CLUSTERCTL_MAINTAIN_FLAWS_H

/*
 * Flaws: what is not well, as an object {KEY: sentence}. A flaw keeps its key over a reboot, so a
 * turn can tell those that it has caused from those that were there.
 */

#include "clusterctl/client/session.h"

/*
 * Problems of the cluster that forbid a turn. Others, such as an overdue backup, have nothing to
 * do with it, and a drained node itself causes some, such as too little room.
 */
void flaws_of_cluster(struct ctl *ctl, json_t *flaws);
/* Failed units of this node, and checks of a validation. */
void flaws_of_node(struct ctl *ctl, const char *node, json_t *flaws);
/* Guests on this node that are not ready, as their setting ready defines it. */
void flaws_of_guests(struct ctl *ctl, const char *node, const char *libvirt_uri, json_t *flaws);

/* The key of a question that got no answer. It is never excused. */
#define FLAW_UNKNOWN "unknown"

#endif
