/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/cluster_model_document.h"

#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/plan/cluster_model.h"
#include "placement/rule_validation.h"

/*
 * Settings of VMs that name words (vm set): those that have one in common make a rule. So do those
 * that need the same device or fixed port of their node.
 */
static const struct {
	const char *key, *kind;
	bool must, has_scope;
} affinities[] = {
	{ "apart", "apart", true, true },
	{ "spread", "apart", false, true },
	{ "together", "together", true },
	{ "near", "together", false },
	{ "device", "apart", true },
	{ "port", "apart", true },
};

static void set_scope(json_t *rule, const struct rule_label *label)
{
	if (label->by_domain)
		json_object_set_new(rule, "by_domain", json_true());
	if (label->most)
		json_object_set_new(rule, "most", json_integer(label->most));
}

/* rules: "apart=web" -> the rule. */
static void join_rule(json_t *rules, size_t affinity, const char *word, size_t len,
		      const json_t *vm)
{
	_cleanup_(freep) char *name = mem_printf("%s=%.*s", affinities[affinity].key, (int)len,
						 word);
	json_t *rule = json_object_get(rules, name);

	if (!rule) {
		struct rule_label label;

		rule = json_pack("{s:s, s:s, s:b, s:[]}", "name", name, "kind",
				 affinities[affinity].kind, "must", affinities[affinity].must,
				 "vms");
		if (affinities[affinity].has_scope && rules_read_label(word, len, &label))
			set_scope(rule, &label);
		json_object_set_new(rules, name, rule);
	}
	/* The others cannot count on a VM with ha=no (clusterd/core/vm/affinity.c). */
	if (field_true(vm, "bound") && field_is(rule, "kind", "together"))
		json_object_set_new(rule, "must", json_false());
	json_array_append(json_object_get(rule, "vms"), json_object_get(vm, "name"));
}

static void add_affinity_rules(json_t *rules, json_t *vm)
{
	for (size_t i = 0; i < ARRAY_SIZE(affinities); i++) {
		const char *words = field_text(vm, affinities[i].key);

		while (*words) {
			size_t len = strcspn(words, ",");

			join_rule(rules, i, words, len, vm);
			words += len + (words[len] == ',');
		}
		json_object_del(vm, affinities[i].key);
	}
}

/* Takes the list over. */
static json_t *keep_vms(json_t *list, const char *but, json_t *rules)
{
	json_t *vms = json_array(), *vm;
	size_t i;

	json_array_foreach(list, i, vm) {
		if (field_true(vm, "stopped") && (!but || !field_is(vm, "name", but)))
			continue;
		json_object_del(vm, "stopped");
		add_affinity_rules(rules, vm);
		json_object_del(vm, "bound");
		json_array_append(vms, vm);
	}
	json_decref(list);
	return vms;
}

/* One VM alone is no rule. */
static json_t *keep_rules(json_t *rules)
{
	json_t *list = json_array(), *rule;
	const char *name;

	json_object_foreach(rules, name, rule)
		if (json_array_size(json_object_get(rule, "vms")) > 1)
			json_array_append(list, rule);
	json_decref(rules);
	return list;
}

static const char *setting_value(const json_t *settings, const char *name)
{
	const json_t *setting;
	size_t i;

	json_array_foreach(settings, i, setting)
		if (field_is(setting, "name", name))
			return field_text(setting, "value");
	return "";
}

static json_int_t percent_of(const json_t *settings, const char *name)
{
	uint64_t percent = 0;

	text_parse_uint(setting_value(settings, name), 0, 100, &percent);
	return (json_int_t)percent;
}

/* Takes the list of cluster settings over. The daemon has counted in what nodes and QEMU need. */
static json_t *keep_settings(json_t *list)
{
	bool off = strcmp(setting_value(list, "balance.mode"), "off") == 0;
	json_t *settings =
		json_pack("{s:i, s:i, s:i, s:i, s:I, s:I, s:s}", "overhead_mib", 0,
			  "overhead_percent", 0, "reserve_mib", 0, "reserve_percent", 0,
			  "high_percent", percent_of(list, "balance.high_percent"), "low_percent",
			  percent_of(list, "balance.low_percent"), "load_for",
			  off ? "balance" : "all");

	if (strcmp(setting_value(list, "placement.failure_unit"), "domain") == 0)
		json_object_set_new(settings, "failure_unit", json_string("domain"));
	json_decref(list);
	return settings;
}

json_t *cluster_model_document(json_t *settings, json_t *nodes, json_t *vms, const char *but)
{
	json_t *rules = json_object();

	vms = keep_vms(vms, but, rules);
	return json_pack("{s:i, s:o, s:o, s:o, s:o}", "version", SNAPSHOT_VERSION, "settings",
			 keep_settings(settings), "nodes", nodes, "vms", vms, "rules",
			 keep_rules(rules));
}
