/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The upkeep of guests: the thaw after a freeze, and the clock after a pause.
 *
 * A thaw is noted as owed (owed.h) before the freeze is ordered. Whichever agent has the guest then
 * repeats the thaw until the guest confirms it, or boots. The clock is set when a guest runs again
 * after pauses of some length (pauses.h), and checked after each migration, which begins a new
 * count of them. A freeze by another tool is reported, and left alone unless the guest is to shut
 * down.
 *
 * Lock: upkeep->talk comes before agent->lock, and is never held with guest->order.
 */
#ifndef AGENTS_VM_TROUBLE_UPKEEP_H
#define AGENTS_VM_TROUBLE_UPKEEP_H

#include <pthread.h>

#include "agents/vm/trouble/pauses.h"
#include "base/buf.h"
#include "migrate/libvirt/result.h"
#include "wire/schema.pb-c.h"

struct agent;
struct guest;

/* The events in one life of a guest; under agent->lock. */
struct upkeep_signs {
	unsigned life;	/* +1 with each */
	int libvirt_id; /* 0: it is not there */
	bool can_answer;
	bool has_booted, seems_frozen; /* since the last visit */
	struct pauses pauses;
	uint64_t booted_ms;
	uint64_t due_ms; /* of the next visit; 0: none is needed */
};

/* The debts that follow from them; under talk. */
struct upkeep_debts {
	unsigned life; /* that they are about; 0: none were read */
	unsigned owed, noted; /* OWED_...: in truth, and in the metadata */
	uint64_t clock_ms;    /* since when the clock could have been set */
	bool is_far_behind;
	bool is_clock_unsure; /* it has arrived, with short pauses that nobody has counted */
	uint64_t frozen_ms; /* since when it is seen frozen by another tool; 0: it is not */
	bool is_told;
	Wire__Vm__Freeze told;
};

struct upkeep {
	pthread_mutex_t talk; /* held from a freeze to its first thaw, and during a visit */
	bool is_visited;      /* under agent->lock */
	struct upkeep_signs signs;
	struct upkeep_debts debts;
};

/* From the main thread, now and then: has the guests visited whose turn it is. */
void upkeep_check(struct agent *agent, uint64_t now_ms);

/* The following never block. */

void upkeep_seen(struct agent *agent, struct guest *guest, const struct domain_state *seen);
/* event and detail: of libvirt's life cycle. */
void upkeep_event(struct agent *agent, struct guest *guest, int event, int detail);
void upkeep_new_boot(struct agent *agent, struct guest *guest);
bool upkeep_has_just_booted(struct agent *agent, struct guest *guest);
/* Its guest agent answers pings and refuses all questions, as it does in a freeze. */
void upkeep_seems_frozen(struct agent *agent, struct guest *guest);

/* The following are called in a worker. */

struct upkeep_freeze {
	bool is_ordered;
	int file_systems; /* that are frozen; negative: the freeze has failed */
};
/* upkeep_thaw() must follow. What has gone wrong is added to remarks. */
struct upkeep_freeze upkeep_freeze(struct agent *agent, struct guest *guest, virDomainPtr domain,
				   unsigned timeout_s, struct buf *remarks);
/* True: the guest was frozen all the time in between. A thaw that fails stays owed. */
bool upkeep_thaw(struct agent *agent, struct guest *guest, virDomainPtr domain,
		 struct upkeep_freeze freeze, struct buf *remarks);

/* A frozen guest cannot shut down or reboot, whoever has frozen it. */
void upkeep_before_shutdown(struct guest *guest, virConnectPtr conn);
/* Before a migration or a save: wakes a guest that sleeps. False with the reason in ret. */
bool upkeep_before_leaving(struct agent *agent, struct guest *guest, virConnectPtr conn,
			   struct outcome *ret);

#endif
