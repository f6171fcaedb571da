/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The findings of the last validation, so that the next one can say what is new; and the nodes as
 * they were then, so that they can say what is otherwise since (baseline.h).
 */
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/cluster.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	LIST_BYTES = 600,	/* of an event; what is beyond is only counted */
	MEASURE_MS = 600000,	/* what a node is like later than that was not validated */
};

/* Names one after the other. */
struct list {
	struct buf text;
	size_t n, more;
};

static void name_list_add(struct list *list, const char *name)
{
	list->n++;
	if (list->text.len < LIST_BYTES)
		buf_printf(&list->text, "%s%s", list->text.len ? ", " : "", name);
	else
		list->more++;
}

static const char *list_str(struct list *list)
{
	if (list->more)
		buf_printf(&list->text, MSG_CLUSTER_AND_MORE, list->more);
	list->more = 0;
	return buf_str(&list->text);
}

/* ------------------------------------------------------------------ what was found */

/* A node that has never taken part was not well before: it only shares what others have. */
static bool are_among(const struct state *state, const uint32_t *nodes, size_t n,
		      const uint32_t *others, size_t others_n)
{
	for (size_t i = 0; i < n; i++)
		if (!record_has_node(others, others_n, nodes[i]) &&
		    state_get(state, WIRE__TABLE__TABLE_MEASURE, nodes[i]))
			return false;
	return true;
}

/* New is also a warning that has become a failure, and a node that was well before. */
static bool was_so(const struct state *state, const Wire__Validation *last,
		   const Wire__CheckResult *result)
{
	for (size_t i = 0; i < last->n_results; i++) {
		const Wire__CheckResult *was = last->results[i];

		if (strcmp(was->check, result->check) == 0)
			return (was->failed || !result->failed) &&
			       are_among(state, result->nodes, result->n_nodes, was->nodes,
					 was->n_nodes) &&
			       are_among(state, result->failing, result->n_failing,
					 was->failing, was->n_failing);
	}
	return false;
}

/* Each finding is a warning once, however often it is found again; at first, what fails is. */
static void tell_result(struct apply *apply, const Wire__Validation *validation,
			const Wire__Validation *last)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	struct list fresh = { 0 };
	size_t failed = 0;

	for (size_t i = 0; i < validation->n_results; i++) {
		failed += validation->results[i]->failed;
		if (last ? !was_so(apply->state, last, validation->results[i])
			 : validation->results[i]->failed)
			name_list_add(&fresh, validation->results[i]->check);
	}
	buf_printf(&text, MSG_CLUSTER_VALIDATED, validation->who, validation->passed,
		   validation->n_results - failed, failed);
	if (fresh.n)
		buf_printf(&text, MSG_CLUSTER_VALIDATED_NEW, last ? MSG_CLUSTER_SINCE_LAST : "",
			   list_str(&fresh));
	apply_event(apply,
		    fresh.n ? WIRE__EVENT__SEVERITY__WARNING : WIRE__EVENT__SEVERITY__INFO, 0,
		    "cluster", "%s", buf_str(&text));
	buf_free(&fresh.text);
}

static void node_list_add(size_t *n, uint32_t **nodes, uint32_t node)
{
	if (record_has_node(*nodes, *n, node) || *n == WIRE_LIST_MAX)
		return;
	*nodes = mem_resize(*nodes, *n + 1, sizeof(**nodes));
	(*nodes)[(*n)++] = node;
}

/* NULL: there is no room for one more. */
static Wire__CheckResult *result_of(Wire__Validation *validation, const char *check)
{
	Wire__CheckResult *result;

	for (size_t i = 0; i < validation->n_results; i++)
		if (strcmp(validation->results[i]->check, check) == 0)
			return validation->results[i];
	if (validation->n_results == WIRE_LIST_MAX)
		return NULL;
	result = wire_new(&wire__check_result__descriptor);
	wire_set(&result->check, check);
	validation->results = mem_resize(validation->results, validation->n_results + 1,
					 sizeof(*validation->results));
	validation->results[validation->n_results++] = result;
	return result;
}

/* A node that takes no part keeps its findings: else all of these would be new when it is back. */
static void keep_absent(const struct apply *apply, const Wire__Validation *last,
			Wire__Validation *validation)
{
	const Wire__ValidationKeep *keep = apply->command->validation_keep;

	for (size_t i = 0; last && i < last->n_results; i++) {
		const Wire__CheckResult *was = last->results[i];

		for (size_t k = 0; k < was->n_nodes; k++) {
			uint32_t node = was->nodes[k];
			Wire__CheckResult *result;

			if (record_has_node(keep->nodes, keep->n_nodes, node) ||
			    !state_node(apply->state, node))
				continue;
			result = result_of(validation, was->check);
			if (!result)
				return;
			node_list_add(&result->n_nodes, &result->nodes, node);
			if (!record_has_node(was->failing, was->n_failing, node))
				continue;
			node_list_add(&result->n_failing, &result->failing, node);
			result->failed = true;
		}
	}
}

/*
 * Asks nodes for a new baseline. One that does not answer, or whose libvirt does not, keeps the
 * last one.
 */
static void ask_for_measures(struct apply *apply)
{
	const Wire__ValidationKeep *keep = apply->command->validation_keep;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__Measure *before =
			state_get(apply->state, WIRE__TABLE__TABLE_MEASURE, node->id);
		Wire__Measure measure = WIRE__MEASURE__INIT;

		if (node->state != WIRE__NODE__STATE__UP ||
		    !record_has_node(keep->nodes, keep->n_nodes, (uint32_t)node->id))
			continue;
		if (before)
			measure = *before;
		measure.id = node->id;
		measure.next_ms = apply->command->time_ms;
		measure.boot_id = node->boot_id;
		measure.until_ms = apply->clock_ms + MEASURE_MS;
		apply_put(apply, &measure);
	}
}

void apply_validation_keep(struct apply *apply)
{
	const Wire__Validation *given = apply->command->validation_keep->validation;
	Wire__Validation validation;
	Wire__Cluster *cluster;

	if (!given) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_NO_VALIDATION);
		return;
	}
	validation = *given;
	validation.at_ms = apply->command->time_ms;
	validation.who = apply->command->who;
	cluster = apply_edit_cluster(apply);
	tell_result(apply, &validation, cluster->validation);
	record_message((ProtobufCMessage **)&cluster->validation, &validation.base);
	keep_absent(apply, state_cluster(apply->state)->validation, cluster->validation);
	apply_commit(apply, cluster);
	ask_for_measures(apply);
}

/* ------------------------------------------------------------------ what nodes are like */

static bool is_told(const Wire__Measure *measure, const char *change)
{
	for (size_t i = 0; i < measure->n_changes; i++)
		if (strcmp(measure->changes[i], change) == 0)
			return true;
	return false;
}

static void tell_changes(struct apply *apply, const Wire__Measure *measure,
			 const Wire__MeasureReport *report)
{
	uint64_t now_ms = report->next_ms ? report->next_ms : apply->command->time_ms;
	struct list fresh = { 0 };
	char ago[TEXT_QUANTITY_SIZE];

	text_format_ms(ago, now_ms > measure->at_ms ? now_ms - measure->at_ms : 0);
	for (size_t i = 0; i < report->n_changes; i++)
		if (!is_told(measure, report->changes[i]))
			name_list_add(&fresh, report->changes[i]);
	if (fresh.n && report->next_ms)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, apply->command->node,
				 MSG_NODE_VALIDATED_CHANGED, ago, list_str(&fresh));
	else if (fresh.n)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, apply->command->node,
				 MSG_NODE_DRIFT, ago, list_str(&fresh));
	buf_free(&fresh.text);
}

/* From the daemon that is there now; as the new measure, from the one that was there then. */
static bool may_tell(const struct apply *apply, const Wire__Measure *measure)
{
	const Wire__MeasureReport *report = apply->command->measure_report;
	const Wire__Node *node = state_node(apply->state, apply->command->node);

	return measure && node && node->state == WIRE__NODE__STATE__UP &&
	       node->boot_id == apply->command->boot_id && report->at_ms == measure->at_ms &&
	       (report->next_ms ? report->next_ms == measure->next_ms &&
					  measure->boot_id == apply->command->boot_id
				: measure->at_ms != 0);
}

/*
 * The node's libvirt was away, for example: the baseline before holds on, and it is compared with
 * that.
 */
static bool measure_is_late(const struct apply *apply, const Wire__Measure *measure)
{
	return apply->command->measure_report->next_ms && apply->clock_ms > measure->until_ms;
}

void apply_measure_report(struct apply *apply)
{
	const Wire__MeasureReport *report = apply->command->measure_report;
	const Wire__Measure *before =
		state_get(apply->state, WIRE__TABLE__TABLE_MEASURE, apply->command->node);
	Wire__Measure measure = WIRE__MEASURE__INIT;

	if (!may_tell(apply, before)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_CLUSTER_VALIDATION_OLD);
		return;
	}
	if (measure_is_late(apply, before)) {
		measure = *before;
		measure.next_ms = measure.boot_id = measure.until_ms = 0;
		apply_put(apply, &measure);
		return;
	}
	tell_changes(apply, before, report);
	if (report->next_ms) {
		measure.id = before->id;
		measure.at_ms = report->next_ms;
		measure.traits = report->traits;
		measure.n_traits = report->n_traits;
	} else {
		measure = *before;
		measure.changes = report->changes;
		measure.n_changes = report->n_changes;
	}
	apply_put(apply, &measure);
}

void apply_baseline_forget(struct apply *apply, uint32_t node)
{
	state_del(apply->state, WIRE__TABLE__TABLE_MEASURE, node, apply->update);
}
