/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's report about itself. */
#include "clusterd/core/executor_private.h"

#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "messages/half_dead.h"
#include "messages/message.h"
#include "wire/message.h"

enum { SELF_REPORT_MS = 1000, FIRST_REPORT_MS = 3000, NO_AGENT_MS = 30000 };

/*
 * A node whose libvirt works is a place for guests, and must not look like one before all that
 * decides about it is known: facts without the volumes are kept back.
 */
static Wire__NodeFacts *facts_to_tell(const struct core *core)
{
	const struct executor *executor = core->executor;

	return executor->facts && executor->facts->agent_ok && !executor->whole ? NULL
										: executor->facts;
}

/* On record is what the cluster's feature level has a place for; the agent may know more. */
static bool facts_stale(const struct core *core, const Wire__Node *self)
{
	const Wire__NodeFacts *facts = facts_to_tell(core);
	uint32_t level = feature_level(core->state);
	_cleanup_(wire_freep) Wire__NodeFacts *lower = NULL;

	if (!facts)
		return false;
	lower = record_keep_messages(&facts->base, level);
	if (!lower && feature_needed(&facts->base) > level)
		lower = wire_dup(&facts->base);
	if (lower) {
		feature_strip(&lower->base, level);
		facts = lower;
	}
	return !self->facts || !wire_equal(&self->facts->base, &facts->base);
}

/*
 * The first report of a node that has just booted frees the VMs that it had. It says at once what
 * the node can take, so that they need not all go elsewhere; but it does not wait long.
 */
static bool facts_are_near(struct core *core, const Wire__Node *self, struct update *update)
{
	struct executor *executor = core->executor;

	if (strcmp(self->kernel_boot_id, core->kernel_boot_id) == 0 || facts_to_tell(core))
		return false;
	if (!executor->first_ms)
		executor->first_ms = core->now_ms;
	if (core->now_ms >= executor->first_ms + FIRST_REPORT_MS)
		return false;
	update_wake(update, executor->first_ms + FIRST_REPORT_MS);
	return true;
}

/* The report is refused, and that is on record: to repeat it would change nothing. */
static bool is_refused(const struct core *core, const Wire__Node *self)
{
	const Wire__NodeGone *gone = state_node_gone(core->state, core->node, core->disk_id);
	char why[400];

	if (self->replaced)
		return true;
	if (!gone)
		return false;
	node_say_gone(gone, why, sizeof(why));
	return message_same(self->reason, why);
}

/*
 * The report of a lost node ends its lease on record. A node that is about to be reset stays lost
 * instead, so that its silence frees its VMs afterwards, whether it boots again or not.
 */
static bool keeps_lease_for_reset(const struct core *core, const Wire__Node *self)
{
	return exec_awaits_reset(core) && self->state != WIRE__NODE__STATE__UP &&
	       self_fence_is_armed(self);
}

/* The record still has the facts of an earlier daemon, which say that all is well. */
static void note_missing_agent(struct core *core, const Wire__Node *self, struct update *update)
{
	struct executor *executor = core->executor;

	if (!executor->facts && !executor->no_facts_ms)
		executor->no_facts_ms = core->now_ms;
	if (!executor->no_facts_ms || !self || !self->facts)
		return;
	if (core->now_ms < executor->no_facts_ms + NO_AGENT_MS) {
		update_wake(update, executor->no_facts_ms + NO_AGENT_MS);
		return;
	}
	if (!executor->facts) {
		executor->facts = wire_dup(&self->facts->base);
		executor->facts->no_libvirt = false;
	}
	executor->facts->agent_ok = false;
	wire_set(&executor->facts->agent_reason, MSG_HALF_NO_AGENT);
}

static void report_self(struct core *core, struct update *update)
{
	const Wire__Node *self = state_node(core->state, core->node);
	struct executor *executor = core->executor;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;

	note_missing_agent(core, self, update);
	if (executor->facts)
		exec_volumes_there(core, executor->facts);
	if (executor->facts && executor->ring_timing.notice_ms)
		record_message((ProtobufCMessage **)&executor->facts->ring_timing,
			       &executor->ring_timing.base);
	if (!self || core->leave_ms || is_refused(core, self) ||
	    keeps_lease_for_reset(core, self) || facts_are_near(core, self, update))
		return;
	if (core_self(core) && strcmp(self->kernel_boot_id, core->kernel_boot_id) == 0 &&
	    self->disk_id == core->disk_id && feature_known_by(self) == feature_table.max &&
	    !facts_stale(core, self))
		return;
	if (executor->report_ms && core->now_ms < executor->report_ms + SELF_REPORT_MS) {
		update_wake(update, executor->report_ms + SELF_REPORT_MS);
		return;
	}
	executor->report_ms = core->now_ms;
	report.facts = facts_to_tell(core);
	report.kernel_boot_id = core->kernel_boot_id;
	report.disk_id = core->disk_id;
	report.feature_max = feature_table.max;
	core_propose_body(core, &report.base, update);
}

void exec_report_self(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_SELF, update))
		return;
	report_self(core, update);
	reconcile_queue_end(core, RECONCILER_SELF, update);
}
