/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of the log and the states: an applied entry stays, and is the same everywhere. */
#include "tests/sim/invariants_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/log/view_change.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "wire/command.h"
#include "wire/message.h"

struct invariants *invariants_new(struct world *world)
{
	struct invariants *invariants = mem_new(struct invariants);

	invariants->world = world;
	invariants->version = world->config.next ? world->config.next : &version_this;
	invariants->state = invariants->version->state_new();
	invariants->guests = mem_new_array(struct guest_truth, WORLD_VMS + world->config.vms);
	return invariants;
}

void invariants_free(struct invariants *invariants)
{
	invariants->version->state_free(invariants->state);
	for (size_t i = 0; i < invariants->n; i++)
		buf_free(&invariants->entries[i].command);
	free(invariants->entries);
	free(invariants->said);
	free(invariants->guests);
	idmap_free(&invariants->by_uuid, NULL);
	idmap_free(&invariants->due, NULL);
	idmap_free(&invariants->requests, NULL);
	idmap_free(&invariants->epochs, free);
	idmap_free(&invariants->wrong, NULL);
	free(invariants);
}

const struct state *invariants_state(const struct invariants *invariants)
{
	return invariants->n ? invariants->state : NULL;
}

static bool is_entry(const struct entry *known, const struct rlog_entry *own)
{
	return known->epoch == own->epoch && known->command.len == own->command.len &&
	       memcmp(known->command.data, own->command.data, own->command.len) == 0;
}

bool invariants_is_approved(const struct state *state, uint32_t node)
{
	return incident_answer(state, node) == WIRE__INCIDENT__ANSWER__APPROVED;
}

/* Real power-offs that were begun within the window before this one, by the true time. */
static void check_budget(struct invariants *invariants, uint64_t begun)
{
	const struct state *state = invariants->state;
	const Wire__Operation *this = begun ? state_operation(state, begun) : NULL;
	uint64_t window_us = state_setting_number(state, SET_FENCE_BUDGET_WINDOW_S) * 1000000;
	uint64_t budget = state_setting_number(state, SET_FENCE_BUDGET), used = 0;

	/* One that is over as it is begun was none of the leader's: a voter was alone. */
	if (!this || this->kind != WIRE__OPERATION__KIND__FENCE || this->status_only ||
	    this->index != invariants->n || this->outcome == WIRE__OPERATION__OUTCOME__DONE ||
	    invariants_is_approved(state, this->node))
		return;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		/* Clocks may be a hundredth too fast. */
		if (op->kind == WIRE__OPERATION__KIND__FENCE && !op->status_only &&
		    (op->outcome == WIRE__OPERATION__OUTCOME__RUNNING ||
		     op->outcome == WIRE__OPERATION__OUTCOME__DONE) &&
		    invariants->entries[op->index - 1].learned_us + window_us * 99 / 100 >
			    invariants->world->now_us)
			used++;
	}
	if (used > budget)
		world_fail(invariants->world,
			   "%" PRIu64 " nodes are powered off within the window, %" PRIu64
			   " are allowed",
			   used, budget);
}

/* The content of a report or a step, as text. */
static const char *detail_of(const Wire__Command *command, char ret[80])
{
	const ProtobufCEnumValue *what = NULL;
	uint64_t vm = 0;

	*ret = '\0';
	if (command->body_case == WIRE__COMMAND__BODY_VM_REPORT) {
		what = protobuf_c_enum_descriptor_get_value(&wire__vm_report__what__descriptor,
							    (int)command->vm_report->what);
		vm = command->vm_report->vm;
	} else if (command->body_case == WIRE__COMMAND__BODY_VM_STEP) {
		what = protobuf_c_enum_descriptor_get_value(&wire__vm__phase__descriptor,
							    (int)command->vm_step->next);
		vm = command->vm_step->vm;
	}
	if (what)
		snprintf(ret, 80, " %s vm %" PRIu64, what->name, vm);
	return ret;
}

static void tell_entry(struct invariants *invariants, const Wire__Entry *entry,
		       const Wire__Verdict *verdict)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const ProtobufCFieldDescriptor *field = NULL;
	const Wire__Command *command;
	char detail[80];

	if (!invariants->world->config.story ||
	    wire_command_read(&room, entry->command.data, entry->command.len, &command) < 0)
		return;
	field = protobuf_c_message_descriptor_get_field(&wire__command__descriptor,
							command->body_case);
	world_tell(invariants->world, "%" PRIu64 ":%" PRIu64 " %s of n%u%s%s%s", entry->epoch,
		   entry->index, field ? field->name : "nothing", command->node,
		   detail_of(command, detail), *verdict->text ? ": " : "", verdict->text);
}

/* All VMs; in a large world those that the entry has changed, unless a node came or went. */
static void find_due_vms(struct invariants *invariants)
{
	struct state *state = invariants->state;
	struct state_changes changes = state_take_changes(state);
	bool all = !invariants->world->config.vms ||
		   state_count(state, WIRE__TABLE__TABLE_NODE) != invariants->nodes;
	size_t n = all ? state_count(state, WIRE__TABLE__TABLE_VM) : changes.vms_n;

	idmap_free(&invariants->due, NULL);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = all ? state_at(state, WIRE__TABLE__TABLE_VM, i)
					 : state_vm(state, changes.vms[i]);

		if (vm)
			idmap_put(&invariants->due, vm->id, (void *)vm);
	}
}

/* Every possible holder of a guest is a node on record. */
static void check_holders(struct invariants *invariants)
{
	const struct state *state = invariants->state;

	for (size_t i = 0; i < idmap_count(&invariants->due); i++) {
		const Wire__Vm *vm = idmap_at(&invariants->due, i, NULL);

		for (size_t k = 0; k < vm->n_maybe; k++)
			if (!state_node(state, vm->maybe[k]->node))
				world_fail(invariants->world, "%s may be on n%u, which is no node",
					   vm->name, vm->maybe[k]->node);
	}
}

static void note_voters(struct invariants *invariants, const struct voters *before)
{
	struct voters voters;

	state_voters(invariants->state, &voters);
	if (memcmp(voters.disks, before->disks, sizeof(voters.disks)) != 0)
		invariants->disks_index = invariants->n;
	if (voters.index == before->index)
		return;
	invariants->voters_before = *before;
	invariants->world->counts.elections++;
}

/* Each is added, called lost and removed by an entry of its own. */
static void note_nodes(struct invariants *invariants)
{
	size_t nodes = state_count(invariants->state, WIRE__TABLE__TABLE_NODE), lost = 0;

	for (size_t i = 0; i < nodes; i++) {
		const Wire__Node *node = state_at(invariants->state, WIRE__TABLE__TABLE_NODE, i);

		lost += node->state == WIRE__NODE__STATE__LOST;
	}
	if (nodes != invariants->nodes)
		invariants->nodes_us = invariants->world->now_us;
	if (lost != invariants->lost)
		invariants->lost_us = invariants->world->now_us;
	invariants->nodes = nodes;
	invariants->lost = lost;
}

/*
 * The leader has seen for a while that half of the nodes are gone: then the cause is elsewhere. It
 * could not know what an earlier epoch left in the log, nor that a node which had left cleanly was
 * just declared lost: the executor of the fence covers that (exec_fence.c).
 */
static void check_half(struct invariants *invariants, uint64_t begun, uint64_t epoch,
		       uint32_t learner)
{
	const Wire__Operation *op = begun ? state_operation(invariants->state, begun) : NULL;
	const struct core *core = invariants->world->machines[learner].core;
	uint32_t leader = core ? core->standing.leader : 0;
	const struct machine *machine = &invariants->world->machines[leader];

	/* An operation that ends at once only records what one of two voters did unasked. */
	if (!op || op->kind != WIRE__OPERATION__KIND__FENCE || op->status_only ||
	    op->outcome != WIRE__OPERATION__OUTCOME__RUNNING || op->index != invariants->n ||
	    invariants_is_approved(invariants->state, op->node) || !leader || !machine->core ||
	    machine->core->standing.epoch != epoch ||
	    invariants->world->now_us < machine->ring_us + LONG_US ||
	    invariants->world->now_us < invariants->nodes_us + LONG_US ||
	    invariants->world->now_us < invariants->lost_us + SHORT_US)
		return;
	if (half_is_lost(core_state(machine->core), machine->told_ring))
		world_fail(invariants->world,
			   "n%u has power cut although half of the nodes are gone", leader);
}

/* Refused as a whole, for its handler would have left a record that no rule allows. */
static void check_refused(struct invariants *invariants, const Wire__Verdict *verdict)
{
	if (message_is(verdict->text, MSG_CLUSTER_COMMAND_BROKEN))
		world_fail(invariants->world, "%s", verdict->text);
}

static void learn(struct invariants *invariants, const Wire__Entry *entry, uint32_t by)
{
	uint64_t before = state_digest(invariants->state);
	struct voters voters;
	struct update update;
	Wire__Verdict *verdict = NULL;
	uint64_t request = 0;

	state_voters(invariants->state, &voters);
	invariants->version->build->update_init(&update);
	invariants->version->apply_entry(invariants->state, entry, &update, &verdict, &request);
	if (invariants->n == invariants->cap) {
		invariants->cap = invariants->cap ? invariants->cap * 2 : 256;
		invariants->entries = mem_resize(invariants->entries, invariants->cap,
						 sizeof(*invariants->entries));
	}
	invariants->entries[invariants->n++] = (struct entry){
		.epoch = entry->epoch,
		.state = state_digest(invariants->state),
		.learned_us = invariants->world->now_us,
		.verdict = verdict->code,
	};
	buf_append(&invariants->entries[invariants->n - 1].command, entry->command.data,
		   entry->command.len);
	if (request && !idmap_get(&invariants->requests, request))
		idmap_put(&invariants->requests, request, (void *)(uintptr_t)entry->index);
	else if (request && before != state_digest(invariants->state))
		world_fail(invariants->world, "entry %" PRIu64 " carries out a request once more",
			   entry->index);
	tell_entry(invariants, entry, verdict);
	check_refused(invariants, verdict);
	note_voters(invariants, &voters);
	find_due_vms(invariants);
	note_nodes(invariants);
	check_holders(invariants);
	check_budget(invariants, verdict->op);
	check_half(invariants, verdict->op, entry->epoch, by);
	invariants_check_proofs(invariants);
	invariants_check_records(invariants, entry, verdict);
	if (invariants->world->config.vms)
		invariants_check_due_guests(invariants);
	wire_free(verdict);
	invariants->version->build->update_reset(&update);
	invariants->world->counts.commits++;
}

void invariants_genesis(struct invariants *invariants, const struct update *update)
{
	Wire__Entry entry = WIRE__ENTRY__INIT;

	for (size_t i = 0; i < update->persists_n; i++) {
		const struct persist *persist = &update->persists[i];

		if (persist->kind == PERSIST_PUT && persist->table == WIRE__TABLE__TABLE_VM &&
		    state_load(invariants->state, persist->table, persist->id, persist->data.data,
			       persist->data.len) < 0)
			world_fail(invariants->world, "a VM of the beginning is refused");
		if (persist->kind != PERSIST_APPEND)
			continue;
		entry.index = persist->index;
		entry.epoch = invariants->last_epoch = persist->epoch;
		entry.command.data = persist->data.data;
		entry.command.len = persist->data.len;
		learn(invariants, &entry, 0);
	}
	invariants->entries[0].state = state_digest(invariants->state);
}

static void check_entry(struct invariants *invariants, const struct machine *machine,
			const struct rlog_entry *own, uint64_t index)
{
	Wire__Entry entry = WIRE__ENTRY__INIT;

	if (index <= invariants->n) {
		if (!is_entry(&invariants->entries[index - 1], own))
			world_fail(invariants->world,
				   "n%u: applied entry %" PRIu64 " is another one", machine->id,
				   index);
		return;
	}
	entry.index = index;
	entry.epoch = own->epoch;
	entry.command.data = own->command.data;
	entry.command.len = own->command.len;
	learn(invariants, &entry, machine->id);
}

void invariants_turned(struct invariants *invariants, struct machine *machine)
{
	idmap_put(&invariants->wrong, state_digest(core_state(machine->core)), machine);
}

/*
 * A bit has flipped in its memory, or in that of a node that sent it a snapshot. None of that state
 * may survive, so the node is as good as lost; with too many such nodes the right state is unknown.
 */
static void differs(struct invariants *invariants, struct machine *machine, uint64_t index)
{
	struct world *world = invariants->world;

	if (!machine->turned &&
	    !idmap_get(&invariants->wrong, state_digest(core_state(machine->core))))
		world_fail(world, "n%u: another state at %" PRIu64, machine->id, index);
	machine->turned = machine->lost = true;
	invariants_turned(invariants, machine);
	if (!invariants_survives(world->invariants) || !invariants_may_lose(world->invariants))
		world->hopeless = true;
}

static void check_state(struct invariants *invariants, struct machine *machine)
{
	const struct state *state = core_state(machine->core);
	uint64_t index = state_index(state);

	if (index > invariants->n)
		world_fail(invariants->world, "n%u has a state that nobody has reached",
			   machine->id);
	else if (index && invariants->entries[index - 1].state != state_digest(state))
		differs(invariants, machine, index);
	else
		machine->turned = false;
}

/* It has all that was committed, and if it votes, then with this disk. */
static void find_disk(struct invariants *invariants, struct machine *machine)
{
	const Wire__Node *node = state_node(invariants->state, machine->id);
	bool counts = !state_voter(invariants->state, machine->id) ||
		      (invariants_countable(invariants) & node_bit(machine->id));

	if (!machine->turned && invariants->ready_us[machine->id] && node &&
	    node->disk_id == machine->disk->id && counts &&
	    machine->disk->promised >= invariants->last_epoch)
		machine->lost = false;
}

/* An entry may have made voters of those with a new disk; or of one that is wrong, unnoticed. */
static void find_disks(struct invariants *invariants)
{
	bool turned = false;

	for (uint32_t id = 1; id <= invariants->world->nodes; id++) {
		struct machine *machine = &invariants->world->machines[id];

		if (machine->lost)
			find_disk(invariants, machine);
		turned |= machine->turned;
	}
	if (turned && !invariants_survives(invariants))
		invariants->world->hopeless = true;
}

/* Checks the entries applied in this step, as far as they are still in the log. */
static void check_applied(struct invariants *invariants, struct machine *machine)
{
	const struct rlog *log = &machine->core->replica->log;
	uint64_t index = state_index(core_state(machine->core));
	uint64_t *seen = &invariants->seen_index[machine->id];
	size_t before = invariants->n;

	if (index == *seen)
		return;
	for (uint64_t i = *seen + 1; i <= index; i++) {
		const struct rlog_entry *own = rlog_at(log, i);

		if (own && i <= invariants->n + 1)
			check_entry(invariants, machine, own, i);
	}
	*seen = index;
	check_state(invariants, machine);
	if (invariants->n == before)
		return;
	find_disks(invariants);
	invariants_check_disks(invariants);
	if (!invariants->world->config.vms)
		invariants_check_guests(invariants);
}

/* A node that is ready in an epoch has all entries committed before it. */
static void check_log(struct invariants *invariants, const struct machine *machine, uint64_t epoch)
{
	const struct rlog *log = &machine->core->replica->log;

	for (uint64_t i = rlog_first(log); i <= invariants->n; i++) {
		const struct entry *known = &invariants->entries[i - 1];
		const struct rlog_entry *own = rlog_at(log, i);

		if (known->epoch >= epoch)
			return;
		if (!own || !is_entry(known, own)) {
			world_fail(invariants->world, "n%u: epoch %" PRIu64 " %s entry %" PRIu64,
				   machine->id, epoch, own ? "has another" : "lacks", i);
			return;
		}
	}
}

/* The log that it is READY with, and its promise. */
static bool is_durable(const struct disk *disk, const struct view_change *round)
{
	return disk->promised >= round->epoch && disk_last(disk) >= round->base &&
	       (disk->applied >= round->base || disk_epoch(disk, round->base) == round->base_epoch);
}

/* Its disk counts as it is now; the receivers of READY cannot know of later changes. */
static void note_ready(struct invariants *invariants, const struct machine *machine)
{
	const struct view_change *round = &machine->core->replica->round;
	struct frame_round *noted = &invariants->ready_round[machine->id];

	if (view_change_same(noted, &round->id))
		return;
	*noted = round->id;
	if (round->epoch <= invariants->last_epoch || !is_durable(machine->disk, round))
		return;
	if (invariants->said_n == invariants->said_cap) {
		invariants->said_cap = invariants->said_cap ? invariants->said_cap * 2 : 64;
		invariants->said = mem_resize(invariants->said, invariants->said_cap,
					      sizeof(*invariants->said));
	}
	invariants->said[invariants->said_n++] = (struct said_ready){
		.round = round->id,
		.epoch = round->epoch,
		.node = machine->id,
		.boot_id = machine->core->replica->config.boot_id,
		.disk = machine->disk->id,
	};
}

static void forget_ready(struct invariants *invariants)
{
	size_t kept = 0;

	for (size_t i = 0; i < invariants->said_n; i++)
		if (invariants->said[i].epoch > invariants->last_epoch)
			invariants->said[kept++] = invariants->said[i];
	invariants->said_n = kept;
}

/* The daemon that said HELLO in that round was READY in it, with that disk; 0: with any. */
static bool was_ready(const struct invariants *invariants, const struct view_change *round,
		      uint32_t node, uint64_t disk)
{
	for (size_t i = 0; i < invariants->said_n; i++) {
		const struct said_ready *said = &invariants->said[i];

		if (said->node == node && view_change_same(&said->round, &round->id) &&
		    said->boot_id == round->hello[node - 1].boot_id &&
		    (!disk || said->disk == disk))
			return true;
	}
	return false;
}

/*
 * No epoch opens without a majority of the voters, however many other members there are;
 * invariants_two_node.c covers the exception, one of two.
 */
static void check_opened(struct invariants *invariants, const struct view_change *round)
{
	struct voters voters;
	size_t ready = 0;

	if (invariants->n <= 1)
		return;
	state_voters(invariants->state, &voters);
	for (size_t i = 0; i < voters.n; i++)
		ready += (round->ready & node_bit(voters.nodes[i])) &&
			 was_ready(invariants, round, voters.nodes[i], voters.disks[i]);
	if (ready < (two_node_in(round) ? 1 : voters_majority(&voters)))
		world_fail(invariants->world,
			   "epoch %" PRIu64 " is opened without a majority of voters",
			   round->epoch);
}

static void check_epoch(struct invariants *invariants, const struct machine *machine)
{
	const struct view_change *round = &machine->core->replica->round;
	bool ready = round->open && round->phase == PHASE_READY;
	struct frame_round *opener;

	if (!ready)
		invariants->ready_us[machine->id] = 0;
	else if (!invariants->ready_us[machine->id])
		invariants->ready_us[machine->id] = invariants->world->now_us;
	if (round->phase == PHASE_READY)
		note_ready(invariants, machine);
	if (!round->open)
		return;
	if (round->epoch > invariants->last_epoch ||
	    !idmap_get(&invariants->epochs, round->epoch)) {
		idmap_put(&invariants->epochs, round->epoch,
			  mem_dup(&round->id, sizeof(round->id)));
		invariants->world->counts.epochs++;
		if (round->epoch > invariants->last_epoch) {
			check_opened(invariants, round);
			invariants->last_epoch = round->epoch;
			forget_ready(invariants);
		}
	}
	opener = idmap_get(&invariants->epochs, round->epoch);
	if (!view_change_same(opener, &round->id))
		world_fail(invariants->world, "epoch %" PRIu64 " was opened twice", round->epoch);
	if (!ready || invariants->seen_epoch[machine->id] == round->epoch)
		return;
	invariants->seen_epoch[machine->id] = round->epoch;
	check_log(invariants, machine, round->epoch);
}

void invariants_step(struct invariants *invariants, struct machine *machine)
{
	check_applied(invariants, machine);
	check_epoch(invariants, machine);
	invariants_check_alone(invariants, machine);
	if (machine->lost)
		find_disk(invariants, machine);
	if (!invariants->world->config.vms &&
	    invariants->world->counts.events >= invariants->looked + 1000)
		invariants_all(invariants);
}

void invariants_daemon_started(struct invariants *invariants, struct machine *machine)
{
	invariants->seen_epoch[machine->id] = 0;
	invariants->ready_us[machine->id] = 0;
	invariants->ready_round[machine->id] = (struct frame_round){ 0 };
	invariants->seen_index[machine->id] = state_index(core_state(machine->core));
	check_state(invariants, machine);
}

static uint64_t digest_of_records(const struct state *state)
{
	uint64_t set = 0;

	for (uint32_t table = 0; table < DISK_TABLES; table++)
		for (size_t i = 0; i < state_count(state, table); i++) {
			uint64_t id, running = digest_start();
			const struct buf *packed = state_packed(state, table, i, &id);

			running = digest_add_u64(running, table);
			running = digest_add_u64(running, id);
			running = digest_add(running, packed->data, packed->len);
			set = digest_set_add(set, digest_finish(running));
		}
	return set;
}

void invariants_all(struct invariants *invariants)
{
	struct world *world = invariants->world;

	invariants->looked = world->counts.events;
	invariants_check_disks(invariants);
	invariants_check_guests(invariants);
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (world->machines[id].core) {
			const struct state *state = core_state(world->machines[id].core);

			check_state(invariants, &world->machines[id]);
			if (digest_of_records(state) != state_digest(state))
				world_fail(invariants->world,
					   "n%u: its digest is not that of its "
					   "records",
					   id);
		}
}
