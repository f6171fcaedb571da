/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * For how long a guest has been silent although it could have answered. Time in which its node
 * gave it no processor, lacked memory or kept it waiting for storage is not the guest's fault.
 */
#ifndef AGENTS_VM_TROUBLE_SILENCE_H
#define AGENTS_VM_TROUBLE_SILENCE_H

#include <stdbool.h>
#include <stdint.h>

/* One ping counts for no more: the agent itself may have stood still since the one before. */
enum { SILENCE_STEP_MAX_MS = 15000 };

/* How things are after a ping without an answer. */
struct silence_sample {
	uint64_t at_ms;
	uint64_t cpu_wait_ms;	 /* of a virtual CPU on average, since QEMU began */
	uint64_t memory_wait_ms; /* of the node, since it booted */
	bool waits_for_storage;	 /* at this moment */
};

/* { 0 }: no ping has failed yet. */
struct silence {
	struct silence_sample last;
	uint64_t counted_ms;
};

void silence_add(struct silence *silence, const struct silence_sample *sample);

/* Reads the sample from /proc. -errno: it cannot be told. */
int silence_sample_read(const char *uuid, struct silence_sample *ret);

#endif
