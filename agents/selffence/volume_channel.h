/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries heartbeats by way of volumes when there is no majority, in processes of its own
 * (volume_heartbeat.h). These start before they are needed, because then there may be no disk to
 * start one from. None of them can delay the caller.
 */
#ifndef AGENTS_SELFFENCE_VOLUME_CHANNEL_H
#define AGENTS_SELFFENCE_VOLUME_CHANNEL_H

#include <sys/types.h>

#include "agents/selffence/heartbeat_cpg.h"
#include "csv/driver/mailbox.h"
#include "wire/schema.pb-c.h"

enum {
	VOLUME_CHANNEL_VOLUMES = 2,
	VOLUME_CHANNEL_PATHS = MAILBOX_PATHS,
	VOLUME_CHANNEL_ARGS = 10,
};

struct volume_carrier {
	char *args[VOLUME_CHANNEL_ARGS];	/* [0] NULL: there is to be none */
	pid_t pid;			/* 0: none */
	int socket;
	uint64_t ended_ms;		/* when it ended */
};

/* All 0: none yet. */
struct volume_channel {
	struct volume_carrier carriers[VOLUME_CHANNEL_VOLUMES * VOLUME_CHANNEL_PATHS];
	bool is_used;
};

/* Sets the carriers that are wanted. */
void volume_channel_order(struct volume_channel *volume_channel, const char *run_dir,
			  const Wire__BeatsOrder *order);

/* Ten times a second: takes what they have read, and gives them what is to be written. */
void volume_channel_turn(struct volume_channel *volume_channel, struct heartbeat_cpg *group);

#endif
