/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterctl survives: what happens after each single failure, and how long it takes. */
#include <stdio.h>
#include <string.h>

#include "api/health.h"
#include "api/json_field.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "clusterctl/report/show_outage.h"
#include "clusterctl/report/show_survival.h"

/* With more rows, only those that are not survived are shown. */
enum { ROWS_SHOWN = 40 };

static const char *const kinds[] = { "node",  "power", "domain", "link",
				     "fence", "path",  "volume", "uplink" };

static const char *const blind_spots[] = {
	"shared power strips, switches and cables, unless a failure domain stands for them",
	"a link of Corosync that is already down (corosync-cfgtool -s shows that)",
	"a second failure during the first",
	"a network disk that is on no volume, such as one of Ceph, and its servers",
	"the boot of a guest without ready=, and its longer boot after a crash",
};

/* ---- the question ---- */

static json_t *survives_request(const struct cli_call *call, struct ctl_error *ret_error)
{
	const char *work = cli_value(call, "while"), *node = cli_word(call, 0);
	bool is_off = work && strcmp(work, "off") == 0;
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *request;

	if (work && !is_off && strcmp(work, "drain") != 0) {
		spelling_explain("--while", work, (const char *const[]){ "drain", "off" }, 2, &why);
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "%s", buf_str(&why));
		return NULL;
	}
	if (!work != !node) {
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "for planned work, use --while drain NODE or --while "
					    "off NODE; for one failure, use --show node/NODE");
		return NULL;
	}
	request = json_pack("{s:s,s:s*,s:s*,s:b}", "do", "survives", "node", node, "failure",
			    cli_value(call, "show"), "off", is_off);
	if (!request)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "a name is not UTF-8 text");
	return request;
}

/* The kinds and failures of --ignore. A failure need not exist, because its node may be down. */
static bool read_ignored(const struct cli_call *call, json_t *ignored, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *copy = mem_strdup(cli_value(call, "ignore") ?: "");
	_cleanup_(buf_free) struct buf why = { 0 };
	char *rest = *copy ? copy : NULL, *word;

	while ((word = strsep(&rest, ","))) {
		size_t i = 0;

		json_array_append_new(ignored, json_string(word));
		word[strcspn(word, "/")] = '\0';
		while (i < ARRAY_SIZE(kinds) && strcmp(kinds[i], word) != 0)
			i++;
		if (i < ARRAY_SIZE(kinds))
			continue;
		spelling_explain("--ignore", word, kinds, ARRAY_SIZE(kinds), &why);
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "%s", buf_str(&why));
		return false;
	}
	return true;
}

static void drop_ignored(json_t *rows, const json_t *ignored)
{
	for (size_t i = json_array_size(rows); i-- > 0;)
		if (field_lists(ignored, field_text(json_array_get(rows, i), "kind")) ||
		    field_lists(ignored, field_text(json_array_get(rows, i), "failure")))
			json_array_remove(rows, i);
}

/* ---- the answer ---- */

static size_t count_level(const json_t *rows, const char *level)
{
	const json_t *row;
	size_t i, n = 0;

	json_array_foreach(rows, i, row)
		n += field_is(row, "level", level);
	return n;
}

static void print_headline(const json_t *rows)
{
	size_t all = json_array_size(rows), stops = count_level(rows, "critical");
	size_t costs = count_level(rows, "warning");

	printf("%s: of %zu possible failure%s, ", stops ? "CRITICAL" : costs ? "WARNING" : "OK",
	       all, all == 1 ? "" : "s");
	if (stops)
		printf("%zu would cost the quorum%s", stops, costs ? ", and " : "\n");
	if (costs)
		printf("%zu would prevent or delay a failover\n", costs);
	if (!stops && !costs)
		printf("none would cost the quorum or prevent a failover\n");
}

static void print_summary(const struct cli_call *call, const json_t *rows)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	_cleanup_(freep) char *lines = NULL;
	char *rest, *line;

	show_survival_summary(rows, !strchr(cli_value(call, "ignore") ?: "", '/'), &text);
	lines = mem_strdup(buf_str(&text));
	rest = lines;
	printf("\n");
	/* A command is not wrapped, so that it can be copied. */
	while ((line = strsep(&rest, "\n")) && *line)
		if (*line == ' ')
			printf("%s\n", line);
		else
			cli_write_wrapped(line, 0, 0, stdout);
}

static void add_survival(struct table *table, const json_t *row)
{
	_cleanup_(freep) char *time =
		show_span(field_number(row, "back_ms"), field_true(row, "partial"));
	_cleanup_(freep) char *step = show_survival_step(row, 0), *cost = show_survival_cost(row);
	size_t steps = json_array_size(json_object_get(row, "remedies"));
	_cleanup_(freep) char *more = mem_printf(" (the first of %zu steps)", steps);
	bool goes_on = field_true(row, "goes_on");
	bool worsens = json_array_size(json_object_get(row, "worsens"));

	table_cell(table, field_text(row, "failure"));
	table_cell_toned(table, goes_on ? TABLE_GOOD : TABLE_BAD, goes_on ? "goes on" : "stops");
	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(row, "lost"));
	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(row, "back"));
	table_cell_toned(table, field_number(row, "late") ? TABLE_WARN : TABLE_PLAIN,
			 field_number(row, "back") ? time : "");
	table_cellf(table, "%s%s%s%s", step, steps > 1 ? more : "", worsens ? "; " : "",
		    worsens ? cost : "");
}

/* The table has room only for one step, and for a few of the failures that get worse. */
static void add_whole_remedy(struct table *table, const json_t *row)
{
	_cleanup_(freep) char *worsens = show_texts(json_object_get(row, "worsens"));
	size_t steps = json_array_size(json_object_get(row, "remedies"));

	for (size_t i = 0; steps > 1 && i < steps; i++) {
		_cleanup_(freep) char *step = show_survival_step(row, i);

		show_linef(table, field_text(row, "failure"), "step %zu: %s", i + 1, step);
	}
	if (json_array_size(json_object_get(row, "worsens")))
		show_linef(table, field_text(row, "failure"), "the remedy makes these worse: %s",
			   worsens);
}

static void add_yielders(struct table *table, const json_t *row)
{
	const json_t *list = json_object_get(row, "yielders");
	json_int_t more = field_number(row, "yielding") - (json_int_t)json_array_size(list);
	_cleanup_(freep) char *names = show_texts(list);
	_cleanup_(freep) char *rest = mem_printf(" and %" JSON_INTEGER_FORMAT " more", more);

	if (json_array_size(list))
		show_linef(table, field_text(row, "failure"),
			   "%s%s: shut down to give way (yield=yes)", names, more ? rest : "");
}

/* is_single: all VMs follow one by one. */
static void add_reasons(struct table *table, const json_t *row, bool is_single)
{
	const char *failure = field_text(row, "failure"), *note = field_text(row, "note");
	json_int_t unnamed = field_number(row, "lost");
	const json_t *reason;
	size_t i;

	if (is_single || !field_is(row, "kind", "fence"))
		show_line(table, failure, note);
	add_yielders(table, row);
	if (is_single)
		return;
	json_array_foreach(json_object_get(row, "reasons"), i, reason) {
		const json_t *list = json_object_get(reason, "names");
		_cleanup_(freep) char *names = show_texts(list);

		unnamed -= (json_int_t)json_array_size(list);
		show_linef(table, failure, "%s: %s", names,
			   field_is(reason, "reason", note) ? "nothing restarts without quorum"
							    : field_text(reason, "reason"));
	}
	if (unnamed)
		show_linef(table, failure, "and %" JSON_INTEGER_FORMAT " more: add --show %s",
			   unnamed, failure);
	if (field_number(row, "uncertain"))
		show_linef(table, failure,
			   "the fate of %" JSON_INTEGER_FORMAT " of these is uncertain, and the "
			   "worse outcome counts",
			   field_number(row, "uncertain"));
	if (field_number(row, "late"))
		show_linef(table, failure,
			   "%" JSON_INTEGER_FORMAT " would miss the time of back=: add --show %s",
			   field_number(row, "late"), failure);
}

static void print_fates(struct ctl *ctl, const json_t *vms)
{
	static const char *const columns[] = { "VM", "GOES TO", "READY AFTER", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm) {
		_cleanup_(freep) char *outage = show_outage(json_object_get(vm, "outage"));

		table_cell(table, field_text(vm, "name"));
		table_cell(table, field_text(vm, "to"));
		if (*field_text(vm, "to"))
			table_cellf(table, "%s%s", outage,
				    field_true(vm, "late") ? ", which misses its back=" : "");
		else
			table_cellf(table, "%s down: %s",
				    field_true(vm, "uncertain") ? "may stay" : "stays",
				    field_text(vm, "reason"));
	}
	table_write(table, stdout, ctl->colour);
}

static void print_survivals(struct ctl *ctl, const json_t *rows)
{
	static const char *const columns[] = { "FAILURE", "CLUSTER", "VMS DOWN", "VMS BACK",
					       "AFTER",	  "REMEDY",  NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	_cleanup_(table_freep) struct table *reasons = table_new_plain(2);
	bool shows_all = cli_has(ctl->call, "all") || json_array_size(rows) <= ROWS_SHOWN;
	const json_t *row, *vms = json_object_get(json_array_get(rows, 0), "vms");
	bool is_partial = false;
	size_t i;

	json_array_foreach(rows, i, row) {
		if (!shows_all && field_is(row, "level", "ok"))
			continue;
		is_partial |= field_true(row, "partial");
		add_survival(table, row);
		add_reasons(reasons, row, cli_has(ctl->call, "show"));
		if (cli_has(ctl->call, "show"))
			add_whole_remedy(reasons, row);
		if (*field_text(row, "advice"))
			show_linef(reasons, field_text(row, "failure"), "advice: %s",
				   field_text(row, "advice"));
	}
	printf("\n");
	table_write(table, stdout, ctl->colour);
	if (!shows_all)
		printf("Add --all to see the other %zu failures.\n", count_level(rows, "ok"));
	printf("\n");
	table_write(reasons, stdout, ctl->colour);
	if (json_array_size(vms))
		print_fates(ctl, vms);
	if (is_partial)
		printf("\n\"At least\" counts only timeouts, because a part was never measured%s\n"
		       "Each start of a VM is measured, and so is each real power-off (clusterctl "
		       "validate fencing\n--switch NODE). The wait for the locks of a file server "
		       "is never known.\n",
		       json_array_size(vms) ? ", so an expected time may exceed it."
					    : "; --show FAILURE says which.");
}

static void print_blind_spots(const struct cli_call *call)
{
	const char *work = cli_value(call, "while");

	printf("\nThis forecast cannot see:\n");
	for (size_t i = 0; i < ARRAY_SIZE(blind_spots); i++)
		printf("  - %s\n", blind_spots[i]);
	if (work && strcmp(work, "drain") == 0)
		printf("A drained node still votes. If it will reboot, use --while off.\n");
}

static void print_survival_json(json_t *rows, enum status_exit level)
{
	json_t *unseen = json_array();

	for (size_t i = 0; i < ARRAY_SIZE(blind_spots); i++)
		json_array_append_new(unseen, json_string(blind_spots[i]));
	ctl_print_json(json_pack("{s:s,s:O,s:o}", "level", health_word(level), "failures", rows,
				 "cannot_see", unseen));
}

int cmd_survives(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *ignored = json_array(), *rows = NULL;
	struct ctl_error error = { 0 };
	json_t *request =
		read_ignored(call, ignored, &error) ? survives_request(call, &error) : NULL;
	enum status_exit level;

	if (!request || !ctl_ask_list(ctl, request, &rows, &error))
		return status_fail(ctl, &error);
	drop_ignored(rows, ignored);
	level = count_level(rows, "critical")  ? STATUS_CRITICAL
		: count_level(rows, "warning") ? STATUS_WARNING
					       : STATUS_WELL;
	if (ctl->json) {
		print_survival_json(rows, level);
		return (int)level;
	}
	print_headline(rows);
	if (cli_has(call, "while"))
		printf("This assumes that %s is %s.\n", cli_word(call, 0),
		       strcmp(cli_value(call, "while"), "off") ? "drained" : "switched off");
	if (*field_text(json_array_get(rows, 0), "assumed"))
		printf("It also assumes that %s.\n",
		       field_text(json_array_get(rows, 0), "assumed"));
	if (!cli_has(call, "show") || cli_has(call, "brief"))
		print_summary(call, rows);
	if (cli_has(call, "brief")) {
		printf("\nWithout --brief, a table and the limits of this forecast follow.\n");
		return (int)level;
	}
	print_survivals(ctl, rows);
	print_blind_spots(call);
	return (int)level;
}
