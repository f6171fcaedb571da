/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_HARDWARE_WATCH_H
#define AGENTS_VM_HARDWARE_WATCH_H

/*
 * The hardware watch reads the server's health (readings.h) in a thread of its own, and keeps the
 * faults for NodeFacts.hardware. A part fails after two bad readings in a row, and recovers after
 * three good ones. A part that cannot be read keeps its fault for an hour, and
 * NodeFacts.hardware_parts says why it is not watched.
 */

#include "wire/schema.pb-c.h"

enum { HARDWARE_PERIOD_MS = 120000 };

/* The strings must outlive the watch. */
struct hardware_source {
	const char *root;	/* as in readings.h */
	const char *run_dir;
	uint64_t period_ms;
};

/* To be called once. */
void hardware_watch_start(const struct hardware_source *source);
void hardware_watch_gather(Wire__NodeFacts *facts);

#endif
