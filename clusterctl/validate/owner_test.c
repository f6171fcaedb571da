/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/owner_test.h"

#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/mem.h"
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
struct owner_test {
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
static void look_at_volume(struct owner_test *owner_test)
{
	struct ctl_error error = { 0 };

	replace_json(&owner_test->volume,
		     volume_named(owner_test->ctl, field_text(owner_test->listed, "name"), &error));
	ctl_error_free(&error);
}

static void look_at_nodes(struct owner_test *owner_test)
{
	struct ctl_error error = { 0 };
	json_t *seen = NULL;

	if (!ctl_ask_list(owner_test->ctl, ctl_request("devices"), &seen, &error))
		ctl_error_free(&error);
	replace_json(&owner_test->seen, seen);
}

/* A figure from the node's agent for the volume; -1: none. */
static json_int_t reported_number(const struct owner_test *owner_test, const json_t *devices,
				  const char *node, const char *name)
{
	const char *value = facts_counted(devices, node, name, owner_test->listed);

	return *value ? strtoll(value, NULL, 10) : -1;
}

/* ---------------------------------------------------------------- one move */

/* The node is the owner on record, and reports that it holds the LUN's reservation. */
static bool node_owns_volume(struct owner_test *owner_test, const char *node)
{
	look_at_volume(owner_test);
	if (!field_is(owner_test->volume, "owner_name", node) ||
	    field_number(owner_test->volume, "next"))
		return false;
	look_at_nodes(owner_test);
	return reported_number(owner_test, owner_test->seen, node, "volume-owner") ==
	       field_number(owner_test->volume, "epoch");
}

/* Why not; "" if it is to become the owner, or is. The caller frees it. */
static char *owner_test_request_owner(const struct owner_test *owner_test, const char *node)
{
	const char *name = field_text(owner_test->listed, "name");
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	char *why;

	if (ctl_change(owner_test->ctl,
		       json_pack("{s:s,s:{s:o}}", "do", "command", "command", "volume_set",
				 volume_setting(name, "owner", node)),
		       &verdict, &error)) {
		json_decref(verdict);
		return mem_strdup("");
	}
	why = mem_strdup(error.text);
	ctl_error_free(&error);
	return why;
}

/* Why not; "" if it is the owner now. The caller frees it. */
static char *move_to(struct owner_test *owner_test, const char *node)
{
	uint64_t end_ms = clock_ms() + MOVE_MS;
	_cleanup_(freep) char *obstacles = NULL;
	bool is_owner;
	char *why;

	if (owner_test->ctl->live)
		ctl_say("Making %s the owner of %s …", node,
			field_text(owner_test->listed, "name"));
	why = owner_test_request_owner(owner_test, node);
	if (*why)
		return why;
	free(why);
	while (!(is_owner = node_owns_volume(owner_test, node)) && clock_ms() < end_ms)
		clock_sleep(LOOK_MS);
	if (is_owner)
		return mem_strdup("");
	obstacles = volume_obstacles(owner_test->volume);
	return mem_printf("the node did not become the owner within %d s%s%s", MOVE_MS / 1000,
			  *obstacles ? ": " : "", obstacles);
}

/* ---------------------------------------------------------------- all of them */

static json_t *row_of(json_t *rows, const struct owner_test *owner_test, const char *node)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (field_is(row, "volume", field_text(owner_test->listed, "name")) &&
		    field_is(row, "node", node))
			return row;
	row = json_pack("{s:s,s:s}", "volume", field_text(owner_test->listed, "name"), "node",
			node);
	json_array_append_new(rows, row);
	return row;
}

static bool owner_test_test_node(struct owner_test *owner_test, const char *node, json_t *rows)
{
	_cleanup_(freep) char *why = move_to(owner_test, node);

	json_object_set_new(row_of(rows, owner_test, node), "why", json_string(why));
	return !*why;
}

static void leave_out(const struct owner_test *owner_test, const char *node, const char *why,
		      json_t *rows)
{
	json_object_set_new(row_of(rows, owner_test, node), "untried", json_string(why));
}

/* The volume returns to its first owner in the end, even after a failure. */
static void owner_test_visit_nodes(struct owner_test *owner_test, json_t *rows)
{
	const char *owner = field_text(owner_test->before, "owner_name");
	const json_t *member;
	bool goes_on = true;
	size_t i;

	json_array_foreach(json_object_get(owner_test->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");

		if (!member_has_access(member) || strcmp(node, owner) == 0)
			continue;
		if (goes_on)
			goes_on = owner_test_test_node(owner_test, node, rows);
		else
			leave_out(owner_test, node,
				  "the node tested before this one did not become the owner",
				  rows);
	}
	owner_test_test_node(owner_test, owner, rows);
}

static bool have_written(const struct owner_test *owner_test, const json_t *then)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(owner_test->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");

		if (member_has_access(member) &&
		    reported_number(owner_test, owner_test->seen, node, "volume-writes") <
			    reported_number(owner_test, then, node, "volume-writes") + BEATS)
			return false;
	}
	return true;
}

/* Heartbeats written during the last move are reported after it. */
static void await_beats(struct owner_test *owner_test)
{
	uint64_t end_ms = clock_ms() + BEATS_MS;
	json_t *then = json_incref(owner_test->seen);

	do {
		clock_sleep(LOOK_MS);
		look_at_nodes(owner_test);
	} while (!have_written(owner_test, then) && clock_ms() < end_ms);
	json_decref(then);
	look_at_volume(owner_test);
}

/* The record says since when a node has access, so no interruption is missed. */
static bool has_kept(const json_t *before, const json_t *now)
{
	return member_has_access(now) &&
	       field_number(now, "since_ms") == field_number(before, "since_ms");
}

static void owner_test_compare_members(const struct owner_test *owner_test, json_t *rows)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(owner_test->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");
		const json_t *now = member_of(owner_test->volume, node);
		json_int_t was =
			reported_number(owner_test, owner_test->devices, node, "volume-late");
		json_int_t is = reported_number(owner_test, owner_test->seen, node, "volume-late");
		json_t *row;

		if (!member_has_access(member))
			continue;
		row = row_of(rows, owner_test, node);
		if (owner_test->volume)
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
static char *obstacle_of(const struct owner_test *owner_test)
{
	const char *owner = field_text(owner_test->before, "owner_name");
	const json_t *member;
	size_t i;

	if (!owner_test->before || !owner_test->devices)
		return mem_strdup("the volume's current state is unknown");
	if (field_number(owner_test->before, "next") || !*owner)
		return mem_strdup("the volume's owner is about to change");
	if (count_there(owner_test->before) < 2)
		return mem_strdup("only one node can reach the volume, but the test needs two");
	json_array_foreach(json_object_get(owner_test->before, "members"), i, member) {
		const char *node = field_text(member, "node_name");
		const char *reason = field_text(member, "reason");

		if (member_has_access(member) &&
		    reported_number(owner_test, owner_test->devices, node, "volume-owner") < 0)
			return mem_printf("%s does not report whether it owns the volume: %s", node,
					  *reason ? reason : "its clusterd may be an older "
							     "version, or may have just started");
	}
	/*
	 * A request for the current owner changes nothing, and is refused if all others would be.
	 */
	return owner_test_request_owner(owner_test, owner);
}

static void owner_test_volume(struct owner_test *owner_test, json_t *rows)
{
	_cleanup_(freep) char *obstacle = NULL;
	const json_t *member;
	size_t i;

	look_at_volume(owner_test);
	if (owner_test->volume && !field_is(owner_test->volume, "state", "online"))
		return;
	look_at_nodes(owner_test);
	owner_test->before = json_incref(owner_test->volume);
	owner_test->devices = json_incref(owner_test->seen);
	obstacle = obstacle_of(owner_test);
	if (*obstacle) {
		json_array_foreach(json_object_get(owner_test->listed, "members"), i, member)
			leave_out(owner_test, field_text(member, "node_name"), obstacle, rows);
		return;
	}
	owner_test_visit_nodes(owner_test, rows);
	await_beats(owner_test);
	owner_test_compare_members(owner_test, rows);
}

json_t *owner_test_run(struct ctl *ctl, const json_t *volumes)
{
	json_t *rows = json_array();
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume) {
		struct owner_test owner_test = { .ctl = ctl, .listed = volume };

		/* A directory has no owner. */
		if (!volume_is_directory(volume))
			owner_test_volume(&owner_test, rows);
		json_decref(owner_test.before);
		json_decref(owner_test.devices);
		json_decref(owner_test.volume);
		json_decref(owner_test.seen);
	}
	return rows;
}
