/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the running guests that write to this node's own storage, whatever their paths say: a link
 * on a shared directory may lead there. The report of load tells the cluster.
 */
#include <stdlib.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "migrate/libvirt/local_disk.h"
#include "process/clock.h"
#include "wire/message.h"

enum { STUCK_MS = 30000 }; /* a look that takes longer hangs on some mount */

struct own_disks_job {
	struct job job;
	struct agent *agent;
	Wire__Watch *watch;
};

/* The guest at that place, and a copy of its hardware if it runs here. NULL: there are no more. */
static struct guest *own_disks_next(struct agent *agent, size_t at, Wire__Essence **ret_live)
{
	struct guest *guest;

	pthread_mutex_lock(&agent->lock);
	guest = at < agent->guests_n ? agent->guests[at] : NULL;
	*ret_live = guest && guest->live && guest->state != DOMAIN_STATE_ABSENT
			    ? wire_dup(&guest->live->base)
			    : NULL;
	pthread_mutex_unlock(&agent->lock);
	return guest;
}

static void own_disks_run(struct job *job, struct libvirt_connection *link)
{
	struct own_disks_job *look = (struct own_disks_job *)job;
	_cleanup_(freep) const char **shared = mem_new_array(const char *, look->watch->n_volumes);
	size_t shared_n = 0;
	Wire__Essence *live;
	struct guest *guest;

	for (size_t i = 0; i < look->watch->n_volumes; i++)
		if (look->watch->volumes[i]->declared_shared)
			shared[shared_n++] = look->watch->volumes[i]->target;
	/* Disks in pools of libvirt count as lying on no volume anyway, so libvirt is not asked. */
	for (size_t i = 0; (guest = own_disks_next(look->agent, i, &live)); i++) {
		bool own = live &&
			   local_disk_first(NULL, live->disks, live->n_disks, shared, shared_n);

		atomic_store(&guest->has_own_disk, own);
		wire_free(live);
	}
}

static void own_disks_late(struct job *job)
{
}

static void own_disks_free(struct job *job)
{
	struct own_disks_job *look = (struct own_disks_job *)job;

	atomic_store(&look->agent->looks_for_own_disks, false);
	wire_free(look->watch);
	free(look);
}

void vm_own_disks_queue(struct agent *agent)
{
	struct own_disks_job *look;

	/* One job at a time: where a mount hangs, one thread does. */
	if (atomic_exchange(&agent->looks_for_own_disks, true))
		return;
	look = mem_new(struct own_disks_job);
	*look = (struct own_disks_job){
		.job = { .due_ms = clock_ms() + STUCK_MS,
			 .run = own_disks_run,
			 .late = own_disks_late,
			 .free = own_disks_free },
		.agent = agent,
		.watch = vm_local_watched(agent),
	};
	if (pool_submit(agent->pool, POOL_LONG, &look->job) < 0)
		own_disks_free(&look->job);
}
