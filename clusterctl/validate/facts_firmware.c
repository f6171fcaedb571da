/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out for clusterctl validate whether a node has the firmware that its VMs need. */
#include "clusterctl/validate/facts.h"

#include <string.h>

#include "api/json_field.h"

static bool text_is_listed(const json_t *texts, const char *text)
{
	const json_t *one;
	size_t i;

	json_array_foreach(texts, i, one)
		if (strcmp(json_string_value(one), text) == 0)
			return true;
	return false;
}

/* Whether the VM might have to run on the node. */
static bool may_have(const json_t *node, const json_t *vm)
{
	const json_t *owners = json_object_get(vm, "possible_owners"), *owner;
	bool has = json_array_size(owners) == 0;
	size_t i;

	if (field_true(vm, "unmanaged") || field_true(node, "witness"))
		return false;
	if (field_true(vm, "no_ha"))
		return field_number(vm, "owner") == field_number(node, "id");
	json_array_foreach(owners, i, owner)
		has |= json_integer_value(owner) == field_number(node, "id");
	return has;
}

static void add_missing_firmware(const json_t *vm, const json_t *lacks, struct findings *findings)
{
	const json_t *essence = json_object_get(vm, "essence"), *live = json_object_get(vm, "live");
	const char *template = field_text(essence, "nvram_template");
	const char *loader = field_text(essence, "loader"), *runs = field_text(live, "loader");
	const char *name = field_text(vm, "name");

	if (text_is_listed(lacks, loader))
		findings_add(findings, "vm-firmware", name, "its firmware %s is missing", loader);
	else if (text_is_listed(lacks, runs))
		findings_add(findings, "vm-firmware", name,
			     "the firmware that it is running with, %s, is missing", runs);
	else if (text_is_listed(lacks, template) && !field_number(vm, "last_node"))
		findings_add(findings, "vm-firmware", name,
			     "%s is missing; the VM's first start needs it to create the UEFI "
			     "variables",
			     template);
}

void facts_add_firmware(const struct facts_sources *sources, const json_t *node,
			struct findings *findings)
{
	const json_t *facts = json_object_get(node, "facts"), *vm;
	size_t i, before = findings->n;

	json_array_foreach(sources->vms, i, vm)
		if (may_have(node, vm))
			add_missing_firmware(vm, json_object_get(facts, "lacks"), findings);
	if (facts && json_array_size(sources->vms) && findings->n == before)
		findings_add(findings, "vm-firmware", "", "yes");
}
