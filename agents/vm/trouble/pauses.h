/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * For how long a guest has not run, in one life of its QEMU. Its clock is behind by that much,
 * whatever has stopped it: a pause, sleep, an I/O error, a snapshot, a save or a migration.
 */
#ifndef AGENTS_VM_TROUBLE_PAUSES_H
#define AGENTS_VM_TROUBLE_PAUSES_H

#include <stdbool.h>
#include <stdint.h>

#include "migrate/libvirt/domain_state.h"

/* Shorter pauses add up until they come to so much. */
enum { PAUSES_LONG_MS = 1000 };

/* { 0 }: the guest has not been seen yet. */
struct pauses {
	bool has_run;
	bool is_unmeasured;  /* a pause began before this agent saw the guest */
	bool has_arrived;    /* by a live migration, whose pause began at the source */
	uint64_t stopped_ms; /* 0: it runs, or has yet to */
	uint64_t sum_ms;     /* of those that are over */
};

/* By a look at a guest that is there. */
void pauses_seen(struct pauses *pauses, const struct domain_state *seen, uint64_t now_ms);
/* By libvirt's events, which also tell of a pause between two looks. */
void pauses_begin(struct pauses *pauses, uint64_t now_ms);
void pauses_end(struct pauses *pauses, uint64_t now_ms);

bool pauses_are_long(const struct pauses *pauses);
/* Returns them, and counts from nothing again. A pause that is not over goes on. */
struct pauses pauses_take(struct pauses *pauses);

#endif
