/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A soak puts its guests through live migrations and power cuts (run.h). */
#include "api/json_field.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/soak/run.h"
#include "process/clock.h"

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
	return SOAK_REFUSE(ret_error, "failed", "the soak has ended");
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
		soak_fault(soak, "%s has not moved from %s to %s: %s", guest->name,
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

/* The writer that has rested longest on the node, or else anywhere. NULL: none gets there. */
static struct soak_guest *writer_on(struct soak *soak, json_int_t node)
{
	struct soak_guest *best = soak->guests;

	if (!soak_locate(soak))
		return NULL;
	SOAK_EACH(soak, guest) {
		int nearer = (guest->node == node) - (best->node == node);

		if (guest->writes && (nearer ? nearer > 0 : guest->moved_ms < best->moved_ms))
			best = guest;
	}
	return best->node == node || move_guest(soak, best, node) ? best : NULL;
}

void soak_move(struct soak *soak, json_int_t from, json_int_t to)
{
	struct soak_guest *writer = writer_on(soak, from);
	struct soak_guest *last = &soak->guests[soak->guests_n - 1];

	if (writer && move_guest(soak, writer, to) && !last->writes && last->node == from)
		move_guest(soak, last, to);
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
		ctl_say("The power cut of %s is left out: %s", name, error.text);
		return;
	}
	ctl_say("%s loses its power: operation %lld", name, op);
	await_recovery(soak, cut, op);
	await_fit_node(soak, name);
}
