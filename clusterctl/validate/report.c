/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/report.h"

#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/table.h"
#include "wire/limits.h"
#include "wire/utf8.h"

static json_t *node_names_json(const struct cluster_facts *site, uint64_t nodes)
{
	json_t *names = json_array();

	for (size_t i = 0; i < site->nodes_n; i++)
		if (nodes >> i & 1)
			json_array_append_new(names, json_string(site->nodes[i].name));
	return names;
}

/* The result for one node, without the problems of the others. */
static void take_part(const struct cluster_facts *site, const char *node,
		      struct check_verdict *verdict)
{
	enum check_result result = CHECK_PASS;

	if (verdict->result <= CHECK_PASS)
		return;
	for (size_t i = 0; i < site->nodes_n; i++)
		for (enum check_result k = CHECK_WARN; k <= CHECK_FAIL; k++)
			if (strcmp(site->nodes[i].name, node) == 0 && (verdict->nodes[k] >> i & 1))
				result = k;
	verdict->result = result;
	if (result == CHECK_PASS)
		buf_free(&verdict->detail);
}

static json_t *check_result_json(const struct check *check, const struct cluster_facts *site,
				 const char *kind, const char *node)
{
	_cleanup_(freep) char *detail = NULL;
	struct check_verdict verdict;
	json_t *json;

	check_judge(check, site, &verdict);
	if (node)
		take_part(site, node, &verdict);
	/* Fence agents say it in several lines. */
	detail = table_clean(buf_str(&verdict.detail));
	json = json_pack(
		"{s:s,s:s,s:s,s:s,s:o,s:o,s:s,s:s,s:s}", "check", check->id, "kind", kind, "title",
		check->title, "result", check_word(verdict.result), "nodes",
		node_names_json(site, verdict.nodes[verdict.result]), "concerns",
		node_names_json(site, verdict.nodes[CHECK_WARN] | verdict.nodes[CHECK_FAIL]),
		"detail", detail, "why", check->why, "remedy", check->remedy);
	check_verdict_free(&verdict);
	return json;
}

static size_t count_results(const json_t *list, const char *result)
{
	const json_t *check;
	size_t i, n = 0;

	json_array_foreach(list, i, check)
		n += field_is(check, "result", result);
	return n;
}

json_t *validation_judge(const struct cluster_facts *site, const char *kind, const char *node)
{
	json_t *list = json_array(), *kinds = json_array();
	const char *one;

	for (size_t k = 0; (one = check_kind(k)); k++) {
		if (kind && strcmp(kind, one) != 0)
			continue;
		json_array_append_new(kinds, json_string(one));
		for (size_t i = 0; i < checks_n; i++)
			if (check_is_of(&checks[i], one))
				json_array_append_new(
					list, check_result_json(&checks[i], site, one, node));
	}
	return json_pack("{s:o,s:I,s:I,s:I,s:o}", "kinds", kinds, "passed",
			 (json_int_t)count_results(list, "pass"), "warned",
			 (json_int_t)count_results(list, "warn"), "failed",
			 (json_int_t)count_results(list, "fail"), "checks", list);
}

/* ---------------------------------------------------------------- since the last one */

static bool is_bad(const json_t *check)
{
	return field_is(check, "result", "warn") || field_is(check, "result", "fail");
}

/* The numbers of those that a check names there. */
static json_t *ids_of(const json_t *check, const char *key, const json_t *nodes)
{
	json_t *ids = json_array();
	const json_t *name;
	size_t i;

	json_array_foreach(json_object_get(check, key), i, name)
		json_array_append_new(ids, json_integer(ctl_node_id(nodes,
								    json_string_value(name))));
	return ids;
}

static bool is_among(json_int_t id, const json_t *result, const char *key)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(result, key), i, one)
		if (json_integer_value(one) == id)
			return true;
	return false;
}

static bool are_among(const json_t *result, const json_t *was, const char *key,
		      const json_t *nodes)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(result, key), i, one) {
		json_int_t id = json_integer_value(one);

		if (!is_among(id, was, key) &&
		    field_number(field_with_id(nodes, id), "validated_ms"))
			return false;
	}
	return true;
}

/* As the cluster has it (was_so() of clusterd/core/cluster/apply_validation.c). */
static bool was_so(const json_t *kept, const json_t *result, const json_t *nodes)
{
	const json_t *was;
	size_t i;

	json_array_foreach(json_object_get(kept, "results"), i, was)
		if (field_is(was, "check", field_text(result, "check")))
			return (field_true(was, "failed") || !field_true(result, "failed")) &&
			       are_among(result, was, "nodes", nodes) &&
			       are_among(result, was, "failing", nodes);
	return false;
}

static bool check_passed(const json_t *validation, const char *id)
{
	const json_t *check;
	size_t i;

	json_array_foreach(json_object_get(validation, "checks"), i, check)
		if (field_is(check, "check", id))
			return field_is(check, "result", "pass");
	return false;
}

/* A problem of nodes that are absent now does not count as mended. */
static bool are_here(const json_t *was, const json_t *nodes)
{
	const json_t *id;
	size_t i;

	json_array_foreach(json_object_get(was, "nodes"), i, id) {
		const json_t *node = field_with_id(nodes, json_integer_value(id));

		if (node && !field_true(node, "member"))
			return false;
	}
	return true;
}

void validation_compare(json_t *validation, const json_t *kept, const json_t *nodes,
			const char *node)
{
	json_t *fresh = json_array(), *gone = json_array(), *brief;
	const json_t *result;
	size_t i;

	if (!json_is_object(kept)) {
		json_decref(fresh);
		json_decref(gone);
		json_object_set_new(validation, "last", json_null());
		return;
	}
	brief = validation_brief(validation, nodes);
	json_array_foreach(json_object_get(brief, "results"), i, result)
		if (!was_so(kept, result, nodes))
			json_array_append(fresh, json_object_get(result, "check"));
	json_decref(brief);
	json_array_foreach(json_object_get(kept, "results"), i, result)
		if (check_passed(validation, field_text(result, "check")) &&
		    are_here(result, nodes) &&
		    (!node || is_among(ctl_node_id(nodes, node), result, "nodes")))
			json_array_append(gone, json_object_get(result, "check"));
	json_object_set_new(validation, "last",
			    json_pack("{s:I,s:s,s:o,s:o}", "at_ms", field_number(kept, "at_ms"),
				      "who", field_text(kept, "who"), "new", fresh, "gone", gone));
}

json_t *validation_brief(const json_t *validation, const json_t *nodes)
{
	json_t *results = json_array();
	const json_t *check;
	size_t i;

	json_array_foreach(json_object_get(validation, "checks"), i, check) {
		const char *detail = field_text(check, "detail");
		bool fails = field_is(check, "result", "fail");

		if (!is_bad(check))
			continue;
		json_array_append_new(
			results, json_pack("{s:s,s:b,s:o,s:o,s:s%}", "check",
					   field_text(check, "check"), "failed", fails, "nodes",
					   ids_of(check, "concerns", nodes), "failing",
					   ids_of(check, fails ? "nodes" : "", nodes), "detail",
					   detail, wire_text_fit(detail, WIRE_STRING_MAX)));
	}
	return json_pack("{s:O,s:O,s:o}", "kinds", json_object_get(validation, "kinds"), "passed",
			 json_object_get(validation, "passed"), "results", results);
}

/* The facts of a node whose libvirt is away are unknown. */
static bool knows_itself(const json_t *node)
{
	const json_t *facts = json_object_get(node, "facts");

	return field_true(node, "witness") || field_true(facts, "agent_ok") ||
	       field_true(facts, "no_libvirt");
}

json_t *validation_seen(const json_t *nodes, const json_t *hosts)
{
	json_t *ids = json_array();
	const json_t *node, *host;
	size_t i, k;

	json_array_foreach(nodes, i, node)
		json_array_foreach(hosts, k, host)
			if (field_is(host, "node_name", field_text(node, "name")) &&
			    field_true(host, "answered") && !*field_text(host, "why") &&
			    knows_itself(node))
				json_array_append(ids, json_object_get(node, "id"));
	return ids;
}
