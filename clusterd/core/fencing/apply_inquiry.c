/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the findings of an inquiry on record (inquiry.h). */
#include "clusterd/core/fencing/inquiry.h"

#include "clusterd/core/state/apply_context.h"
#include "messages/cause.h"
#include "wire/message.h"

static void store(struct apply *apply, Wire__Incident *incident)
{
	state_put(apply->state, WIRE__TABLE__TABLE_INCIDENT, incident->id, &incident->base,
		  apply->update);
	record_free(incident);
}

/* Each client that lists the incidents gets all of their texts, so old ones keep only a quote. */
static void drop_old_texts(struct apply *apply)
{
	size_t kept = 0;

	for (size_t i = state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i-- > 0;) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;
		Wire__LastWords *words;

		if (!record->last_words || record->last_words->dropped ||
		    ++kept <= INQUIRY_TEXTS_KEPT)
			continue;
		incident = record_copy(&record->base);
		words = incident->last_words;
		words->dropped = true;
		while (words->pstore->n_lines)
			record_text(&words->pstore->lines[--words->pstore->n_lines], "");
		while (words->journal->n_lines)
			record_text(&words->journal->lines[--words->journal->n_lines], "");
		store(apply, incident);
	}
}

static void take_words(struct apply *apply, const Wire__Incident *record,
		       const Wire__LastWords *words)
{
	Wire__Incident *incident = record_copy(&record->base);

	incident->last_words = wire_dup(&words->base);
	if (words->quote[0])
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, incident->node,
				 MSG_CAUSE_FOUND, words->quote, incident->id);
	store(apply, incident);
	drop_old_texts(apply);
}

/* A BMC that has lost its power together with the node answers again when the node is back. */
static void take_log(struct apply *apply, const Wire__Incident *record, const Wire__BmcLog *log)
{
	Wire__Incident *incident = record_copy(&record->base);

	record_message((ProtobufCMessage **)&incident->bmc_log, &log->base);
	incident->bmc_log->again = log->entries->why[0] && !record->bmc_log;
	store(apply, incident);
}

void apply_inquiry_report(struct apply *apply)
{
	const Wire__InquiryReport *report = apply->command->inquiry_report;
	const Wire__Incident *incident =
		state_get(apply->state, WIRE__TABLE__TABLE_INCIDENT, report->incident);
	const Wire__LastWords *words = report->last_words;
	const Wire__BmcLog *log = report->bmc_log;

	if (incident && words && words->pstore && words->journal &&
	    incident->node == apply->command->node && inquiry_awaits_words(apply->state, incident))
		take_words(apply, incident, words);
	else if (incident && log && log->entries && inquiry_due_bmc(apply->state, incident))
		take_log(apply, incident, log);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_CAUSE_STALE);
}
