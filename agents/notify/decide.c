/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/decide.h"

#include <sys/param.h>

#include "agents/notify/failover.h"
#include "agents/notify/item_facts.h"
#include "agents/notify/message.h"
#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "wire/utf8.h"

enum {
	SURE_MS = 3000,	     /* the answers are not of one moment, and effects follow their cause */
	ALONG_MS = 10000,    /* what is due so soon goes along with another item */
	SETTLE_MS = 15000,   /* nodes report to a new leader */
	END_MS = 30000,
	FAILOVER_MS = 60000, /* then a failover is reported as it stands */
	CALM_MS = 3600000,   /* then it is forgotten that a problem came and went */
	DOUBLINGS_MAX = 5,
	KEY_MAX = 100, ITEMS_MAX = 16, /* wire/limits.c */
	/* How many of the 128 places in Outbox.told may be taken when one more is. */
	ROOM_WARNING = 80, ROOM_CRITICAL = 112, ROOM_FAILOVER = 128,
};

/* All problems with one key, or an incident. */
struct track {
	char *key;
	/* Since when that is so; 0: it is not. */
	uint64_t there_ms, critical_ms, differs_ms, gone_ms, done_ms;
	uint64_t told_as, told_ms; /* how the outbox has it, and since when */
	unsigned messages;	   /* about it, since it was last calm */
	struct sighting {
		const json_t *told, *incident;
		bool listed, there, critical; /* listed: also if it is expected or explained */
		uint32_t subjects;
		json_t *names; /* of the subjects, as far as the problems list them */
		json_int_t count;
		struct buf text;
	} now;
};

struct round {
	struct decide_memory *memory;
	const struct decide_input *in;
	json_t *young; /* incidents whose first report is yet to come */
	json_t *items;
	size_t told_n;
	uint64_t warning_ms;
	bool reports; /* the notice has a failover */
};

/* Valid until the next call. */
static struct track *track_of(struct decide_memory *memory, const char *key)
{
	size_t len = wire_text_fit(key, KEY_MAX);

	for (size_t i = 0; i < memory->tracks_n; i++)
		if (strncmp(memory->tracks[i].key, key, len) == 0 && !memory->tracks[i].key[len])
			return &memory->tracks[i];
	memory->tracks = mem_resize(memory->tracks, memory->tracks_n + 1, sizeof(struct track));
	memory->tracks[memory->tracks_n] = (struct track){ .key = mem_strndup(key, len) };
	return &memory->tracks[memory->tracks_n++];
}

static void mark(const struct round *round, uint64_t *since_ms, bool is_so)
{
	*since_ms = !is_so ? 0 : *since_ms ? *since_ms : round->in->now_ms;
}

static bool lasts(const struct round *round, uint64_t since_ms, uint64_t ms)
{
	return since_ms && round->in->now_ms - since_ms >= ms;
}

static void add_details(json_t *item, const struct sighting *now)
{
	json_auto_t *details = NULL;

	if (now->incident) {
		details = failover_details(now->incident);
		item_facts_store(item, details, "vms");
	} else if (now->there) {
		details = json_pack("{s:I,s:O}", "count", now->count, "subjects", now->names);
		item_facts_store(item, details, "subjects");
	}
}

static void add_item(struct round *round, const struct track *track, const char *what,
		     bool critical, const char *text, size_t room)
{
	const json_t *told = track->now.told, *incident = track->now.incident;
	json_int_t since_ms =
		told	   ? field_number(told, "since_ms")
		: incident ? field_number(incident, "lost_ms")
			   : (json_int_t)(round->in->wall_ms - round->in->now_ms + track->there_ms);
	json_t *item;

	if (json_array_size(round->items) == ITEMS_MAX || (room && round->told_n >= room))
		return;
	round->told_n += room != 0;
	item = message_item(what, track->key, critical, text, since_ms);
	json_object_set_new(item, "subjects", json_integer(track->now.subjects));
	json_object_set_new(item, "incident", json_integer(field_number(incident, "id")));
	if (field_true(round->in->outbox, "takes_details"))
		add_details(item, &track->now);
	json_array_append_new(round->items, item);
}

/* ---- failovers ---- */

static bool is_reported(const json_t *outbox, json_int_t id)
{
	const json_t *reported;
	size_t i;

	json_array_foreach(json_object_get(outbox, "reported"), i, reported)
		if (json_integer_value(reported) == id)
			return true;
	return id <= field_number(outbox, "incident");
}

static void decide_failover(struct round *round, json_t *incident)
{
	_cleanup_(freep) char *key = mem_printf("incident %lld", field_number(incident, "id"));
	_cleanup_(freep) char *text = failover_report(incident);
	struct track *track = track_of(round->memory, key);
	bool done = failover_is_done(incident), late;

	if (!track->now.told && !failover_matters(incident))
		return;
	track->now.incident = incident;
	track->now.listed = true;
	mark(round, &track->there_ms, true);
	mark(round, &track->done_ms, done);
	if (done)
		round->memory->recovered_ms = track->done_ms;
	/* lost_ms may be by another node's clock, which may be ahead. */
	late = lasts(round, track->there_ms, FAILOVER_MS) ||
	       (lasts(round, track->there_ms, SURE_MS) &&
		(json_int_t)round->in->wall_ms - field_number(incident, "lost_ms") >= FAILOVER_MS);
	if (lasts(round, track->done_ms, SURE_MS))
		add_item(round, track, "failover", false, text, 0);
	else if (!track->now.told && !done && late)
		add_item(round, track, "failover", true, text, ROOM_FAILOVER);
	else if (!track->now.told)
		json_array_append(round->young, incident);
}

/* ---- problems ---- */

static bool is_explained(const struct round *round, const json_t *problem)
{
	const json_t *name, *incident;
	size_t i, j;

	if (!field_is(problem, "key", "vms-down") || !json_array_size(round->young))
		return false;
	json_array_foreach(json_object_get(problem, "subjects"), i, name) {
		bool found = false;

		json_array_foreach(round->young, j, incident)
			found |= failover_has_vm(incident, json_string_value(name) ?: "");
		if (!found)
			return false;
	}
	return true;
}

static void see_problem(struct round *round, const json_t *problem)
{
	struct sighting *now = &track_of(round->memory, field_text(problem, "key"))->now;
	const json_t *name;
	size_t i;

	now->listed = true;
	if (field_true(problem, "expected") || is_explained(round, problem))
		return;
	now->there = true;
	now->critical |= field_is(problem, "severity", "critical");
	now->count += field_number(problem, "count");
	now->names = now->names ?: json_array();
	json_array_extend(now->names, json_object_get(problem, "subjects"));
	/* A sum, so that it stays the same when subjects are grouped by other reasons. */
	now->subjects += (uint32_t)field_number(problem, "count");
	json_array_foreach(json_object_get(problem, "subjects"), i, name)
		now->subjects +=
			(uint32_t)digest_bytes(json_string_value(name), json_string_length(name));
	buf_printf(&now->text, "%s%s", now->text.len ? "\n" : "", field_text(problem, "text"));
}

static uint64_t signature(bool critical, json_int_t subjects)
{
	return (uint64_t)subjects << 2 | (critical ? 3 : 1);
}

static void update_track(const struct round *round, struct track *track)
{
	const struct sighting *now = &track->now;
	uint64_t told_as = !now->told ? 0 : signature(field_true(now->told, "critical"),
						      field_number(now->told, "subjects"));

	if (lasts(round, track->told_ms, CALM_MS))
		track->messages = 0;
	if (told_as != track->told_as) {
		track->told_as = told_as;
		track->told_ms = round->in->now_ms;
		track->messages += told_as != 0;
	}
	mark(round, &track->there_ms, now->there || now->incident);
	mark(round, &track->critical_ms, now->critical);
	mark(round, &track->gone_ms, !now->listed);
	mark(round, &track->differs_ms,
	     now->there && told_as != signature(now->critical, now->subjects));
}

/* Whether a wait is over. With along, so is one that nearly is. */
static bool is_due(const struct round *round, uint64_t since_ms, uint64_t wait_ms, bool along)
{
	return lasts(round, since_ms, along ? wait_ms - MIN(wait_ms / 2, ALONG_MS) : wait_ms);
}

/*
 * VMs have just come back from a failover. Their problem ends with its report, and does not begin
 * now: in a large cluster the list of problems is some seconds behind.
 */
static bool is_recovery(const struct round *round, const struct track *track)
{
	return strcmp(track->key, "vms-down") == 0 && round->memory->recovered_ms &&
	       !lasts(round, round->memory->recovered_ms, ALONG_MS);
}

/* The Told.What that is due; NULL: none. */
static const char *what_is_due(const struct round *round, const struct track *track, bool along)
{
	unsigned doublings = MIN(MAX(track->messages, 1) - 1, DOUBLINGS_MAX);
	uint64_t end_ms = MAX(MIN(round->warning_ms, END_MS), SURE_MS) << doublings;
	const struct sighting *now = &track->now;
	bool fails_over = json_array_size(round->young) > 0;

	if (!now->told && is_recovery(round, track))
		return NULL;
	if (now->critical && !field_true(now->told, "critical")) {
		if (!round->reports && !is_due(round, track->critical_ms, SURE_MS, along))
			return NULL;
		return now->told ? "worsens" : "begins";
	}
	/* A failover brings warnings, and hides others for a moment: they wait for its report. */
	if (now->incident || (fails_over && !now->critical))
		return NULL;
	if (!now->told)
		return is_due(round, track->there_ms, round->reports ? SURE_MS : round->warning_ms,
			      along) ? "begins" : NULL;
	if (!lasts(round, round->memory->steady_ms, SETTLE_MS))
		return NULL;
	if (is_due(round, track->gone_ms, is_recovery(round, track) ? SURE_MS : end_ms, along))
		return "ends";
	if (is_due(round, track->differs_ms, now->critical ? SURE_MS : round->warning_ms, along) &&
	    is_due(round, track->told_ms, round->warning_ms << doublings, along))
		return "changes";
	return NULL;
}

static size_t room_for(const struct track *track)
{
	return track->now.told ? 0 : track->now.critical ? ROOM_CRITICAL : ROOM_WARNING;
}

static void decide_problems(struct round *round)
{
	struct track *tracks = round->memory->tracks;
	size_t n = round->memory->tracks_n;
	bool any = round->reports;

	for (size_t i = 0; i < n; i++) {
		update_track(round, &tracks[i]);
		any |= what_is_due(round, &tracks[i], false) &&
		       (tracks[i].now.told || round->told_n < room_for(&tracks[i]));
	}
	/* Critical ones first, then warnings, then ends. */
	for (int rank = 2; any && rank >= 0; rank--)
		for (struct track *track = tracks; track < tracks + n; track++) {
			const char *what = what_is_due(round, track, true);
			const struct sighting *now = &track->now;

			if (!what || now->there + now->critical != rank)
				continue;
			add_item(round, track, what,
				 rank ? now->critical : field_true(now->told, "critical"),
				 rank ? buf_str(&now->text) : field_text(now->told, "text"),
				 room_for(track));
		}
}

/* ---- one look ---- */

static void begin_look(struct decide_memory *memory, const struct decide_input *in)
{
	/* A problem that is seen before and after a long gap may not have lasted. */
	if (in->now_ms - memory->looked_ms > SETTLE_MS)
		decide_forget(memory);
	if (!memory->steady_ms || memory->epoch != field_number(in->outbox, "epoch"))
		memory->steady_ms = in->now_ms;
	memory->epoch = field_number(in->outbox, "epoch");
	memory->looked_ms = in->now_ms;
}

static void end_look(struct decide_memory *memory)
{
	size_t kept = 0;

	for (size_t i = 0; i < memory->tracks_n; i++) {
		struct track track = memory->tracks[i];
		bool needed = track.now.listed || track.now.told || track.messages;

		buf_free(&track.now.text);
		json_decref(track.now.names);
		track.now = (struct sighting){ 0 };
		if (needed)
			memory->tracks[kept++] = track;
		else
			free(track.key);
	}
	memory->tracks_n = kept;
}

json_t *decide_notice(struct decide_memory *memory, const struct decide_input *in)
{
	json_auto_t *young = json_array(), *items = json_array();
	json_t *told = json_object_get(in->outbox, "told"), *each;
	struct round round = { memory, in, young, items, json_array_size(told),
			       (uint64_t)field_number(in->outbox, "warning_s") * 1000 };
	size_t i;

	begin_look(memory, in);
	json_array_foreach(told, i, each)
		track_of(memory, field_text(each, "key"))->now.told = each;
	json_array_foreach(in->incidents, i, each)
		if (!is_reported(in->outbox, field_number(each, "id")))
			decide_failover(&round, each);
	round.reports = json_array_size(items) > 0;
	json_array_foreach(in->problems, i, each)
		see_problem(&round, each);
	decide_problems(&round);
	end_look(memory);
	if (!json_array_size(items))
		return NULL;
	return json_pack("{s:I,s:O}", "number", field_number(in->outbox, "last") + 1, "items",
			 items);
}

void decide_forget(struct decide_memory *memory)
{
	for (size_t i = 0; i < memory->tracks_n; i++)
		free(memory->tracks[i].key);
	free(memory->tracks);
	*memory = (struct decide_memory){ 0 };
}
