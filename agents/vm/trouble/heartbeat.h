/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The heartbeat: does the guest agent of each guest answer, and has its watchdog fired? The agent
 * only measures; clusterd/core/trouble/ decides what is a hang.
 */
#ifndef AGENTS_VM_TROUBLE_HEARTBEAT_H
#define AGENTS_VM_TROUBLE_HEARTBEAT_H

#include <stdbool.h>
#include <stdint.h>

#include "agents/vm/trouble/silence.h"
#include "wire/schema.pb-c.h"

struct agent;
struct guest;

/* A ping that gets no answer takes seconds, so guests that answer have a lane of their own. */
enum heartbeat_lane { HEARTBEAT_ANSWERING, HEARTBEAT_SILENT, HEARTBEAT_LANES };

/* The heartbeat of one guest, under agent->lock. */
struct heartbeat {
	Wire__GuestPulse__Kind kind;
	struct silence silence;
	uint64_t fired;
	bool acted, paused;
	bool asked;	/* a job is at it */
	unsigned turn;	/* +1 whenever the result of that job would be void */
	unsigned facts; /* how often they were asked for since its guest agent began to answer */
	uint64_t due_ms, facts_due_ms, told_ms;
};

/* From the main thread, now and then: has the guests asked whose turn it is. */
void heartbeat_check(struct agent *agent, uint64_t now_ms);

/* The following never block. */

/* Something has happened to the guest that explains a silence, or voids an answer. */
void heartbeat_doubt(struct agent *agent, struct guest *guest);
/* The same, and its watchdog has not fired in this boot. */
void heartbeat_new_boot(struct agent *agent, struct guest *guest);
/* As a doubt; a watchdog that had paused the guest says nothing about it any more. */
void heartbeat_resumed(struct agent *agent, struct guest *guest);
/* acted: QEMU resets or ends the guest by itself; paused: it pauses it. */
void heartbeat_fired(struct agent *agent, struct guest *guest, bool acted, bool paused);

#endif
