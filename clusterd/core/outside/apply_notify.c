/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Channels, and the notices that wait for them (outside.h). */
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/outside.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSE(code, ...) apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__)
#define EVENT(severity, ...)                                                                       \
	apply_event(apply, WIRE__EVENT__SEVERITY__##severity, 0, "cluster", __VA_ARGS__)

/* So that the outbox fits a record, also as JSON. */
enum { REPORTED_MAX = 256, TOLD_MAX = 128, TOLD_TEXT_MAX = 200 };

static Wire__Setting *edit_record(struct apply *apply, int id)
{
	return apply_edit(apply, WIRE__TABLE__TABLE_SETTING, (uint64_t)id);
}

static void delete_record(struct apply *apply, uint64_t id)
{
	state_del(apply->state, WIRE__TABLE__TABLE_SETTING, id, apply->update);
}

/* NULL with a refusal. */
static Wire__Setting *edit_channel(struct apply *apply, const char *name)
{
	int place = outside_channel_place(apply->state, name);

	if (place >= 0)
		return edit_record(apply, OUTSIDE_CHANNELS + place);
	REFUSE(NO_SUCH, MSG_CHANNEL_NO_SUCH, name);
	return NULL;
}

/* Deletes the notices that each channel has taken; and with the last channel the outbox. */
static void tidy_outbox(struct apply *apply)
{
	uint64_t sent = UINT64_MAX;
	bool any = false;

	for (int i = 0; i < OUTSIDE_CHANNELS_MAX; i++) {
		const Wire__Channel *channel = outside_channel(apply->state, i);

		any |= channel != NULL;
		if (channel && channel->kind != WIRE__CHANNEL__KIND__HEARTBEAT &&
		    channel->sent < sent)
			sent = channel->sent;
	}
	for (uint64_t id = OUTSIDE_NOTICES; id < OUTSIDE_NOTICES + OUTSIDE_NOTICES_MAX; id++) {
		const Wire__Setting *record =
			state_get(apply->state, WIRE__TABLE__TABLE_SETTING, id);

		if (record && record->notice && record->notice->number <= sent)
			delete_record(apply, id);
	}
	if (!any)
		delete_record(apply, OUTSIDE_OUTBOX);
}

/* ------------------------------------------------------------------ channels */

/* Each notice takes an entry of the log, so numbers that begin here have never been used. */
static void open_outbox(struct apply *apply)
{
	size_t n = state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT);
	Wire__Setting record = WIRE__SETTING__INIT;
	Wire__Outbox outbox = WIRE__OUTBOX__INIT;

	if (n)
		outbox.incident = state_id_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, n - 1);
	outbox.last = apply->index;
	record.id = OUTSIDE_OUTBOX;
	record.outbox = &outbox;
	apply_put(apply, &record);
}

static void channel_put(struct apply *apply, uint64_t id, Wire__Channel channel,
			const Wire__Channel *given)
{
	Wire__Setting record = WIRE__SETTING__INIT;

	channel.params = given->params;
	channel.n_params = given->n_params;
	channel.secret = given->secret;
	record.id = id;
	record.channel = &channel;
	apply_put(apply, &record);
	EVENT(INFO, MSG_CHANNEL_SET, channel.name, apply->command->who);
}

static void channel_add(struct apply *apply, const Wire__Channel *given)
{
	int place = outside_channel_place(apply->state, NULL);
	Wire__Channel channel = WIRE__CHANNEL__INIT;

	if (outside_channel_place(apply->state, given->name) >= 0) {
		REFUSE(EXISTS, MSG_CHANNEL_EXISTS, given->name);
		return;
	}
	if (place < 0) {
		REFUSE(LIMIT, MSG_CHANNEL_TOO_MANY, OUTSIDE_CHANNELS_MAX);
		return;
	}
	if (!outside_outbox(apply->state))
		open_outbox(apply);
	channel.name = given->name;
	channel.kind = given->kind;
	channel.sent = outside_outbox(apply->state)->last;
	channel_put(apply, (uint64_t)(OUTSIDE_CHANNELS + place), channel, given);
}

void apply_channel_set(struct apply *apply)
{
	const Wire__ChannelSet *set = apply->command->channel_set;
	const char *name = set->channel ? set->channel->name : "";
	Wire__Setting *record;

	if (!text_valid_name(name, WIRE_NAME_MAX)) {
		REFUSE(INVALID, MSG_OUTSIDE_NAME_INVALID, name);
	} else if (set->what == WIRE__CHANNEL_SET__WHAT__ADD) {
		channel_add(apply, set->channel);
	} else if (!(record = edit_channel(apply, name))) {
		return;
	} else if (set->what == WIRE__CHANNEL_SET__WHAT__CHANGE) {
		channel_put(apply, record->id, *record->channel, set->channel);
	} else if (set->what == WIRE__CHANNEL_SET__WHAT__REMOVE) {
		delete_record(apply, record->id);
		tidy_outbox(apply);
		EVENT(INFO, MSG_CHANNEL_REMOVED, name, apply->command->who);
	} else {
		while (record->channel->n_tests)
			record_free(record->channel->tests[--record->channel->n_tests]);
		record->channel->test = apply->id = apply->index;
		record->channel->test_ms = apply->command->time_ms;
		apply_commit(apply, record);
	}
}

static void hear_test(Wire__Channel *channel, uint32_t node, const char *problem)
{
	Wire__Channel__Test *test;

	for (size_t i = 0; i < channel->n_tests; i++)
		if (channel->tests[i]->node == node)
			return;
	test = wire_new(&wire__channel__test__descriptor);
	test->node = node;
	record_text(&test->problem, problem);
	channel->tests = mem_resize(channel->tests, channel->n_tests + 1, sizeof(test));
	channel->tests[channel->n_tests++] = test;
}

static void hear_delivery(struct apply *apply, Wire__Channel *channel,
			  const Wire__ChannelReport *report)
{
	if (*report->problem && !*channel->problem) {
		channel->failing_ms = apply->command->time_ms;
		EVENT(WARNING, MSG_CHANNEL_FAILS, channel->name, report->problem);
	} else if (!*report->problem && *channel->problem) {
		channel->failing_ms = 0;
		EVENT(INFO, MSG_CHANNEL_WORKS, channel->name);
	}
	record_text(&channel->problem, report->problem);
	if (*report->problem)
		channel->failures++;
	else if (report->notice)
		channel->sent = report->notice;
}

void apply_channel_report(struct apply *apply)
{
	const Wire__ChannelReport *report = apply->command->channel_report;
	Wire__Setting *record = edit_channel(apply, report->name);

	if (!record)
		return;
	if ((report->test && report->test != record->channel->test) ||
	    (report->notice && (report->notice != record->channel->sent + 1 ||
				!outside_notice(apply->state, report->notice)))) {
		REFUSE(STALE, MSG_NOTICE_STALE);
		return;
	}
	if (report->test)
		hear_test(record->channel, apply->command->node, report->problem);
	else
		hear_delivery(apply, record->channel, report);
	apply_commit(apply, record);
	tidy_outbox(apply);
}

/* ------------------------------------------------------------------ notices */

static void note_reported(Wire__Outbox *outbox, uint64_t incident)
{
	if (outbox->n_reported == REPORTED_MAX)
		memmove(outbox->reported, outbox->reported + 1,
			--outbox->n_reported * sizeof(incident));
	outbox->reported = mem_resize(outbox->reported, outbox->n_reported + 1, sizeof(incident));
	outbox->reported[outbox->n_reported++] = incident;
}

static void note_told(Wire__Outbox *outbox, const Wire__Told *item)
{
	Wire__Told *copy;
	size_t kept = 0;

	for (size_t i = 0; i < outbox->n_told; i++)
		if (strcmp(outbox->told[i]->key, item->key) == 0)
			record_free(outbox->told[i]);
		else
			outbox->told[kept++] = outbox->told[i];
	outbox->n_told = kept;
	if (item->what == WIRE__TOLD__WHAT__ENDS)
		return;
	if (item->what == WIRE__TOLD__WHAT__FAILOVER && !item->critical) {
		note_reported(outbox, item->incident);
		return;
	}
	copy = record_copy(&item->base);
	/* The outbox has no room for details. Below FEATURE_WEBHOOKS there are none. */
	record_text(&copy->details, "");
	if (strlen(item->text) > TOLD_TEXT_MAX)
		record_textf(&copy->text, "%.*s …", (int)wire_text_fit(item->text, TOLD_TEXT_MAX),
			     item->text);
	outbox->told = mem_resize(outbox->told, kept + 1, sizeof(copy));
	outbox->told[outbox->n_told++] = copy;
}

/* A channel that is dead must not keep the others from new notices. */
static void overrun_channels(struct apply *apply, uint64_t number)
{
	for (int i = 0; i < OUTSIDE_CHANNELS_MAX; i++) {
		const Wire__Channel *channel = outside_channel(apply->state, i);
		Wire__Setting *record;

		if (!channel || channel->kind == WIRE__CHANNEL__KIND__HEARTBEAT ||
		    channel->sent + OUTSIDE_NOTICES_MAX >= number)
			continue;
		record = edit_record(apply, OUTSIDE_CHANNELS + i);
		record->channel->sent = number - OUTSIDE_NOTICES_MAX;
		EVENT(WARNING, MSG_CHANNEL_OVERRUN, channel->name, OUTSIDE_NOTICES_MAX);
		apply_commit(apply, record);
	}
}

void apply_notice(struct apply *apply)
{
	Wire__Setting *box = edit_record(apply, OUTSIDE_OUTBOX), record = WIRE__SETTING__INIT;
	Wire__Notice notice = *apply->command->notice;

	/* Two nodes that both take themselves for the leader cannot both say it. */
	if (!box || !box->outbox || notice.number != box->outbox->last + 1 || !notice.n_items) {
		REFUSE(STALE, MSG_NOTICE_STALE);
		return;
	}
	box->outbox->last = notice.number;
	for (size_t i = 0; i < notice.n_items; i++)
		note_told(box->outbox, notice.items[i]);
	if (box->outbox->n_told > TOLD_MAX) {
		REFUSE(LIMIT, MSG_NOTICE_STALE);
		return;
	}
	apply_commit(apply, box);
	overrun_channels(apply, notice.number);
	notice.time_ms = apply->command->time_ms;
	record.id = OUTSIDE_NOTICES + notice.number % OUTSIDE_NOTICES_MAX;
	record.notice = &notice;
	apply_put(apply, &record);
	tidy_outbox(apply);
}
