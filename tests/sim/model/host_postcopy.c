/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Migrations by post-copy, as migrate/libvirt/postcopy.h makes them. */
#include "tests/sim/model/host_private.h"

#include <string.h>

static bool is_split(const struct guest *guest)
{
	return guest_is_here(guest) && strcmp(guest->reason, "postcopy") == 0;
}

static void hold_for(struct host *host, struct job *job, struct guest *guest)
{
	job->life = guest->life;
	guest->job = job->number;
	job_next(host, job, 20000 * host->world->job_ms, 400000 * host->world->job_ms);
}

static void postcopy_begins(struct host *host, struct job *job, struct guest *guest,
			    struct host *to)
{
	struct guest *copy = guest_know(to, job->request->domain);

	if (guest->state != STATE(RUNNING) || guest_is_here(copy) ||
	    !host_hook_allows(to, guest->uuid, RIGHT_INCOMING)) {
		job_done(host, job, CODE(RAN_ON), "it cannot begin");
		return;
	}
	guest_begin(to, copy, STATE(INCOMING), "");
	copy->from = host->node;
	hold_for(host, job, guest);
}

/* No commit comes in between. The order to run may be lost, or the copy die at once. */
static void postcopy_switches(struct host *host, struct job *job, struct guest *guest,
			      struct host *to)
{
	struct guest *copy = guest_find(to, guest->uuid);

	world_tell(host->world, "n%u: %s goes to n%u by post-copy", host->node, guest->name,
		   to->node);
	guest_become(host, guest, STATE(PAUSED), "postcopy");
	copy->memory = guest->memory;
	if (!world_permille(host->world, 50))
		guest_become(to, copy, STATE(RUNNING), "postcopy");
	if (world_permille(host->world, 100))
		host_guest_ends(world_permille(host->world, 500) ? to : host, guest->uuid, false);
	job_next(host, job, 20000 * host->world->job_ms, 400000 * host->world->job_ms);
}

static void postcopy_goes_on(struct host *host, struct job *job, struct guest *guest,
			     struct host *to)
{
	struct guest *copy = guest_find(to, guest->uuid);

	if (!guest_is_here(copy)) {
		job_done(host, job, CODE(HOPELESS), "the destination has lost it");
	} else if (!is_split(copy)) {
		job_done(host, job, CODE(FAILED), "it is not in post-copy there");
	} else if (job->step == 0) {
		hold_for(host, job, guest);
	} else {
		guest_become(to, copy, STATE(RUNNING), "");
		host->world->counts.moves++;
		if (!world_permille(host->world, 300))
			guest_end(host, guest, CAUSE(HANDED_OVER));
		job_done(host, job, guest_is_here(guest) ? CODE(FAILED) : CODE(OK), "");
	}
}

void job_postcopy(struct host *host, struct job *job, struct host *to)
{
	const char *uuid = job->request->domain->uuid;
	struct guest *guest = job->step ? job_subject(host, job) : guest_find(host, uuid);
	const struct guest *copy = to ? guest_find(to, uuid) : NULL;

	if (!guest_is_here(guest))
		job_done(host, job, CODE(ABSENT), "it is gone");
	else if (job->step == 0 && (guest->job || !job->ask))
		job_done(host, job, CODE(FAILED), "it is being moved already");
	else if (!to || host_is_hung(to) || host_refuses(host, HOST_MOVES))
		job_done(host, job, is_split(guest) ? CODE(FAILED) : CODE(RAN_ON), "no connection");
	else if (is_split(guest))
		postcopy_goes_on(host, job, guest, to);
	else if (job->step == 0)
		postcopy_begins(host, job, guest, to);
	else if (copy && copy->state == STATE(INCOMING))
		postcopy_switches(host, job, guest, to);
	else
		job_done(host, job, CODE(RAN_ON), "the copy is lost");
}
