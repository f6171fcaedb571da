/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/owner_test.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterctl/client/json_field.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/validate/facts.h"
#include "process/clock.h"

enum {
	LOOK_MS = 300,
	MOVE_MS = 60000,	/* for one node to become the owner */
	BEATS = 2,		/* the first one may have begun before the last move ended */
	BEATS_MS = 15000,
};

/* One volume and its nodes. */
struct tour {
	struct ctl *ctl;
	const json_t *listed;		/* as it was some time ago */
	json_t *before, *devices;	/* as all was when it began */
	json_t *volume, *seen;		/* as it is now; NULL: unknown */
};

/* ---------------------------------------------------------------- looking */

static bool member_has_access(const json_t *member)
{
	return field_is(member, "access", "direct");
}

static const json_t *member_of(const json_t *volume, const char *node)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(volume, "members"), i, member)
		if (field_is(member, "node_name", node))
			return member;
	return NULL;
}

static void replace_json(json_t **old, json_t *new)
{
	json_decref(*old);
	*old = new;
}

/* A failed query does no harm: it is repeated. */
static void look_at_volume(struct tour *tour)
{
	struct ctl_error error = { 0 };

	replace_json(&tour->volume,
		     volume_named(tour->ctl, field_text(tour->listed, "name"), &error));
	ctl_error_free(&error);
}

static void look_at_nodes(struct tour *tour)
{
	struct ctl_error error = { 0 };
	json_t *seen = NULL;

	if (!ctl_ask_list(tour->ctl, ctl_request("devices"), &seen, &error))
		ctl_error_free(&error);
	replace_json(&tour->seen, seen);
}

/* A figure from the node's agent for the volume; -1: none. */
static json_int_t reported_number(const struct tour *tour, const json_t *devices, const char *node,
				  const char *name)
{
	const char *value = facts_counted(devices, node, name, tour->listed);

	return *value ? strtoll(value, NULL, 10) : -1;
}

/* ---------------------------------------------------------------- one move */

/* The node is the owner on record, and reports that it holds the LUN's reservation. */
static bool node_owns_volume(struct tour *tour, const char *node)
{
	look_at_volume(tour);
	if (!field_is(tour->volume, "owner_name", node) || field_number(tour->volume, "next"))
		return false;
	look_at_nodes(tour);
	return reported_number(tour, tour->seen, node, "volume-owner") ==
	       field_number(tour->volume, "epoch");
}

/* Why not; "" if it is to become the owner, or is. The caller frees it. */
static char *tour_request_owner(const struct tour *tour, const char *node)
{
	const char *name = field_text(tour->listed, "name");
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	char *why;

	if (ctl_change(tour->ctl, json_pack("{s:s,s:{s:o}}", "do", "command", "command",
					    "volume_set", volume_setting(name, "owner", node)),
		       &verdict, &error)) {
		json_decref(verdict);
		return mem_strdup("");
	}
	why = mem_strdup(error.text);
	ctl_error_free(&error);
	return why;
}

/* Why not; "" if it is the owner now. The caller frees it. */
static char *move_to(struct tour *tour, const char *node)
{
	uint64_t end_ms = clock_ms() + MOVE_MS;
	_cleanup_(freep) char *obstacles = NULL;
	bool is_owner;
	char *why;

	if (tour->ctl->live)
		ctl_say("%s becomes the owner of %s …", node, field_text(tour->listed, "name"));
	why = tour_request_owner(tour, node);
	if (*why)
		return why;
	free(why);
	while (!(is_owner = node_owns_volume(tour, node)) && clock_ms() < end_ms)
		clock_sleep(LOOK_MS);
	if (is_owner)
		return mem_strdup("");
	obstacles = volume_obstacles(tour->volume);
	return mem_printf("it has not become the owner in %d s%s%s", MOVE_MS / 1000,
			  *obstacles ? ": " : "", obstacles);
}

/* ---------------------------------------------------------------- all of them */

static json_t *row_of(json_t *rows, const struct tour *tour, const char *node)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (field_is(row, "volume", field_text(tour->listed, "name")) &&
		    field_is(row, "node", node))
			return row;
	row = json_pack("{s:s,s:s}", "volume", field_text(tour->listed, "name"), "node", node);
	json_array_append_new(rows, row);
	return row;
}

static bool tour_test_node(struct tour *tour, const char *node, json_t *rows)
{
	_cleanup_(freep) char *why = move_to(tour, node);

	json_object_set_new(row_of(rows, tour, node), "why", json_string(why));
	return !*why;
}

static void leave_out(const struct tour *tour, const char *node, const char *why, json_t *rows)
{
	json_object_set_new(row_of(rows, tour, node), "untried", json_string(why));
}

/* The volume returns to its first owner in the end, even after a failure. */
static void tour_visit_nodes(struct tour *tour, json_t *rows)
{
	const char *owner = field_text(tour->before, "owner_name");
	const json_t *member;
	bool goes_on = true;
	size_t i;

	json_array_foreach(json_object_get(tour->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");

		if (!member_has_access(member) || strcmp(node, owner) == 0)
			continue;
		if (goes_on)
			goes_on = tour_test_node(tour, node, rows);
		else
			leave_out(tour, node, "the node before it has not become the owner", rows);
	}
	tour_test_node(tour, owner, rows);
}

static bool have_written(const struct tour *tour, const json_t *then)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(tour->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");

		if (member_has_access(member) &&
		    reported_number(tour, tour->seen, node, "volume-writes") <
			    reported_number(tour, then, node, "volume-writes") + BEATS)
			return false;
	}
	return true;
}

/* Heartbeats written during the last move are reported after it. */
static void await_beats(struct tour *tour)
{
	uint64_t end_ms = clock_ms() + BEATS_MS;
	json_t *then = json_incref(tour->seen);

	do {
		clock_sleep(LOOK_MS);
		look_at_nodes(tour);
	} while (!have_written(tour, then) && clock_ms() < end_ms);
	json_decref(then);
	look_at_volume(tour);
}

/* The record says since when a node has access, so no interruption is missed. */
static bool has_kept(const json_t *before, const json_t *now)
{
	return member_has_access(now) &&
	       field_number(now, "since_ms") == field_number(before, "since_ms");
}

static void tour_compare_members(const struct tour *tour, json_t *rows)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(tour->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");
		const json_t *now = member_of(tour->volume, node);
		json_int_t was = reported_number(tour, tour->devices, node, "volume-late");
		json_int_t is = reported_number(tour, tour->seen, node, "volume-late");
		json_t *row;

		if (!member_has_access(member))
			continue;
		row = row_of(rows, tour, node);
		if (tour->volume)
			json_object_set_new(row, "kept", json_boolean(has_kept(member, now)));
		/* A restarted agent counts from zero. */
		if (was >= 0 && is >= was)
			json_object_set_new(row, "late", json_integer(is - was));
	}
}

/* ---------------------------------------------------------------- which */

static size_t count_there(const json_t *volume)
{
	const json_t *member;
	size_t i, n = 0;

	json_array_foreach(json_object_get(volume, "members"), i, member)
		n += member_has_access(member);
	return n;
}

/* Why it cannot be tried out; "" if it can. The caller frees it. */
static char *obstacle_of(const struct tour *tour)
{
	const char *owner = field_text(tour->before, "owner_name");
	const json_t *member;
	size_t i;

	if (!tour->before || !tour->devices)
		return mem_strdup("nobody tells how it is now");
	if (field_number(tour->before, "next") || !*owner)
		return mem_strdup("it is about to change its owner");
	if (count_there(tour->before) < 2)
		return mem_strdup("one node alone reaches it, and it takes two");
	json_array_foreach(json_object_get(tour->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");
		const char *reason = field_text(member, "reason");

		if (member_has_access(member) &&
		    reported_number(tour, tour->devices, node, "volume-owner") < 0)
			return mem_printf("%s does not tell whether it owns it: %s", node,
					  *reason ? reason : "its clusterd may be older, or have "
							     "just begun");
	}
	/*
	 * A request for the current owner changes nothing, and is refused if all others would be.
	 */
	return tour_request_owner(tour, owner);
}

static void tour_run(struct tour *tour, json_t *rows)
{
	_cleanup_(freep) char *obstacle = NULL;
	const json_t *member;
	size_t i;

	look_at_volume(tour);
	if (tour->volume && !field_is(tour->volume, "state", "online"))
		return;
	look_at_nodes(tour);
	tour->before = json_incref(tour->volume);
	tour->devices = json_incref(tour->seen);
	obstacle = obstacle_of(tour);
	if (*obstacle) {
		json_array_foreach(json_object_get(tour->listed, "members"), i, member)
			leave_out(tour, field_text(member, "node_name"), obstacle, rows);
		return;
	}
	tour_visit_nodes(tour, rows);
	await_beats(tour);
	tour_compare_members(tour, rows);
}

json_t *owner_test_run(struct ctl *ctl, const json_t *volumes)
{
	json_t *rows = json_array();
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume) {
		struct tour tour = { .ctl = ctl, .listed = volume };

		/* A directory has no owner. */
		if (!field_is(volume, "driver", "dir"))
			tour_run(&tour, rows);
		json_decref(tour.before);
		json_decref(tour.devices);
		json_decref(tour.volume);
		json_decref(tour.seen);
	}
	return rows;
}
