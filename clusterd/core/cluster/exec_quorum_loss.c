/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each node watches for a lost quorum, and proposes its event afterwards. */
#include "clusterd/core/cluster/quorum_loss.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/record.h"
#include "messages/quorum.h"

enum {
	SHORTEST_MS = 1000,	/* a shorter gap is Corosync forming a new ring */
	TURN_MS = 2000,		/* enough to commit the event of the node before */
	REPEAT_MS = 10000,
};

void quorum_loss_hear(struct core *core, const Wire__Command *command, uint64_t epoch)
{
	struct quorum_loss *loss = &core->quorum_loss;

	if (loss->gap.since_ms && !loss->gap.next_epoch && epoch > loss->gap.epoch)
		loss->gap.next_epoch = epoch;
	if (!command || command->body_case != WIRE__COMMAND__BODY_NOTE ||
	    !message_is(command->note->text, MSG_QUORUM_WAS_LOST))
		return;
	loss->report = (struct quorum_report){ 0 };
	/* An event from before the gap is about an earlier loss. */
	if (loss->gap.next_epoch)
		loss->gap = (struct quorum_gap){ 0 };
}

void quorum_loss_forget(struct core *core)
{
	core->quorum_loss = (struct quorum_loss){ 0 };
}

/* ------------------------------------------------------------------ the gap */

static void gap_begin(struct core *core)
{
	struct quorum_loss *loss = &core->quorum_loss;

	loss->gap = (struct quorum_gap){ .since_ms = core->now_ms ?: 1,
					 .epoch = loss->epoch,
					 .nodes = loss->nodes };
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		loss->gap.boot_ids[node->id] = node->boot_id;
		if (node->state == WIRE__NODE__STATE__LEFT || node->freeze_ms)
			loss->gap.stopped |= vm_phase_bit((uint32_t)node->id);
	}
}

static void watch_closed(struct core *core)
{
	const struct replica_standing *standing = &core->standing;
	struct quorum_gap *gap = &core->quorum_loss.gap;
	uint64_t here = standing->members & ~standing->left_out, missing;
	struct voters voters;

	state_voters(core->state, &voters);
	missing = voters_nodes(&voters) & ~here & ~vm_phase_bit(core->node);
	if (!missing ||
	    voters.n - (size_t)__builtin_popcountll(missing) >= voters_majority(&voters))
		return;
	if (!gap->since_ms)
		gap_begin(core);
	/* An epoch that has committed nothing does not end the gap. */
	gap->lasted_ms = 0;
	gap->missing |= missing;
	gap->out_of_ring |= missing & ~standing->ring;
}

static enum absence absence_of(const struct core *core, uint32_t node)
{
	const struct quorum_gap *gap = &core->quorum_loss.gap;

	if (gap->stopped & vm_phase_bit(node))
		return ABSENCE_STOPPED;
	if (!(gap->out_of_ring & vm_phase_bit(node)))
		return ABSENCE_NO_DAEMON;
	return gap->boot_ids[node] && gap->boot_ids[node] == replica_boot_id(core->replica, node)
		       ? ABSENCE_CUT_OFF
		       : ABSENCE_GONE;
}

static void report_add_gap(struct core *core)
{
	const struct quorum_gap *gap = &core->quorum_loss.gap;
	struct quorum_report *report = &core->quorum_loss.report;
	uint64_t before = gap->nodes & core->standing.epoch_nodes & (vm_phase_bit(core->node) - 1);

	report->lasted_ms += gap->lasted_ms;
	report->due_ms = core->now_ms + TURN_MS * (uint64_t)__builtin_popcountll(before);
	for (uint32_t node = 1; node <= 64; node++)
		if (gap->missing & vm_phase_bit(node))
			report->absent[absence_of(core, node)] |= vm_phase_bit(node);
}

static void watch_open(struct core *core)
{
	struct quorum_loss *loss = &core->quorum_loss;
	struct quorum_gap *gap = &loss->gap;

	loss->epoch = core->standing.epoch;
	loss->nodes = core->standing.epoch_nodes;
	if (!gap->since_ms)
		return;
	if (!gap->lasted_ms) {
		gap->lasted_ms = core->now_ms - gap->since_ms ?: 1;
		gap->end_epoch = loss->epoch;
	}
	if (!gap->next_epoch)
		return;
	if (gap->next_epoch >= gap->end_epoch && gap->lasted_ms >= SHORTEST_MS)
		report_add_gap(core);
	*gap = (struct quorum_gap){ 0 };
}

/* ------------------------------------------------------------------ the event */

static void say_absence(const struct core *core, enum absence kind, struct buf *text)
{
	const char *self = node_name(core->state, core->node);
	_cleanup_(buf_free) struct buf names = { 0 };

	nodes_say(core->state, core->quorum_loss.report.absent[kind], &names);
	if (kind == ABSENCE_STOPPED)
		buf_printf(text, MSG_QUORUM_CAUSE_STOPPED, buf_str(&names));
	else if (kind == ABSENCE_NO_DAEMON)
		buf_printf(text, MSG_QUORUM_CAUSE_NO_DAEMON, buf_str(&names));
	else if (kind == ABSENCE_CUT_OFF)
		buf_printf(text, MSG_QUORUM_CAUSE_CUT_OFF, buf_str(&names), self);
	else
		buf_printf(text, MSG_QUORUM_CAUSE_GONE, buf_str(&names), self);
}

static void propose_event(struct core *core, struct update *update)
{
	const struct quorum_report *report = &core->quorum_loss.report;
	_cleanup_(buf_free) struct buf causes = { 0 };
	_cleanup_(freep) char *text = NULL;
	Wire__Note note = WIRE__NOTE__INIT;
	char lasted[TEXT_QUANTITY_SIZE];

	for (enum absence kind = 0; kind < ABSENCE_KINDS; kind++) {
		if (!report->absent[kind])
			continue;
		buf_append_str(&causes, causes.len ? "; " : "");
		say_absence(core, kind, &causes);
	}
	text_format_ms(lasted, (report->lasted_ms + 500) / 1000 * 1000);
	text = mem_printf(MSG_QUORUM_WAS_LOST, lasted, buf_str(&causes));
	note.severity = WIRE__EVENT__SEVERITY__WARNING;
	note.subject = (char *)"cluster";
	note.text = text;
	core_propose_body(core, &note.base, update);
}

void quorum_loss_run(struct core *core, struct update *update)
{
	struct quorum_loss *loss = &core->quorum_loss;
	struct quorum_report *report = &loss->report;

	if (!core->standing.open || !core->standing.ready) {
		/* A daemon that has just started does not know since when the quorum is gone. */
		if (loss->epoch && !core->standing.open)
			watch_closed(core);
		return;
	}
	watch_open(core);
	/* An event from an earlier epoch is applied before the first entry of this one. */
	if (!report->lasted_ms || state_epoch(core->state) != core->standing.epoch ||
	    core->outside[0] || core->leave_ms || update->leave != LEAVE_NO ||
	    !digest_vote_trusted(core))
		return;
	if (core->now_ms < report->due_ms)
		update_wake(update, report->due_ms);
	else if (!core_said_lately(core, &report->said_ms, &report->said_epoch, REPEAT_MS, update))
		propose_event(core, update);
}
