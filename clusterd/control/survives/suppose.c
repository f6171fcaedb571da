/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/suppose.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/survives/verdict.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/survive/failure.h"
#include "clusterd/core/witness/disk_witness.h"
#include "fence/lease.h"
#include "placement/plan.h"
#include "wire/json.h"
#include "wire/message.h"

enum { WORDS_MAX = 8, VOTER_CHANGES_MAX = 8, USUAL_WATCHDOG_MS = 5000 };

struct supposed {
	struct state *state;
	struct view_source *source;
};

static bool apply_body(struct supposed *copy, Wire__Command *command)
{
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;

	command->node = copy->source->node;
	command->time_ms = copy->source->wall_ms;
	verdict = apply_try(copy->state, command);
	state_end(copy->state, verdict->code != WIRE__VERDICT__CODE__OK);
	return verdict->code == WIRE__VERDICT__CODE__OK;
}

/* This takes over the JSON, which has the body of a command. */
static bool apply_json(struct supposed *copy, json_t *body)
{
	_cleanup_(wire_freep) ProtobufCMessage *command = NULL;
	json_auto_t *json = body;
	char why[JUDGE_WHY_SIZE];

	return wire_from_json(json, &wire__command__descriptor, &command, why, sizeof(why)) == 0 &&
	       apply_body(copy, (Wire__Command *)(void *)command);
}

/* This takes over the record. False: it exceeds a limit, which must not end the daemon. */
static bool put_record(struct supposed *copy, void *record)
{
	const char *table, *field;
	struct update update;
	bool is_beyond;

	update_init(&update);
	state_begin(copy->state);
	state_put(copy->state, state_table_of(record), state_id_of(record), record, &update);
	is_beyond = state_beyond(copy->state, &table, &field);
	state_end(copy->state, is_beyond);
	update_reset(&update);
	record_free(record);
	return !is_beyond;
}

static Wire__Node *open_node_at(struct supposed *copy, size_t position)
{
	return record_copy(state_at(copy->state, WIRE__TABLE__TABLE_NODE, position));
}

/* ---------------------------------------------------------------- what machines do */

/* node: a name, which a plug may follow. */
static bool suppose_device(struct supposed *copy, const char *name, const char *node, bool is_new)
{
	_cleanup_(freep) char *bare = mem_strndup(node, strcspn(node, "="));
	size_t n = state_count(copy->state, WIRE__TABLE__TABLE_FENCE);
	uint32_t id = (uint32_t)state_node_named(copy->state, bare)->id;
	Wire__Fence *fence = is_new ? wire_new(&wire__fence__descriptor)
				    : record_copy(&state_fence_named(copy->state, name)->base);

	if (is_new) {
		fence->id = n ? state_id_at(copy->state, WIRE__TABLE__TABLE_FENCE, n - 1) + 1 : 1;
		record_text(&fence->name, name);
		/* Only a power switch outside of the server has plugs. */
		record_text(&fence->agent, strchr(node, '=') ? "fence_apc" : "fence_ipmilan");
		fence->targets = mem_new_array(Wire__FenceTarget *, 1);
		fence->targets[fence->n_targets++] = wire_new(&wire__fence_target__descriptor);
		fence->targets[0]->node = id;
	}
	fence->silent_to = 0;
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == id) {
			fence->targets[i]->tested_ms = 1;
			fence->targets[i]->failed_ms = 0;
		}
	return put_record(copy, fence);
}

/* The next step of the remedy calls the new node NODE. Its address is one for documentation. */
static bool suppose_join(struct supposed *copy)
{
	struct core_standing *standing = &copy->source->standing;
	const Wire__Node *self = state_node(copy->state, copy->source->node);
	json_t *links = json_array();
	Wire__Node *node;
	uint32_t id;

	for (size_t i = 0; self && i < self->n_ring_links; i++)
		json_array_append_new(links, json_sprintf(strchr(self->ring_links[i], ':')
								  ? "2001:db8::%zu"
								  : "203.0.113.%zu",
							  i + 1));
	if (!apply_json(copy, json_pack("{s:{s:s,s:s,s:o}}", "node_add", "name", "NODE", "address",
					"203.0.113.1", "ring_links", links)))
		return false;
	node = record_copy(&state_node_named(copy->state, "NODE")->base);
	id = (uint32_t)node->id;
	node->disk_id = id;
	node->state = WIRE__NODE__STATE__UP;
	standing->ring |= plan_bit(id);
	standing->members |= plan_bit(id);
	standing->ready |= plan_bit(id);
	return put_record(copy, node);
}

/* Corosync takes the link only when every node has its new configuration. */
static bool suppose_link(struct supposed *copy, const char *name)
{
	Wire__Node *node = record_copy(&state_node_named(copy->state, name)->base);
	bool are_all_up = (size_t)__builtin_popcountll(nodes_up(copy->state)) ==
			  state_count(copy->state, WIRE__TABLE__TABLE_NODE);

	if (are_all_up && node->facts && node->facts->ring_timing)
		node->facts->ring_timing->links = 3;
	return put_record(copy, node);
}

/* With on_loss=fence, each node proves that it writes to the volumes that it has. */
static void suppose_writes(struct supposed *copy)
{
	for (size_t i = 0; i < state_count(copy->state, WIRE__TABLE__TABLE_NODE); i++) {
		Wire__Node *node = open_node_at(copy, i);
		Wire__NodeFacts *facts = node->facts;

		if (facts)
			record_texts(&facts->n_written_volumes, &facts->written_volumes,
				     facts->volumes, facts->n_volumes);
		put_record(copy, node);
	}
}

static bool suppose_migration(struct supposed *copy, const char *name, const char *to)
{
	const Wire__Node *node = state_node_named(copy->state, to);
	Wire__Vm *vm = record_copy(&state_vm_named(copy->state, name)->base);

	vm_release(vm, vm->owner);
	vm->owner = vm->last_node = (uint32_t)node->id;
	vm_hold(vm, vm->owner, node->incarnation);
	return put_record(copy, vm);
}

/* ---------------------------------------------------------------- the steps */

static bool suppose_set(struct supposed *copy, const char **words)
{
	_cleanup_(freep) char *body = mem_printf("%s_set", words[0]);
	size_t length = strcspn(words[3], "=");
	/* clusterctl sends "all" as an empty list. */
	const char *value = strcmp(words[3], "owners=all") ? words[3] + length + 1 : "";

	if (strncmp(words[3], "link=", length + 1) == 0)
		return suppose_link(copy, words[2]);
	if (strcmp(words[3], "on_loss=fence") == 0)
		suppose_writes(copy);
	return apply_json(copy, json_pack("{s:{s:s,s:[{s:s%,s:s}]}}", body, "name", words[2],
					  "changes", "key", words[3], length, "value", value));
}

static bool suppose_step(struct supposed *copy, const json_t *command)
{
	const char *words[WORDS_MAX];

	for (size_t i = 0; i < WORDS_MAX; i++)
		words[i] = json_string_value(json_array_get(command, i)) ?: "";
	if (strcmp(words[0], "arm") == 0)
		return apply_json(copy, json_pack("{s:{}}", "cluster_arm"));
	if (strcmp(words[0], "settings") == 0)
		return apply_json(copy, json_pack("{s:{s:s,s:s}}", "setting_set", "name", words[2],
						  "value", words[3]));
	if (strcmp(words[0], "join") == 0)
		return suppose_join(copy);
	if (strcmp(words[1], "set") == 0)
		return suppose_set(copy, words);
	if (strcmp(words[1], "resume") == 0)
		return apply_json(copy, json_pack("{s:{s:s}}", "node_resume", "name", words[2]));
	if (strcmp(words[1], "migrate") == 0)
		return suppose_migration(copy, words[2], words[3]);
	if (strcmp(words[1], "test") == 0)
		return suppose_device(copy, words[2], words[3], false);
	if (strcmp(words[1], "add") == 0)
		return suppose_device(copy, words[2], words[json_array_size(command) - 1], true);
	return strcmp(words[0], "token") == 0;
}

/* ---------------------------------------------------------------- what follows by itself */

static bool change_voters(struct supposed *copy)
{
	struct core_standing *standing = &copy->source->standing;
	struct voter_candidates view = choose_voters_on_record(copy->state, standing->ready);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VotersSet set = WIRE__VOTERS_SET__INIT;
	char why[JUDGE_WHY_SIZE];
	struct voters next;

	view.alone = standing->alone;
	if (!choose_voters_next(copy->state, &view, &next, why, sizeof(why)))
		return false;
	set.after = next.index;
	set.n_voters = set.n_disks = next.n;
	set.voters = next.nodes;
	set.disks = next.disks;
	command.body_case = WIRE__COMMAND__BODY_VOTERS_SET;
	command.voters_set = &set;
	standing->alone = false;
	return apply_body(copy, &command);
}

static void raise_witness(struct supposed *copy)
{
	const Wire__Volume *volume = witness_chosen(copy->state);
	_cleanup_(buf_free) struct buf why = { 0 };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__WitnessSet set = WIRE__WITNESS_SET__INIT;

	if (!volume || witness_in_force(copy->state) || !witness_is_fit(copy->state, volume, &why))
		return;
	set.volume = volume->id;
	set.voters_index = state_cluster(copy->state)->voters_index;
	command.body_case = WIRE__COMMAND__BODY_WITNESS_SET;
	command.witness_set = &set;
	apply_body(copy, &command);
}

static void begin_leases(struct supposed *copy)
{
	const Wire__RingTiming *timing = failure_ring_timing(copy->state);
	Wire__SelfFence lease = WIRE__SELF_FENCE__INIT;

	lease.lease_ms = (uint32_t)lease_length_ms(timing ? timing->notice_ms : 0);
	lease.watchdog_ms = USUAL_WATCHDOG_MS;
	for (size_t i = 0; i < state_count(copy->state, WIRE__TABLE__TABLE_NODE); i++) {
		Wire__Node *node = open_node_at(copy, i);

		if (!node->self_fence && node->state == WIRE__NODE__STATE__UP &&
		    !self_fence_pause_ms(node, copy->source->standing.clock_ms) &&
		    self_fence_is_backed(copy->state, (uint32_t)node->id, UINT64_MAX))
			record_message((ProtobufCMessage **)&node->self_fence, &lease.base);
		put_record(copy, node);
	}
}

static void begin_migration(struct supposed *copy, uint64_t id, uint32_t to)
{
	const Wire__Vm *vm = state_vm(copy->state, id);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	if (!apply_json(copy, json_pack("{s:{s:s,s:i,s:b}}", "vm_move", "name", vm->name, "to", to,
					"drain", true)))
		return;
	vm = state_vm(copy->state, id);
	step.vm = id;
	step.generation = vm->generation;
	step.phase = vm->phase;
	step.op = vm->op;
	step.next = WIRE__VM__PHASE__COPYING;
	step.node = to;
	command.body_case = WIRE__COMMAND__BODY_VM_STEP;
	command.vm_step = &step;
	if (vm->queued)
		apply_body(copy, &command);
}

/* A drain that waits for a place sends its VMs as soon as the remedy has given them one. */
static void go_on_draining(struct supposed *copy, uint32_t node)
{
	size_t all = state_count(copy->state, WIRE__TABLE__TABLE_VM), n = 0;
	_cleanup_(freep) struct fate *fates = mem_new_array(struct fate, all);
	_cleanup_(freep) struct placement_request *places = NULL;

	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = state_at(copy->state, WIRE__TABLE__TABLE_VM, i);

		if (vm->owner == node && vm->phase == WIRE__VM__PHASE__RUN && !vm->queued)
			fates[n++] = (struct fate){ vm, node };
	}
	places = mem_new_array(struct placement_request, n);
	n = survives_plan_drain(copy->source, fates, n, places, NULL);
	for (size_t i = 0; i < n; i++)
		if (places[i].node)
			begin_migration(copy, places[i].vm, places[i].node);
}

struct state *suppose_steps(struct view_source *source, const json_t *steps)
{
	struct supposed copy = { state_borrow(source->state), source };
	const json_t *step;
	size_t i;

	source->state = copy.state;
	source->turns = NULL;
	source->outlook = NULL;
	json_array_foreach(steps, i, step)
		if (!suppose_step(&copy, json_object_get(step, "command"))) {
			state_free(copy.state);
			return NULL;
		}
	for (i = 0; i < VOTER_CHANGES_MAX && change_voters(&copy); i++)
		continue;
	raise_witness(&copy);
	for (uint64_t left = nodes_up(copy.state); left; left &= left - 1)
		if (state_node(copy.state, plan_lowest(left))->drain)
			go_on_draining(&copy, plan_lowest(left));
	if (self_fence_is_wanted(copy.state))
		begin_leases(&copy);
	return copy.state;
}
