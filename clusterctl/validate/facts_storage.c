/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What nodes see of the cluster's volumes, and of LUNs that several of them see. */
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "clusterctl/validate/facts.h"

enum { FULL = 100, ENOUGH = 10 };

static const char NO_ABORT[] = "the array does not support PREEMPT AND ABORT";

/* ---------------------------------------------------------------- which nodes */

static bool volume_is_for_node(const json_t *volume, const json_t *node)
{
	const json_t *ids = json_object_get(volume, "nodes"), *id;
	size_t i;

	json_array_foreach(ids, i, id)
		if (json_integer_value(id) == field_number(node, "id"))
			return true;
	return json_array_size(ids) == 0;
}

/* An offline volume need not be anywhere. A directory is never offline. */
static bool volume_is_enabled(const json_t *volume)
{
	return volume_is_directory(volume) || field_is(volume, "state", "online") ||
	       field_is(volume, "state", "failed");
}

static const json_t *of_node(const json_t *list, const char *name)
{
	const json_t *one;
	size_t i;

	json_array_foreach(list, i, one)
		if (field_is(one, "node_name", name))
			return one;
	return NULL;
}

static const json_t *lun_of(const json_t *seen, const char *wwid)
{
	const json_t *lun;
	size_t i;

	json_array_foreach(json_object_get(seen, "luns"), i, lun)
		if (wwid_same(field_text(lun, "wwid"), wwid))
			return lun;
	return NULL;
}

/* ---------------------------------------------------------------- volumes */

static void add_use(const json_t *volume, const char *node, struct findings *findings)
{
	const json_t *member = of_node(json_object_get(volume, "members"), node);
	const char *name = field_text(volume, "name"), *reason = field_text(member, "reason");

	if (field_lists(json_object_get(volume, "missing_on"), node))
		findings_add(findings, "volume", name, "%s", *reason ? reason : "the volume is "
			"missing");
	else
		findings_add(findings, "volume", name, "yes");
	if (!field_lists(json_object_get(volume, "missing_on"), node))
		findings_add(findings, "volume-state", name, "%s", *reason ? reason : "yes");
}

/* The volume owner has measured it; a directory has no owner, so any node will do. */
static void add_space(const json_t *volume, const json_t *node, struct findings *findings)
{
	const char *name = field_text(node, "name"), *owner = field_text(volume, "owner_name");
	const json_t *there = json_object_get(volume, "there_on");
	const json_t *member = of_node(json_object_get(volume, "members"), name);
	json_int_t full = field_true(member, "full") ? FULL : field_number(volume, "full_percent");

	if (!*owner && json_array_size(there))
		owner = json_string_value(json_array_get(there, 0));
	if (full == FULL || strcmp(owner, name) == 0)
		findings_add(findings, "volume-full", field_text(volume, "name"),
			     "%" JSON_INTEGER_FORMAT, full);
}

/* The same volume by another name: that is another LUN, or an array that names it anew for each. */
static const json_t *lun_with_volume(const json_t *seen, json_int_t volume)
{
	const json_t *lun;
	size_t i;

	json_array_foreach(json_object_get(seen, "luns"), i, lun)
		if (volume && field_number(lun, "volume") == volume)
			return lun;
	return NULL;
}

static void add_missing_lun(const json_t *volume, const json_t *seen, struct findings *findings)
{
	const json_t *other = lun_with_volume(seen, field_number(volume, "id"));

	/* The list of LUNs is cut short: the LUN may be among the rest. */
	if (field_number(seen, "left_out"))
		return;
	if (other)
		findings_add(findings, "lun", field_text(volume, "name"),
			     "on this node the volume is on %s instead of %s",
			     field_text(other, "wwid"),
			     field_text(volume, "wwid"));
	else
		findings_add(findings, "lun", field_text(volume, "name"), "%s is not visible",
			     field_text(volume, "wwid"));
}

static void add_lun_facts(const json_t *volume, const json_t *lun, struct findings *findings)
{
	const char *name = field_text(volume, "name");
	json_int_t paths = field_number(lun, "paths"), up = field_number(lun, "paths_up");
	json_int_t portals = (json_int_t)json_array_size(
		json_object_get(json_object_get(volume, "iscsi"), "portals"));

	paths = portals > paths ? portals : paths;
	findings_add(findings, "lun", name, "yes");
	/* A single path over a bond counts as two. */
	findings_add(findings, "lun-paths", name, "%" JSON_INTEGER_FORMAT,
		     paths == 1 && field_true(lun, "several_cards") ? 2 : paths);
	if (up < paths)
		findings_add(findings, "lun-lost", name,
			     "%" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT " paths work", up,
			     paths);
	else
		findings_add(findings, "lun-lost", name, "yes");
	if (field_is(lun, "content", "silent"))
		return;
	findings_add(findings, "lun-foreign", name, "%s",
		     field_is(lun, "content", "foreign") ? field_text(lun, "what") : "yes");
	findings_add(findings, "lun-abort", name, "%s",
		     field_true(lun, "no_abort") ? NO_ABORT : "yes");
}

static void add_volume(const json_t *volume, const json_t *node, const json_t *seen,
		       struct findings *findings)
{
	const char *wwid = field_text(volume, "wwid");
	const json_t *lun = lun_of(seen, wwid);

	add_use(volume, field_text(node, "name"), findings);
	add_space(volume, node, findings);
	if (!*wwid || !field_true(seen, "answered") || *field_text(seen, "why"))
		return;
	if (lun)
		add_lun_facts(volume, lun, findings);
	else
		add_missing_lun(volume, seen, findings);
}

/* ---------------------------------------------------------------- its response times */

/* What the volume's agent there has counted; "" if it has not. */
static const char *volume_counter(const json_t *seen, const char *name, const json_t *volume)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(seen, "findings"), i, one)
		if (field_is(one, "name", name) &&
		    strtoll(field_text(one, "of"), NULL, 10) == field_number(volume, "id"))
			return field_text(one, "value");
	return "";
}

const char *facts_counted(const json_t *devices, const char *node, const char *name,
			  const json_t *volume)
{
	return volume_counter(of_node(devices, node), name, volume);
}

static void add_pace(const json_t *volume, const json_t *seen, struct findings *findings)
{
	unsigned long typical = strtoul(volume_counter(seen, "volume-typical", volume), NULL, 10);
	unsigned long slow = strtoul(volume_counter(seen, "volume-slow", volume), NULL, 10);
	const char *name = field_text(volume, "name");

	if (!typical)
		return;
	findings_add(findings, "volume-pace", name,
		     "%lu.%lu ms, and %lu.%lu ms at the 99th percentile", typical / 1000,
		     typical / 100 % 10, slow / 1000, slow / 100 % 10);
	findings_add(findings, "volume-slow", name, "%lu", slow / 1000);
}

/* " 1 2 3 " has " 2 ". */
static bool id_text_has(const char *ids, json_int_t id)
{
	_cleanup_(freep) char *all = mem_printf(" %s ", ids);
	_cleanup_(freep) char *one = mem_printf(" %" JSON_INTEGER_FORMAT " ", id);

	return strstr(all, one) != NULL;
}

/* The node has used the volume for a while, so its heartbeats should be visible. */
static bool node_writes_heartbeats(const struct facts_sources *sources, const json_t *volume,
				   const json_t *node)
{
	const json_t *seen = of_node(sources->devices, field_text(node, "name"));

	return field_true(node, "member") &&
	       strtoul(volume_counter(seen, "volume-writes", volume), NULL, 10) >= ENOUGH &&
	       !field_lists(json_object_get(volume, "missing_on"), field_text(node, "name"));
}

/* A node that does not even see its own heartbeats does not look for any. */
static void add_heard(const struct facts_sources *sources, const json_t *volume, const json_t *node,
		      struct findings *findings)
{
	const char *heard = volume_counter(of_node(sources->devices, field_text(node, "name")),
					   "volume-beats", volume);
	const json_t *other;
	size_t i;

	if (!node_writes_heartbeats(sources, volume, node) ||
	    !id_text_has(heard, field_number(node, "id")))
		return;
	json_array_foreach(sources->nodes, i, other) {
		if (other == node || !node_writes_heartbeats(sources, volume, other))
			continue;
		if (id_text_has(heard, field_number(other, "id")))
			findings_add(findings, "volume-heard", field_text(volume, "name"), "yes");
		else
			findings_add(findings, "volume-heard", field_text(volume, "name"),
				     "writes by %s are not visible on this node",
				     field_text(other, "name"));
	}
}

/* ---------------------------------------------------------------- LUNs */

/* The volume's name, or the LUN's own if it could become a volume; "": it is of no interest. */
static const char *lun_display_name(const struct facts_sources *sources, const json_t *lun)
{
	const char *wwid = field_text(lun, "wwid");
	const json_t *one;
	size_t i, n = 0;

	json_array_foreach(sources->volumes, i, one)
		if (wwid_same(field_text(one, "wwid"), wwid))
			return volume_is_enabled(one) ? field_text(one, "name") : "";
	/* Local disks may have the same name on all nodes. */
	if (!field_is(lun, "content", "empty") || *field_text(lun, "use"))
		return "";
	json_array_foreach(sources->devices, i, one)
		n += lun_of(one, wwid) != NULL;
	return n > 1 ? wwid : "";
}

static void add_lun_properties(const char *name, const json_t *lun, struct findings *findings)
{
	json_int_t lost_path_s = field_number(lun, "lost_path_s");

	findings_add(findings, "lun-size", name, "%" JSON_INTEGER_FORMAT,
		     field_number(lun, "size_mib"));
	if (*field_text(lun, "cache"))
		findings_add(findings, "lun-cache", name, "%s", field_text(lun, "cache"));
	if (field_number(lun, "command_s") && lost_path_s)
		findings_add(findings, "lun-timers", name,
			     "%" JSON_INTEGER_FORMAT " s for a command, %" JSON_INTEGER_FORMAT
			     " s for a lost path", field_number(lun, "command_s"), lost_path_s);
	else if (field_number(lun, "command_s"))
		findings_add(findings, "lun-timers", name,
			     "%" JSON_INTEGER_FORMAT " s for a command",
			     field_number(lun, "command_s"));
}

/* ---------------------------------------------------------------- what was tried out */

static void add_pairs(const struct facts_sources *sources, const char *node,
		      struct findings *findings)
{
	const json_t *pair;
	size_t i;

	json_array_foreach(sources->pairs, i, pair) {
		const char *why = field_text(pair, "why"), *untried = field_text(pair, "untried");

		if (!field_lists(json_object_get(pair, "nodes"), node))
			continue;
		findings_add(findings, "untried", sources->lun, "%s", *untried ? untried : "yes");
		if (*untried)
			continue;
		findings_add(findings, "pair", sources->lun, "%s", *why ? why : "yes");
		findings_add(findings, "lun-abort", sources->lun, "%s",
			     field_true(pair, "no_abort") ? NO_ABORT : "yes");
	}
}

static void add_owners(const struct facts_sources *sources, const char *node,
		       struct findings *findings)
{
	const json_t *row;
	size_t i;

	json_array_foreach(sources->owners, i, row) {
		const char *volume = field_text(row, "volume"), *why = field_text(row, "why");
		const char *untried = field_text(row, "untried");

		if (!field_is(row, "node", node))
			continue;
		findings_add(findings, "untried", volume, "%s", *untried ? untried : "yes");
		if (json_object_get(row, "why"))
			findings_add(findings, "owner", volume, "%s", *why ? why : "yes");
		if (json_is_false(json_object_get(row, "kept")))
			findings_add(findings, "owner", volume,
				     "the node's access to the volume was interrupted while the "
				     "owner changed");
		if (json_object_get(row, "late"))
			findings_add(findings, "owner-late", volume, "%" JSON_INTEGER_FORMAT,
				     field_number(row, "late"));
	}
}

void facts_add_storage(const struct facts_sources *sources, const json_t *node,
		       struct findings *findings)
{
	const json_t *seen = of_node(sources->devices, field_text(node, "name")), *one;
	size_t i;

	if (!sources->devices || field_true(node, "witness"))
		return;
	json_array_foreach(sources->volumes, i, one)
		if (volume_is_enabled(one) && volume_is_for_node(one, node)) {
			add_volume(one, node, seen, findings);
			add_pace(one, seen, findings);
			add_heard(sources, one, node, findings);
		}
	json_array_foreach(json_object_get(seen, "luns"), i, one) {
		const char *name = lun_display_name(sources, one);

		if (*name)
			add_lun_properties(name, one, findings);
	}
	add_pairs(sources, field_text(node, "name"), findings);
	add_owners(sources, field_text(node, "name"), findings);
}
