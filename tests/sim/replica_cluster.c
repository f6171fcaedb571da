/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/replica_cluster.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/log/view_change.h"
#include "tests/sim/log_invariants.h"
#include "wire/command.h"

static const struct cpg_model_ops cpg_model_ops;

void replica_cluster_fail(struct replica_cluster *cluster, const char *format, ...)
{
	va_list args;

	if (cluster->wrong[0])
		return;
	va_start(args, format);
	vsnprintf(cluster->wrong, sizeof(cluster->wrong), format, args);
	va_end(args);
}

static void tell(struct replica_cluster *cluster, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static void tell(struct replica_cluster *cluster, const char *format, ...)
{
	va_list args;

	if (!cluster->trace)
		return;
	buf_printf(cluster->trace, "%5" PRIu64 " ", cluster->now_ms);
	va_start(args, format);
	buf_vprintf(cluster->trace, format, args);
	va_end(args);
	buf_append_byte(cluster->trace, '\n');
}

/* ---------------------------------------------------------------- life */

void replica_cluster_init(struct replica_cluster *cluster, uint64_t seed, uint32_t nodes,
			  uint32_t voters)
{
	*cluster = (struct replica_cluster){
		.rng = { seed }, .now_ms = 1, .nodes_n = nodes, .voters_n = voters
	};
	cluster->cpg = cpg_model_new(nodes, &cluster->rng, &cpg_model_ops, cluster);
	for (uint32_t id = 1; id <= nodes; id++) {
		struct replica_cluster_node *node = replica_cluster_node(cluster, id);

		node->cluster = cluster;
		node->id = id;
		node->disk = disk_new(replica_cluster_new_id(cluster));
	}
}

static void daemon_free(struct replica_cluster_node *node)
{
	replica_free(node->replica);
	toy_free(node->toy);
	node->replica = NULL;
	node->toy = NULL;
	node->up = false;
}

void replica_cluster_free(struct replica_cluster *cluster)
{
	for (uint32_t id = 1; id <= cluster->nodes_n; id++) {
		daemon_free(replica_cluster_node(cluster, id));
		disk_free(replica_cluster_node(cluster, id)->disk);
	}
	cpg_model_free(cluster->cpg);
	idmap_free(&cluster->epochs, free);
	free(cluster->changes);
	free(cluster->invariants);
}

struct replica_cluster_node *replica_cluster_node(struct replica_cluster *cluster, uint32_t node)
{
	assert(node >= 1 && node <= cluster->nodes_n);
	return &cluster->nodes[node - 1];
}

uint64_t replica_cluster_new_id(struct replica_cluster *cluster)
{
	return ++cluster->last_id;
}

/* ---------------------------------------------------------------- the story */

static void tell_frame(struct replica_cluster_node *node, const struct buf *frame)
{
	struct frame_header header;
	ProtobufCMessage *body;

	if (!node->cluster->trace || frame_decode(frame->data, frame->len, &header, &body) < 0)
		return;
	if (header.type == FRAME_ACK)
		tell(node->cluster, "n%u sends ack %" PRIu64, node->id,
		     ((const Wire__Ack *)body)->index);
	else if (header.type == FRAME_HELLO)
		tell(node->cluster,
		     "n%u sends hello: promised %" PRIu64 ", log %" PRIu64 ":%" PRIu64
		     ", applied %" PRIu64,
		     node->id, ((const Wire__Hello *)body)->promised,
		     ((const Wire__Hello *)body)->last_epoch,
		     ((const Wire__Hello *)body)->last_index, ((const Wire__Hello *)body)->applied);
	else
		tell(node->cluster, "n%u sends %s", node->id, frame_type_name(header.type));
	frame_body_free(body);
}

static void tell_standing(struct replica_cluster_node *node)
{
	struct replica_standing standing;

	if (!node->cluster->trace)
		return;
	replica_standing(node->replica, &standing);
	if (standing.ready && standing.epoch != node->told_epoch) {
		node->told_epoch = standing.epoch;
		tell(node->cluster, "n%u is in epoch %" PRIu64 ", leader n%u", node->id,
		     standing.epoch, standing.leader);
	}
	if (!standing.ready)
		node->told_epoch = 0;
	if (standing.committed != node->told_commit) {
		node->told_commit = standing.committed;
		tell(node->cluster, "n%u knows %" PRIu64 " committed", node->id,
		     standing.committed);
	}
}

static void count(struct replica_cluster *cluster, const struct update *update)
{
	for (size_t i = 0; i < update->persists_n; i++) {
		cluster->counts.snapshots += update->persists[i].kind == PERSIST_WIPE;
		cluster->counts.cuts += update->persists[i].kind == PERSIST_CUT;
	}
}

/* ---------------------------------------------------------------- events and updates */

static void carry_out(struct replica_cluster_node *node, struct update *update)
{
	struct replica_cluster *cluster = node->cluster;

	count(cluster, update);
	disk_submit(node->disk, update);
	for (size_t i = 0; i < update->frames_n; i++) {
		tell_frame(node, &update->frames[i]);
		cpg_model_send(cluster->cpg, node->id, &update->frames[i]);
	}
	node->deadline_ms = update->deadline_ms;
	if (update->leave != LEAVE_NO && !(update->leave == LEAVE_DAMAGED && cluster->gap_on_disk))
		replica_cluster_fail(cluster, "n%u leaves: %s", node->id, update->leave_why);
}

static void happen(struct replica_cluster_node *node, struct event *event)
{
	struct replica_cluster *cluster = node->cluster;
	struct update update;

	cluster->counts.steps++;
	event->now_ms = event->wall_ms = cluster->now_ms;
	update_init(&update);
	if (event->kind == EVENT_VIEW)
		replica_view(node->replica, event, &update);
	else if (event->kind == EVENT_FRAME)
		replica_frame(node->replica, event, &update);
	else if (event->kind == EVENT_PERSISTED)
		replica_persisted(node->replica, event, &update);
	replica_tick(node->replica, event, &update);
	replica_finish(node->replica, &update);
	carry_out(node, &update);
	update_reset(&update);
	tell_standing(node);
	log_invariants_check(cluster, node);
}

static void on_deliver(void *context, uint32_t id, struct cpg_model_message *message)
{
	struct event event = { .kind = EVENT_FRAME };

	event.frame = (struct event_frame){ message->sender, &message->header, message->body };
	happen(replica_cluster_node(context, id), &event);
}

static size_t list(uint64_t nodes, uint32_t *ret_list)
{
	size_t n = 0;

	for (uint32_t id = 1; id <= REPLICA_CLUSTER_NODES_MAX; id++)
		if (nodes >> (id - 1) & 1)
			ret_list[n++] = id;
	return n;
}

static void tell_view(struct replica_cluster *cluster, uint32_t id, uint64_t members, uint64_t ring,
		      bool ring_only)
{
	uint32_t member_list[REPLICA_CLUSTER_NODES_MAX], ring_list[REPLICA_CLUSTER_NODES_MAX];
	struct event event = { .kind = EVENT_VIEW };

	event.view.members = member_list;
	event.view.members_n = list(members, member_list);
	event.view.ring = ring_list;
	event.view.ring_n = list(ring, ring_list);
	event.view.ring_only = ring_only;
	if (cluster->trace) {
		_cleanup_(buf_free) struct buf text = { 0 };

		for (size_t i = 0; i < event.view.members_n; i++)
			buf_printf(&text, " n%u", member_list[i]);
		tell(cluster, "n%u sees%s%s", id, buf_str(&text), ring_only ? " as before" : "");
	}
	happen(replica_cluster_node(cluster, id), &event);
}

static void on_view(void *context, uint32_t id, uint64_t members, uint64_t ring)
{
	struct replica_cluster *cluster = context;
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);

	tell_view(cluster, id, members, ring, false);
	if (cpg_model_had_gap(cluster->cpg, id))
		node->gap_batch = node->replica->batch - 1;
}

static const struct cpg_model_ops cpg_model_ops = { on_deliver, on_view };

/* ---------------------------------------------------------------- what can happen */

void replica_cluster_genesis(struct replica_cluster *cluster, uint64_t nodes, bool known)
{
	_cleanup_(buf_free) struct buf command = { 0 };
	uint64_t disks[REPLICA_CLUSTER_NODES_MAX];
	struct toy *toy = toy_new();

	for (uint32_t id = 1; id <= cluster->voters_n; id++)
		disks[id - 1] = replica_cluster_node(cluster, id)->disk->id;
	toy_genesis(cluster->voters_n, known ? disks : NULL, &command);
	for (uint32_t id = 1; id <= cluster->nodes_n; id++)
		if (nodes >> (id - 1) & 1) {
			toy_install(replica_cluster_node(cluster, id)->disk, &command);
			toy_free(toy);
			toy = toy_new();
			toy_load(toy, replica_cluster_node(cluster, id)->disk);
		}
	cluster->voters = toy->voters;
	log_invariants_learn(
		cluster, (struct replica_cluster_truth){ 1, toy_digest(&command), toy->digest });
	toy_free(toy);
}

void replica_cluster_boot(struct replica_cluster *cluster, uint32_t id)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);
	struct replica_config config = {
		.node = id,
		.boot_id = replica_cluster_new_id(cluster),
		.disk_id = node->disk->id,
		.keep = cluster->keep,
		.ops = &toy_ops,
	};
	const struct disk_entry *entry;
	int r;

	assert(!node->up);
	config.above = node->toy = toy_new();
	toy_load(node->toy, node->disk);
	node->toy->behind = cluster->behind;
	node->toy->applied = log_invariants_applied;
	node->toy->context = node;
	node->replica = replica_new(&config);
	replica_load_promise(node->replica, node->disk->promised);
	replica_load_alone(node->replica, node->disk->alone, node->disk->alone_voters);
	replica_load_together(node->replica, node->disk->together, node->disk->together_voters);
	idmap_each (&node->disk->log, i, entry) {
		r = replica_load_entry(node->replica, entry->index, entry->epoch,
				       entry->command.data, entry->command.len);
		assert(r == 0);
	}
	r = replica_load_done(node->replica);
	if (r < 0)
		replica_cluster_fail(cluster, "n%u: its disk does not fit together", id);
	node->up = true;
	node->boot_id = config.boot_id;
	node->deadline_ms = node->told_epoch = node->checked_epoch = 0;
	node->told_commit = node->disk->applied;
	cpg_model_start(cluster->cpg, id);
	tell(cluster, "n%u starts", id);
}

void replica_cluster_crash(struct replica_cluster *cluster, uint32_t id, size_t durable)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);

	assert(node->up);
	cluster->counts.crashes++;
	cpg_model_crash(cluster->cpg, id);
	/* Entries from behind a gap may be on disk, and the cut is not. */
	if (node->gap_batch > node->replica->durable + durable)
		cluster->gap_on_disk = true;
	node->gap_batch = 0;
	disk_sync(node->disk, durable);
	log_invariants_synced(node);
	disk_crash(node->disk);
	cluster->counts.refused += node->replica->refused;
	daemon_free(node);
	tell(cluster, "n%u crashes", id);
}

void replica_cluster_wipe(struct replica_cluster *cluster, uint32_t id)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);

	assert(!node->up);
	cluster->counts.wipes++;
	cluster->disks_may_vanish = true;
	node->lost = true;
	disk_free(node->disk);
	node->disk = disk_new(replica_cluster_new_id(cluster));
	tell(cluster, "n%u gets an empty disk", id);
}

bool replica_cluster_sync(struct replica_cluster *cluster, uint32_t id, size_t batches)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);
	struct event event = { .kind = EVENT_PERSISTED };

	if (!node->up || node->disk->queued == 0 || batches == 0)
		return false;
	event.persisted = disk_sync(node->disk, batches);
	log_invariants_synced(node);
	happen(node, &event);
	return true;
}

bool replica_cluster_tick(struct replica_cluster *cluster, uint32_t id)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);
	struct event event = { .kind = EVENT_TICK };

	if (!node->up || node->deadline_ms == 0 || cluster->now_ms < node->deadline_ms)
		return false;
	happen(node, &event);
	return true;
}

bool replica_cluster_ring(struct replica_cluster *cluster, uint32_t id)
{
	uint64_t ring = 0;

	if (!replica_cluster_node(cluster, id)->up ||
	    !replica_cluster_node(cluster, id)->replica->members)
		return false;
	for (uint32_t i = 0; i < cluster->nodes_n; i++)
		if (cluster->nodes[i].up)
			ring |= UINT64_C(1) << i;
	tell_view(cluster, id, cpg_model_members(cluster->cpg, id), ring, true);
	return true;
}

static bool propose(struct replica_cluster_node *node, Wire__Command *command)
{
	_cleanup_(buf_free) struct buf packed = { 0 };
	struct update update;
	int r;

	if (!node->up)
		return false;
	update_init(&update);
	command->request = command->voters_set ? 0 : replica_cluster_new_id(node->cluster);
	command->node = node->id;
	r = wire_command_pack(command, &packed, NULL);
	assert(r == 0);
	r = replica_propose(node->replica, &packed, command->request, &update);
	replica_finish(node->replica, &update);
	carry_out(node, &update);
	update_reset(&update);
	return r == 0;
}

bool replica_cluster_propose(struct replica_cluster *cluster, uint32_t id)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Note note = WIRE__NOTE__INIT;

	command.body_case = WIRE__COMMAND__BODY_NOTE;
	command.note = &note;
	return propose(replica_cluster_node(cluster, id), &command);
}

bool replica_cluster_report(struct replica_cluster *cluster, uint32_t id)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;

	if (!node->up)
		return false;
	report.disk_id = node->disk->id;
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	return propose(node, &command);
}

static uint64_t known_disk(const struct voters *voters, uint32_t node)
{
	for (size_t i = 0; i < voters->n; i++)
		if (voters->nodes[i] == node)
			return voters->disks[i];
	return 0;
}

/* More disks of them are lost by now than they can spare, and the proposer cannot know. */
static bool beyond_help(struct replica_cluster *cluster, const struct voters *voters)
{
	size_t lost = 0;

	for (size_t i = 0; i < voters->n; i++)
		lost += voters->disks[i] !=
			replica_cluster_node(cluster, voters->nodes[i])->disk->id;
	return lost > voters->n - voters_majority(voters);
}

static void remember_change(struct replica_cluster *cluster, uint64_t base,
			    const struct voters *voters)
{
	if (cluster->changes_n == cluster->changes_cap) {
		cluster->changes_cap = cluster->changes_cap ? cluster->changes_cap * 2 : 16;
		cluster->changes = mem_resize(cluster->changes, cluster->changes_cap,
					      sizeof(*cluster->changes));
	}
	cluster->changes[cluster->changes_n++] = (struct replica_cluster_change){ base, *voters };
}

bool replica_cluster_change(struct replica_cluster *cluster, uint32_t id, uint64_t nodes)
{
	struct replica_cluster_node *node = replica_cluster_node(cluster, id);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VotersSet set = WIRE__VOTERS_SET__INIT;
	struct voters present, next = { 0 };

	if (!node->up)
		return false;
	present = node->toy->voters;
	for (uint64_t left = nodes; left; left &= left - 1) {
		uint32_t voter = nodes_lowest(left);
		uint64_t disk = replica_disk_id(node->replica, voter);

		if (!disk)
			disk = known_disk(&present, voter);
		if (!disk || next.n == VOTERS_MAX)
			continue;
		next.nodes[next.n] = voter;
		next.disks[next.n++] = disk;
	}
	if (next.n == present.n && memcmp(next.nodes, present.nodes, sizeof(next.nodes)) == 0 &&
	    memcmp(next.disks, present.disks, sizeof(next.disks)) == 0)
		return false;
	set.after = present.index;
	set.n_voters = set.n_disks = next.n;
	set.voters = next.nodes;
	set.disks = next.disks;
	command.body_case = WIRE__COMMAND__BODY_VOTERS_SET;
	command.voters_set = &set;
	if (next.n == 0 || beyond_help(cluster, &next) || !propose(node, &command))
		return false;
	remember_change(cluster, set.after, &next);
	tell(cluster, "n%u proposes voters %" PRIx64 " after %" PRIu64, id, voters_nodes(&next),
	     set.after);
	return true;
}

/* ---------------------------------------------------------------- looking and running */

void replica_cluster_standing(struct replica_cluster *cluster, uint32_t id,
			      struct replica_standing *ret_standing)
{
	replica_standing(replica_cluster_node(cluster, id)->replica, ret_standing);
}

uint64_t replica_cluster_deadline(const struct replica_cluster *cluster)
{
	uint64_t first = 0;

	for (uint32_t i = 0; i < cluster->nodes_n; i++) {
		const struct replica_cluster_node *node = &cluster->nodes[i];

		if (node->up && node->deadline_ms && (!first || node->deadline_ms < first))
			first = node->deadline_ms;
	}
	return first;
}

static bool run_once(struct replica_cluster *cluster)
{
	bool busy = false;

	for (uint32_t id = 1; id <= cluster->nodes_n; id++) {
		busy |= cpg_model_place(cluster->cpg, id, false);
		busy |= cpg_model_deliver(cluster->cpg, id);
	}
	for (uint32_t id = 1; id <= cluster->nodes_n; id++) {
		busy |= replica_cluster_sync(cluster, id, SIZE_MAX);
		busy |= replica_cluster_tick(cluster, id);
	}
	return busy;
}

void replica_cluster_run(struct replica_cluster *cluster, uint64_t until_ms)
{
	while (!cluster->wrong[0]) {
		uint64_t next;

		if (run_once(cluster)) {
			cluster->now_ms++;
			continue;
		}
		next = replica_cluster_deadline(cluster);
		if (next == 0 || next >= until_ms)
			break;
		cluster->now_ms = next > cluster->now_ms ? next : cluster->now_ms + 1;
	}
	if (cluster->now_ms < until_ms)
		cluster->now_ms = until_ms;
}

void replica_cluster_gather(struct replica_cluster *cluster)
{
	uint32_t of[REPLICA_CLUSTER_NODES_MAX] = { 0 };

	cpg_model_regroup(cluster->cpg, of, false, 0, 0);
}

/* Counts those of these voters whose disk has the node's present disk on record. */
static size_t known_by(struct replica_cluster *cluster, const struct voters *voters, uint32_t id)
{
	size_t n = 0;

	for (size_t i = 0; i < voters->n; i++) {
		struct toy *toy = toy_new();

		toy_load(toy, replica_cluster_node(cluster, voters->nodes[i])->disk);
		n += known_disk(&toy->voters, id) == replica_cluster_node(cluster, id)->disk->id;
		toy_free(toy);
	}
	return n;
}

/* A majority of these voters would be left without the node's disk. */
static bool can_spare(struct replica_cluster *cluster, const struct voters *voters, uint32_t id)
{
	size_t majority = voters_majority(voters), lost = 0;

	if (!(voters_nodes(voters) & node_bit(id)))
		return true;
	for (size_t i = 0; i < voters->n; i++) {
		const struct replica_cluster_node *node =
			replica_cluster_node(cluster, voters->nodes[i]);
		bool other = voters->disks[i] && voters->disks[i] != node->disk->id;

		lost += node->id == id || other ||
			(node->lost && known_by(cluster, voters, node->id) < majority);
	}
	return lost <= voters->n - majority;
}

/* Voters that may not know yet that they were replaced. */
static bool still_believed(struct replica_cluster *cluster)
{
	const struct voters *voters = &cluster->voters;
	size_t n = 0;

	for (size_t i = 0; i < voters->n; i++)
		n += replica_cluster_node(cluster, voters->nodes[i])->disk->applied >=
		     voters->index;
	return n < voters_majority(voters);
}

bool replica_cluster_may_wipe(struct replica_cluster *cluster, uint32_t id)
{
	bool may = can_spare(cluster, &cluster->voters, id), holders = false;

	if (still_believed(cluster))
		may = may && can_spare(cluster, &cluster->voters_before, id);
	for (size_t i = 0; may && i < cluster->changes_n; i++)
		if (cluster->changes[i].base == cluster->voters.index)
			may = can_spare(cluster, &cluster->changes[i].voters, id);
	for (uint32_t i = 1; i <= cluster->nodes_n; i++)
		holders |= i != id && cluster->nodes[i - 1].disk->applied > 0;
	return may && holders;
}
