/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The faults of guests that only their node can see, for its facts. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/device/tpm_keeper.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/qemu_process.h"
#include "wire/message.h"

enum { FAULTS_MAX = 20 }; /* a full volume hits all of its guests, and the record is limited */

static void add_fault(Wire__NodeFacts *facts, const char *uuid, Wire__GuestFault__Kind kind,
		      const char *cause)
{
	Wire__GuestFault *fault;

	if (facts->n_guest_faults == FAULTS_MAX)
		return;
	fault = wire_new(&wire__guest_fault__descriptor);
	wire_set(&fault->uuid, uuid);
	wire_set(&fault->cause, cause);
	fault->kind = kind;
	facts->guest_faults = mem_resize(facts->guest_faults, facts->n_guest_faults + 1,
					 sizeof(*facts->guest_faults));
	facts->guest_faults[facts->n_guest_faults++] = fault;
}

static void add_tpm_fault(void *facts, const char *uuid, const char *cause)
{
	add_fault(facts, uuid, WIRE__GUEST_FAULT__KIND__TPM_NOT_COPIED, cause);
}

/* Guests are never freed. NULL: there are no more. */
static struct guest *next_unknown(struct agent *agent, size_t *at)
{
	struct guest *guest = NULL;

	pthread_mutex_lock(&agent->lock);
	for (; !guest && *at < agent->guests_n; (*at)++)
		if (agent->guests[*at]->state == DOMAIN_STATE_UNKNOWN)
			guest = agent->guests[*at];
	pthread_mutex_unlock(&agent->lock);
	return guest;
}

void vm_faults_gather(struct agent *agent, Wire__NodeFacts *facts)
{
	struct guest *guest;
	size_t at = 0;
	pid_t pid;

	while ((guest = next_unknown(agent, &at)))
		if (qemu_process_find(guest->uuid, &pid) == -ESRCH &&
		    late_write_is_left(guest->uuid) && !late_write_waits_for_memory(guest->uuid)) {
			guest->has_fault = true;
			add_fault(facts, guest->uuid, WIRE__GUEST_FAULT__KIND__LATE_WRITE, "");
		}
	tpm_keeper_each_behind(add_tpm_fault, facts);
}
