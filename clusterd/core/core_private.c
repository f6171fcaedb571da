/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/core_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "wire/command.h"
#include "wire/key_search.h"
#include "wire/message.h"

void core_sign(const struct core *core, Wire__Command *command)
{
	command->node = core->node;
	command->boot_id = core->boot_id;
	command->clock_ms = cluster_clock_now(&core->elapsed, core->now_ms);
	command->clock_entry = core->elapsed.entry;
}

void core_propose(struct core *core, Wire__Command *command, struct update *update)
{
	_cleanup_(buf_free) struct buf packed = { 0 };
	_cleanup_(wire_freep) Wire__Command *lower = NULL, *said = NULL;

	core->queue.acts++;
	command->time_ms = core->wall_ms;
	core_sign(core, command);
	if (!command->who || !*command->who)
		command->who = (char *)"clusterd";
	if (feature_needed(&command->base) > feature_level(core->state))
		lower = wire_dup(&command->base);
	if (lower)
		feature_strip(&lower->base, feature_level(core->state));
	if (lower)
		command = lower;
	said = record_keep_messages(&command->base, feature_level(core->state));
	if (said)
		command = said;
	if (wire_command_pack(command, &packed, NULL) == 0)
		replica_propose(core->replica, &packed, 0, update);
}

void core_propose_body(struct core *core, ProtobufCMessage *body, struct update *update)
{
	const ProtobufCFieldDescriptor *field = wire__command__descriptor.fields;
	Wire__Command command = WIRE__COMMAND__INIT;

	while (field->descriptor != body->descriptor)
		field++;
	command.body_case = (Wire__Command__BodyCase)field->id;
	command.noop = (void *)body; /* or whichever it is: all are pointers in one union */
	core_propose(core, &command, update);
}

bool core_said_lately(const struct core *core, uint64_t *said_ms, uint64_t *said_epoch,
		      uint64_t repeat_ms, struct update *update)
{
	if (*said_epoch == core->standing.epoch && core->now_ms < *said_ms + repeat_ms) {
		update_wake(update, *said_ms + repeat_ms);
		return true;
	}
	*said_epoch = core->standing.epoch;
	*said_ms = core->now_ms;
	return false;
}

struct ask *core_ask(struct core *core, enum agent_kind agent, uint32_t deadline_ms,
		     struct update *update)
{
	struct ask *ask = update_ask(update, agent);

	core->queue.acts++;
	ask->id = core->next_ask++;
	ask->deadline_ms = deadline_ms;
	return ask;
}

const Wire__Node *core_self(const struct core *core)
{
	const Wire__Node *self = state_node(core->state, core->node);

	if (!self || self->boot_id != core->boot_id || self->state != WIRE__NODE__STATE__UP)
		return NULL;
	return self;
}

bool core_in_ring(const struct core *core, uint32_t node)
{
	return (core->standing.ring & vm_phase_bit(node)) != 0;
}

/* A daemon that has seen no epoch yet does not report its clock, but a disarm ends there, too. */
uint64_t core_clock_ms(const struct core *core)
{
	const struct cluster_clock *elapsed =
		core->elapsed.up_ms ? &core->elapsed : &core->two_node.clock;

	return cluster_clock_at(core->state, cluster_clock_now(elapsed, core->now_ms),
				elapsed->entry);
}

uint64_t core_disarmed_ms(const struct core *core)
{
	return disarm_left_ms(core->state, core_clock_ms(core));
}

bool core_is_disarmed(const struct core *core, struct update *update)
{
	uint64_t left_ms = core_disarmed_ms(core);

	if (left_ms)
		update_wake(update, core->now_ms + left_ms);
	return left_ms != 0;
}

uint64_t core_key_search_until_ms(const struct core *core, uint32_t node, uint64_t from_ms)
{
	uint64_t away_ms = core->away_ms[node];
	const uint64_t times[] = { away_ms, core->reopened_ms, core->two_node.armed_ms };

	if (!rekey_may_hide(core->state, node))
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(times); i++)
		from_ms = times[i] > from_ms ? times[i] : from_ms;
	return from_ms + key_search_within_ms(from_ms - away_ms);
}

bool core_is_ready(const struct core *core, uint32_t node)
{
	return (core->standing.ready_nodes & vm_phase_bit(node)) != 0;
}

bool core_awaits_members(const struct core *core)
{
	return core->late_until_ms != 0;
}
