/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands that change the record of a stranded node (stranded.h). */
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "messages/fence.h"
#include "messages/survive.h"
#include "wire/message.h"

bool apply_stranded_set_policy(struct apply *apply, Wire__Volume *volume, const char *value)
{
	static const char *const words[] = { "wait", "fence" };

	volume->fence_on_loss = strcmp(value, "fence") == 0;
	if (volume->wwid[0])
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_STRANDED_ON_LUN,
			     volume->name);
	else if (!volume->fence_on_loss && strcmp(value, "wait") != 0)
		apply_refuse_word(apply, "on_loss", value, words, ARRAY_SIZE(words));
	else
		return true;
	return false;
}

static void end_stranding(struct apply *apply, uint32_t id)
{
	Wire__Node *node = apply_edit_node(apply, id);
	const Wire__Volume *volume =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume);

	if (stranded_is_leaving(node) && node->state == WIRE__NODE__STATE__UP) {
		apply_fencing_end(apply, id, MSG_STRANDED_STALE);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, id, MSG_STRANDED_OVER);
	}
	/* On a LUN, the incident is that of the cut-off, which lasts. */
	if (!volume || !volume->wwid[0])
		apply_incident_storage_end(apply, id, node->stranded->volume);
	record_message((ProtobufCMessage **)&node->stranded, NULL);
	apply_commit(apply, node);
}

/* The device switches another machine, so its "off" must never count as a proof. */
static void refute_power_off(struct apply *apply, const Wire__Node *record)
{
	const Wire__Operation *op = state_operation(apply->state, record->stranded->op);
	Wire__Node *node = apply_edit_node(apply, (uint32_t)record->id);

	node->stranded->reported_off = false;
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, (uint32_t)node->id,
			 MSG_STRANDED_RUNS_ON);
	if (op)
		apply_fence_elsewhere(apply, op, MSG_FENCE_RAN_ON);
	apply_commit(apply, node);
}

void apply_node_stranded(struct apply *apply)
{
	const Wire__NodeStranded *body = apply->command->node_stranded;
	const Wire__Node *record = state_node(apply->state, body->node);
	const Wire__Volume *volume =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, body->volume);
	_cleanup_(buf_free) struct buf why = { 0 };
	Wire__Node *node;

	if (body->runs_on && record && stranded_is_leaving(record) &&
	    record->stranded->reported_off) {
		refute_power_off(apply, record);
		return;
	}
	if (record && record->stranded && !body->volume && !body->runs_on) {
		end_stranding(apply, body->node);
		return;
	}
	if (!record || record->stranded || !volume ||
	    !stranded_is_fenced_for(apply->state, volume) || !stranded_has_lost(volume, record) ||
	    !stranded_may_fence(apply->state, nodes_up(apply->state), volume, record, &why)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_STRANDED_STALE);
		return;
	}
	node = apply_edit_node(apply, body->node);
	node->stranded = wire_new(&wire__stranded__descriptor);
	node->stranded->volume = volume->id;
	node->stranded->incarnation = node->incarnation;
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, body->node,
			 volume->wwid[0] ? MSG_STRANDED_LOCKS_BEGUN : MSG_STRANDED_BEGUN,
			 volume->name);
	if (!volume->wwid[0])
		apply_incident_storage(apply, node, volume, body->missing_ms);
	apply_commit(apply, node);
}

void apply_stranded_ordered(struct apply *apply, uint32_t id, uint64_t op)
{
	Wire__Node *node = apply_edit_node(apply, id);

	node->stranded->op = op;
	apply_commit(apply, node);
}

void apply_stranded_answered(struct apply *apply, uint32_t id)
{
	const Wire__FenceResult *result = apply->command->fence_result;
	Wire__Node *node = apply_edit_node(apply, id);

	node->stranded->reported_off = result->off;
	/* The device has failed before it was told to act, so another one may be tried. */
	if (!result->off && !result->unasked && !apply_fence_was_told(result))
		node->stranded->op = 0;
	apply_commit(apply, node);
}

void apply_stranded_gone(struct apply *apply, const Wire__Node *node)
{
	const Wire__Operation *op =
		node->stranded ? state_operation(apply->state, node->stranded->op) : NULL;

	if (op && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
		apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__DONE, MSG_FENCE_LEFT_RING);
}
