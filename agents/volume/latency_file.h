/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A file in the run directory in which a volume's agent notes how the volume has answered this node
 * lately, for questions to all nodes. Nothing is written to the volume for it.
 */
#ifndef AGENTS_VOLUME_LATENCY_FILE_H
#define AGENTS_VOLUME_LATENCY_FILE_H

#include <stdint.h>

#include "csv/latency.h"
#include "wire/schema.pb-c.h"

/* An older file is from an agent that has gone. */
enum { PACE_NOTE_MS = 60000 };

/*
 * beating: nodes whose heartbeats on it have moved, bit n-1 = node n. owner: the epoch of the
 * volume in which this node does what its owner has to; 0: it does not.
 */
void latency_file_write(const char *run_dir, uint64_t volume, const struct latency_window *latency,
			uint64_t beating, uint64_t owner, uint64_t now_ms);

/* For an agent that writes no more. */
void latency_file_remove(const char *run_dir, uint64_t volume);

/*
 * Reads the files of all volumes, as findings about their ids: "volume-writes", how many there
 * were, and "volume-late", how many were; after enough of them "volume-typical" and "volume-slow"
 * in us; "volume-beats", the nodes; "volume-owner", the epoch.
 */
void latency_file_find(const char *run_dir, uint64_t now_ms, Wire__Seen *seen);

#endif
