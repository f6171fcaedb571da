/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/maintain/flaws.h"

#include <errno.h>

#include "api/health.h"
#include "api/json_field.h"
#include "api/program.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "process/tcp_probe.h"

enum { TOOL_MS = 180000, PROBE_MS = 3000 };

/* Takes the text over. */
static void add_flaw(json_t *flaws, const char *kind, const char *name, json_t *text)
{
	_cleanup_(freep) char *key = mem_printf("%s%s", kind, name);

	json_object_set_new(flaws, key, text ?: json_string(kind));
}

static json_t *list_or_flaw(struct ctl *ctl, json_t *request, json_t *flaws)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_t *list = NULL;

	if (!ctl_ask_list(ctl, request, &list, &error))
		add_flaw(flaws, FLAW_UNKNOWN, "", json_string(error.text));
	return list;
}

void flaws_of_cluster(struct ctl *ctl, json_t *flaws)
{
	json_auto_t *problems = list_or_flaw(ctl, ctl_request("problems"), flaws);
	json_t *problem;
	size_t i;

	json_array_foreach(problems, i, problem)
		if (health_stops_patching(problem))
			add_flaw(flaws, "problem ", field_text(problem, "key"),
				 json_string(field_text(problem, "text")));
}

/* ---------------------------------------------------------------- the node */

static void add_tool_failure(json_t *flaws, const struct subprocess *tool, int error)
{
	_cleanup_(freep) char *why = subprocess_why(tool, error ?: -ECHILD);

	add_flaw(flaws, FLAW_UNKNOWN, "", json_string(why));
}

static void find_failed_units(json_t *flaws)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = TOOL_MS };
	_cleanup_(freep) char *text = NULL;
	char *rest, *line;
	int r;

	argv_add_all(&tool.words, "systemctl", "--failed", "--plain", "--no-legend", NULL);
	r = subprocess_run(&tool);
	if (r < 0)
		add_tool_failure(flaws, &tool, r);
	for (rest = text = buf_steal_str(&tool.out); (line = strsep(&rest, "\n"));) {
		line[strcspn(line, " ")] = '\0';
		if (*line)
			add_flaw(flaws, "unit ", line, json_sprintf("unit %s has failed", line));
	}
}

/*
 * Most warnings are of versions, which must differ now. One link that was down before must not
 * excuse another, so the detail is part of their key; that of other checks has changing figures.
 */
static void add_check(json_t *flaws, const json_t *check)
{
	static const char *const links[] = { "network.links", "network.bridge", "network.networks",
					     "network.mtu", "network.ports", NULL };
	const char *id = field_text(check, "check"), *detail = field_text(check, "detail");
	json_auto_t *text = json_sprintf("check %s reports: %s", id, detail);
	bool fails = field_is(check, "result", "fail");

	if (!fails && !field_is(check, "result", "warn"))
		return;
	if (fails)
		add_flaw(flaws, "fails ", id, json_incref(text));
	if (text_begins_with_any(id, links))
		add_flaw(flaws, id, detail, json_incref(text));
	if (field_is(check, "kind", "storage"))
		add_flaw(flaws, "warns ", id, json_incref(text));
}

static void find_failed_checks(struct ctl *ctl, const char *node, json_t *flaws)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = TOOL_MS };
	_cleanup_(freep) char *program = api_clusterctl_path();
	json_auto_t *report = NULL;
	json_t *check;
	size_t i;
	int r;

	argv_add_all(&tool.words, program, "validate", "--node", node, "--json", "--socket",
		     ctl->socket, NULL);
	r = subprocess_run(&tool);
	report = json_loads(buf_str(&tool.out), 0, NULL);
	if (!json_object_get(report, "checks"))
		add_tool_failure(flaws, &tool, r);
	json_array_foreach(json_object_get(report, "checks"), i, check)
		add_check(flaws, check);
}

void flaws_of_node(struct ctl *ctl, const char *node, json_t *flaws)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *record = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", node), &record,
			    &error)) {
		add_flaw(flaws, FLAW_UNKNOWN, "", json_string(error.text));
	} else if (!field_is(record, "state", "up") ||
		   !(field_true(record, "witness") ||
		     field_true(json_object_get(record, "facts"), "agent_ok"))) {
		add_flaw(flaws, FLAW_UNKNOWN, "",
			 json_sprintf("the node cannot run VMs: %s", field_text(record, "why")));
	} else {
		find_failed_checks(ctl, node, flaws);
		find_failed_units(flaws);
	}
}

/* ---------------------------------------------------------------- its guests */

static bool agent_answers(const json_t *vm, const char *uri)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = 10 * PROBE_MS };

	argv_add_all(&tool.words, "virsh", "--connect", uri, "qemu-agent-command", "--timeout", "3",
		     field_text(vm, "uuid"), "{\"execute\":\"guest-ping\"}", NULL);
	return subprocess_run(&tool) == 0;
}

/* The record only knows that it was ready after its start, which says nothing of this node. */
static bool guest_is_ready(const json_t *vm, const char *uri)
{
	const char *ready = field_text(vm, "ready");
	char address[48];
	unsigned port;

	if (sscanf(ready, "tcp:[%47[^]]]:%5u", address, &port) == 2 ||
	    sscanf(ready, "tcp:%47[^:]:%5u", address, &port) == 2)
		return tcp_probe(address, port, PROBE_MS) == 0;
	return strcmp(ready, "agent") != 0 || agent_answers(vm, uri);
}

void flaws_of_guests(struct ctl *ctl, const char *node, const char *libvirt_uri, json_t *flaws)
{
	json_auto_t *vms =
		list_or_flaw(ctl, json_pack("{s:s,s:s}", "do", "vms", "node", node), flaws);
	json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		if (field_is(vm, "owner_name", node) && field_is(vm, "state", "running") &&
		    !guest_is_ready(vm, libvirt_uri))
			add_flaw(flaws, "vm ", field_text(vm, "name"),
				 json_sprintf("VM %s is not ready (%s)", field_text(vm, "name"),
					      field_text(vm, "ready")));
}
