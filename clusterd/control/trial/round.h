/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_TRIAL_ROUND_H
#define CLUSTERD_CONTROL_TRIAL_ROUND_H

/*
 * Each node tries the definitions of all VMs, one at a time, and puts its objections on record
 * (clusterd/core/vm/objections.h). It tries a definition again when that has changed, when its
 * libvirt or QEMU has, and each minute while it objects.
 */

#include "clusterd/control/socket.h"
#include "clusterd/control/trial/queue.h"
#include "clusterd/core/core.h"

struct trial_rounds;

/* All borrowed. */
struct trial_rounds *trial_rounds_new(const struct runtime *runtime, struct trial_queue *queue,
				      const struct core *core, uint32_t node,
				      struct control *control);
/* NULL is fine, here and below. */
void trial_rounds_free(struct trial_rounds *rounds);

/* Begins a round if a record may have changed. */
void trial_rounds_stepped(struct trial_rounds *rounds, const struct core_standing *standing);

#endif
