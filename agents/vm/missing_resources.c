/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds which of the resources that VMs name outside of volumes this node lacks. */
#include <stdlib.h>
#include <string.h>

#include "agents/vm/disk_identity.h"
#include "agents/vm/host_resources.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/volume_path.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stable_name.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	STUCK_MS = 30000, /* a look that takes longer hangs on some mount */
	SOON_MS = 100,	  /* the facts wait so long for one */
};

struct vm_local {
	/* under agent->lock; messages for their lists, which are replaced and never changed */
	Wire__Watch *wanted;	/* the names, as the last Watch had them */
	Wire__NodeFacts *found; /* what is lacking, as the last look found it */
	bool looking, current;	/* current: that was a look for all that is wanted */
};

struct vm_local *vm_local_new(void)
{
	struct vm_local *local = mem_new(struct vm_local);

	local->wanted = wire_new(&wire__watch__descriptor);
	local->found = wire_new(&wire__node_facts__descriptor);
	local->current = true;
	return local;
}

/* ---------------------------------------------------------------- looking */

struct local_job {
	struct job job;
	struct agent *agent;
	Wire__Watch *wanted;
	bool begun;
};

static void missing_add_name(Wire__NodeFacts *found, const char *name)
{
	found->lacks = mem_resize(found->lacks, found->n_lacks + 1, sizeof(char *));
	found->lacks[found->n_lacks++] = mem_strdup(name);
}

static void add_disk_name(Wire__NodeFacts *found, char *text)
{
	found->disk_names =
		mem_resize(found->disk_names, found->n_disk_names + 1, sizeof(char *));
	found->disk_names[found->n_disk_names++] = text;
}

/* Notes what other nodes must know before a guest goes there with a disk of that name. */
static void note_disk_name(Wire__NodeFacts *found, const char *name)
{
	_cleanup_(freep) char *lasting = stable_name_name("", name);
	/* A disk that a guest had by that name, and that is not here now, is in doubt, too. */
	bool doubts =
		domain_path_is_passing(name) && disk_identity_doubts(DISK_MEMORY_DIR, "", name);

	if ((lasting || doubts) &&
	    found->n_disk_names < wire_list_max(&wire__node_facts__descriptor, "disk_names"))
		add_disk_name(found, mem_printf("%s=%s", name, doubts ? "" : lasting));
}

static int missing_compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* libvirt is asked only if a disk is named by one of its pools. */
static virConnectPtr connection_for(struct local_job *look, struct libvirt_connection *link)
{
	virConnectPtr conn = NULL;
	char why[VM_WHY_SIZE];
	bool asks = false;

	for (size_t i = 0; i < look->wanted->n_local; i++)
		asks |= look->wanted->local[i][0] != '/' &&
			host_resource_is_disk(look->wanted->local[i]);
	return asks && agent_connect(look->agent, link, &conn, why) == 0 ? conn : NULL;
}

/* By the last look; only the next one, which this is, replaces what that found. */
static bool was_lacking(struct local_job *look, const char *name)
{
	const Wire__NodeFacts *found;

	pthread_mutex_lock(&look->agent->lock);
	found = look->agent->local->found;
	pthread_mutex_unlock(&look->agent->lock);
	return found->n_lacks &&
	       bsearch(&name, found->lacks, found->n_lacks, sizeof(char *), missing_compare_names);
}

static Wire__NodeFacts *find_lacks(struct local_job *look, struct libvirt_connection *link)
{
	Wire__NodeFacts *found = wire_new(&wire__node_facts__descriptor);
	const Wire__Watch *wanted = look->wanted;
	const char **shared = mem_new_array(const char *, wanted->n_volumes);
	virConnectPtr conn = connection_for(look, link);
	size_t shared_n = 0, e = 0;

	for (size_t i = 0; i < wanted->n_volumes; i++)
		if (wanted->volumes[i]->declared_shared)
			shared[shared_n++] = wanted->volumes[i]->target;
	for (size_t i = 0; i < wanted->n_local; i++) {
		const char *name = wanted->local[i];
		bool elsewhere = e < wanted->n_elsewhere && wanted->elsewhere[e] == i;

		e += elsewhere;
		note_disk_name(found, name);
		if (host_resource_is_disk(name)
			    ? host_resource_is_lacking_disk(conn, name, was_lacking(look, name),
							    elsewhere, shared, shared_n)
			    : host_resource_is_lacking("", name))
			missing_add_name(found, name);
	}
	if (found->n_lacks > 1)
		qsort(found->lacks, found->n_lacks, sizeof(char *), missing_compare_names);
	free(shared);
	return found;
}

/* One job for all: where a mount hangs, one thread does, and what was found before holds. */
static void run_look(struct job *job, struct libvirt_connection *link)
{
	struct local_job *look = (struct local_job *)job;
	struct vm_local *local = look->agent->local;
	Wire__NodeFacts *found, *old;
	bool news;

	look->begun = true;
	found = find_lacks(look, link);
	pthread_mutex_lock(&look->agent->lock);
	old = local->found;
	news = !local->current || !wire_equal(&old->base, &found->base);
	local->found = found;
	local->current = wire_equal(&local->wanted->base, &look->wanted->base);
	local->looking = false;
	pthread_mutex_unlock(&look->agent->lock);
	wire_free(old);
	/* The gathering that asked may not have waited for it. */
	if (news)
		vm_facts_queue(look->agent, false);
}

static void ignore_late(struct job *job)
{
}

/* A job that was due before it got a thread has not begun: the next one may. */
static void free_look(struct job *job)
{
	struct local_job *look = (struct local_job *)job;

	if (!look->begun) {
		pthread_mutex_lock(&look->agent->lock);
		look->agent->local->looking = false;
		pthread_mutex_unlock(&look->agent->lock);
	}
	wire_free(look->wanted);
	free(look);
}

static void missing_queue_check(struct agent *agent)
{
	struct local_job *look;
	Wire__Watch *wanted = NULL;

	pthread_mutex_lock(&agent->lock);
	if (!agent->local->looking)
		wanted = wire_dup(&agent->local->wanted->base);
	agent->local->looking = true;
	pthread_mutex_unlock(&agent->lock);
	if (!wanted)
		return;
	look = mem_new(struct local_job);
	*look = (struct local_job){
		.job = { .due_ms = clock_ms() + STUCK_MS,
			 .run = run_look,
			 .late = ignore_late,
			 .free = free_look },
		.agent = agent,
		.wanted = wanted,
	};
	if (pool_submit(agent->pool, POOL_LONG, &look->job) < 0)
		free_look(&look->job);
}

/* No look is under way, and the last one covered all that is wanted now. */
static bool has_looked(struct agent *agent)
{
	bool looked;

	pthread_mutex_lock(&agent->lock);
	looked = !agent->local->looking && agent->local->current;
	pthread_mutex_unlock(&agent->lock);
	return looked;
}

/* ---------------------------------------------------------------- reports */

void vm_local_watch(struct agent *agent, const Wire__Watch *watch)
{
	Wire__Watch only = WIRE__WATCH__INIT, *old;

	only.local = watch->local;
	only.n_local = watch->n_local;
	only.elsewhere = watch->elsewhere;
	only.n_elsewhere = watch->n_elsewhere;
	only.volumes = watch->volumes;
	only.n_volumes = watch->n_volumes;
	pthread_mutex_lock(&agent->lock);
	old = agent->local->wanted;
	agent->local->wanted = wire_dup(&only.base);
	agent->local->current &= wire_equal(&old->base, &only.base);
	pthread_mutex_unlock(&agent->lock);
	wire_free(old);
}

Wire__Watch *vm_local_watched(struct agent *agent)
{
	Wire__Watch *copy;

	pthread_mutex_lock(&agent->lock);
	copy = wire_dup(&agent->local->wanted->base);
	pthread_mutex_unlock(&agent->lock);
	return copy;
}

bool vm_local_gather(struct agent *agent, Wire__NodeFacts *facts)
{
	uint64_t until_ms = clock_ms() + SOON_MS;
	bool current;

	missing_queue_check(agent);
	while (!has_looked(agent) && clock_ms() < until_ms) {
		clock_sleep(2);
		missing_queue_check(agent);
	}
	pthread_mutex_lock(&agent->lock);
	for (size_t i = 0; i < agent->local->found->n_lacks; i++)
		missing_add_name(facts, agent->local->found->lacks[i]);
	for (size_t i = 0; i < agent->local->found->n_disk_names; i++)
		add_disk_name(facts, mem_strdup(agent->local->found->disk_names[i]));
	current = agent->local->current;
	pthread_mutex_unlock(&agent->lock);
	return current;
}
