/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_RUNTIME_H
#define CLUSTERD_RUNTIME_H

/*
 * The parts of the shell share the libqb loop they wait in, and where the events go that they make.
 * The sink fills in the time of an event, steps the core and carries the update out, which comes
 * back to the parts; so a part calls the sink only from the loop, never from a call that carries an
 * update out.
 *
 * All of it has libqb's highest priority: the loop goes round in vain once in three times for what
 * has the next one.
 */

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "clusterd/core/event.h"

struct runtime {
	qb_loop_t *loop;
	void (*event)(void *context, struct event *event);
	/* The daemon cannot go on: why is a sentence. Returns; the loop then ends. */
	void (*fatal)(void *context, const char *why);
	/* Brackets events that came together: one write to the disk is to take them all. */
	void (*gather)(void *context, bool on);
	void *context;
};

uint64_t runtime_random(void);	/* never 0 */

/* The processor time that the daemon has used, and its memory at present. */
uint64_t runtime_cpu_us(void);
uint64_t runtime_resident_bytes(void);

/* How far the local time is ahead of UTC at that date. */
int32_t runtime_utc_offset_s(uint64_t wall_ms);

enum { SHELL_UUID_SIZE = 37 };
void runtime_uuid(char uuid[SHELL_UUID_SIZE]);	/* random, RFC 4122 version 4 */

/* Whether a node's name is that of the host, with or without its domain. */
bool runtime_is_host(const char *name, const char *host);

/* A timer that is armed or not. Arming it again replaces the time. */
struct runtime_timer {
	qb_loop_timer_handle handle;
};
void runtime_timer_arm(const struct runtime *runtime, struct runtime_timer *timer, uint64_t in_ms,
		       void (*fire)(void *context), void *context);
void runtime_timer_stop(const struct runtime *runtime, struct runtime_timer *timer);
/* fire() must call this first: libqb's handle is spent. */
void runtime_timer_fired(struct runtime_timer *timer);

void runtime_close_fd(int *fd);	/* closes it unless negative; sets it to -1 */

#endif
