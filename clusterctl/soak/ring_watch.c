/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/ring_watch.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/uio.h>

#include <corosync/cmap.h>
#include <corosync/cpg.h>

#include "base/mem.h"
#include "process/clock.h"

#define GROUP "clusterctl-soak"

enum { PAUSE_MS = 200, AGAIN_MS = 20, JOIN_TRIES = 250 };

struct ring_watch {
	pthread_t thread;
	atomic_bool ends;
	cpg_handle_t group;
	int fd;
	bool is_back;
	struct ring_latency latency;
};

static void on_message(cpg_handle_t group, const struct cpg_name *name, uint32_t node, uint32_t pid,
		       void *message, size_t size)
{
	void *watch = NULL;

	if (cpg_context_get(group, &watch) == CS_OK && watch)
		((struct ring_watch *)watch)->is_back = true;
}

/* Corosync takes no message while a ring forms, which counts as a delay, too. */
static bool send_and_hear(struct ring_watch *watch)
{
	const struct iovec message = { (char[]){ 0 }, 1 };
	uint64_t begun_ms = clock_ms(), took_ms = 0;
	cs_error_t sent = CS_ERR_TRY_AGAIN;

	watch->is_back = false;
	while (!watch->is_back && (!watch->ends || took_ms < watch->latency.token_ms)) {
		if (sent == CS_ERR_TRY_AGAIN)
			sent = cpg_mcast_joined(watch->group, CPG_TYPE_AGREED, &message, 1);
		if (sent != CS_OK && sent != CS_ERR_TRY_AGAIN)
			return false;
		if (poll(&(struct pollfd){ watch->fd, POLLIN, 0 }, 1, AGAIN_MS) > 0 &&
		    cpg_dispatch(watch->group, CS_DISPATCH_ALL) != CS_OK)
			return false;
		took_ms = clock_ms() - begun_ms;
	}
	if (took_ms > watch->latency.longest_ms)
		watch->latency.longest_ms = took_ms;
	return true;
}

static void *watch_ring(void *context)
{
	struct ring_watch *watch = context;

	while (!watch->ends && !watch->latency.is_broken) {
		watch->latency.is_broken = !send_and_hear(watch);
		clock_sleep(PAUSE_MS);
	}
	return NULL;
}

static bool read_token_ms(uint32_t *ret)
{
	cmap_handle_t config;
	bool is_read;

	if (cmap_initialize(&config) != CS_OK)
		return false;
	is_read = cmap_get_uint32(config, "runtime.config.totem.token", ret) == CS_OK;
	cmap_finalize(config);
	return is_read;
}

static bool join_group(struct ring_watch *watch)
{
	const struct cpg_name name = { sizeof(GROUP) - 1, GROUP };
	cs_error_t error = cpg_join(watch->group, &name);

	for (unsigned try = 1; error == CS_ERR_TRY_AGAIN && try < JOIN_TRIES; try++) {
		clock_sleep(AGAIN_MS);
		error = cpg_join(watch->group, &name);
	}
	return error == CS_OK && cpg_context_set(watch->group, watch) == CS_OK &&
	       cpg_fd_get(watch->group, &watch->fd) == CS_OK;
}

struct ring_watch *ring_watch_begin(void)
{
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = on_message };
	struct ring_watch *watch = mem_new(struct ring_watch);

	if (read_token_ms(&watch->latency.token_ms) &&
	    cpg_initialize(&watch->group, &callbacks) == CS_OK) {
		if (join_group(watch) &&
		    pthread_create(&watch->thread, NULL, watch_ring, watch) == 0)
			return watch;
		cpg_finalize(watch->group);
	}
	free(watch);
	return NULL;
}

struct ring_latency ring_watch_end(struct ring_watch *watch)
{
	struct ring_latency latency;

	watch->ends = true;
	pthread_join(watch->thread, NULL);
	cpg_finalize(watch->group);
	latency = watch->latency;
	free(watch);
	return latency;
}
