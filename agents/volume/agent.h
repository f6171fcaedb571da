/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps one volume on this node as it was ordered to be, and reports its state.
 *
 * One thread, which touches no storage: every step is a call (step_process.h). Which one is next is
 * decided in csv/reconcile.h.
 */
#ifndef AGENTS_VOLUME_AGENT_H
#define AGENTS_VOLUME_AGENT_H

#include <stdint.h>

#include "csv/driver/driver.h"

enum { VOLUME_PERIOD_MS = 2000, VOLUME_PATIENCE_MS = 6000, VOLUME_TELL_MS = 60000 };

struct volume_options {
	const char *run_dir;  /* where it leaves a lock for as long as anything of it lives */
	uint64_t period_ms;   /* between two looks */
	uint64_t patience_ms; /* for one look */
	const struct volume_driver *(*driver_named)(const char *name);
};

/* Until the daemon closes descriptor 3: 0. -errno: it could not begin. */
int volume_agent_run(const struct volume_options *options);

#endif
