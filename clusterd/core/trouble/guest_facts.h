/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_TROUBLE_GUEST_FACTS_H
#define CLUSTERD_CORE_TROUBLE_GUEST_FACTS_H

/*
 * Facts that guests report: addresses, OS, file systems. They reach all members like a load,
 * and are kept in memory alone, so that no answer to a client waits for a guest.
 */

#include "clusterd/core/placement/load_reports.h"

/* Only the word of the VM's owner counts. */
void guest_facts_hear(struct loads *loads, const struct state *state, uint32_t node,
		      const Wire__GuestFacts *told);
/* The last that was heard since the VM's last start, at any age; else NULL. */
const Wire__GuestFacts *guest_facts_of(const struct loads *loads, const Wire__Vm *vm);
void guest_facts_free(struct loads *loads);

#endif
