/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/maintain/stranded.h"

#include "api/json_field.h"
#include "base/mem.h"

enum { NAMES_MAX = 130 }; /* bytes, so that the way on fits into the reason of a turn */

/* NULL with why. */
static json_t *read_offer(struct turn *turn)
{
	static const char *const keys[] = { "cpu_vendor", "cpu_features", "address_bits",
					    "machines" };
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *node = NULL;
	json_t *offer;

	if (!ctl_ask_object(turn->ctl, json_pack("{s:s,s:s}", "do", "node", "name",
						 turn_name(turn)), &node, &error)) {
		turn_fail(turn, "%s", error.text);
		return NULL;
	}
	offer = json_object();
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		json_object_set(offer, keys[i],
				json_object_get(json_object_get(node, "facts"), keys[i]));
	return offer;
}

/* A drain of a later node has to bring its memory here, and so does its restore. */
static bool keeps_its_memory(const json_t *vm)
{
	return field_is(vm, "state", "saved") || field_is(vm, "drain", "live") ||
	       field_is(vm, "drain", "quick");
}

/* The VMs whose CPU does not fit here, by uuid, each with its name and why; NULL with why. */
static json_t *read_unfit(struct turn *turn)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *vms = NULL;
	json_t *unfit, *vm, *node;
	size_t i, n;

	if (!ctl_ask_list(turn->ctl, ctl_request("reach"), &vms, &error)) {
		turn_fail(turn, "%s", error.text);
		return NULL;
	}
	unfit = json_object();
	json_array_foreach(vms, i, vm)
		json_array_foreach(json_object_get(vm, "nodes"), n, node)
			if (field_is(node, "name", turn_name(turn)) &&
			    *field_text(node, "cpu_why") && keeps_its_memory(vm))
				json_object_set_new(unfit, field_text(vm, "uuid"),
						    json_pack("{s:s,s:s}", "name",
							      field_text(vm, "name"), "why",
							      field_text(node, "cpu_why")));
	return unfit;
}

json_t *stranded_note(struct turn *turn)
{
	json_auto_t *offer = read_offer(turn), *unfit = offer ? read_unfit(turn) : NULL;

	return unfit ? json_pack("{s:O,s:O}", "offer", offer, "unfit", unfit) : NULL;
}

static bool could_come(const char *uuid, const json_t *before, const json_t *own)
{
	const json_t *one;
	size_t i;

	if (before)
		return !json_object_get(json_object_get(before, "unfit"), uuid);
	json_array_foreach(own, i, one)
		if (strcmp(json_string_value(one) ?: "", uuid) == 0)
			return true;
	return false;
}

bool stranded_is_none(struct turn *turn, const json_t *before, const json_t *own)
{
	json_auto_t *now = stranded_note(turn);
	_cleanup_(buf_free) struct buf names = { 0 };
	const json_t *first = NULL;
	const char *uuid;
	size_t more = 0;
	json_t *vm;

	if (!now)
		return false;
	/* A VM that was started on a better node meanwhile could not have come before either. */
	if (json_equal(json_object_get(now, "offer"), json_object_get(before, "offer")))
		return true;
	json_object_foreach(json_object_get(now, "unfit"), uuid, vm) {
		const char *name = field_text(vm, "name");

		if (!could_come(uuid, before, own))
			continue;
		if (names.len + strlen(name) < NAMES_MAX)
			buf_printf(&names, "%s%s", first ? ", " : "", name);
		else
			more++;
		first = first ?: vm;
	}
	if (more)
		buf_printf(&names, " and %zu more (clusterctl cpu list)", more);
	return !first ||
	       turn_fail(turn, "the update removed features that running VMs use, so these VMs "
			 "cannot migrate to a patched node: %s. Either restart each of them with "
			 "clusterctl vm stop and clusterctl vm start, or undo the update on %s. "
			 "Reason for %s: %s %s", buf_str(&names), turn_name(turn),
			 field_text(first, "name"), turn_name(turn), field_text(first, "why"));
}
