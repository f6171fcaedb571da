/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/selffence/heartbeat_cpg.h"

#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "agents/selffence/heartbeat_encode.h"
#include "base/cleanup.h"
#include "process/clock.h"

/*
 * The same for every cluster: while nodes go over to a forced one, those still in the old one need
 * their echoes. The numbers of its sessions are all lower (clusterd/core/cluster/apply_force.c).
 */
#define GROUP "clusterd-beat"

enum {
	AGAIN_MS = 200,			/* until Corosync is tried again */
	TIMES_MS = 10000,		/* between looks at its times */
	STALL_MS = 2500,		/* beyond the time in which a ring forms */
	DISPATCH_MAX = 1000,		/* messages between two beats of this node */
};

/* ------------------------------------------------------------------ messages */

static struct heartbeat_cpg *group_of(cpg_handle_t handle)
{
	void *group = NULL;

	cpg_context_get(handle, &group);
	return group;
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *name, uint32_t node,
		       uint32_t pid, void *data, size_t size)
{
	struct heartbeat_cpg *group = group_of(handle);
	struct heartbeat beat;

	(void)name;
	(void)pid;
	if (!heartbeat_unpack(data, size, &beat) || beat.node != node)
		return;
	pthread_mutex_lock(&group->lock);
	lease_hear(&group->beats, &beat, clock_ms());
	if (node == group->beats.node)
		group->own_ms = clock_ms();
	pthread_mutex_unlock(&group->lock);
}

/*
 * A ring that carries nothing is none. One node that loses large packets can keep Corosync from
 * finishing a ring for minutes, and until then it reports no change.
 */
void heartbeat_cpg_judge_ring(struct heartbeat_cpg *group)
{
	bool stalled = group->own_ms && group->ring_ms &&
		       clock_ms() > group->own_ms + group->ring_ms + STALL_MS;

	lease_set_ring(&group->beats, stalled ? 0 : group->members);
}

static void set_ring(struct heartbeat_cpg *group, uint64_t members)
{
	pthread_mutex_lock(&group->lock);
	group->members = members;
	heartbeat_cpg_judge_ring(group);
	pthread_mutex_unlock(&group->lock);
}

/* Called once a ring has formed: until then the members of the next one are unknown. */
static void on_members(cpg_handle_t handle, const struct cpg_name *name,
		       const struct cpg_address *members, size_t members_n,
		       const struct cpg_address *left, size_t left_n,
		       const struct cpg_address *joined, size_t joined_n)
{
	uint64_t nodes = 0;

	(void)name;
	(void)left;
	(void)left_n;
	(void)joined;
	(void)joined_n;
	for (size_t i = 0; i < members_n; i++)
		if (members[i].nodeid >= 1 && members[i].nodeid <= BEATS_NODES)
			nodes |= 1ULL << (members[i].nodeid - 1);
	set_ring(group_of(handle), nodes);
}

/* ------------------------------------------------------------------ Corosync */

/*
 * After a death the token is missed first, and then the dead node's consensus (corosync.conf(5)).
 */
static void learn_times(struct heartbeat_cpg *group)
{
	cmap_handle_t handle;
	uint32_t token_ms = 0, consensus_ms = 0;

	if (cmap_initialize(&handle) != CS_OK)
		return;
	if (cmap_get_uint32(handle, "runtime.config.totem.token", &token_ms) == CS_OK &&
	    cmap_get_uint32(handle, "runtime.config.totem.consensus", &consensus_ms) == CS_OK) {
		pthread_mutex_lock(&group->lock);
		group->ring_ms = token_ms + consensus_ms;
		pthread_mutex_unlock(&group->lock);
	}
	cmap_finalize(handle);
}

static cs_error_t heartbeat_multicast(struct heartbeat_cpg *group, cpg_handle_t handle)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	struct iovec part;
	struct heartbeat beat;
	cs_error_t error;

	pthread_mutex_lock(&group->lock);
	lease_say(&group->beats, clock_ms(), &beat);
	pthread_mutex_unlock(&group->lock);
	heartbeat_pack(&beat, &text);
	part = (struct iovec){ text.data, text.len };
	error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1);
	/* While a ring forms Corosync takes no message; the next heartbeat replaces this one. */
	return error == CS_ERR_TRY_AGAIN ? CS_OK : error;
}

static cs_error_t listen_for(cpg_handle_t handle, int fd, uint64_t until_ms)
{
	uint64_t now_ms = clock_ms();
	struct pollfd p = { .fd = fd, .events = POLLIN };
	cs_error_t error = CS_OK;

	if (poll(&p, 1, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) <= 0)
		return CS_OK;
	for (int n = 0; n < DISPATCH_MAX && error == CS_OK; n++)
		error = cpg_dispatch(handle, CS_DISPATCH_ONE_NONBLOCKING);
	return error == CS_ERR_TRY_AGAIN && !(p.revents & (POLLHUP | POLLERR)) ? CS_OK : error;
}

/* Runs until Corosync ends, or cannot be understood. */
static void heartbeat_group_serve(struct heartbeat_cpg *group, cpg_handle_t handle)
{
	uint64_t next_ms = 0, times_ms = 0;
	cs_error_t error;
	int fd;

	error = cpg_fd_get(handle, &fd);
	while (error == CS_OK) {
		uint64_t now_ms = clock_ms();

		if (now_ms >= times_ms) {
			learn_times(group);
			times_ms = now_ms + TIMES_MS;
		}
		if (now_ms >= next_ms) {
			error = heartbeat_multicast(group, handle);
			next_ms = now_ms + BEATS_EVERY_MS;
		}
		if (error == CS_OK)
			error = listen_for(handle, fd, next_ms);
	}
	fprintf(stderr, "beat corosync-lost error=%d\n", (int)error);
}

static void *heartbeat_group_thread(void *context)
{
	struct heartbeat_cpg *group = context;
	cpg_callbacks_t calls = { .cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_members };
	struct cpg_name name = { .length = sizeof(GROUP) - 1, .value = GROUP };

	for (;;) {
		cpg_handle_t handle;

		if (cpg_initialize(&handle, &calls) == CS_OK) {
			if (cpg_context_set(handle, group) == CS_OK &&
			    cpg_join(handle, &name) == CS_OK)
				heartbeat_group_serve(group, handle);
			cpg_finalize(handle);
			set_ring(group, 0);
		}
		poll(NULL, 0, AGAIN_MS);
	}
	return NULL;
}

int heartbeat_cpg_start(struct heartbeat_cpg *group)
{
	/* The frame of cpg_dispatch() alone has over 1 MiB, because it holds a whole message. */
	constexpr size_t stack_size = 2 * 1024 * 1024;
	pthread_attr_t small;
	pthread_t thread;
	int r;

	/* The whole stack is locked into memory. */
	pthread_attr_init(&small);
	pthread_attr_setstacksize(&small, stack_size);
	/* Such a frame would reach past a guard of one page, into whatever lies below. */
	pthread_attr_setguardsize(&small, stack_size);
	r = pthread_create(&thread, &small, heartbeat_group_thread, group);
	pthread_attr_destroy(&small);
	if (r == 0)
		pthread_detach(thread);
	return -r;
}
