/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows what the planner would do with a snapshot. */
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/execute.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/show.h"

/* ---- what is asked ---- */

/* Then the argument OF is a number, not names of nodes. */
static bool is_about_losses(const struct plan_query *planning)
{
	return planning->kind == PLANNING_ADMISSION || planning->kind == PLANNING_CONSOLIDATE;
}

/* Checks all that does not depend on the cluster. */
static bool read_question(const struct cli_call *call, struct plan_query *ret,
			  struct ctl_error *ret_error)
{
	const char *what = cli_word(call, 0) ? cli_word(call, 0) : "restart";
	const char *of = cli_word(call, 1);
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t losses = 0;

	while (ret->kind < PLANNING_KINDS && strcmp(plan_query_words[ret->kind], what) != 0)
		ret->kind++;
	if (ret->kind == PLANNING_KINDS)
		spelling_explain("WHAT", what, plan_query_words, PLANNING_KINDS, &why);
	else if (ret->kind == PLANNING_DRAIN && !of)
		buf_append_str(&why, "drain requires a node name");
	else if ((ret->kind == PLANNING_PLACE || ret->kind == PLANNING_BALANCE) && of)
		buf_printf(&why,
			   "unexpected argument '%s': %s applies to the whole cluster", of, what);
	else if (is_about_losses(ret) && of && text_parse_uint(of, 1, PLAN_NODES, &losses) < 0)
		buf_printf(&why,
			   "%s expects the number of node failures, from 1 to %d, not '%s'", what,
			   PLAN_NODES, of);
	ret->losses = (unsigned)losses;
	if (why.len)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "%s", buf_str(&why));
	return !why.len;
}

/* Names of nodes or failure domains, with commas in between. */
static bool read_nodes(struct cluster_model *snapshot, const char *names,
		       struct plan_query *ret, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *copy = mem_strdup(names);
	char *rest = copy, *name;

	while ((name = strsep(&rest, ",")) != NULL) {
		uint64_t node = plan_bit(cluster_model_node(snapshot, name));

		if (!node || (cluster_model_domain(snapshot, name) &&
			      snapshot->cluster.fails_by_domain)) {
			node = cluster_model_domain(snapshot, name);
			snapshot->cluster.fails_by_domain = true;
		}
		if (!node) {
			*ret_error = ctl_error_no_such(name,
						       "there is no node or failure domain '%s'",
						       name);
			return false;
		}
		if (ret->kind == PLANNING_DRAIN && !(node & snapshot->up)) {
			*ret_error = ctl_error_make(
				EXIT_FAILED, "wrong-state",
				"%s is not up, so no VM can migrate from it: clusterctl status "
				"says what to do, and plan restart shows where its VMs would go if "
				"it failed",
				name);
			return false;
		}
		ret->nodes |= node;
	}
	return true;
}

/* of: the nodes, or NULL. */
static bool plan_choose_nodes(struct cluster_model *snapshot, const char *of,
			      struct plan_query *ret, struct ctl_error *ret_error)
{
	if (!ret->losses)
		ret->losses = snapshot->losses;
	return !of || is_about_losses(ret) || read_nodes(snapshot, of, ret, ret_error);
}

/* ---- the answer for people ---- */

/* With up to this many unplaced VMs, other ways of planning are tried, too. */
enum { ADVISED_MAX = 100 };

/* The state of the command that is being answered. */
struct printer {
	struct ctl *ctl;
	const struct cluster_model *snapshot;
	const struct plan_query *planning;
	const json_t *json;			/* the answer */
};

static char *move_reason_text(const json_t *move)
{
	static const struct {
		const char *word, *text;
	} reasons[] = {
		{ "preferred", "it prefers that node" },
		{ "roomiest", "that node will be the least full" },
		{ "healthy", "that node is the least full of those that are not degraded" },
		{ "snug", "packed tightly, so that more VMs fit" },
		{ "makes-room", "frees capacity for " },
		{ "gives-way", "it gives way (yield=yes) to " },
		{ "freed", "VMs with yield=yes give way there" },
		{ "evens", "balances the nodes" },
		{ "clears-way", "makes way for other migrating VMs" },
		{ "relieves", "its node has been too busy" },
		{ "waits", "it has been waiting for CPU time" },
		{ "empties", "its node is being emptied" },
	};

	if (field_is(move, "reason", "gives-way") && !*field_text(move, "for"))
		return mem_strdup("no node takes it, so it waits for room (yield=yes)");
	for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
		if (field_is(move, "reason", reasons[i].word))
			return mem_printf("%s%s", reasons[i].text, field_text(move, "for"));
	return mem_strdup(field_text(move, "reason"));
}

/* For a drain with a known network speed. Tenths of seconds cannot be predicted. */
static void cell_time(struct table *table, const json_t *move)
{
	json_int_t ms = field_number(move, "about_ms");
	char text[TEXT_QUANTITY_SIZE];

	table_cell(table, ms > 0 ? text_format_ms(text, (uint64_t)(ms + 999) / 1000 * 1000) : "");
}

static void show_moves(const struct printer *printer)
{
	bool timed = field_number(printer->json, "about_ms") > 0;
	const char *const columns[] = {
		"VM", "STEP", "FROM", "TO", timed ? "TIME" : "WHY", timed ? "WHY" : NULL, NULL
	};
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *moves = json_object_get(printer->json, "moves"), *move;
	size_t i;

	json_array_foreach(moves, i, move) {
		_cleanup_(freep) char *reason = move_reason_text(move);
		const char *how = field_text(move, "how");

		table_cell(table, field_text(move, "vm"));
		table_cell(table, *how && strcmp(how, "live") != 0 ? how
								    : field_text(move, "kind"));
		table_cell(table, field_text(move, "from"));
		table_cell(table, field_text(move, "to"));
		if (timed)
			cell_time(table, move);
		table_cell(table, reason);
	}
	table_fit(table, printer->ctl->width);
	if (i)
		table_write(table, stdout, printer->ctl->colour);
}

/* Not cut to the width of the terminal: the end of a reason may be what helps. */
static void show_unplaced(const struct printer *printer)
{
	bool stays = printer->planning->kind == PLANNING_DRAIN && !printer->planning->shutdown;
	const char *const columns[] = { stays ? "STAYS" : "UNPLACED", "WHY", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *unplaced = json_object_get(printer->json, "unplaced"), *item;
	size_t i;

	json_array_foreach(unplaced, i, item) {
		table_cell_toned(table, field_true(item, "yields") ? TABLE_PLAIN : TABLE_BAD,
				 field_text(item, "vm"));
		table_cell(table, field_text(item, "why"));
	}
	if (i)
		table_write(table, stdout, printer->ctl->colour);
}

/* How many have no place if it is done in another way. */
static size_t unplaced_if(const struct printer *printer, enum plan_query_kind kind,
			  enum placement_room room)
{
	struct cluster_model snapshot = *printer->snapshot;
	struct plan_query planning = { .kind = kind, .nodes = printer->planning->nodes,
				       .is_planned = true };
	size_t n;

	snapshot.room = room;
	plan_query_run(&snapshot, &planning);
	n = planning.plan.unplaced_n;
	plan_query_done(&planning);
	return n;
}

/* "With make_room=move, which moves other VMs, 2 of the 5 VMs can be placed." */
static size_t advise_if(const struct printer *printer, enum plan_query_kind kind,
			enum placement_room room, size_t before, const char *what)
{
	size_t all = printer->planning->plan.unplaced_n, n = unplaced_if(printer, kind, room);

	if (n >= before)
		return before;
	if (n == 0)
		printf("%s, %s can be placed.\n", what, all == 1 ? "the VM" : "all of these VMs");
	else
		printf("%s, %zu of the %zu VMs can be placed.\n", what, all - n, all);
	return n;
}

/* Advises what would give places to unplaced VMs. If there are many, the cause lies elsewhere. */
static void plan_print_advice(const struct printer *printer)
{
	enum plan_query_kind kind = printer->planning->kind;
	enum placement_room room = printer->snapshot->room;
	size_t n = printer->planning->plan.unplaced_n;

	if (n > ADVISED_MAX || printer->planning->no_failover ||
	    !plan_query_missed(printer->planning))
		n = 0;
	if (is_about_losses(printer->planning))
		kind = PLANNING_RESTART;
	if (n && kind == PLANNING_DRAIN)
		n = advise_if(printer, PLANNING_RESTART, room, n,
			      "If stopped here and started on another node (drain=stop)");
	if (n && room < RESTART_MOVES)
		n = advise_if(printer, kind, RESTART_MOVES, n,
			      "If other VMs are moved (make_room=move)");
	if (n && room < RESTART_STOPS)
		advise_if(printer, kind, RESTART_STOPS, n,
			  "If lower-priority VMs are also stopped (make_room=stop)");
	if (printer->planning->plan.gave_up)
		printf("The search stopped at its limit, so there may be a placement that it did "
		       "not find.\n");
}

/* "1 VM starts, 2 VMs have no place." */
static void show_summary(const struct printer *printer)
{
	static const struct {
		const char *one, *several;
	} verbs[] = {
		[PLAN_START] = { "starts", "start" },
		[PLAN_MOVE] = { "moves", "move" },
		[PLAN_STOP] = { "stops", "stop" },
		{ "cannot be placed", "cannot be placed" },
		{ "has to stay", "have to stay" },
		{ "cannot leave, and is stopped unless it has managed=no",
		  "cannot leave, and are stopped unless they have managed=no" },
		{ "is saved", "are saved" },
	};
	const struct plan *plan = &printer->planning->plan;
	bool stays = printer->planning->kind == PLANNING_DRAIN;
	size_t n[ARRAY_SIZE(verbs)] = { 0 };
	const char *before = "";

	for (size_t i = 0; i < plan->steps_n; i++)
		n[stays && plan->steps[i].reason == PLAN_GIVES_WAY && !plan->steps[i].to
			  ? ARRAY_SIZE(verbs) - 1 : plan->steps[i].kind]++;
	n[PLAN_STOP + (printer->planning->shutdown ? 3 : stays ? 2 : 1)] = plan->unplaced_n;
	for (size_t i = 0; i < ARRAY_SIZE(n); i++) {
		if (!n[i])
			continue;
		printf("%s%zu VM%s %s", before, n[i], n[i] == 1 ? "" : "s",
		       n[i] == 1 ? verbs[i].one : verbs[i].several);
		before = ", ";
	}
	if (*before)
		printf(".\n");
	else if (json_array_size(json_object_get(printer->json, "held")))
		printf("No VM moves.\n");
	else if (!is_about_losses(printer->planning) && !printer->planning->no_failover)
		printf("There is nothing to do.\n");
}

static void show_open(const struct printer *printer, const json_t *cover)
{
	const char *file = cli_value(printer->ctl->call, "snapshot");
	_cleanup_(freep) char *nodes = show_texts(json_object_get(cover, "nodes"));
	_cleanup_(freep) char *clean = table_clean(file ? file : "");
	long long vms = field_number(cover, "vms"), open = field_number(cover, "cases_open");
	const json_t *node;
	size_t i;

	printf("If %s failed, %s would have nowhere to restart", nodes, field_text(cover, "vm"));
	if (vms > 1)
		printf(", nor would %lld other VM%s", vms - 1, vms == 2 ? "" : "s");
	if (printer->snapshot->room != RESTART_TOUCHES_NONE)
		printf(", unless other VMs free up capacity");
	printf(".\n");
	if (open > 1)
		printf("This happens in %lld of %lld cases.\n", open,
		       (long long)field_number(cover, "cases"));
	printf("To see why: clusterctl plan %s%s%srestart ", file ? "--snapshot " : "",
	       file ? clean : "", file ? " " : "");
	json_array_foreach(json_object_get(cover, "nodes"), i, node)
		printf("%s%s", i ? "," : "", json_string_value(node));
	printf("\n");
}

static void show_time_needed(const struct printer *printer)
{
	json_int_t ms = field_number(printer->json, "about_ms");
	char text[TEXT_QUANTITY_SIZE];

	if (ms > 0)
		printf("That takes about %s%s. A busy guest takes longer, or cannot migrate live: "
		       "vm migrate --plan measures it.\n",
		       text_format_ms(text, (uint64_t)ms),
		       field_true(printer->json, "partly") ? ", not counting steps without an "
							     "estimate"
							   : "");
}

static void show_left(const struct printer *printer)
{
	const json_t *left = json_object_get(printer->json, "left");
	_cleanup_(freep) char *vms = show_texts(left);

	if (json_array_size(left))
		printf("Left on the node because of drain=leave: %s\n", vms);
}

static void show_held(const struct printer *printer)
{
	const json_t *held = json_object_get(printer->json, "held"), *move;
	size_t i;

	if (json_array_size(held))
		printf("The nodes would be better balanced if these VMs could move:\n");
	json_array_foreach(held, i, move)
		printf("  %s stays on %s: %s\n", field_text(move, "vm"), field_text(move, "from"),
		       field_text(move, "why"));
}

static void show_empty(const struct printer *printer)
{
	const json_t *empty = json_object_get(printer->json, "empty");
	_cleanup_(freep) char *nodes = show_texts(empty);

	if (json_array_size(empty))
		printf("These nodes would then be empty and could be powered off: %s\n", nodes);
	else if (empty)
		printf("No node can be spared.\n");
}

static void show_cover(const struct printer *printer)
{
	const json_t *cover = json_object_get(printer->json, "admission");
	_cleanup_(freep) char *tied = show_texts(json_object_get(cover, "tied"));
	unsigned losses = printer->planning->losses;
	bool proven = printer->planning->cover.proven;
	const char *other = printer->planning->empty ? "other " : "";
	const char *unit = printer->snapshot->cluster.fails_by_domain ? "failure domain" : "node";

	if (!cover)
		return;
	if (printer->planning->cover.cases_open)
		show_open(printer, cover);
	else if (printer->planning->no_failover || *field_text(printer->json, "failover_waits"))
		printf("The remaining nodes would have room for every VM.\n");
	else if (losses == 1)
		printf("Any %s%s can fail: every VM can restart on the remaining nodes.\n", other,
		       unit);
	else
		printf("%s %u %s%ss can fail: every VM can restart on the remaining nodes.\n",
		       proven ? "Any" : "In the cases checked, any", losses, other, unit);
	if (!proven)
		printf("There are too many cases to check them all: only the %lld in which the "
		       "fullest nodes fail were checked.\n",
		       (long long)field_number(cover, "cases"));
	if (json_array_size(json_object_get(cover, "tied")))
		printf("These VMs are not counted, because all nodes that are allowed to run them "
		       "could fail: %s\n", tied);
}

/* Shows the plan's assumptions, and what is wrong already. */
static void show_before(const struct printer *printer)
{
	const json_t *item;
	size_t i, n = printer->planning->new_n;

	if (printer->planning->no_failover)
		printf("No VM would restart%s: %s.\n",
		       is_about_losses(printer->planning) ? " after the worst such failure" : "",
		       printer->planning->no_failover);
	if (*field_text(printer->json, "failover_waits"))
		printf("No VM would restart automatically: %s.\n",
		       field_text(printer->json, "failover_waits"));
	json_array_foreach(json_object_get(printer->json, "broken"), i, item)
		printf("Currently violated: %s.\n", json_string_value(item));
	if (n)
		printf("%zu VM%s not placed yet, but counted as started (clusterctl plan place "
		       "shows where).\n", n, n == 1 ? " is" : "s are");
}

/* balance status may advise against the same migrations. */
static void show_unrestrained(const struct printer *printer)
{
	if (printer->planning->kind == PLANNING_BALANCE && printer->planning->plan.steps_n &&
	    !cli_has(printer->ctl->call, "snapshot"))
		printf("Unlike the automatic balancer, this plan may move VMs that have moved "
		       "recently, and use nodes that have failed recently.\n");
}

static void plan_print(const struct printer *printer)
{
	show_before(printer);
	show_summary(printer);
	show_moves(printer);
	show_time_needed(printer);
	show_unplaced(printer);
	plan_print_advice(printer);
	show_left(printer);
	show_held(printer);
	show_unrestrained(printer);
	show_empty(printer);
	show_cover(printer);
}

/* The table shows these moves to people; only those of a drain say how they are made. */
static void say_outages(const json_t *plan)
{
	const json_t *move;
	size_t i;

	json_array_foreach(json_object_get(plan, "moves"), i, move)
		if (field_is(move, "how", "save"))
			ctl_say_as(SEVERITY_OUTAGE, "%s would be saved until there is room for it.",
				   field_text(move, "vm"));
		else if (field_is(move, "how", "quick") || field_is(move, "how", "stop"))
			ctl_say_as(SEVERITY_OUTAGE, "%s would be %s for its move to %s.",
				   field_text(move, "vm"),
				   field_is(move, "how", "stop") ? "shut down" : "paused",
				   field_text(move, "to"));
}

int plan_query_answer(struct ctl *ctl, struct plan_query *question, const char *of)
{
	const char *file = cli_value(ctl->call, "snapshot");
	_cleanup_(cluster_model_freep) struct cluster_model *snapshot = NULL;
	struct printer printer = { .ctl = ctl, .planning = question };
	struct ctl_error error = { 0 };
	json_t *json;
	bool good;
	int exit;

	snapshot = cluster_model_live_or_file(ctl, file, NULL, &error);
	if (!snapshot || !plan_choose_nodes(snapshot, of, question, &error))
		return ctl_fail(ctl, &error);
	if (question->kind == PLANNING_BALANCE || question->kind == PLANNING_CONSOLIDATE) {
		cluster_model_fill_processors(snapshot);
		cluster_model_for_balance(snapshot);
	}
	if (question->kind == PLANNING_DRAIN)
		cluster_model_for_drain(snapshot, question->nodes, question->shutdown);
	plan_query_run(snapshot, question);
	json = plan_query_json(snapshot, question);
	good = !plan_query_missed(question) && !question->cover.cases_open &&
	       !question->no_failover && !*field_text(json, "failover_waits");
	if (ctl->json) {
		plan_query_add_peak(snapshot, question, json);
		if (cli_has(ctl->call, "plan"))
			say_outages(json);
		ctl_print_json(json);
	} else {
		printer.snapshot = snapshot;
		printer.json = json;
		plan_print(&printer);
		json_decref(json);
	}
	if (!ctl->json && question->plan.steps_n && !cli_has(ctl->call, "now") &&
	    !cli_has(ctl->call, "snapshot") &&
	    cli_option(ctl->call->cli, ctl->call->command, "now", strlen("now"))) {
		fflush(stdout);
		ctl_say("This is only a plan; add --now to carry it out.");
	}
	exit = cli_has(ctl->call, "now") ? plan_execute(ctl, snapshot, &question->plan)
	       : good                    ? EXIT_OK
					 : EXIT_FAILED;
	plan_query_done(question);
	return exit;
}

int cmd_plan(struct ctl *ctl, const struct cli_call *call)
{
	struct plan_query question = { 0 };
	struct ctl_error error = { 0 };

	if (!read_question(call, &question, &error))
		return ctl_fail(ctl, &error);
	return plan_query_answer(ctl, &question, cli_word(call, 1));
}

int cmd_balance(struct ctl *ctl, const struct cli_call *call)
{
	struct plan_query question = { .kind = PLANNING_BALANCE };

	return plan_query_answer(ctl, &question, NULL);
}

int cmd_consolidate(struct ctl *ctl, const struct cli_call *call)
{
	struct plan_query question = { .kind = PLANNING_CONSOLIDATE };

	return plan_query_answer(ctl, &question, NULL);
}

int cmd_what_if(struct ctl *ctl, const struct cli_call *call)
{
	struct plan_query question = { .kind = PLANNING_RESTART };

	return plan_query_answer(ctl, &question, cli_word(call, 0));
}

int cmd_snapshot(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	json_t *document = cluster_model_live_document(ctl, NULL, &error);

	if (!document)
		return ctl_fail(ctl, &error);
	return ctl_print_json(document);
}
