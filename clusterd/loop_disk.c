/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the other nodes that this node's system disk hangs or has failed. They need no disk of this
 * node to put that on record.
 */
#include "clusterd/loop_private.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/utf8.h"

/* Looks count, and not time, because a daemon that was stopped could not write, either. */
enum { DISK_LOOK_MS = 2000, HANG_LOOKS = 15 };
enum { LAST_WORDS_MS = 3000, LAST_WORDS_LOOK_MS = 20 };

/* This node's record; NULL: it cannot take a report now. */
static const Wire__Node *record_for_report(const struct loop *loop)
{
	struct core_standing standing;

	if (!loop->core || feature_level(core_state(loop->core)) < FEATURE_HALF_DEAD)
		return NULL;
	core_standing(loop->core, &standing);
	return standing.open ? state_node(core_state(loop->core), loop->node) : NULL;
}

static void report_disk(struct loop *loop, char *why, bool hangs)
{
	Wire__DiskFailure failure = WIRE__DISK_FAILURE__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	failure.why = why;
	failure.hangs = hangs;
	command.body_case = WIRE__COMMAND__BODY_DISK_FAILURE;
	command.disk_failure = &failure;
	control_propose(loop->operator, &command);
}

/* ---------------------------------------------------------------- a disk that hangs */

static void look_at_disk(void *context)
{
	struct loop *loop = context;
	const Wire__Node *self = record_for_report(loop);
	bool is_told = self && self->disk_hangs, hangs;

	runtime_timer_fired(&loop->disk.timer);
	if (loop->durable >= loop->disk.watched) {
		loop->disk.watched = loop->disk.submitted;
		loop->disk.looks = 0;
	} else {
		loop->disk.looks++;
	}
	hangs = loop->disk.looks >= HANG_LOOKS;
	if (loop->durable < loop->disk.submitted)
		runtime_timer_arm(&loop->runtime, &loop->disk.timer, DISK_LOOK_MS, look_at_disk,
				  loop);
	/* The report is itself written, which brings the next look. */
	if (self && hangs != is_told)
		report_disk(loop, (char *)"", hangs);
}

void loop_disk_submitted(struct loop *loop, uint64_t seq)
{
	loop->disk.submitted = seq;
	if (!loop->disk.timer.handle && !loop->disk.failed_ms)
		runtime_timer_arm(&loop->runtime, &loop->disk.timer, DISK_LOOK_MS, look_at_disk,
				  loop);
}

/* ---------------------------------------------------------------- a disk that has failed */

/* An entry that the others have not confirmed would be cut from their logs when this node goes. */
static void await_last_words(void *context)
{
	struct loop *loop = context;
	const Wire__Node *self = record_for_report(loop);

	runtime_timer_fired(&loop->disk.timer);
	if (!self || self->disk_failure[0] || clock_ms() >= loop->disk.failed_ms + LAST_WORDS_MS)
		loop_end(loop, LOOP_EXIT_STORE);
	else
		runtime_timer_arm(&loop->runtime, &loop->disk.timer, LAST_WORDS_LOOK_MS,
				  await_last_words, loop);
}

void loop_disk_fail(struct loop *loop, const char *why)
{
	_cleanup_(freep) char *line = mem_strndup(why, WIRE_STRING_MAX);
	char *advice = strstr(line, "): ");

	if (!record_for_report(loop)) {
		loop_end(loop, LOOP_EXIT_STORE);
		return;
	}
	/* The others give their own advice. */
	if (advice)
		advice[1] = '\0';
	wire_text_repair(line);
	wire_text_line(line);
	/* To the core, the disk hangs from now on. */
	qb_loop_poll_del(loop->runtime.loop, store_fd(loop->store));
	runtime_timer_stop(&loop->runtime, &loop->disk.timer);
	loop->disk.failed_ms = clock_ms();
	report_disk(loop, line, false);
	await_last_words(loop);
}
