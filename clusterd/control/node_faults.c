/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/node_faults.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/survive.h"

enum { LIST_MAX = 20 };

static void list_fault(json_t *list, const char *name, const struct buf *reason)
{
	json_array_append_new(list, json_pack("{s:s,s:o}", "name", name, "reason",
					      view_text(buf_str(reason))));
}

json_t *node_faults_of_hardware(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		_cleanup_(buf_free) struct buf faults = { 0 }, reason = { 0 };

		if (node->state != WIRE__NODE__STATE__UP || !node_is_degraded(node, &faults))
			continue;
		if (node->drained || node->witness)
			buf_printf(&reason, MSG_HARDWARE_DRAINED, node->name, buf_str(&faults));
		else
			buf_printf(&reason, MSG_HARDWARE_DEGRADED, node->name, buf_str(&faults),
				   node->name);
		list_fault(list, node->name, &reason);
	}
	return list;
}

static const Wire__Node *other_without(const struct state *state, const Wire__Volume *volume,
				       const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (other != node && !other->witness && stranded_has_lost(volume, other))
			return other;
	}
	return NULL;
}

static bool was_tried_in_vain(const struct state *state, const Wire__Node *node)
{
	uint64_t id = node->stranded ? node->stranded->op : 0;
	const Wire__Operation *op = state_operation(state, id);

	return id && (!op || op->outcome != WIRE__OPERATION__OUTCOME__RUNNING);
}

static void say_progress(const struct state *state, const Wire__Volume *volume,
			 const Wire__Node *node, struct buf *text)
{
	const Wire__Vm *bystander = stranded_bystander(state, volume, (uint32_t)node->id);

	if (bystander)
		buf_printf(text, MSG_STRANDED_EMPTYING, bystander->name);
	else
		buf_append_str(text, MSG_STRANDED_FENCING);
}

static void say_what_follows(const struct view_source *source, const Wire__Volume *volume,
			     const Wire__Node *node, struct buf *text)
{
	const struct state *state = source->state;
	const Wire__Node *other = other_without(state, volume, node);
	uint64_t op_id = node->stranded ? node->stranded->op : 0;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (other)
		buf_printf(text, MSG_STRANDED_SERVER, other->name);
	else if (!volume->fence_on_loss)
		buf_printf(text, MSG_STRANDED_WAITS, volume->name);
	else if (was_tried_in_vain(state, node))
		buf_append_str(text, MSG_STRANDED_TRIED);
	else if (!op_id && !stranded_may_begin(state, source->standing.ring,
					       source->standing.clock_ms, volume, node, &why))
		buf_printf(text, MSG_STRANDED_NOT_FENCED, buf_str(&why));
	else if (!op_id && !stranded_would_help(state, source->busy.loads, source->standing.ring,
						volume, (uint32_t)node->id))
		buf_printf(text, MSG_STRANDED_NOT_FENCED, MSG_STRANDED_NO_GAIN);
	else if (!node->stranded)
		buf_append_str(text, MSG_STRANDED_SOON);
	else
		say_progress(state, volume, node, text);
}

static void say_what_frees_locks(const struct view_source *source, const Wire__Volume *volume,
				 const Wire__Node *node, struct buf *text)
{
	const struct state *state = source->state;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!stranded_is_fenced_for(state, volume))
		buf_printf(text, MSG_STRANDED_BY_HAND, MSG_STRANDED_LEVEL);
	else if (stranded_was_ordered_off(node) && was_tried_in_vain(state, node))
		buf_printf(text, MSG_STRANDED_BY_HAND, MSG_STRANDED_ONCE);
	else if (!stranded_was_ordered_off(node) &&
		 !stranded_may_begin(state, source->standing.ring, source->standing.clock_ms,
				     volume, node, &why))
		buf_printf(text, MSG_STRANDED_BY_HAND, buf_str(&why));
	else if (!stranded_is_leaving(node))
		buf_append_str(text, MSG_STRANDED_LOCKS_SOON);
	else
		say_progress(state, volume, node, text);
}

static void list_losses(const struct view_source *source, const Wire__Volume *volume, json_t *list)
{
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(source->state, WIRE__TABLE__TABLE_NODE, i);
		_cleanup_(buf_free) struct buf next = { 0 }, reason = { 0 };
		size_t vms;

		if (json_array_size(list) >= LIST_MAX || !stranded_has_lost(volume, node))
			continue;
		vms = stranded_count_vms(source->state, volume, (uint32_t)node->id);
		if (volume->wwid[0]) {
			say_what_frees_locks(source, volume, node, &next);
			buf_printf(&reason, MSG_STRANDED_LOCKS, node->name, volume->name,
				   buf_str(&next));
		} else if (vms) {
			say_what_follows(source, volume, node, &next);
			buf_printf(&reason, MSG_STRANDED_PROBLEM, node->name, volume->name, vms,
				   buf_str(&next));
		}
		if (reason.len)
			list_fault(list, volume->name, &reason);
	}
}

json_t *node_faults_of_volumes(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (derived_knows(view->source) && volume->state != WIRE__VOLUME__STATE__FAILED)
			list_losses(view->source, volume, list);
	}
	return list;
}

char *node_faults_of_drain(const struct state *state, const Wire__Node *node)
{
	uint32_t id = (uint32_t)node->id;
	struct voters voters;
	size_t left, needed;

	if (!state_voter(state, id) || node->witness || state_cluster(state)->halt ||
	    state_count(state, WIRE__TABLE__TABLE_NODE) < 2)
		return NULL;
	state_voters(state, &voters);
	left = choose_voters_left_by_drain(state, id);
	/* One of two voters goes on alone once it has won the witness, or the other is off. */
	needed = voters.n == 2 && (witness_in_force(state) || node_proving_device(state, id))
			 ? 1
			 : voters_majority(&voters);
	return left < needed
		       ? mem_printf(MSG_DRAIN_COSTS_QUORUM, node->name, left, voters.n, needed)
		       : NULL;
}

char *node_faults_warning_of(const struct state *state, const Wire__Command *command)
{
	const Wire__Node *node = command->body_case == WIRE__COMMAND__BODY_NODE_DRAIN
					 ? state_node_named(state, command->node_drain->name)
					 : NULL;

	return node ? node_faults_of_drain(state, node) : NULL;
}
