/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A soak puts its guests through live migrations and power cuts (run.h). */
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/soak/ring_watch.h"
#include "clusterctl/soak/run.h"
#include "process/clock.h"

#define TIME(ms) text_format_ms((char[TEXT_QUANTITY_SIZE]){ 0 }, ms)

/* A guest that has written so much more has done so after its pause. */
enum { SURE_WRITES = 10 };

/* False with an error. Operations have deadlines of their own. */
static bool await_operation(struct soak *soak, json_int_t op, struct ctl_error *ret_error)
{
	uint64_t answered_ms = clock_ms();

	while (soak_goes_on(soak)) {
		json_auto_t *operation = NULL;

		if (!ctl_ask_object(soak->ctl, json_pack("{s:s,s:I}", "do", "operation",
							 "operation", op), &operation, ret_error)) {
			if (clock_ms() >= answered_ms + SOAK_SILENCE_MS)
				return false;
			ctl_error_free(ret_error);
			continue;
		}
		answered_ms = clock_ms();
		if (field_is(operation, "outcome", "done"))
			return true;
		if (!field_is(operation, "outcome", "running"))
			return SOAK_REFUSE(ret_error, "failed", "%s",
					   field_text(operation, "text"));
	}
	return SOAK_REFUSE(ret_error, "failed", "the soak test has ended");
}

static bool move_guest(struct soak *soak, struct soak_guest *guest, json_int_t to)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const json_t *nodes = soak->plan->nodes;
	bool has_moved;
	json_int_t op;

	guest->phase = SOAK_MOVING;
	guest->pause_ms = 0;
	guest->moved_ms = clock_ms();
	has_moved = soak_command(soak->ctl, "vm_move", json_pack("{s:s,s:I}", "name", guest->name,
								 "to", to), &op, &error) &&
		    await_operation(soak, op, &error) && soak_goes_on(soak) &&
		    soak_await_guest(soak, guest, guest->heard.writes + SURE_WRITES);
	guest->phase = SOAK_CALM;
	if (!has_moved && !soak->is_over)
		soak_fault(soak, "%s failed to migrate from %s to %s: %s", guest->name,
			   show_node(guest->node, nodes), show_node(to, nodes), error.text);
	if (!has_moved)
		return false;
	soak->moves++;
	if (guest->writes)
		soak_note_pause(soak, guest->pause_ms);
	if (guest->writes && field_with_id(nodes, guest->node))
		soak->paired[guest->node - 1] |= 1ULL << (to - 1);
	guest->node = to;
	return true;
}

/* Half of the token's timeout is also the limit of the other checks of validate. */
static void judge_latency(struct soak *soak, const char *route, const struct ring_latency *latency)
{
	if (latency->is_broken)
		soak_fault(soak, "Corosync stopped on %s while %s",
			   field_text(soak->plan->self, "name"), route);
	else if (latency->longest_ms >= latency->token_ms / 2)
		soak_fault(soak, "Corosync was delayed by %s while %s; after a delay of %s it "
			   "declares a node lost: set migration.network or "
			   "migration.bandwidth_mib_s",
			   TIME(latency->longest_ms), route, TIME(latency->token_ms));
}

/* Memory that was never written is not sent, so the guest fills all of it first. */
static void move_large_guest(struct soak *soak, struct soak_guest *guest, json_int_t to)
{
	const json_t *nodes = soak->plan->nodes;
	_cleanup_(freep) char *route = mem_printf("%s moved from %s to %s", guest->name,
						  show_node(guest->node, nodes),
						  show_node(to, nodes));
	uint64_t steps = soak_large_steps(soak), done = guest->heard.last.step;
	struct ring_latency latency;
	struct ring_watch *watch;
	bool has_moved;

	if (done < steps && !soak_await_guest(soak, guest, guest->heard.writes + steps - done))
		return;
	watch = ring_watch_begin();
	if (!watch) {
		soak_fault(soak, "%s was not migrated, because Corosync is not responding on %s",
			   guest->name, field_text(soak->plan->self, "name"));
		return;
	}
	has_moved = move_guest(soak, guest, to);
	latency = ring_watch_end(watch);
	if (has_moved)
		ctl_say("%s in %s, with a pause of %s; Corosync's longest delay was %s (limit: %s)",
			route, TIME(clock_ms() - guest->moved_ms), TIME(guest->pause_ms),
			TIME(latency.longest_ms), TIME(latency.token_ms));
	judge_latency(soak, route, &latency);
}

/* The writer that has rested longest on the node, or else anywhere. NULL: none gets there. */
static struct soak_guest *writer_on(struct soak *soak, json_int_t node)
{
	struct soak_guest *best = soak->guests;

	if (!soak_locate(soak))
		return NULL;
	SOAK_EACH(soak, guest) {
		int nearer = (guest->node == node) - (best->node == node);

		if (guest->writes && !guest->is_large &&
		    (nearer ? nearer > 0 : guest->moved_ms < best->moved_ms))
			best = guest;
	}
	return best->node == node || move_guest(soak, best, node) ? best : NULL;
}

void soak_move(struct soak *soak, json_int_t from, json_int_t to)
{
	struct soak_guest *writer = writer_on(soak, from);

	if (!writer || !move_guest(soak, writer, to))
		return;
	SOAK_EACH(soak, guest)
		if (guest->node == from && guest->is_large)
			move_large_guest(soak, guest, to);
		else if (guest->node == from && !guest->writes)
			move_guest(soak, guest, to);
}

static void await_recovery(struct soak *soak, const json_t *cut, json_int_t op)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_int_t id = field_number(cut, "id");

	soak->is_cutting = true;
	SOAK_EACH(soak, guest) {
		guest->phase = guest->node == id ? SOAK_CUT : SOAK_CALM;
		guest->pause_ms = 0;
	}
	/* Nothing more is risked with a device or a node that has failed. */
	if (!await_operation(soak, op, &error)) {
		if (!soak->is_over)
			soak_fault(soak, "%s: %s", field_text(cut, "name"), error.text);
		soak->is_over = true;
		return;
	}
	soak->cuts++;
	soak->cut_nodes |= 1ULL << (id - 1);
	soak_locate(soak);
	SOAK_EACH(soak, guest) {
		soak_await_guest(soak, guest, guest->heard.writes + SURE_WRITES);
		if (guest->pause_ms > soak->failover_max_ms)
			soak->failover_max_ms = guest->pause_ms;
		guest->phase = SOAK_CALM;
	}
	soak->is_cutting = false;
}

/* A node is up before it has libvirt and its volumes. */
static void await_fit_node(struct soak *soak, const char *name)
{
	for (uint64_t end_ms = clock_ms() + SOAK_SILENCE_MS;
	     clock_ms() < end_ms && soak_goes_on(soak);) {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
		json_auto_t *node = NULL, *volume = NULL;

		if (ctl_ask_object(soak->ctl, json_pack("{s:s,s:s}", "do", "node", "name", name),
				   &node, &error) && field_true(node, "ready"))
			volume = volume_named(soak->ctl, field_text(soak->plan->volume, "name"),
					      &error);
		if (field_lists(json_object_get(volume, "there_on"), name))
			return;
	}
}

void soak_cut(struct soak *soak, const json_t *cut)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const char *name = field_text(cut, "name");
	json_int_t op;

	if (!writer_on(soak, field_number(cut, "id")) || !soak_goes_on(soak))
		return;
	/* The cluster looks for its own VMs once more, at the moment when it closes the node. */
	if (!soak_node_is_free(soak->ctl, name, soak->uuid, &error) ||
	    !soak_command(soak->ctl, "node_rehearse",
			  json_pack("{s:s,s:s,s:s}", "name", name, "device",
				    field_text(cut, "device"), "soak", soak->uuid), &op, &error)) {
		ctl_say("Skipping the power cut of %s: %s", name, error.text);
		return;
	}
	ctl_say("Cutting the power of %s: operation %lld", name, op);
	await_recovery(soak, cut, op);
	await_fit_node(soak, name);
}
