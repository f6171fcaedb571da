/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_MAINTAIN_STRANDED_H
#define CLUSTERCTL_MAINTAIN_STRANDED_H

/*
 * A guest is stranded if an update has taken from a node what it uses: a CPU feature, by microcode
 * or kernel, or its machine type. It cannot migrate to any patched node, so the last node's drain
 * would fail after all others were patched. The run stops at the first node instead.
 */

#include "clusterctl/maintain/turn.h"

/* The node's CPU before its update, and the VMs that cannot come anyway; NULL with why. */
json_t *stranded_note(struct turn *turn);
/*
 * False with why if the update has stranded a guest. before: that note; without one, only the VMs
 * in own (their uuids) are known to have run here.
 */
bool stranded_is_none(struct turn *turn, const json_t *before, const json_t *own);

#endif
