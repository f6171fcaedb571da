/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/precheck.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/join/libvirt_units.h"
#include "clusterctl/validate/facts.h"
#include "clusterctl/validate/report.h"
#include "process/clock.h"
#include "wire/message.h"

enum { LOOK_MS = 20000 }; /* for an agent that looks at this machine */

/* Findings that create and join see to, or that exist only in a cluster. */
static const char *const later[] = { "memory-killer", "unit", "watchdog", "watchdog-kind" };

/* ---- at the cluster ---- */

static Wire__JoinHost *precheck_pack_host(const struct node_findings *node, bool is_here)
{
	Wire__JoinHost *host = wire_new(&wire__join_host__descriptor);

	wire_set(&host->name, node->name);
	host->witness = node->is_witness;
	host->clock_ms = is_here ? clock_wall_ms() : 0;
	host->findings = mem_new_array(Wire__Trait *, node->findings.n);
	for (size_t i = 0; i < node->findings.n; i++) {
		Wire__Trait *finding = wire_new(&wire__trait__descriptor);

		wire_set(&finding->name, node->findings.items[i].name);
		wire_set(&finding->of, node->findings.items[i].of);
		wire_set(&finding->value, node->findings.items[i].value);
		host->findings[host->n_findings++] = finding;
	}
	return host;
}

bool precheck_ask(struct ctl *ctl, const json_t *nodes,
		  bool (*tell)(void *context, const Wire__JoinHost *host), void *context,
		  struct ctl_error *ret_error)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = { 0 };
	json_t *status = NULL;
	struct cluster_facts site;
	bool good = true;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return false;
	if (!ctl_ask_list(ctl, ctl_request("hosts"), &sources.hosts, ret_error)) {
		json_decref(status);
		return false;
	}
	sources.nodes = json_incref((json_t *)nodes);
	facts_make(&sources, &site);
	for (size_t i = 0; good && i < site.nodes_n; i++) {
		bool is_here = field_is(json_object_get(status, "node"), "name",
					site.nodes[i].name);
		Wire__JoinHost *host = precheck_pack_host(&site.nodes[i], is_here);

		good = tell(context, host);
		wire_free(host);
	}
	cluster_facts_free(&site);
	json_decref(status);
	if (!good)
		*ret_error = ctl_error_make(EXIT_FAILED, "failed",
					    "the cluster cannot report the configuration of its "
					    "nodes");
	return good;
}

/* ---- what the nodes reported ---- */

void precheck_free(struct precheck *fit)
{
	for (size_t i = 0; i < fit->hosts_n; i++)
		wire_free(fit->hosts[i]);
	*fit = (struct precheck){ 0 };
}

static const char *host_finding_value(const Wire__JoinHost *host, const char *name)
{
	for (size_t i = 0; i < host->n_findings; i++)
		if (strcmp(host->findings[i]->name, name) == 0)
			return host->findings[i]->value;
	return NULL;
}

/* Computes our clock at the time when that node read its own, assuming a constant offset. */
static void compare_clocks(struct precheck *fit, const Wire__JoinHost *host)
{
	const char *then = host_finding_value(host, "clock");

	if (host->clock_ms && then)
		snprintf(fit->clock, sizeof(fit->clock), "%llu",
			 strtoull(then, NULL, 10) + clock_wall_ms() - host->clock_ms);
}

bool precheck_hear(struct precheck *fit, const Wire__JoinHost *host)
{
	if (fit->hosts_n == SITE_NODES_MAX - 1)
		return false;
	compare_clocks(fit, host);
	fit->hosts[fit->hosts_n++] = wire_dup(&host->base);
	return true;
}

/* ---- this machine ---- */

/* What a program of the agents' folder writes, for the caller to free; NULL with *ret_error. */
static char *run_agent(const struct conf *conf, const char *agent, const char *option,
		       const char *value, struct ctl_error *ret_error)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = LOOK_MS };
	_cleanup_(freep) char *why = NULL;
	int error;

	argv_addf(&tool.words, "%s/%s", conf->agent_dir, agent);
	argv_add_all(&tool.words, option, value, "--tell", NULL);
	error = subprocess_run(&tool);
	if (!error)
		return buf_steal_str(&tool.out);
	why = subprocess_why(&tool, error);
	*ret_error = ctl_error_make(EXIT_FAILED, "failed",
				    "cannot inspect this machine: %s", why);
	return NULL;
}

static bool is_for_later(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(later); i++)
		if (strcmp(name, later[i]) == 0)
			return true;
	return false;
}

/* Lines of name, what of and value, with tabs between them; the text is cut up. */
static json_t *findings_of(char *text, const char *clock)
{
	json_t *findings = json_array();
	char *line;

	while ((line = strsep(&text, "\n"))) {
		const char *name = strsep(&line, "\t"), *of = strsep(&line, "\t");

		if (line && !is_for_later(name))
			json_array_append_new(findings, json_pack("{s:s,s:s,s:s}", "name", name,
								  "of", of, "value", line));
	}
	if (*clock)
		json_array_append_new(findings, json_pack("{s:s,s:s,s:s}", "name", "clock", "of",
							  "", "value", clock));
	return findings;
}

/* Collects the facts as the daemon would have them for a node. */
static bool precheck_probe_local(const struct conf *conf, const char *name, const char *clock,
				 struct facts_sources *ret, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *facts = run_agent(conf, "clusterd-agent-vm", "--uri",
						 conf->libvirt_uri, ret_error);
	_cleanup_(freep) char *found = facts ? run_agent(conf, "clusterd-agent-probe",
							 "--state-dir", conf->state_dir, ret_error)
					     : NULL;

	json_t *told = found ? json_loads(facts, 0, NULL) : NULL;

	if (!found)
		return false;
	if (!field_true(told, "agent_ok")) {
		*ret_error = ctl_error_make(EXIT_FAILED, "failed",
					    "libvirt on this machine does not respond at %s: see "
					    "systemctl status %s",
					    conf->libvirt_uri, libvirt_units_here()->program);
		json_decref(told);
		return false;
	}
	ret->nodes = json_pack("[{s:s,s:b,s:o}]", "name", name, "member", true, "facts", told);
	ret->hosts = json_pack("[{s:s,s:b,s:o}]", "node_name", name, "answered", true, "findings",
			       findings_of(found, clock));
	return true;
}

/* ---- both ---- */

static void add_host(const Wire__JoinHost *host, struct cluster_facts *site)
{
	struct node_findings *node = &site->nodes[site->nodes_n++];

	node->name = host->name;
	node->is_witness = host->witness;
	for (size_t i = 0; i < host->n_findings; i++)
		findings_add(&node->findings, host->findings[i]->name, host->findings[i]->of, "%s",
			     host->findings[i]->value);
}

static const struct check *check_of(const json_t *result)
{
	for (size_t i = 0; i < checks_n; i++)
		if (field_is(result, "check", checks[i].id))
			return &checks[i];
	return NULL;
}

/* A check without a finding of this machine concerns only nodes that have joined. */
static bool is_about(const json_t *result, const struct node_findings *node)
{
	const struct check *check = check_of(result);

	return check && !field_is(result, "result", "-") &&
	       findings_value(&node->findings, check->finding);
}

static void drop_others(json_t *validation, const struct node_findings *node)
{
	static const char *const counts[][2] = { { "pass", "passed" },
						 { "warn", "warned" },
						 { "fail", "failed" } };
	json_t *list = json_object_get(validation, "checks");

	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *result = json_array_get(list, i);

		if (is_about(result, node))
			continue;
		for (size_t k = 0; k < ARRAY_SIZE(counts); k++)
			if (field_is(result, "result", counts[k][0]))
				json_object_set_new(
					validation, counts[k][1],
					json_integer(field_number(validation, counts[k][1]) - 1));
		json_array_remove(list, i);
	}
}

json_t *precheck_judge(const struct precheck *fit, const struct conf *conf, const char *name,
		       struct ctl_error *ret_error)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = { 0 };
	struct cluster_facts site;
	json_t *validation;

	if (!precheck_probe_local(conf, name, fit->clock, &sources, ret_error))
		return NULL;
	facts_make(&sources, &site);
	site.nodes = mem_resize(site.nodes, fit->hosts_n + 1, sizeof(*site.nodes));
	memset(&site.nodes[1], 0, fit->hosts_n * sizeof(*site.nodes));
	for (size_t i = 0; i < fit->hosts_n; i++)
		add_host(fit->hosts[i], &site);
	validation = validation_judge(&site, NULL, name);
	drop_others(validation, &site.nodes[0]);
	cluster_facts_free(&site);
	return validation;
}
