/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/reservation_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "process/clock.h"
#include "validate/reservation_test.h"

enum { NODES_MAX = 64, OTHERS_MS = 12000 };

struct pair {
	struct ctl *ctl;
	const char *lun;
	const json_t *nodes[2];
	json_int_t turn;
	uint16_t run;		/* the nodes take part in one run at a time */
};

/* ---------------------------------------------------------------- one turn */

static const char *answer_finding(const json_t *answer, const char *name)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(answer, "findings"), i, one)
		if (field_is(one, "name", name))
			return field_text(one, "value");
	return "";
}

/* An answer to another turn belongs to a test that another user has begun. */
static void pair_read_answer(const struct pair *pair, const json_t *answer,
			     struct reservation_answer *ret)
{
	snprintf(ret->why, sizeof(ret->why), "%s", field_text(answer, "why"));
	if (strtoll(answer_finding(answer, "turn"), NULL, 10) != pair->turn)
		return;
	ret->result = reservation_script_result_named(answer_finding(answer, "result"));
	ret->no_abort = *answer_finding(answer, "no-abort");
	snprintf(ret->why, sizeof(ret->why), "%s", answer_finding(answer, "why"));
}

static json_t *pair_request(struct pair *pair, const char *what, json_t *nodes, json_t *both)
{
	json_t *request = ctl_request("drill");

	json_object_set_new(request, "drill",
			    json_pack("{s:s,s:s,s:o,s:o,s:I,s:i}", "wwid", pair->lun, "what", what,
				      "nodes", nodes, "pair", both, "turn", ++pair->turn, "run",
				      pair->run));
	return request;
}

static json_t *question_to(struct pair *pair, const char *what, unsigned who)
{
	json_t *nodes = json_array(), *both = json_array();

	for (unsigned i = 0; i < 2; i++) {
		json_array_append(both, json_object_get(pair->nodes[i], "id"));
		if (who >> i & 1)
			json_array_append(nodes, json_object_get(pair->nodes[i], "id"));
	}
	return pair_request(pair, what, nodes, both);
}

static void pair_run_step(void *context, const char *what, unsigned who,
			  struct reservation_answer ret[2])
{
	struct pair *pair = context;
	struct ctl_error error = { 0 };
	json_t *answers = NULL, *answer;
	size_t k;

	if (!ctl_ask_list(pair->ctl, question_to(pair, what, who), &answers, &error)) {
		for (unsigned i = 0; i < 2; i++) {
			/* An answer that was lost says nothing of what was done. */
			ret[i].result = error.exit == EXIT_NO_DAEMON ? SCRIPT_SILENT
								     : SCRIPT_UNFIT;
			snprintf(ret[i].why, sizeof(ret[i].why), "%s", error.text);
		}
		ctl_error_free(&error);
		return;
	}
	json_array_foreach(answers, k, answer)
		for (unsigned i = 0; i < 2; i++)
			if (field_is(answer, "node_name", field_text(pair->nodes[i], "name")))
				pair_read_answer(pair, answer, &ret[i]);
	json_decref(answers);
}

/* ---------------------------------------------------------------- all pairs */

static bool node_sees_lun(const json_t *devices, const char *node, const char *lun)
{
	const json_t *seen, *one;
	size_t i, k;

	json_array_foreach(devices, i, seen)
		json_array_foreach(json_object_get(seen, "luns"), k, one)
			if (field_is(seen, "node_name", node) &&
			    wwid_same(field_text(one, "wwid"), lun))
				return true;
	return false;
}

static size_t find_nodes(const json_t *nodes, const json_t *devices, const char *lun,
			 const json_t *ret[NODES_MAX])
{
	const json_t *node;
	size_t i, n = 0;

	json_array_foreach(nodes, i, node)
		if (n < NODES_MAX && field_true(node, "member") && !field_true(node, "witness") &&
		    node_sees_lun(devices, field_text(node, "name"), lun))
			ret[n++] = node;
	return n;
}

/* A node that does not report its LUNs may have a guest that uses this one. */
static bool check_all_answered(const json_t *devices, const char *lun, struct ctl_error *ret_error)
{
	const json_t *seen;
	size_t i;

	json_array_foreach(devices, i, seen) {
		if (field_true(seen, "answered") && !*field_text(seen, "why"))
			continue;
		*ret_error = ctl_error_make(EXIT_FAILED, "failed",
					    "cannot test %s: %s does not report which LUNs it "
					    "uses%s%s", lun, field_text(seen, "node_name"),
					    *field_text(seen, "why") ? ": " : "",
					    field_text(seen, "why"));
		return false;
	}
	return true;
}

/* Another test may be under way, or have been interrupted just now. */
static bool ask_first(struct ctl *ctl, json_t *request, json_t **ret, struct ctl_error *ret_error)
{
	uint64_t end_ms = clock_ms() + OTHERS_MS;
	bool ok;

	while (!(ok = ctl_ask_list(ctl, json_deep_copy(request), ret, ret_error))) {
		if (strcmp(ret_error->code, "busy") != 0 || clock_ms() >= end_ms)
			break;
		ctl_error_free(ret_error);
		clock_sleep(1000);
	}
	json_decref(request);
	return ok;
}

/*
 * All nodes that see the LUN check it before the first one registers, which keeps the others from
 * writing.
 */
static bool check_lun_on_nodes(struct pair *pair, const json_t *const there[], size_t n,
			       struct ctl_error *ret_error)
{
	json_t *ids = json_array(), *answers = NULL;
	const json_t *answer;
	bool ok = true;
	size_t k;

	for (size_t i = 0; i < n; i++)
		json_array_append(ids, json_object_get(there[i], "id"));
	if (!ask_first(pair->ctl, pair_request(pair, "check", ids, json_array()), &answers,
		       ret_error))
		return false;
	for (size_t i = 0; i < n && ok; i++) {
		struct reservation_answer said = { .result = SCRIPT_SILENT };

		json_array_foreach(answers, k, answer)
			if (field_is(answer, "node_name", field_text(there[i], "name")))
				pair_read_answer(pair, answer, &said);
		ok = said.result == SCRIPT_DONE;
		if (!ok)
			*ret_error = ctl_error_make(
				EXIT_FAILED, "failed", "cannot test %s: %s: %s", pair->lun,
				field_text(there[i], "name"),
				*said.why ? said.why : "the node does not report whether the LUN "
						       "is free; its clusterd may be an older "
						       "version, or its disks may be hung");
	}
	json_decref(answers);
	return ok;
}

/* False: they could not try it out. */
static bool pair_run_script(struct pair *pair, json_t *pairs, struct reservation_script_end *end)
{
	const struct reservation_script script = {
		.names = { field_text(pair->nodes[0], "name"), field_text(pair->nodes[1], "name") },
		.act = pair_run_step,
		.context = pair,
	};
	bool is_tried;

	if (pair->ctl->live)
		ctl_say("%s and %s are testing %s …", script.names[0], script.names[1], pair->lun);
	reservation_script_run(&script, end);
	is_tried = end->result == SCRIPT_DONE || end->result == SCRIPT_FAILED;
	json_array_append_new(pairs, json_pack("{s:[s,s],s:s,s:b}", "nodes", script.names[0],
					       script.names[1], is_tried ? "why" : "untried",
					       end->why, "no_abort", end->no_abort));
	return is_tried;
}

/* A pair may be blocked by a write that hangs, so the test ends there. */
static json_t *run_all_pairs(struct pair *pair, const json_t *const there[], size_t n,
			     struct ctl_error *ret_error)
{
	json_t *pairs = json_array();
	struct reservation_script_end end;

	for (size_t i = 0; i < n; i++) {
		for (size_t k = i + 1; k < n; k++) {
			pair->nodes[0] = there[i];
			pair->nodes[1] = there[k];
			if (pair_run_script(pair, pairs, &end))
				continue;
			if (json_array_size(pairs) > 1)
				return pairs;
			*ret_error = ctl_error_make(EXIT_FAILED, "failed",
						    "cannot test %s: %s", pair->lun,
						    end.why);
			json_decref(pairs);
			return NULL;
		}
	}
	return pairs;
}

bool reservation_test_run_pairs(struct ctl *ctl, const json_t *nodes, const json_t *devices,
				const char *lun, json_t **ret, struct ctl_error *ret_error)
{
	struct pair pair = { .ctl = ctl, .lun = lun };
	const json_t *there[NODES_MAX];
	size_t n = find_nodes(nodes, devices, lun, there);

	if (!check_all_answered(devices, lun, ret_error))
		return false;
	if (n < 2) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "%s sees LUN %s, but the test needs two nodes that see "
					    "it: clusterctl volume devices shows all LUNs",
					    n ? field_text(there[0], "name") : "no node", lun);
		return false;
	}
	if (getrandom(&pair.run, sizeof(pair.run), 0) != (ssize_t)sizeof(pair.run))
		pair.run = (uint16_t)clock_ms();
	if (!check_lun_on_nodes(&pair, there, n, ret_error))
		return false;
	*ret = run_all_pairs(&pair, there, n, ret_error);
	return *ret != NULL;
}
