/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/maintain/turn.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cli/table.h"
#include "process/clock.h"
#include "wire/limits.h"

enum { PAUSE_MS = 500, REASON_MAX = 600 };
/* A job that was lost while its daemon was away needs a quorum and a moment to report again. */
enum { JOB_PAUSES = 10 };

bool turn_fail(struct turn *turn, const char *format, ...)
{
	va_list args;

	buf_reset(&turn->why);
	va_start(args, format);
	buf_vprintf(&turn->why, format, args);
	va_end(args);
	return false;
}

/* The daemon is away while its package is upgraded. */
static json_t *read_record(struct ctl *ctl)
{
	for (;; clock_sleep(PAUSE_MS)) {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
		json_t *record;

		if (ctl_ask_object(ctl, ctl_request("maintenance-turn"), &record, &error))
			return record;
		if (error.json && strcmp(error.code, "limit") != 0)
			return json_object();
		ctl_disconnect(ctl);
	}
}

static bool is_current(struct turn *turn)
{
	json_auto_t *now = read_record(turn->ctl);

	json_object_set(turn->record, "away", json_object_get(now, "away"));
	return field_number(now, "entry") == field_number(turn->record, "entry") ||
	       turn_fail(turn, "another node has failed, or the maintenance has changed");
}

bool turn_goes_on(struct turn *turn)
{
	clock_sleep(PAUSE_MS);
	return is_current(turn);
}

static bool is_verdict(const struct ctl_error *error)
{
	static const char *const passing[] = { "no-quorum", "not-ready", "unknown-outcome", "busy",
					       "timeout", "limit" };

	for (size_t i = 0; i < ARRAY_SIZE(passing); i++)
		if (strcmp(error->code, passing[i]) == 0)
			return false;
	return error->json;
}

json_t *turn_command(struct turn *turn, const char *body, json_t *fields)
{
	json_auto_t *request = json_pack("{s:s,s:{s:o}}", "do", "command", "command", body, fields);

	do {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
		json_t *verdict;

		if (ctl_change(turn->ctl, json_deep_copy(request), &verdict, &error))
			return verdict;
		turn_fail(turn, "%s", error.text);
		if (is_verdict(&error))
			break;
		ctl_disconnect(turn->ctl);
	} while (turn_goes_on(turn));
	return NULL;
}

bool turn_report(struct turn *turn, const char *what, const char *key, const char *value)
{
	json_t *step = json_pack("{s:s,s:I,s:I}", "what", what, "node",
				 field_number(turn->record, "node"), "entry",
				 field_number(turn->record, "entry"));
	json_auto_t *verdict = NULL;

	if (key)
		json_object_set_new(step, key, json_string(value));
	verdict = turn_command(turn, "maintain_step", step);
	if (verdict)
		json_object_set(turn->record, "entry", json_object_get(verdict, "record"));
	return verdict;
}

static void report_failure(struct turn *turn)
{
	_cleanup_(freep) char *why = table_clean(buf_str(&turn->why));

	why[wire_text_fit(why, REASON_MAX)] = '\0';
	wire_text_repair(why);
	ctl_say("%s: %s", field_text(turn->record, "step"), why);
	if (is_current(turn))
		turn_report(turn, "fail", "reason", why);
}

void turn_work(struct ctl *ctl)
{
	struct turn turn = { .ctl = ctl };
	char why[CONF_WHY_SIZE];
	unsigned pauses = 0;

	conf_of_node(&turn.conf, why);
	for (;;) {
		json_auto_t *record = turn.record = read_record(ctl);
		const char *next;

		/* This wait may take hours, so the cluster checks the step only after it. */
		if (field_number(record, "waits_for"))
			pauses = JOB_PAUSES;
		if (pauses) {
			pauses -= !json_is_false(json_object_get(record, "current"));
			clock_sleep(PAUSE_MS);
			continue;
		}
		/* The cluster answers a try that is not safe with the failure of the turn. */
		if (!json_object_size(record) || !turn_report(&turn, "try", NULL, NULL) ||
		    !is_current(&turn))
			break;
		ctl_say("%s", field_text(record, "step"));
		next = turn_do_step(&turn);
		if (next)
			turn_report(&turn, "next", "next", next);
		else
			report_failure(&turn);
	}
	buf_free(&turn.why);
	conf_free(&turn.conf);
}
