/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/incident_story.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/fencing/inquiry.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/cause.h"
#include "messages/survive.h"
#include "messages/yield.h"

enum {
	/* A heartbeat on a volume seems to go on for some seconds after a node's death. */
	PULSE_SURE_MS = 15000,
	CLOCK_WRONG_S = 10,
	/* A part of an outage is worth a remedy from this time on, and from this part of it. */
	PART_LEAST_MS = 1000,
	PART_LEAST_DIVISOR = 10,
};

static json_t *view_buf(struct buf *text)
{
	_cleanup_(freep) char *all = buf_steal_str(text);

	return view_text(all);
}

/* ---------------------------------------------------------------- the texts */

static const struct view_field excerpt_fields[] = {
	{ "lines", TEXTS, "the lines, oldest first, in printable ASCII" },
	{ "why", TEXT, "why there are none; `\"\"`: the log was read" },
	{ 0 },
};
static const struct view_table excerpt_table = { "Excerpt", &wire__excerpt__descriptor,
						 excerpt_fields };

static const struct view_field last_words_fields[] = {
	{ "sign", WORD, "what they tell of, besides a panic" },
	{ "panicked", BOOLEAN, "the kernel panicked" },
	{ "quote", TEXT, "the line that shows the panic or the sign; `\"\"`: none" },
	{ "pstore", OBJECT, "the end of the kernel's log, as pstore kept it",
	  .of = &excerpt_table },
	{ "journal", OBJECT, "the end of that boot's journal", .of = &excerpt_table },
	{ "journal_end_ms", NUMBER, "the time of its last entry, by the node's clock; 0: none" },
	{ "saved_late", BOOLEAN, "pstore's record is from long after the loss, so it is no cause" },
	{ "dropped", BOOLEAN, "the lines are no longer kept, because there are newer incidents" },
	{ 0 },
};
const struct view_table view_last_words = { "Last words", &wire__last_words__descriptor,
					    last_words_fields };

static json_t *view_bmc_text(const struct view *view)
{
	const Wire__BmcLog *log = view->record;
	char time[TEXT_QUANTITY_SIZE];
	struct buf text = { 0 };

	if (log->entries->why[0])
		buf_printf(&text, MSG_BMC_LOG_UNREAD, log->device, log->entries->why);
	else
		buf_printf(&text, !log->entries->n_lines ? MSG_BMC_LOG_EMPTY
				  : log->others		 ? MSG_BMC_LOG_OTHERS
							 : MSG_BMC_LOG_ENTRIES, log->device);
	if (log->full)
		buf_printf(&text, ". %s", MSG_BMC_LOG_FULL);
	if (log->entries->n_lines && log->clock_error_s >= CLOCK_WRONG_S) {
		buf_append_str(&text, ". ");
		buf_printf(&text, MSG_BMC_LOG_CLOCK,
			   text_format_ms(time, log->clock_error_s * 1000));
	}
	if (log->again)
		buf_printf(&text, ". %s", MSG_BMC_LOG_AGAIN);
	return view_buf(&text);
}

static const struct view_field bmc_log_fields[] = {
	{ "device", TEXT, "the fence device that is the BMC" },
	{ "text", TEXT, "what was found, for people", view_bmc_text },
	{ "entries", OBJECT, "its entries around the failure", .of = &excerpt_table },
	{ "others", BOOLEAN, "no entry is dated around the failure, and these are the newest" },
	{ "full", BOOLEAN, "the log is full, so entries may be missing" },
	{ "clock_error_s", NUMBER, "by how much the BMC's clock was ahead or behind" },
	{ "again", BOOLEAN, "the BMC is asked once more when the node is back" },
	{ 0 },
};
const struct view_table view_bmc_log = { "Event log of a BMC", &wire__bmc_log__descriptor,
					 bmc_log_fields };

/* ---------------------------------------------------------------- the cause */

static void say_sign(const Wire__LastWords *words, struct buf *text)
{
	bool panicked = words->panicked;

	switch (words->sign) {
	case WIRE__LAST_WORDS__SIGN__MACHINE_CHECK:
		buf_printf(text, panicked ? MSG_CAUSE_PANIC_HARDWARE : MSG_CAUSE_HARDWARE,
			   words->quote);
		break;
	case WIRE__LAST_WORDS__SIGN__WATCHDOG:
		buf_printf(text, panicked ? MSG_CAUSE_PANIC_WATCHDOG : MSG_CAUSE_WATCHDOG,
			   words->quote);
		break;
	case WIRE__LAST_WORDS__SIGN__OUT_OF_MEMORY:
		buf_printf(text, panicked ? MSG_CAUSE_PANIC_MEMORY : MSG_CAUSE_MEMORY,
			   words->quote);
		break;
	case WIRE__LAST_WORDS__SIGN__SHUTDOWN:
		buf_printf(text, MSG_CAUSE_SHUTDOWN, words->quote);
		break;
	default:
		buf_printf(text, panicked ? MSG_CAUSE_PANIC : MSG_CAUSE_OOPS, words->quote);
	}
}

/* An order that failed may have cut the power all the same, and so may whoever confirms a death. */
static bool may_be_powered_off(const Wire__Incident *incident)
{
	for (size_t i = 0; i < incident->n_tries; i++)
		if (!incident->tries[i]->asked || !incident->tries[i]->device[0])
			return true;
	return false;
}

static bool ran_on(const Wire__Incident *incident)
{
	return incident->last_words->journal_end_ms > incident->lost_ms ||
	       incident->last_words->saved_late || incident->pulse_ms > PULSE_SURE_MS;
}

/* Silence points to the power only if the node would have kept its words, and nobody cut it. */
static void say_silence(const Wire__Incident *incident, struct buf *text)
{
	const Wire__LastWords *words = incident->last_words;
	const char *unkept = words->pstore->why[0] ? words->pstore->why : words->journal->why;

	if (ran_on(incident))
		buf_append_str(text, MSG_CAUSE_RAN_ON);
	else if (*unkept)
		buf_printf(text, MSG_CAUSE_UNKEPT, unkept);
	else if (may_be_powered_off(incident))
		buf_append_str(text, MSG_CAUSE_FENCED);
	else if (incident->end == WIRE__INCIDENT__END__OFF)
		buf_append_str(text, MSG_CAUSE_POWER);
	else
		buf_append_str(text, MSG_CAUSE_POWER_OR_RESET);
}

json_t *incident_story_cause(const struct view *view)
{
	const Wire__Incident *incident = view->record;
	const Wire__LastWords *words = incident->last_words;
	struct buf text = { 0 };

	if (!incident->boot[0])
		return view_text("");
	if (incident->end == WIRE__INCIDENT__END__RETURNED)
		return view_text(MSG_CAUSE_CUT_OFF);
	if (incident->ordered && !(words && words->panicked))
		return view_text(MSG_CAUSE_ORDERED);
	if (!words)
		return view_text(inquiry_awaits_words(view->source->state, incident)
					 ? MSG_CAUSE_AWAITED : MSG_CAUSE_NEVER);
	if (!words->quote[0]) {
		say_silence(incident, &text);
		return view_buf(&text);
	}
	/* The node has outlived such a sign, which may still be why its Corosync stood still. */
	if (!words->panicked && words->sign != WIRE__LAST_WORDS__SIGN__SHUTDOWN && ran_on(incident))
		buf_printf(&text, "%s; ", MSG_CAUSE_RAN_ON);
	say_sign(words, &text);
	return view_buf(&text);
}

/* ---------------------------------------------------------------- the proof */

static const Wire__IncidentTry *proving_try(const Wire__Incident *incident)
{
	for (size_t i = 0; i < incident->n_tries; i++)
		if (incident->tries[i]->off)
			return incident->tries[i];
	return NULL;
}

json_t *incident_story_proven(const struct view *view)
{
	const Wire__Incident *incident = view->record;
	const Wire__IncidentTry *try = proving_try(incident);
	struct buf text = { 0 };

	if (incident->proof[0])
		buf_append_str(&text, incident->proof);
	else if (try && !try->device[0])
		buf_append_str(&text, try->text);
	else if (try && try->asked)
		buf_printf(&text, MSG_PROVEN_FOUND_OFF, try->device);
	else if (try)
		buf_printf(&text, MSG_PROVEN_POWERED_OFF, try->device, try->text);
	else if (incident->end == WIRE__INCIDENT__END__BOOTED)
		buf_append_str(&text, MSG_PROVEN_BOOTED);
	return view_buf(&text);
}

/* ---------------------------------------------------------------- who gave way */

json_t *incident_story_yielder(const struct view *view)
{
	const Wire__Incident *incident = view->whole->record;
	const Wire__IncidentYielder *row = view->record;
	const Wire__Vm *vm = state_vm(view->source->state, row->vm);
	char time[TEXT_QUANTITY_SIZE];
	const char *other = "";
	struct buf text = { 0 };

	for (size_t i = 0; i < incident->n_vms; i++)
		if (incident->vms[i]->vm == row->for_vm)
			other = incident->vms[i]->name;
	if (row->off_ms)
		buf_printf(&text, row->forced ? MSG_YIELD_WAS_FORCED : MSG_YIELD_WAS_STOPPED,
			   row->name, other, text_format_ms(time, row->off_ms - row->begun_ms));
	else
		buf_printf(&text, MSG_YIELD_WAS_ASKED, row->name, other);
	if (row->off_ms && vm && vm->yielded && vm->yielded->vm == row->for_vm)
		buf_printf(&text, "; %s", MSG_YIELD_IS_STILL_OUT);
	return view_buf(&text);
}

/* How long the start of that VM waited for others to give way. */
static uint64_t yielding_ms(const Wire__Incident *incident, const Wire__IncidentVm *vm)
{
	uint64_t begun_ms = UINT64_MAX, off_ms = 0;

	for (size_t i = 0; i < incident->n_yielders; i++) {
		const Wire__IncidentYielder *row = incident->yielders[i];

		if (row->for_vm != vm->vm || !row->off_ms)
			continue;
		begun_ms = row->begun_ms < begun_ms ? row->begun_ms : begun_ms;
		off_ms = row->off_ms > off_ms ? row->off_ms : off_ms;
	}
	return off_ms ? off_ms - begun_ms : 0;
}

/* ---------------------------------------------------------------- what would have been shorter */

static uint64_t back_ms(const Wire__IncidentVm *row)
{
	return row->ready_ms > row->up_ms ? row->ready_ms : row->up_ms;
}

/* A VM that yields is meant to wait for room, so its outage is not one to shorten. */
static const Wire__IncidentVm *last_back(const struct state *state, const Wire__Incident *incident)
{
	const Wire__IncidentVm *last = NULL;

	for (size_t i = 0; i < incident->n_vms; i++) {
		const Wire__Vm *vm = state_vm(state, incident->vms[i]->vm);

		if (!(vm && vm->yields) && back_ms(incident->vms[i]) > (last ? back_ms(last) : 0))
			last = incident->vms[i];
	}
	return last;
}

/* A remedy for the time until a VM was free, by how that time was really spent. */
static const char *proof_remedy(const struct state *state, const Wire__Incident *incident,
				uint64_t free_ms)
{
	const Wire__IncidentTry *first = incident->n_tries ? incident->tries[0] : NULL;
	uint64_t delay_ms = state_setting_number(state, SET_FENCE_DELAY_S) * 1000;

	if (!first || !first->device[0])
		return node_device(state, incident->node) ? MSG_SHORTER_HELD
							  : MSG_SHORTER_NO_DEVICE;
	if (first->first_ms <= free_ms / 2 && !first->off)
		return MSG_OUTAGE_PROOF_DARK;
	if (first->first_ms <= free_ms / 2)
		return first->times > 1 ? MSG_SHORTER_RETRIED : MSG_OUTAGE_PROOF;
	if (state_cluster(state)->n_voters != 2 || witness_in_force(state) || incident->excused)
		return MSG_SHORTER_HELD;
	/* One of two voters records its call only when that is over. */
	return delay_ms && free_ms >= delay_ms ? MSG_OUTAGE_PROOF_DELAY : MSG_OUTAGE_PROOF;
}

struct part {
	uint64_t ms;
	const char *remedy;
};

static json_t *say_parts(struct part *parts, size_t n, uint64_t total_ms)
{
	json_t *list = json_array();
	char time[TEXT_QUANTITY_SIZE];

	for (;;) {
		struct part *largest = parts;
		struct buf text = { 0 };

		for (size_t i = 1; i < n; i++)
			largest = parts[i].ms > largest->ms ? &parts[i] : largest;
		if (largest->ms < PART_LEAST_MS || largest->ms < total_ms / PART_LEAST_DIVISOR)
			return list;
		buf_printf(&text, MSG_SHORTER_PART, text_format_ms(time, largest->ms),
			   largest->remedy);
		json_array_append_new(list, view_buf(&text));
		largest->ms = 0;
	}
}

static json_t *say_outage(const struct state *state, const Wire__Incident *incident,
			  const Wire__IncidentVm *row)
{
	/* The remedies for the first two parts are about a node that has left the ring. */
	bool was_lost = incident->kind == WIRE__INCIDENT__KIND__LOST;
	_cleanup_(freep) char *start = mem_printf(MSG_SHORTER_START, row->name);
	_cleanup_(freep) char *boot = mem_printf(MSG_SHORTER_BOOT, row->name);
	uint64_t room_ms = yielding_ms(incident, row), due_ms = row->free_ms + room_ms;
	struct part parts[] = {
		{ was_lost && !incident->ordered ? incident->notice_ms : 0, MSG_OUTAGE_NOTICE },
		{ was_lost && incident->end != WIRE__INCIDENT__END__RETURNED ? row->free_ms : 0,
		  proof_remedy(state, incident, row->free_ms) },
		{ room_ms, MSG_YIELD_OUTAGE },
		{ row->up_ms > due_ms ? row->up_ms - due_ms : 0, start },
		{ back_ms(row) - row->up_ms, boot },
	};

	return say_parts(parts, ARRAY_SIZE(parts), incident->notice_ms + back_ms(row));
}

json_t *incident_story_shorter(const struct view *view)
{
	const Wire__IncidentVm *last = last_back(view->source->state, view->record);

	return last ? say_outage(view->source->state, view->record, last) : json_array();
}
