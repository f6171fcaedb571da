/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Incidents: nodes that were lost or unhealthy, what followed, and approval to fence them. */
#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/report/show_outage.h"
#include "wire/utf8.h"

#include <stdarg.h>
#include <time.h>

static bool is_down(const json_t *incident)
{
	return field_is(incident, "kind", "daemon-down");
}

static bool is_storage(const json_t *incident)
{
	return field_is(incident, "kind", "storage-lost");
}

/* What was the matter with the node, as far as that is known. */
static const char *verdict_of(const json_t *incident)
{
	static const char *const verdicts[][2] = {
		{ "off", "dead, proven off" },
		{ "booted", "dead, rebooted" },
		{ "returned", "was cut off, kept running" },
		{ "removed", "removed" },
		{ "forced", "unknown" },
	};

	if (is_down(incident))
		return field_is(incident, "end", "open") ? "daemon-down" : "was daemon-down";
	if (is_storage(incident))
		return field_is(incident, "end", "open") ? "storage-lost" : "had lost storage";
	for (size_t i = 0; i < ARRAY_SIZE(verdicts); i++)
		if (field_is(incident, "end", verdicts[i][0]))
			return verdicts[i][1];
	return *field_text(incident, "pulse") && !field_number(incident, "pulse_ms")
		       ? "isolated" : "lost";
}

/* How it ended, for people. */
static const char *end_of(const json_t *incident)
{
	static const char *const ends[][2] = {
		{ "off", "the node is dead, proven off" },
		{ "booted", "the node rebooted" },
		{ "removed", "the incident is over" },
		{ "forced", "the outcome is unknown" },
		{ "went-on", "the node was lost, which is a separate incident" },
	};

	if (!is_down(incident) && !is_storage(incident))
		return verdict_of(incident);
	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (field_is(incident, "end", ends[i][0]))
			return ends[i][1];
	return is_down(incident) ? "clusterd on the node is back"
				 : "the node can reach the volume again";
}

/* The longest time that a VM was down, and how many there are and still wait. */
struct recovery {
	size_t vms, waiting, booting, late;
	json_int_t longest_ms;
};

static struct recovery recovery_of(const json_t *incident)
{
	struct recovery recovery = { 0 };
	const json_t *vm;
	size_t i;

	json_array_foreach(json_object_get(incident, "vms"), i, vm) {
		json_int_t up_ms = field_number(vm, "up_ms");
		json_int_t outage_ms = field_number(vm, "outage_ms") ?: up_ms;

		recovery.vms++;
		recovery.waiting += field_true(vm, "awaited") ||
				    (field_is(incident, "end", "open") && !up_ms &&
				     !is_down(incident));
		recovery.booting += field_true(vm, "boots");
		recovery.late += up_ms > field_number(incident, "budget_ms");
		if (outage_ms > recovery.longest_ms)
			recovery.longest_ms = outage_ms;
	}
	recovery.vms += (size_t)field_number(incident, "vms_more");
	return recovery;
}

static void cell_recovery(struct table *table, const json_t *incident)
{
	struct recovery recovery = recovery_of(incident);
	char text[TEXT_QUANTITY_SIZE];

	if (recovery.waiting)
		table_cell_toned(table, TABLE_BAD, "waits");
	else if (recovery.booting)
		table_cell_toned(table, TABLE_WARN, "not ready");
	else if (recovery.longest_ms)
		table_cell_toned(table, recovery.late ? TABLE_WARN : TABLE_GOOD,
				 text_format_ms(text, (uint64_t)recovery.longest_ms));
	else
		table_cell(table, "");
}

static void row_of_incident(struct table *table, const json_t *incident, void *context)
{
	bool is_lost = !is_down(incident) && !is_storage(incident);
	const char *how = field_text(incident, is_lost ? "text" : "reason");
	const char *why = field_text(incident, "why");
	char time[SHOW_TIME_SIZE];

	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(incident, "id"));
	table_cell(table, show_time(time, field_number(incident, "lost_ms")));
	table_cell(table, field_text(incident, "name"));
	table_cell_toned(table, field_true(incident, "over") ? TABLE_PLAIN : TABLE_BAD,
			 verdict_of(incident));
	table_cellf(table, "%zu", recovery_of(incident).vms);
	cell_recovery(table, incident);
	if (!*why && *field_text(incident, "proof"))
		how = field_text(incident, "proof");
	table_cell(table, *why ? why : how);
}

/* Open incidents come first; within each group the newest comes first. */
static json_t *incidents_sorted(const json_t *incidents)
{
	json_t *list = json_array();

	for (int over = 0; over <= 1; over++)
		for (size_t i = json_array_size(incidents); i-- > 0;) {
			json_t *incident = json_array_get(incidents, i);

			if (field_true(incident, "over") == over)
				json_array_append(list, incident);
		}
	return list;
}

int cmd_incident_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "ID",  "LOST",	  "NODE", "VERDICT",
					       "VMS", "RECOVERY", "HOW",  NULL };
	struct show_list list = {
		.verb = "incidents",
		.columns = columns,
		.right = 1u << 0 | 1u << 4,
		.row = row_of_incident,
		.empty = "There are no incidents.",
		.undated = true,
	};
	struct ctl_error error = { 0 };
	json_t *incidents = NULL, *in_order;
	int exit;

	if (!ctl_ask_list(ctl, ctl_request("incidents"), &incidents, &error))
		return ctl_fail(ctl, &error);
	in_order = incidents_sorted(incidents);
	json_decref(incidents);
	if (ctl->json)
		return ctl_print_json(in_order);
	exit = show_records(ctl, &list, in_order);
	json_decref(in_order);
	return exit;
}

/* ---- one of them ---- */

static bool parse_id(const struct cli_call *call, uint64_t *ret_id, struct ctl_error *ret_error)
{
	if (text_parse_uint(cli_word(call, 0), 1, UINT64_C(1) << 53, ret_id) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "'%s' is not an incident number; clusterctl incident list "
				    "shows all incidents", cli_word(call, 0));
	return false;
}

/* The last one if none is named. */
static json_t *incident_find(const json_t *incidents, uint64_t id)
{
	return json_incref(id ? field_with_id(incidents, (json_int_t)id)
			      : json_array_get(incidents, json_array_size(incidents) - 1));
}

static void __attribute__((format(printf, 3, 4)))
line_at(struct table *table, json_int_t at_ms, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	table_cellf(table, "+%" JSON_INTEGER_FORMAT ".%" JSON_INTEGER_FORMAT " s", at_ms / 1000,
		    at_ms % 1000 / 100);
	table_cell(table, text);
	free(text);
}

/* For a node that is still present. */
static void line_of_what_is_done(struct table *table, const json_t *incident)
{
	if (is_down(incident))
		line_at(table, 0, "no action is taken: the node's VMs keep running, but are not "
			"restarted if they stop");
	if (is_storage(incident) && field_number(incident, "cut_ms"))
		line_at(table, field_number(incident, "cut_ms"),
			"the node is cut off from the volume, so that its VMs can run elsewhere");
}

/* Whether the node still wrote to a volume when it was declared lost. */
static void line_of_pulse(struct table *table, const json_t *incident)
{
	json_int_t until_ms = field_number(incident, "pulse_ms");
	const char *volume = field_text(incident, "pulse");
	_cleanup_(freep) char *until =
		until_ms ? mem_printf(", until +%" JSON_INTEGER_FORMAT ".%" JSON_INTEGER_FORMAT
				      " s", until_ms / 1000, until_ms % 1000 / 100)
			 : mem_strdup("");

	if (*volume)
		line_at(table, 0, "its heartbeat on volume %s continued%s", volume, until);
}

static void lines_of_tries(struct table *table, const json_t *incident)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(incident, "tries"), i, row) {
		const char *device = field_text(row, "device");
		json_int_t times = field_number(row, "times");
		_cleanup_(freep) char *count =
			times > 1 ? mem_printf(", %" JSON_INTEGER_FORMAT " times, last at "
					       "+%" JSON_INTEGER_FORMAT " s", times,
					       field_number(row, "last_ms") / 1000)
				  : mem_strdup("");

		line_at(table, field_number(row, "first_ms"), "%s%s%s%s: %s",
			!*device		     ? "confirmation by an administrator"
			: field_true(row, "asked") ? "power status query through "
						     : "power-off attempt through ", device, count,
			field_true(row, "off") ? " (proof)" : "", field_text(row, "text"));
	}
}

static void line_of_vm(struct table *table, const json_t *incident, const json_t *vm)
{
	json_int_t up_ms = field_number(vm, "up_ms"), free_ms = field_number(vm, "free_ms");
	json_int_t budget_ms = field_number(incident, "budget_ms");
	const char *name = field_text(vm, "name");
	char budget[TEXT_QUANTITY_SIZE];

	text_format_ms(budget, (uint64_t)budget_ms);
	if (up_ms)
		show_linef(table, name,
			   "running on %s at +%.1f s (%s %s); cleared to start at +%.1f s",
			   field_text(vm, "node_name"), (double)up_ms / 1000,
			   up_ms > budget_ms ? "LATE, budget" : "budget", budget,
			   (double)free_ms / 1000);
	else if (free_ms && field_true(vm, "awaited"))
		show_linef(table, name, "waiting to start since +%.1f s; see clusterctl vm show %s",
			   (double)free_ms / 1000, name);
	else if (free_ms)
		show_line(table, name, "is no longer meant to run");
	else if (field_is(incident, "end", "open") && is_down(incident))
		show_line(table, name, "still running on that node, as far as is known");
	else if (field_is(incident, "end", "open"))
		show_line(table, name, "waiting until its node is back or proven off");
	else
		show_line(table, name, "stayed where it was");
}

static void line_of_outage(struct table *table, const json_t *incident, const json_t *vm)
{
	_cleanup_(freep) char *forecast =
		show_span(field_number(vm, "forecast_ms"), field_true(vm, "forecast_partial"));
	_cleanup_(freep) char *outage =
		show_span(field_number(vm, "outage_ms"), !field_number(incident, "notice_ms"));
	const char *expected = field_number(vm, "forecast_ms") ? forecast : "none";
	bool has_booted = field_number(vm, "ready_ms") > field_number(vm, "up_ms");
	json_int_t back_s = field_number(vm, "back_s");

	if (field_number(vm, "outage_ms"))
		show_linef(table, "", "%s %s after the failure; forecast: %s",
			   has_booted ? "ready" : "began to boot", outage, expected);
	else if (field_true(vm, "boots"))
		show_linef(table, "", "its guest has not become ready; forecast: %s", expected);
	if (back_s && field_number(vm, "outage_ms") > back_s * 1000)
		show_linef(table, "", "LATE for its back=%" JSON_INTEGER_FORMAT "s", back_s);
}

static void print_lines(const json_t *lines)
{
	const json_t *line;
	size_t i;

	json_array_foreach(lines, i, line) {
		_cleanup_(freep) char *text = mem_strdup(json_string_value(line) ?: "");

		wire_text_line(text);
		printf("  %s\n", text);
	}
}

static void print_excerpt(const char *title, const json_t *excerpt, bool is_dropped)
{
	const json_t *lines = json_object_get(excerpt, "lines");
	const char *why = field_text(excerpt, "why");

	printf("\n%s:%s%s\n", title, json_array_size(lines) ? "" : " ",
	       json_array_size(lines) ? "" : *why ? why : is_dropped ? "no longer kept" : "none");
	print_lines(lines);
}

static void print_yielders(const json_t *incident)
{
	const json_t *yielder;
	size_t i;

	json_array_foreach(json_object_get(incident, "yielders"), i, yielder)
		printf("%s  %s\n", i ? "" : "\nVMs that gave way:\n", field_text(yielder, "text"));
	if (field_number(incident, "yielders_more"))
		printf("  … and %" JSON_INTEGER_FORMAT " more\n",
		       field_number(incident, "yielders_more"));
}

static void print_findings(const json_t *incident)
{
	const json_t *shorter = json_object_get(incident, "shorter");
	const json_t *words = json_object_get(incident, "last_words");
	const json_t *log = json_object_get(incident, "bmc_log");

	if (json_array_size(shorter))
		printf("\nWhat would have made it shorter:\n");
	print_lines(shorter);
	if (json_is_object(log))
		printf("\nBMC: %s\n", field_text(log, "text"));
	print_lines(json_object_get(json_object_get(log, "entries"), "lines"));
	if (!json_is_object(words))
		return;
	print_excerpt("The kernel's last words", json_object_get(words, "pstore"),
		      field_true(words, "dropped"));
	print_excerpt("The end of the journal", json_object_get(words, "journal"),
		      field_true(words, "dropped"));
}

/* The reader of the page may sit in another time zone. */
static void line_of_begin(struct table *table, const json_t *incident)
{
	json_int_t lost_ms = field_number(incident, "lost_ms");
	char time[SHOW_TIME_SIZE], zone[SHOW_TIME_SIZE] = "";
	time_t seconds = (time_t)(lost_ms / 1000);
	struct tm tm;

	if (lost_ms > 0 && localtime_r(&seconds, &tm))
		strftime(zone, sizeof(zone), " %z", &tm);
	show_linef(table, is_down(incident) || is_storage(incident) ? "since" : "lost",
		   "%s%s (+0.0 s below)", show_time(time, lost_ms), zone);
}

static void print_incident(struct ctl *ctl, const json_t *incident)
{
	_cleanup_(table_freep) struct table *head = table_new_plain(2);
	_cleanup_(table_freep) struct table *timeline = table_new_plain(2);
	_cleanup_(table_freep) struct table *vms = table_new_plain(2);
	const char *text = field_text(incident, "text"), *who = field_text(incident, "who");
	const json_t *vm;
	size_t i;

	show_linef(head, "id", "%" JSON_INTEGER_FORMAT, field_number(incident, "id"));
	show_line(head, "node", field_text(incident, "name"));
	line_of_begin(head, incident);
	show_line(head, "verdict", verdict_of(incident));
	show_line(head, "cause", field_text(incident, "cause"));
	show_line(head, "proof", field_text(incident, "proven"));
	show_line(head, "now", field_text(incident, "why"));
	if (*who)
		show_linef(head, "power-off", "%s by %s", field_text(incident, "answer"), who);
	table_write(head, stdout, ctl->colour);
	printf("\n");
	if (field_number(incident, "notice_ms")) {
		table_cellf(timeline, "-%.1f s",
			    (double)field_number(incident, "notice_ms") / 1000);
		table_cell(timeline, "the failure, as computed from the timeouts");
	}
	line_at(timeline, 0, "%s", field_text(incident, "reason"));
	line_of_what_is_done(timeline, incident);
	line_of_pulse(timeline, incident);
	lines_of_tries(timeline, incident);
	if (*field_text(incident, "proof"))
		line_at(timeline, field_number(incident, "proof_ms"), "proof by %s",
			field_text(incident, "proof"));
	if (!field_is(incident, "end", "open"))
		line_at(timeline, field_number(incident, "end_ms"), "%s%s%s", end_of(incident),
			*text ? ": " : "", text);
	table_write(timeline, stdout, ctl->colour);
	json_array_foreach(json_object_get(incident, "vms"), i, vm) {
		line_of_vm(vms, incident, vm);
		line_of_outage(vms, incident, vm);
	}
	if (i)
		printf("\n");
	table_write(vms, stdout, ctl->colour);
	if (field_number(incident, "vms_more"))
		printf("… and %" JSON_INTEGER_FORMAT " more\n", field_number(incident, "vms_more"));
	print_yielders(incident);
	print_findings(incident);
}

int cmd_incident_show(struct ctl *ctl, const struct cli_call *call)
{
	json_t *incidents = NULL, *incident;
	struct ctl_error error = { 0 };
	uint64_t id = 0;

	if ((call->words_n && !parse_id(call, &id, &error)) ||
	    !ctl_ask_list(ctl, ctl_request("incidents"), &incidents, &error))
		return ctl_fail(ctl, &error);
	incident = incident_find(incidents, id);
	json_decref(incidents);
	if (!incident) {
		error = id ? ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "there is no incident %s; clusterctl incident list "
					    "shows all incidents", cli_word(call, 0))
			   : ctl_error_make(EXIT_NO_SUCH, "no-such", "there are no incidents");
		return ctl_fail(ctl, &error);
	}
	if (ctl->json)
		return ctl_print_json(incident);
	print_incident(ctl, incident);
	json_decref(incident);
	return EXIT_OK;
}

/* ---- an answer ---- */

static int incident_send_answer(struct ctl *ctl, const struct cli_call *call, bool approve)
{
	struct change change = { .name = cli_word(call, 0), .done = "your decision on incident %s "
		"was recorded" };
	struct ctl_error error = { 0 };
	uint64_t id;

	if (!parse_id(call, &id, &error))
		return ctl_fail(ctl, &error);
	return change_command(ctl, "incident_answer",
			      json_pack("{s:I,s:b}", "incident", (json_int_t)id, "approve",
					approve), &change);
}

int cmd_incident_approve(struct ctl *ctl, const struct cli_call *call)
{
	return incident_send_answer(ctl, call, true);
}

int cmd_incident_deny(struct ctl *ctl, const struct cli_call *call)
{
	return incident_send_answer(ctl, call, false);
}
