/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Warnings that users have acknowledged (outside.h). Problems are in no record, so apply knows them
 * only by their ids (api/health.h), and the leader's notifier reports when one has ended.
 */
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/audit.h"
#include "wire/utf8.h"

enum { ID_DIGITS = 8, REASON_MAX = 200, QUOTED_MAX = 500 };

static void acknowledge(struct apply *apply, const Wire__AcknowledgementSet *set, int place)
{
	_cleanup_(freep) char *text = message_cut(set->text, QUOTED_MAX);
	Wire__Acknowledgement one = WIRE__ACKNOWLEDGEMENT__INIT;
	Wire__Setting record = WIRE__SETTING__INIT;
	size_t length = strlen(set->reason);

	if (length > REASON_MAX || !wire_text_ok(set->reason, length, false))
		return apply_refuse(apply, WIRE__VERDICT__CODE__INVALID,
				    MSG_PROBLEM_REASON_TOO_LONG, REASON_MAX);
	if (place < 0)
		place = outside_acknowledgement_place(apply->state, NULL);
	if (place < 0)
		return apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_PROBLEM_TOO_MANY,
				    OUTSIDE_ACKNOWLEDGEMENTS_MAX);
	one.problem = set->problem;
	one.text = text;
	one.reason = set->reason;
	one.who = apply->command->who;
	one.time_ms = apply->command->time_ms;
	record.id = OUTSIDE_ACKNOWLEDGEMENTS + (uint64_t)place;
	record.acknowledgement = &one;
	apply_put(apply, &record);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_PROBLEM_ACKNOWLEDGED,
		    one.who, one.reason, text);
}

static void end_acknowledgement(struct apply *apply, const Wire__AcknowledgementSet *set, int place)
{
	const char *text = outside_acknowledgement(apply->state, place)->text;

	if (set->what == WIRE__ACKNOWLEDGEMENT_SET__WHAT__LAPSE)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_PROBLEM_LAPSED,
			    text);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_PROBLEM_REOPENED,
			    apply->command->who, text);
	state_del(apply->state, WIRE__TABLE__TABLE_SETTING,
		  OUTSIDE_ACKNOWLEDGEMENTS + (uint64_t)place, apply->update);
}

void apply_acknowledgement_set(struct apply *apply)
{
	const Wire__AcknowledgementSet *set = apply->command->acknowledgement_set;
	int place = outside_acknowledgement_place(apply->state, set->problem);

	if (strlen(set->problem) != ID_DIGITS ||
	    strspn(set->problem, "0123456789abcdef") != ID_DIGITS)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_PROBLEM_ID_INVALID,
			     set->problem);
	else if (set->what == WIRE__ACKNOWLEDGEMENT_SET__WHAT__ADD)
		acknowledge(apply, set, place);
	else if (place >= 0)
		end_acknowledgement(apply, set, place);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_PROBLEM_NOT_ACKNOWLEDGED,
			     set->problem);
}
