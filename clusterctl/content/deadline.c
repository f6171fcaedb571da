/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/deadline.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "process/clock.h"

enum { DEADLINE_S = 30 };

static _Atomic uint64_t end_ms = UINT64_MAX;
static struct ctl output;

/* A signal handler would not run: only the end of the process wakes a read from NFS. */
static void *deadline_await(void *context)
{
	struct ctl_error error;

	clock_sleep(DEADLINE_S * UINT64_C(1000));
	if (clock_ms() < atomic_load(&end_ms))
		return NULL;
	error = ctl_error_make(EXIT_FAILED, "not-ready",
			       "the files could not be read within %d s, so a volume may be "
			       "hanging on this node: see clusterctl volume list",
			       DEADLINE_S);
	_exit(ctl_fail(&output, &error));
}

void content_deadline_begin(const struct ctl *ctl)
{
	pthread_t thread;

	output.json = ctl->json;
	atomic_store(&end_ms, clock_ms() + DEADLINE_S * UINT64_C(1000));
	if (pthread_create(&thread, NULL, deadline_await, NULL) == 0)
		pthread_detach(thread);
}

void content_deadline_end(void)
{
	atomic_store(&end_ms, UINT64_MAX);
}
