/* SPDX-License-Identifier: GPL-2.0-or-later */
/* validate: all nodes collect facts about themselves; the checks judge and compare them. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/cleanup.h"
#include "clusterctl/validate/facts.h"
#include "clusterctl/validate/fence_check.h"
#include "clusterctl/validate/owner_test.h"
#include "clusterctl/validate/power_test.h"
#include "clusterctl/validate/report.h"
#include "clusterctl/validate/reservation_test.h"
#include "process/clock.h"

/* ---------------------------------------------------------------- asking */

/* Each query, and the kinds of checks that need it. */
static const struct {
	const char *verb, *kinds;
	size_t at;
} questions[] = {
	{ "settings", "system network", offsetof(struct facts_sources, settings) },
	{ "vms", "system cpu", offsetof(struct facts_sources, vms) },
	{ "grants", "system", offsetof(struct facts_sources, grants) },
	{ "hosts", "system inventory fencing", offsetof(struct facts_sources, hosts) },
	{ "links", "network", offsetof(struct facts_sources, links) },
	{ "ports", "network", offsetof(struct facts_sources, ports) },
	{ "echo", "network", offsetof(struct facts_sources, echo) },
	{ "cpu", "cpu", offsetof(struct facts_sources, cpu) },
	{ "reach", "cpu", offsetof(struct facts_sources, reach) },
	{ "volumes", "storage", offsetof(struct facts_sources, volumes) },
	{ "devices", "storage", offsetof(struct facts_sources, devices) },
};

static bool ask_nodes(struct ctl *ctl, const char *kind, struct facts_sources *sources,
		      struct ctl_error *ret_error)
{
	for (size_t i = 0; i < ARRAY_SIZE(questions); i++) {
		json_t **to = (json_t **)(void *)((char *)sources + questions[i].at);

		if (kind && !strstr(questions[i].kinds, kind))
			continue;
		if (!ctl_ask_list(ctl, ctl_request(questions[i].verb), to, ret_error))
			return false;
	}
	return true;
}

static void say_progress(const struct ctl *ctl, const char *text)
{
	if (ctl->live)
		ctl_say("%s …", text);
}

static bool measure_speed(struct ctl *ctl, struct facts_sources *sources,
			  struct ctl_error *ret_error)
{
	if (!cli_has(ctl->call, "speed"))
		return true;
	say_progress(ctl, "Measuring the network speed between the nodes");
	return ctl_ask_list(ctl, ctl_request("speed"), &sources->speed, ret_error);
}

/* A test decides whether a device is a proof, so the nodes are read once more. */
static bool ask_devices(struct ctl *ctl, struct facts_sources *sources, struct ctl_error *ret_error)
{
	json_t *nodes = NULL;

	if (!ctl_ask_list(ctl, ctl_request("fences"), &sources->fences, ret_error) ||
	    !fence_check_run(ctl, sources->nodes, sources->fences, &sources->trials, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error))
		return false;
	json_decref(sources->nodes);
	sources->nodes = nodes;
	return true;
}

static bool ask_all(struct ctl *ctl, const char *kind, struct facts_sources *sources,
		    struct ctl_error *ret_error)
{
	say_progress(ctl, "Checking all nodes");
	if (!ask_nodes(ctl, kind, sources, ret_error) ||
	    !measure_speed(ctl, sources, ret_error))
		return false;
	if (kind && strcmp(kind, "fencing") != 0)
		return true;
	say_progress(ctl, "Querying the fence devices for the power state of their nodes");
	return ask_devices(ctl, sources, ret_error);
}

/* ---------------------------------------------------------------- keeping */

static void compare_with_last(struct ctl *ctl, json_t *validation, const json_t *nodes,
			      const char *node)
{
	struct ctl_error error = { 0 };
	json_t *kept = NULL;

	if (!ctl_ask_object(ctl, ctl_request("validation"), &kept, &error))
		ctl_error_free(&error);
	validation_compare(validation, kept, nodes, node);
	json_decref(kept);
}

/* Only a complete validation is stored, since the next one is compared with it. */
static void store_validation(struct ctl *ctl, const json_t *validation,
			     const struct facts_sources *sources)
{
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;

	if (ctl_change(ctl, json_pack("{s:s,s:{s:{s:o,s:o}}}", "do", "command", "command",
				      "validation_keep", "validation",
				      validation_brief(validation, sources->nodes), "nodes",
				      validation_seen(sources->nodes, sources->hosts)),
		       &verdict, &error)) {
		json_decref(verdict);
		return;
	}
	ctl_say("This validation could not be saved for comparison with the next one: %s",
		error.text);
	ctl_error_free(&error);
}

/* ---------------------------------------------------------------- output */

static int write_page(struct ctl *ctl, const char *path, const json_t *validation)
{
	struct ctl_error error = { 0 };
	json_t *status = NULL;
	FILE *file;
	bool ok;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error))
		return ctl_fail(ctl, &error);
	file = fopen(path, "we");
	if (file)
		validation_write_page(validation, status, file);
	json_decref(status);
	ok = file && !ferror(file);
	if (file && fclose(file) != 0)
		ok = false;
	if (ok)
		return EXIT_OK;
	error = ctl_error_make(EXIT_FAILED, "failed", "%s cannot be written: %s", path,
			       strerror(errno));
	return ctl_fail(ctl, &error);
}

/* The results come first: they are stored by now, and the next run would not call them new. */
static int report_validation(struct ctl *ctl, json_t *validation)
{
	const char *page = cli_value(ctl->call, "html");
	int exit = EXIT_OK;

	json_object_set_new(validation, "at_ms", json_integer((json_int_t)clock_wall_ms()));
	if (ctl->json)
		exit = ctl_print_json(json_incref(validation));
	else
		validation_print(ctl, validation);
	ctl->silent |= ctl->json;
	if (page && exit == EXIT_OK)
		exit = write_page(ctl, page, validation);
	/* A nightly run has no reader; an event reports what has failed. */
	return field_number(validation, "failed") && !cli_has(ctl->call, "if-due") ? EXIT_FAILED
										  : exit;
}

/* ---------------------------------------------------------------- the command */

/* NULL in ret_kind: all. */
static bool take_kind(const char *word, const char **ret_kind, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf known = { 0 };
	const char *kind;

	*ret_kind = NULL;
	if (!word || strcmp(word, "all") == 0)
		return true;
	for (size_t i = 0; (kind = check_kind(i)); i++) {
		buf_printf(&known, ", %s", kind);
		if (strcmp(kind, word) == 0) {
			*ret_kind = kind;
			return true;
		}
	}
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "there are no checks of the kind '%s'; choose from: all%s",
				    word, buf_str(&known));
	return false;
}

/* Options that apply to one kind of checks only. */
static bool take_options(const struct ctl *ctl, const char *kind, struct ctl_error *ret_error)
{
	static const struct { const char *option, *kind, *about; } only[] = {
		{ "speed", "network", "the network" },
		{ "device", "storage", "storage" },
		{ "move-owners", "storage", "storage" },
		{ "switch", "fencing", "fencing" },
		{ "reset", "system", "the nodes themselves" },
	};

	for (size_t i = 0; kind && i < ARRAY_SIZE(only); i++) {
		const char *value = cli_value(ctl->call, only[i].option);

		if (!cli_has(ctl->call, only[i].option) || strcmp(kind, only[i].kind) == 0)
			continue;
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "--%s tests %s, and is not part of the '%s' checks: "
					    "run clusterctl validate %s --%s%s%s",
					    only[i].option, only[i].about, kind, only[i].kind,
					    only[i].option, value ? " " : "", value ? value : "");
		return false;
	}
	return true;
}

static bool run_active_tests(struct ctl *ctl, struct facts_sources *sources,
			     struct ctl_error *ret_error)
{
	sources->lun = cli_value(ctl->call, "device");
	if (sources->lun && !reservation_test_run_pairs(ctl, sources->nodes, sources->devices,
							sources->lun, &sources->pairs, ret_error))
		return false;
	if (!cli_has(ctl->call, "move-owners"))
		return true;
	sources->owners = owner_test_run(ctl, sources->volumes);
	if (json_array_size(sources->owners) == 0)
		ctl_say("--move-owners moved nothing: no online volume has an owner (dir: volumes "
			"never have one)");
	return true;
}

static bool check_node_exists(const json_t *nodes, const char *node, struct ctl_error *ret_error)
{
	if (!node || ctl_node_id(nodes, node))
		return true;
	*ret_error = ctl_error_no_such(
		node, "there is no node '%s'; clusterctl node list shows all nodes", node);
	return false;
}

/* ---------------------------------------------------------------- at night */

/*
 * The leader validates for all, since the timers of two nodes may expire together. Another node
 * steps in after a missed night, since the leader's timer may be disabled.
 */
enum { DUE_MS = 12 * 3600 * 1000, OVERDUE_MS = 3 * DUE_MS };

static bool take_due(const struct ctl *ctl, const char *kind, const char *node,
		     struct ctl_error *ret_error)
{
	if (!cli_has(ctl->call, "if-due") || (!kind && !node))
		return true;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "--if-due runs all checks on all nodes: omit %s",
				    kind ? kind : "--node");
	return false;
}

static bool nightly_is_enabled(const json_t *settings)
{
	const json_t *setting;
	size_t i;

	json_array_foreach(settings, i, setting)
		if (field_is(setting, "name", "validate.nightly"))
			return field_is(setting, "value", "yes");
	return false;
}

static bool is_leader(const json_t *status)
{
	return field_number(json_object_get(status, "standing"), "leader") ==
	       field_number(json_object_get(status, "node"), "id");
}

static bool look_at_last(struct ctl *ctl, const char **ret_why_not, struct ctl_error *ret_error)
{
	json_t *status = NULL, *records = NULL;
	json_int_t age_ms;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return false;
	/* null if there was none yet. */
	if (!ctl_ask(ctl, ctl_request("validation"), &records, ret_error)) {
		json_decref(status);
		return false;
	}
	age_ms = (json_int_t)clock_wall_ms() - field_number(json_array_get(records, 0), "at_ms");
	/* By the clock of another node, the last validation may lie in the future. */
	if (age_ms > -DUE_MS && age_ms < DUE_MS)
		*ret_why_not = "the last validation is less than 12 hours old";
	else if (age_ms < OVERDUE_MS && !is_leader(status))
		*ret_why_not = "only the leader runs the nightly validation; clusterctl status "
			       "shows the leader";
	json_decref(records);
	json_decref(status);
	return true;
}

/* ret_why_not: ""; or why there is nothing to do now. */
static bool look_if_due(struct ctl *ctl, const char **ret_why_not, struct ctl_error *ret_error)
{
	json_t *settings = NULL;

	*ret_why_not = "";
	if (!cli_has(ctl->call, "if-due"))
		return true;
	if (!ctl_ask_list(ctl, ctl_request("settings"), &settings, ret_error))
		return false;
	if (!nightly_is_enabled(settings))
		*ret_why_not = "validate.nightly is not set to yes";
	json_decref(settings);
	return **ret_why_not || look_at_last(ctl, ret_why_not, ret_error);
}

/* ---------------------------------------------------------------- all of it */

int cmd_validate(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = { 0 };
	const char *node = cli_value(call, "node"), *kind;
	struct ctl_error error = { 0 };
	struct cluster_facts site;
	const char *why_not;
	json_t *validation;
	int exit;

	if (!take_kind(cli_word(call, 0), &kind, &error) || !take_options(ctl, kind, &error) ||
	    !take_due(ctl, kind, node, &error))
		return ctl_fail(ctl, &error);
	/* The node of a soak may have died, and its janitor with it. */
	if (cli_has(call, "if-due"))
		soak_clean_abandoned(ctl);
	if (!look_if_due(ctl, &why_not, &error))
		return ctl_fail(ctl, &error);
	if (*why_not) {
		ctl_say("nothing to do: %s", why_not);
		return ctl->json ? ctl_print_json(json_pack("{s:s}", "not_due", why_not)) : EXIT_OK;
	}
	exit = power_test_run(ctl);
	if (exit != EXIT_OK)
		return exit;
	if (!ctl_ask_list(ctl, ctl_request("nodes"), &sources.nodes, &error) ||
	    !check_node_exists(sources.nodes, node, &error) ||
	    !ask_all(ctl, kind, &sources, &error) || !run_active_tests(ctl, &sources, &error))
		return ctl_fail(ctl, &error);
	facts_make(&sources, &site);
	validation = validation_judge(&site, kind, node);
	cluster_facts_free(&site);
	compare_with_last(ctl, validation, sources.nodes, node);
	if (!kind && !node)
		store_validation(ctl, validation, &sources);
	exit = report_validation(ctl, validation);
	json_decref(validation);
	return exit;
}
