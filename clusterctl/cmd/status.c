/* SPDX-License-Identifier: GPL-2.0-or-later */
/* status: all of it at a glance, with the exits of a monitoring plugin. */
#include "api/health.h"
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"

enum { CAUSES_SHOWN = 20 };

struct sources {
	json_t *status, *nodes, *vms, *volumes;
};

static void sources_free(struct sources *sources)
{
	json_decref(sources->status);
	json_decref(sources->nodes);
	json_decref(sources->vms);
	json_decref(sources->volumes);
}

static void print_head(const json_t *status)
{
	const json_t *cluster = json_object_get(status, "cluster");
	const json_t *node = json_object_get(status, "node");
	const json_t *standing = json_object_get(status, "standing");
	const json_t *quorum = json_object_get(status, "quorum");
	char time[SHOW_TIME_SIZE];

	printf("\ncluster  %s  %s\n",
	       *field_text(cluster, "name") ? field_text(cluster, "name") : "-",
	       field_text(cluster, "uuid"));
	if (*field_text(node, "name"))
		printf("node     %s", field_text(node, "name"));
	else
		printf("node     %" JSON_INTEGER_FORMAT, field_number(node, "id"));
	printf("%s  clusterd %s\n",
	       *field_text(standing, "outside") ? ", which does not belong to this cluster" : "",
	       field_text(node, "version"));
	printf("quorum   %s: %" JSON_INTEGER_FORMAT " of %zu voters present, %" JSON_INTEGER_FORMAT
	       " needed\n",
	       field_true(quorum, "have") && !*field_text(standing, "outside") ? "yes" : "no",
	       field_number(quorum, "present"),
	       json_array_size(json_object_get(quorum, "voters")), field_number(quorum,
	  "needed"));
	if (*field_text(quorum, "disk_witness"))
		printf("witness  volume %s\n", field_text(quorum, "disk_witness"));
	if (show_is_old(status))
		printf("as of    %s; this node has no newer information\n",
		       show_time(time, field_number(status, "as_of_ms")));
	printf("leader   %s  epoch %" JSON_INTEGER_FORMAT ", entry %" JSON_INTEGER_FORMAT "\n",
	       *field_text(standing, "leader_name") ? field_text(standing, "leader_name") : "none",
	       field_number(standing, "epoch"), field_number(standing, "index"));
}

/* Only when there is something to be done about it. */
static void print_level(const json_t *status)
{
	const json_t *cluster = json_object_get(status, "cluster");
	json_int_t level = field_number(cluster, "feature_level");

	if (field_number(cluster, "feature_possible") > level)
		printf("level    %" JSON_INTEGER_FORMAT "; all nodes could use %"
		       JSON_INTEGER_FORMAT ": run clusterctl cluster upgrade\n", level,
		       field_number(cluster, "feature_possible"));
}

/* A change is no trouble by itself, and no reason for a warning. */
static void print_changed(const json_t *nodes)
{
	json_t *names = json_array();
	_cleanup_(freep) char *text = NULL;
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (json_array_size(json_object_get(node, "changes")))
			json_array_append(names, json_object_get(node, "name"));
	text = show_texts(names);
	if (*text)
		printf("changed  %s: changed since the last validation; see clusterctl node show\n",
		       text);
	json_decref(names);
}

/* A pause is easily forgotten. A maintenance that has stopped is among the problems. */
static void print_maintenance(const json_t *status)
{
	const json_t *run = json_object_get(status, "maintenance");
	const char *work = field_true(run, "power_off") ? "node shutdown" : "patching";

	if (field_is(run, "state", "running"))
		printf("%s in progress: see clusterctl maintain status\n", work);
	else if (field_is(run, "state", "paused"))
		printf("%s paused: run clusterctl maintain resume or maintain cancel\n", work);
}

static void print_balance_pause(const json_t *status)
{
	const json_t *pause = json_object_get(json_object_get(status, "cluster"), "balance_pause");
	uint64_t left_s = ((uint64_t)field_number(pause, "left_ms") + 999) / 1000;
	char left[TEXT_QUANTITY_SIZE];

	if (left_s)
		printf("balance  paused for another %s: see clusterctl balance status\n",
		       text_format_ms(left, left_s * 1000));
}

static void print_counts(json_t *counts, const char *before)
{
	const char *state;
	json_t *number;

	json_object_foreach(counts, state, number) {
		if (json_integer_value(number) == 0)
			continue;
		printf("%s %" JSON_INTEGER_FORMAT " %s", before, json_integer_value(number), state);
		before = ",";
	}
}

static void print_vms(const json_t *status)
{
	json_t *vms = json_object_get(status, "vms");
	json_int_t protected = field_number(vms, "protected");

	printf("vms      %" JSON_INTEGER_FORMAT, field_number(vms, "total"));
	print_counts(json_object_get(vms, "states"), ":");
	print_counts(json_object_get(vms, "last_known"), "; last known:");
	printf("; %" JSON_INTEGER_FORMAT " protected", protected);
	/* An older daemon does not report it. */
	if (json_object_get(vms, "power_loss") && field_number(vms, "power_loss") < protected)
		printf(", %" JSON_INTEGER_FORMAT " of them not protected against power loss",
		       protected - field_number(vms, "power_loss"));
	printf("\n\n");
}

static void print_nodes(struct ctl *ctl, const json_t *nodes)
{
	static const char *const columns[] = { "NODE", "STATE", "MEMBER", "VMS", "REASON", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *node;
	size_t i;

	table_align_right(table, 3);
	json_array_foreach(nodes, i, node) {
		table_cell(table, field_text(node, "name"));
		show_node_state(table, node);
		table_cell(table, field_true(node, "member") ? "yes" : "no");
		table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(node, "vms"));
		table_cell(table, field_text(node, "why"));
	}
	table_fit(table, ctl->width);
	table_write(table, stdout, ctl->colour);
}

static void print_causes(struct ctl *ctl, const struct health *health)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	const json_t *cause;
	size_t i, open = 0;

	json_array_foreach(health->causes, i, cause)
		open += !json_object_get(cause, "acknowledged");
	/* A single cause is in the first line already. */
	if (open <= 1)
		return;
	json_array_foreach(health->causes, i, cause) {
		bool critical = field_is(cause, "level", "critical");

		if (i == CAUSES_SHOWN || i == open)
			break;
		table_cell_toned(table, critical ? TABLE_BAD : TABLE_WARN,
				 field_text(cause, "level"));
		table_cell(table, field_text(cause, "text"));
	}
	printf("\n");
	table_write(table, stdout, ctl->colour);
	if (open > CAUSES_SHOWN)
		printf("… and %zu more\n", open - CAUSES_SHOWN);
}

static void print_acknowledged(const struct health *health)
{
	const json_t *cause;
	size_t i;

	json_array_foreach(health->causes, i, cause) {
		_cleanup_(freep) char *known = show_acknowledgement(cause);
		_cleanup_(freep) char *head = table_clean(known);
		_cleanup_(freep) char *text = table_clean(field_text(cause, "text"));

		if (*known)
			printf("\nacknowledged %s\n  %s\n", head, text);
	}
}

/* If all warnings are acknowledged, the first line only counts them. */
static void ignore_acknowledged(struct health *health)
{
	size_t n = json_array_size(health->causes);

	if (health_level_unacknowledged(health) == health->level)
		return;
	health->level = health_level_unacknowledged(health);
	free(health->line);
	health->line = mem_printf("OK: %zu acknowledged warning%s", n, n == 1 ? "" : "s");
}

static void print_operations(struct ctl *ctl, const json_t *operations)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(5);
	const json_t *operation;
	size_t i;

	if (json_array_size(operations) == 0)
		return;
	json_array_foreach(operations, i, operation) {
		_cleanup_(freep) char *place = show_operation_place(operation);
		_cleanup_(freep) char *progress = job_describe_progress(operation);

		table_cellf(table, "operation %" JSON_INTEGER_FORMAT,
			    field_number(operation, "id"));
		table_cell(table, field_text(operation, "kind"));
		table_cell(table, field_text(operation, "subject"));
		table_cell(table, place);
		table_cell(table, progress);
	}
	printf("\n");
	table_write(table, stdout, ctl->colour);
}

/* Nagios takes all behind the first '|' for figures, so no text may have one. */
static void print_nagios(const struct sources *sources, const struct health *health)
{
	const json_t *vms = json_object_get(sources->status, "vms"), *node;
	_cleanup_(freep) char *line = table_clean(health->line);
	json_int_t total = field_number(vms, "total");
	const json_t *states = json_object_get(vms, "states");
	size_t up = 0, i;

	for (char *bar; (bar = strchr(line, '|'));)
		*bar = '/';
	json_array_foreach(sources->nodes, i, node)
		up += field_is(node, "state", "up") && field_true(node, "member");
	printf("%s | nodes_up=%zu;;;0;%zu vms_running=%lld;;;0;%lld vms_protected=%lld;;;0;%lld "
	       "problems=%zu;;;0\n", line, up, json_array_size(sources->nodes),
	       field_number(states, "running") + field_number(states, "migrating"), total,
	       field_number(vms, "protected"), total, json_array_size(health->causes));
}

static int print_status(struct ctl *ctl, const struct sources *sources)
{
	struct health health = { 0 };
	int exit;

	health_judge(sources->status, sources->nodes, sources->vms, sources->volumes, &health);
	if (cli_has(ctl->call, "ignore-acknowledged"))
		ignore_acknowledged(&health);
	exit = (int)health.level;
	if (ctl->json) {
		json_object_set_new(sources->status, "health",
				    json_pack("{s:s,s:s,s:O,s:O}", "level",
					      health_word(health.level), "line", health.line,
					      "problems", health.problems, "causes",
					      health.causes));
		ctl_print_json(json_incref(sources->status));
	} else if (cli_has(ctl->call, "nagios")) {
		print_nagios(sources, &health);
	} else {
		_cleanup_(freep) char *line = table_clean(health.line);

		printf("%s\n", line);
		print_head(sources->status);
		print_level(sources->status);
		print_changed(sources->nodes);
		print_maintenance(sources->status);
		print_balance_pause(sources->status);
		print_vms(sources->status);
		print_nodes(ctl, sources->nodes);
		print_causes(ctl, &health);
		print_acknowledged(&health);
		print_operations(ctl, json_object_get(sources->status, "operations"));
	}
	health_free(&health);
	return exit;
}

int status_fail(struct ctl *ctl, struct ctl_error *error)
{
	_cleanup_(freep) char *line = table_clean(error->text);

	if (ctl->json) {
		ctl_fail(ctl, error);
	} else {
		printf("UNKNOWN: %s\n", line);
		ctl_error_free(error);
	}
	return STATUS_UNKNOWN;
}

int cmd_status(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(sources_free) struct sources sources = { 0 };
	struct ctl_error error = { 0 };

	if (!ctl_ask_object(ctl, ctl_request("status"), &sources.status, &error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &sources.nodes, &error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &sources.vms, &error) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &sources.volumes, &error))
		return status_fail(ctl, &error);
	return print_status(ctl, &sources);
}
