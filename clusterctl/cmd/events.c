/* SPDX-License-Identifier: GPL-2.0-or-later */
/* events and vm history: what happened, and with --follow what happens. */
#include "api/event_export.h"
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "process/clock.h"

#include <errno.h>

enum { DEFAULT_LIMIT = 50, LIMIT_MAX = 5000, COME_BACK_MS = 60000, TRY_MS = 500 };

static const char *mark_of(const json_t *event)
{
	if (field_is(event, "severity", "error"))
		return "ERROR";
	return field_is(event, "severity", "warning") ? "WARN" : "info";
}

static enum table_tone tone_of(const json_t *event)
{
	if (field_is(event, "severity", "error"))
		return TABLE_BAD;
	return field_is(event, "severity", "warning") ? TABLE_WARN : TABLE_PLAIN;
}

/* Most texts name their user themselves. The caller frees the result. */
static char *text_with_user(const json_t *event)
{
	const char *text = field_text(event, "text"), *who = field_text(event, "who");

	return strstr(text, who) ? mem_strdup(text) : mem_printf("%s (by %s)", text, who);
}

/* The caller frees the result. */
static char *line_of_change(const json_t *change)
{
	_cleanup_(buf_free) struct buf line = { 0 };

	buf_append_str(&line, "  ");
	event_say_change(change, &line);
	return table_clean(buf_str(&line));
}

static void row_of_event(struct table *table, const json_t *event, void *context)
{
	_cleanup_(freep) char *words = text_with_user(event);
	char text[SHOW_TIME_SIZE];
	const json_t *change;
	size_t i;

	table_cell(table, show_time(text, field_number(event, "time_ms")));
	table_cell_toned(table, tone_of(event), mark_of(event));
	table_cell(table, field_text(event, "subject"));
	table_cell(table, words);
	json_array_foreach(json_object_get(event, "changes"), i, change) {
		_cleanup_(freep) char *line = line_of_change(change);

		for (int column = 0; column < 3; column++)
			table_cell(table, " ");
		table_cell(table, line);
	}
}

/* ---- following ---- */

struct follow {
	struct ctl *ctl;
	json_int_t last; /* id of the newest event seen */
	json_int_t limit;
};

/* One line per event: columns cannot be aligned with events that are yet to come. */
static int print_event(struct follow *follow, json_t *event)
{
	_cleanup_(freep) char *subject = table_clean(field_text(event, "subject"));
	_cleanup_(freep) char *said = text_with_user(event), *words = table_clean(said);
	char text[SHOW_TIME_SIZE];
	const json_t *change;
	size_t i;

	if (field_number(event, "id") > follow->last)
		follow->last = field_number(event, "id");
	if (follow->ctl->json) {
		json_dumpf(event, stdout, JSON_COMPACT);
		fputc('\n', stdout);
	} else {
		printf("%s  %-5s  %-16s  %s\n", show_time(text, field_number(event, "time_ms")),
		       mark_of(event), subject, words);
		json_array_foreach(json_object_get(event, "changes"), i, change) {
			_cleanup_(freep) char *line = line_of_change(change);

			printf("%46s%s\n", "", line);
		}
	}
	return fflush(stdout) == 0 ? 0 : -EPIPE;
}

static int print_events(struct follow *follow, json_t *data)
{
	json_t *event;
	size_t i;
	int r = 0;

	if (json_is_object(data))
		return print_event(follow, data);
	json_array_foreach(data, i, event)
		if (r == 0)
			r = print_event(follow, event);
	return r;
}

/*
 * Prints what comes until the connection ends or the daemon says no. -EPIPE of stdout comes as
 * -ESPIPE.
 */
static int listen_on(struct follow *follow, json_t **ret_refusal)
{
	json_t *request =
		json_pack("{s:s,s:I,s:b}", "do", "events", "limit", follow->limit, "follow", 1);
	struct client_record record = { 0 };
	int r;

	if (follow->last)
		json_object_set_new(request, "after", json_integer(follow->last));
	r = client_send(follow->ctl->client, request);
	json_decref(request);
	while (r == 0) {
		r = client_next(follow->ctl->client, -1, &record);
		if (r == 0 && record.error)
			*ret_refusal = json_incref(record.error);
		if (r == 0 && print_events(follow, record.data) < 0)
			r = -ESPIPE;
		if (r == 0 && record.last)
			r = -ECONNRESET;
		client_record_free(&record);
		if (*ret_refusal)
			return 0;
	}
	return r;
}

/* The daemon went away: waits for it to come back. */
static bool events_reconnect(struct ctl *ctl, struct ctl_error *ret_error)
{
	uint64_t end_ms = clock_ms() + COME_BACK_MS;

	ctl_disconnect(ctl);
	ctl_say("The daemon closed the connection; trying again.");
	for (;;) {
		clock_sleep(TRY_MS);
		if (ctl_connect(ctl, ret_error))
			return true;
		if (clock_ms() >= end_ms)
			return false;
		ctl_error_free(ret_error);
	}
}

static int follow_events(struct ctl *ctl, json_int_t limit)
{
	struct follow follow = { .ctl = ctl, .limit = limit };
	struct ctl_error error = { 0 };
	json_t *refusal = NULL;
	int r;

	/* A question that fails ends the connection. */
	if (!ctl->json)
		show_say_as_of(ctl);
	if (!ctl_connect(ctl, &error))
		return ctl_fail(ctl, &error);
	for (;;) {
		r = listen_on(&follow, &refusal);
		if (refusal) {
			error = ctl_error_make(exit_of_code(field_text(refusal, "code")), "failed",
					       "%s", field_text(refusal, "text"));
			json_decref(refusal);
			break;
		}
		if (r == -ESPIPE)
			return EXIT_FAILED;
		if (r != -ECONNRESET && r != -EPIPE) {
			error = ctl_error_make(EXIT_NO_DAEMON, "no-daemon", "%s", strerror(-r));
			break;
		}
		if (!events_reconnect(ctl, &error))
			break;
	}
	/* Each line was a document of its own; an error is not one more of them. */
	ctl->silent = true;
	return ctl_fail(ctl, &error);
}

/* ---- lists ---- */

/* Takes the request over. */
static int list_events(struct ctl *ctl, json_t *request)
{
	static const char *const columns[] = { "TIME", "LEVEL", "SUBJECT", "EVENT", NULL };
	static const struct show_list list = { .columns = columns,
					       .row = row_of_event,
					       .empty = "There are no events yet.",
					       .undated = true };
	_cleanup_(buf_free) struct buf csv = { 0 };
	struct ctl_error error = { 0 };
	json_auto_t *events = NULL;

	if (!ctl_ask_list(ctl, request, &events, &error))
		return ctl_fail(ctl, &error);
	if (!cli_has(ctl->call, "csv"))
		return show_records(ctl, &list, events);
	show_say_as_of(ctl);
	events_write_csv(events, &csv);
	fputs(buf_str(&csv), stdout);
	return EXIT_OK;
}

static bool format_is_clear(const struct ctl *ctl, struct ctl_error *ret_error)
{
	if (!cli_has(ctl->call, "csv") || (!ctl->json && !cli_has(ctl->call, "follow")))
		return true;
	*ret_error = ctl_error_input(EXIT_USAGE, "--csv", "--csv cannot be combined with %s",
				     ctl->json ? "--json" : "--follow");
	return false;
}

int cmd_events(struct ctl *ctl, const struct cli_call *call)
{
	const char *given = cli_value(call, "limit");
	struct ctl_error error = { 0 };
	uint64_t limit = DEFAULT_LIMIT;

	if (given && text_parse_uint(given, 1, LIMIT_MAX, &limit) < 0) {
		error = ctl_error_input(EXIT_USAGE, "--limit",
					"--limit must be a number from 1 to %d",
					LIMIT_MAX);
		return ctl_fail(ctl, &error);
	}
	if (!format_is_clear(ctl, &error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "follow"))
		return follow_events(ctl, (json_int_t)limit);
	return list_events(ctl, json_pack("{s:s,s:I}", "do", "events", "limit", (json_int_t)limit));
}

int cmd_vm_history(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };

	if (!format_is_clear(ctl, &error))
		return ctl_fail(ctl, &error);
	return list_events(ctl, json_pack("{s:s,s:s,s:b}", "do", "vm-history", "name",
					  cli_word(call, 0), "removed", cli_has(call, "removed")));
}
