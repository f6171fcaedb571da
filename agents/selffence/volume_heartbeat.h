/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries heartbeats over one route to a volume when there is no majority (fence/lease.h): a
 * directory, or one path to a LUN.
 *
 * It is a process of its own, as it may hang for as long as its storage does: clusterd-beat,
 * started by itself (volume_channel.h). It is given what to write, and gives what others have
 * written. While it is given nothing it has nothing open there, but for a moment now and then: so
 * that there is room for what it is to write when the volume is full.
 */
#ifndef AGENTS_SELFFENCE_VOLUME_HEARTBEAT_H
#define AGENTS_SELFFENCE_VOLUME_HEARTBEAT_H

#include <stdbool.h>
#include <stdint.h>

/* A socket to the parent; each packet is a struct beat. */
enum { BEAT_VOLUME_FD = 3 };

/*
 * Each process that has the volume open for heartbeats holds a shared lock on RUN_DIR/beats-ID. The
 * agent that releases the volume locks it exclusively (agents/volume/agent.c): then nothing is
 * written there. Returns a descriptor to close, or -1.
 */
int volume_heartbeat_lock(const char *run_dir, uint64_t volume, bool alone);

/* clusterd-beat RUN_DIR CLUSTER NODE VOLUME WHERE PATH LAST KEY. Ends with its parent. */
int volume_heartbeat_main(int argc, char **argv);

#endif
