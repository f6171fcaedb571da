/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts the document into the planner's input. Everything is checked before it is used. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/plan/cluster_model.h"
#include "clusterctl/plan/json_strict.h"
#include "placement/rule_validation.h"

enum { MIB_MAX = 1 << 30, MBIT_MAX = 10 * 1000 * 1000, LIST_MAX = 4096 };
enum { CPUS_MAX = 8192, VCPUS_MAX = 1000 * CPUS_MAX };

/* The limit of one resource for all VMs together; the planner counts in fractions of 2^20. */
#define TOTAL_MAX (INT64_C(1) << 42)
#define VARIANCE_MAX (INT64_C(1) << 60)

/* Defaults for fields that a document omits. */
struct defaults {
	int64_t vcpu_ratio;			/* thousandths; 0: any */
	int64_t overhead_mib, overhead_part;	/* of a guest's memory, thousandths */
	int64_t reserve_mib, reserve_part;	/* of a node's; the larger one */
};

struct reader {
	struct json_strict strict;
	struct cluster_model *to;
	struct defaults defaults;
	json_t *rule_of;			/* name -> number */
	json_t *domain_of;			/* the same of failure domains */
	json_t *groups;				/* name -> array of positions of VMs */
	size_t members;				/* of all rules so far */
	int64_t host_load[PLAN_NODES + 1];	/* thousandths of a processor; -1: not known */
	bool load_aside;
};

static void reader_set_position(struct reader *r, const char *list, size_t i, const json_t *item)
{
	snprintf(r->strict.at, sizeof(r->strict.at), "%s[%zu]%s%.64s%s", list, i,
		 *field_text(item, "name") ? " (" : "", field_text(item, "name"),
		 *field_text(item, "name") ? ")" : "");
}

static bool reader_failed(const struct reader *r)
{
	return *r->strict.why;
}

/* ---- names ---- */

/* what: "node", … */
static void learn_name(struct reader *r, json_t *names, const char *what, const char *name,
		       json_int_t number)
{
	if (!name)
		json_strict_fault(&r->strict, "name is missing");
	else if (json_object_get(names, name))
		json_strict_fault(&r->strict, "another %s has the same name", what);
	else
		json_object_set_new(names, name, json_integer(number));
}

static json_int_t reader_look_up(struct reader *r, const json_t *names, const char *what,
				 const char *field, const char *name)
{
	const json_t *number = json_object_get(names, name);

	if (!number)
		json_strict_fault(&r->strict, "%s: there is no %s '%.64s'", field, what, name);
	return json_integer_value(number);
}

static uint32_t reader_node_id(struct reader *r, const char *field, const char *name)
{
	return (uint32_t)reader_look_up(r, r->to->node_of, "node", field, name);
}

/* A mask of a list of nodes; 0 without one. */
static uint64_t nodes_in(struct reader *r, const json_t *object, const char *field)
{
	const json_t *list = json_strict_texts(&r->strict, object, field, PLAN_NODES), *name;
	uint64_t mask = 0;
	size_t i;

	json_array_foreach(list, i, name)
		mask |= plan_bit(reader_node_id(r, field, json_string_value(name)));
	return mask;
}

/* Without an id, counting goes on from the previous one, beginning at 1. */
static int64_t read_id(struct reader *r, const json_t *object, int64_t before, int64_t max)
{
	int64_t id;

	if (before == max)
		json_strict_fault(&r->strict,
				  "the previous entry already has the highest possible id, "
				  "%" PRId64,
				  max);
	id = json_strict_number(&r->strict, object, "id", 1, max, before < max ? before + 1 : max);
	if (id <= before)
		json_strict_fault(&r->strict,
				  "id must be greater than the previous entry's id, %" PRId64,
				  before);
	return id;
}

/* ---- settings ---- */

/* In thousandths. */
static int64_t read_percent(struct reader *r, const json_t *settings, const char *field,
			    int64_t missing)
{
	return json_strict_thousandths(&r->strict, settings, field, 100, missing * 1000) / 100;
}

static void read_settings(struct reader *r)
{
	static const char *const fields[] = {
		"vcpu_ratio",	  "overhead_mib", "overhead_percent", "reserve_mib",
		"reserve_percent", "high_percent", "low_percent",     "losses",	     "make_room",
		"load_for",	  "failure_unit",
		NULL,
	};
	static const char *const loads[] = { "all", "balance" };
	static const char *const units[] = { "node", "domain" };
	static const char *const rooms[] = { "none", "move", "stop" };
	const json_t *settings = json_object_get(r->to->json, "settings");
	struct json_strict *s = &r->strict;

	snprintf(s->at, sizeof(s->at), "settings");
	if (settings && !json_is_null(settings))
		json_strict_fields(s, settings, fields);
	r->defaults = (struct defaults){
		.vcpu_ratio = json_strict_thousandths(s, settings, "vcpu_ratio", 1000, 0),
		.overhead_mib = json_strict_number(s, settings, "overhead_mib", 0, MIB_MAX, 256),
		.overhead_part = read_percent(r, settings, "overhead_percent", 1),
		.reserve_mib = json_strict_number(s, settings, "reserve_mib", 0, MIB_MAX, 2048),
		.reserve_part = read_percent(r, settings, "reserve_percent", 5),
	};
	r->to->high = (unsigned)read_percent(r, settings, "high_percent", 80);
	r->to->low = (unsigned)read_percent(r, settings, "low_percent", 70);
	r->to->losses = (unsigned)json_strict_number(s, settings, "losses", 1, PLAN_NODES, 1);
	r->to->cluster.fails_by_domain =
		json_strict_word(s, settings, "failure_unit", units, ARRAY_SIZE(units), 0) == 1;
	r->load_aside = json_strict_word(s, settings, "load_for", loads, ARRAY_SIZE(loads), 0) == 1;
	r->to->room = (enum placement_room)json_strict_word(
		s, settings, "make_room", rooms, ARRAY_SIZE(rooms), RESTART_TOUCHES_NONE);
}

/* ---- nodes ---- */

static void learn_having(struct reader *r, const json_t *node, uint32_t number)
{
	const json_t *list = json_strict_texts(&r->strict, node, "has", LIST_MAX), *name;
	json_t *having = r->to->having;
	size_t i;

	json_array_foreach(list, i, name) {
		const char *text = json_string_value(name);
		uint64_t mask = (uint64_t)json_integer_value(json_object_get(having, text));

		json_object_set_new(having, text,
				    json_integer((json_int_t)(mask | plan_bit(number))));
	}
}

/* What is left for VMs when the node itself and huge pages have theirs. */
static int64_t read_memory(struct reader *r, const json_t *node, int64_t pages)
{
	const struct defaults *defaults = &r->defaults;
	struct json_strict *s = &r->strict;
	int64_t memory = json_strict_number(s, node, "memory_mib", 0, MIB_MAX, -1);
	int64_t reserve = memory * defaults->reserve_part / 1000;

	if (memory < 0)
		json_strict_fault(s, "memory_mib is missing");
	if (pages > memory)
		json_strict_fault(s,
				  "pages_2m_mib and pages_1g_mib add up to %" PRId64 " MiB, but "
				  "memory_mib, which includes them, is only %" PRId64,
				  pages, memory);
	reserve = reserve > defaults->reserve_mib ? reserve : defaults->reserve_mib;
	reserve = json_strict_number(s, node, "reserve_mib", 0, MIB_MAX, reserve);
	if (memory > 0 && memory <= reserve)
		json_strict_fault(s,
				  "memory_mib is %" PRId64 ", but the node itself needs "
				  "%" PRId64 "; the unit is MiB, so 256 GiB is 262144",
				  memory, reserve);
	memory -= reserve + pages;
	return memory > 0 ? memory : 0;
}

static void read_has(struct reader *r, const json_t *node, int64_t *ret)
{
	struct json_strict *s = &r->strict;
	int64_t cpus = json_strict_number(s, node, "cpus", 0, CPUS_MAX, 0);
	int64_t ratio = r->defaults.vcpu_ratio;
	int64_t vcpus = json_strict_number(s, node, "vcpus", 0, VCPUS_MAX, -1);

	if (ratio && !cpus && vcpus < 0)
		json_strict_fault(s,
				  "cpus is missing; it is required when settings contains "
				  "vcpu_ratio");
	ret[PLAN_PAGES_2M] = json_strict_number(s, node, "pages_2m_mib", 0, MIB_MAX, 0);
	ret[PLAN_PAGES_1G] = json_strict_number(s, node, "pages_1g_mib", 0, MIB_MAX, 0);
	ret[PLAN_MEMORY] = read_memory(r, node, ret[PLAN_PAGES_2M] + ret[PLAN_PAGES_1G]);
	ret[PLAN_VCPUS] = vcpus >= 0 ? vcpus : ratio ? cpus * ratio / 1000 : PLAN_ANY;
	ret[PLAN_CPU] = cpus * 1000;
	ret[PLAN_NET] = json_strict_thousandths(s, node, "net_mbit", MBIT_MAX, 0);
}

/* before: the id of the node before. */
static uint32_t domain_number(struct reader *r, const char *name)
{
	if (!name || !*name)
		return 0;
	if (!json_object_get(r->domain_of, name))
		json_object_set_new(r->domain_of, name,
				    json_integer((json_int_t)json_object_size(r->domain_of) + 1));
	return (uint32_t)field_number(r->domain_of, name);
}

static void read_failover(struct reader *r, const json_t *node, uint32_t id)
{
	struct json_strict *s = &r->strict;
	int64_t needed = json_strict_number(s, node, "votes_needed", 0, PLAN_NODES, 0);

	if (needed > r->to->votes_needed)
		r->to->votes_needed = (unsigned)needed;
	if (json_strict_true(s, node, "votes", false))
		r->to->voters |= plan_bit(id);
	r->to->no_failover[id] = json_strict_sentence(s, node, "no_failover");
	r->to->failover_waits[id] = json_strict_sentence(s, node, "failover_waits");
	r->to->domain_waits[id] = json_strict_sentence(s, node, "domain_waits");
}

static void read_node(struct reader *r, const json_t *node, uint32_t before, struct plan_node *ret)
{
	static const char *const fields[] = {
		"id",	       "name",		"up",	"takes_vms", "memory_mib", "reserve_mib",
		"pages_2m_mib", "pages_1g_mib", "cpus", "load",	     "net_mbit",   "cpu_mask",
		"has",	       "vcpus",		"links", "moves_at_once", "failure_domain",
		"votes",       "votes_needed",	"no_failover", "failover_waits", "why_none",
		"degraded",    "domain_waits", "fences_itself",
		NULL,
	};
	struct json_strict *s = &r->strict;
	const char *name;
	uint32_t id;

	json_strict_fields(s, node, fields);
	id = (uint32_t)read_id(r, node, before, PLAN_NODES);
	name = json_strict_text(s, node, "name");
	if (name && strpbrk(name, ", "))
		json_strict_fault(s, "a node name must not contain commas or spaces");
	learn_name(r, r->to->node_of, "node", name, id);
	ret->node = id;
	ret->domain = domain_number(r, json_strict_text(s, node, "failure_domain"));
	r->to->domain_names[id] = json_strict_text(s, node, "failure_domain");
	if (json_strict_true(s, node, "fences_itself", false))
		r->to->self_fencing |= plan_bit(id);
	if (json_strict_true(s, node, "degraded", false))
		r->to->cluster.degraded |= plan_bit(id);
	read_has(r, node, ret->has);
	learn_having(r, node, id);
	r->to->node_names[id] = name;
	r->to->cpu[id] = json_strict_mask(s, node, "cpu_mask");
	r->to->at_once[id] = (uint32_t)json_strict_number(s, node, "moves_at_once", 1, 16, 1);
	r->host_load[id] = json_strict_thousandths(s, node, "load", CPUS_MAX, -1);
	if (json_strict_true(s, node, "up", true))
		r->to->up |= plan_bit(id);
	if (json_strict_true(s, node, "takes_vms", true))
		r->to->takes_vms |= plan_bit(id);
	r->to->why_none[id] = json_strict_sentence(s, node, "why_none");
	read_failover(r, node, id);
}

static void read_nodes(struct reader *r)
{
	const json_t *list, *node;
	struct plan_node *nodes;
	size_t i;

	*r->strict.at = '\0';
	list = json_strict_array(&r->strict, r->to->json, "nodes", PLAN_NODES);
	if (!json_array_size(list))
		json_strict_fault(&r->strict, "no nodes are defined");
	nodes = mem_new_array(struct plan_node, json_array_size(list));
	r->to->cluster.nodes = nodes;
	json_array_foreach(list, i, node) {
		reader_set_position(r, "nodes", i, node);
		read_node(r, node, i ? nodes[i - 1].node : 0, &nodes[i]);
		if (reader_failed(r))
			return;
		r->to->cluster.nodes_n++;
	}
}

/* Read last, since a link may lead to a node later in the list. */
static void read_links(struct reader *r)
{
	const json_t *nodes = json_object_get(r->to->json, "nodes"), *node;
	size_t i;

	json_array_foreach(nodes, i, node) {
		json_t *links = json_object_get(node, "links"), *speed;
		uint64_t *to = r->to->links[r->to->cluster.nodes[i].node];
		const char *name;

		reader_set_position(r, "nodes", i, node);
		if (links && !json_is_null(links) && !json_is_object(links))
			json_strict_fault(&r->strict, "links must be an object, {\"NODE\": SPEED}");
		json_object_foreach(links, name, speed)
			to[reader_node_id(r, "links", name)] = (uint64_t)json_strict_number(
				&r->strict, links, name, 0, MBIT_MAX, 0);
	}
}

/* ---- VMs ---- */

static int read_priority(struct reader *r, const json_t *vm)
{
	static const char *const words[] = { "low", "medium", "high" };

	if (json_is_number(json_object_get(vm, "priority")))
		return (int)json_strict_number(&r->strict, vm, "priority", -1000, 1000, 1);
	return json_strict_word(&r->strict, vm, "priority", words, ARRAY_SIZE(words), 1);
}

static void read_takes(struct reader *r, const json_t *vm, int64_t *ret)
{
	static const char *const pages[] = { "2m", "1g" };
	static const int of_pages[] = { PLAN_PAGES_2M, PLAN_PAGES_1G };
	struct json_strict *s = &r->strict;
	int64_t memory = json_strict_number(s, vm, "memory_mib", 1, MIB_MAX, -1);
	int64_t overhead = r->defaults.overhead_mib + memory * r->defaults.overhead_part / 1000;
	int64_t deviation = json_strict_thousandths(s, vm, "cpu_deviation", CPUS_MAX, 0);
	int kind = json_strict_word(s, vm, "pages", pages, ARRAY_SIZE(pages), -1);

	if (memory < 0)
		json_strict_fault(s, "memory_mib is missing");
	overhead = json_strict_number(s, vm, "overhead_mib", 0, MIB_MAX, overhead);
	ret[PLAN_MEMORY] = kind < 0 ? memory + overhead : overhead;
	if (kind >= 0)
		ret[of_pages[kind]] = memory;
	ret[PLAN_VCPUS] = json_strict_number(s, vm, "vcpus", 0, CPUS_MAX, 1);
	ret[PLAN_CPU] = json_strict_thousandths(s, vm, "cpu_load", CPUS_MAX, 0);
	ret[PLAN_NET] = json_strict_thousandths(s, vm, "net_load", MBIT_MAX, 0);
	ret[PLAN_CPU_VARIANCE] = deviation * deviation;
}

static void read_guest(struct reader *r, const json_t *vm, const int64_t *takes,
		       struct cluster_model_guest *ret)
{
	static const char *const fields[] = { "memory_mib", "overhead_mib", "pages", "vcpus",
					      NULL };
	const char *to = json_strict_text(&r->strict, vm, "queued_to");
	const json_t *running = json_object_get(vm, "running");

	ret->queued_to = to ? plan_bit(reader_node_id(r, "queued_to", to)) : 0;
	to = json_strict_text(&r->strict, vm, "migrates_to");
	ret->migrates_to = to ? plan_bit(reader_node_id(r, "migrates_to", to)) : 0;
	ret->avoided = nodes_in(r, vm, "avoided");
	ret->may_stop = json_strict_true(&r->strict, vm, "may_stop", true);
	memcpy(ret->next, takes, sizeof(ret->next));
	if (!running || json_is_null(running)) {
		memcpy(ret->now, takes, sizeof(ret->now));
		return;
	}
	json_strict_fields(&r->strict, running, fields);
	read_takes(r, running, ret->now);
}

static void read_preferred(struct reader *r, const json_t *vm, uint32_t *ret)
{
	const json_t *list = json_strict_texts(&r->strict, vm, "preferred", PLAN_PREFERRED), *name;
	size_t i;

	json_array_foreach(list, i, name)
		ret[i] = reader_node_id(r, "preferred", json_string_value(name));
}

static void check_barred(struct reader *r, const json_t *vm, const char *field)
{
	json_t *barred = json_object_get(vm, field), *why;
	const char *name;

	if (barred && !json_is_null(barred) && !json_is_object(barred))
		json_strict_fault(&r->strict, "%s must be an object, {\"NODE\": \"WHY\"}", field);
	json_object_foreach(barred, name, why) {
		reader_node_id(r, field, name);
		if (!json_is_string(why))
			json_strict_fault(&r->strict,
					  "%s: the reason for node %s must be a string", field,
					  name);
		json_strict_sentence(&r->strict, barred, name);
	}
}

static void learn_group(struct reader *r, const json_t *vm, size_t position)
{
	const char *group = json_strict_text(&r->strict, vm, "group");
	json_t *members = json_object_get(r->groups, group);

	if (group && !members) {
		members = json_array();
		json_object_set_new(r->groups, group, members);
	}
	if (group)
		json_array_append_new(members, json_integer((json_int_t)position));
}

/* Nodes where it is, or may be. */
static uint64_t read_on(struct reader *r, const json_t *vm)
{
	const char *name = json_strict_text(&r->strict, vm, "node");

	return nodes_in(r, vm, "also") | (name ? plan_bit(reader_node_id(r, "node", name)) : 0);
}

/* A VM that has given way returns behind all others. */
enum { PRIORITY_OF_YIELDED = -1000 };

/* before: the id of the VM before. */
static void read_vm(struct reader *r, const json_t *vm, size_t i, uint64_t before,
		    struct plan_vm *ret)
{
	static const char *const fields[] = {
		"id",	     "name",	  "node",  "also",   "memory_mib", "overhead_mib",
		"pages",     "vcpus",	  "cpu_load", "net_load", "priority", "group",
		"owners",    "preferred", "cpu_mask", "needs",	  "barred",   "barred_moves",
		"movable",   "drain",	  "used_mib", "balance",  "unknown",  "stranded",
		"running",   "queued_to", "avoided", "may_stop", "cpu_deviation", "migrates_to",
		"yield",     "may_save",  "yielded",
		NULL,
	};
	struct json_strict *s = &r->strict;

	json_strict_fields(s, vm, fields);
	ret->vm = (uint64_t)read_id(r, vm, (int64_t)before, INT64_MAX);
	learn_name(r, r->to->vm_of, "VM", json_strict_text(s, vm, "name"), (json_int_t)i);
	ret->priority = read_priority(r, vm);
	ret->on = read_on(r, vm);
	read_takes(r, vm, ret->takes);
	read_guest(r, vm, ret->takes, &r->to->guests[i]);
	ret->yields = json_strict_true(s, vm, "yield", false);
	ret->is_meek = json_strict_true(s, vm, "yielded", false);
	ret->priority = ret->is_meek ? PRIORITY_OF_YIELDED : ret->priority;
	r->to->guests[i].may_save = json_strict_true(s, vm, "may_save", true);
	read_preferred(r, vm, ret->preferred);
	learn_group(r, vm, i);
	check_barred(r, vm, "barred");
	check_barred(r, vm, "barred_moves");
	nodes_in(r, vm, "owners");
	nodes_in(r, vm, "unknown");
	json_strict_true(s, vm, "stranded", false);
	json_strict_texts(s, vm, "needs", LIST_MAX);
	json_strict_mask(s, vm, "cpu_mask");
	json_strict_true(s, vm, "movable", true);
	r->to->drains[i] = (enum cluster_model_drain)json_strict_word(
		s, vm, "drain", cluster_model_drain_words, SNAPSHOT_DRAINS, SNAPSHOT_LIVE);
	r->to->stays[i] = !json_strict_true(s, vm, "balance", true);
	r->to->used_mib[i] = (uint64_t)json_strict_number(s, vm, "used_mib", 0, MIB_MAX,
							  field_number(vm, "memory_mib"));
}

static void read_vms(struct reader *r)
{
	struct cluster_model *to = r->to;
	const json_t *list, *vm;
	struct plan_vm *vms;
	size_t i;

	*r->strict.at = '\0';
	list = json_strict_array(&r->strict, to->json, "vms", PLAN_VMS);
	vms = mem_new_array(struct plan_vm, json_array_size(list));
	to->vm_names = mem_new_array(const char *, json_array_size(list));
	to->drains = mem_new_array(enum cluster_model_drain, json_array_size(list));
	to->used_mib = mem_new_array(uint64_t, json_array_size(list));
	to->guests = mem_new_array(struct cluster_model_guest, json_array_size(list));
	to->stays = mem_new_array(bool, json_array_size(list));
	to->cluster.vms = vms;
	json_array_foreach(list, i, vm) {
		reader_set_position(r, "vms", i, vm);
		read_vm(r, vm, i, i ? vms[i - 1].vm : 0, &vms[i]);
		if (reader_failed(r))
			return;
		to->vm_names[i] = field_text(vm, "name");
		vms[i].starts = cluster_model_may(to, vm, false);
		vms[i].moves = cluster_model_may(to, vm, true);
		to->cluster.vms_n++;
	}
}

static void check_totals(struct reader *r)
{
	static const char *const what[PLAN_RESOURCES] = {
		[PLAN_MEMORY] = "memory",     [PLAN_PAGES_2M] = "memory",
		[PLAN_PAGES_1G] = "memory",   [PLAN_VCPUS] = "vcpus",
		[PLAN_CPU] = "cpu_load",      [PLAN_NET] = "net_load",
		[PLAN_CPU_VARIANCE] = "cpu_deviation",
	};
	const struct plan_cluster *cluster = &r->to->cluster;
	int64_t total[PLAN_RESOURCES] = { 0 };

	*r->strict.at = '\0';
	for (size_t v = 0; v < cluster->vms_n && total[PLAN_CPU_VARIANCE] <= VARIANCE_MAX; v++)
		for (int i = 0; i < PLAN_RESOURCES; i++) {
			const struct plan_vm *vm = &cluster->vms[v];
			const struct cluster_model_guest *guest = &r->to->guests[v];
			int places = __builtin_popcountll(vm->on | guest->queued_to);

			total[i] += (vm->takes[i] > guest->now[i] ? vm->takes[i] : guest->now[i]) *
				    (places ? places : 1);
			if (total[i] > (i == PLAN_CPU_VARIANCE ? VARIANCE_MAX : TOTAL_MAX))
				json_strict_fault(&r->strict,
						  "the VMs together have more %s than the planner "
						  "can handle",
						  what[i]);
		}
}

/* A node's load is measured with its VMs. */
static void take_host_load(struct reader *r)
{
	const struct plan_cluster *cluster = &r->to->cluster;
	struct plan_node *nodes = (struct plan_node *)cluster->nodes;

	for (size_t v = 0; v < cluster->vms_n; v++) {
		uint64_t on = cluster->vms[v].on;

		if (on && r->host_load[plan_lowest(on)] > 0)
			r->host_load[plan_lowest(on)] -= cluster->vms[v].takes[PLAN_CPU];
	}
	for (size_t i = 0; i < cluster->nodes_n; i++) {
		int64_t load = r->host_load[nodes[i].node];

		nodes[i].uses[PLAN_CPU] = load > 0 ? load : 0;
	}
}

/* As the cluster counts them where a VM needs a place (clusterd/core/placement/usage.c). */
static void limit_processors(struct reader *r)
{
	const struct plan_cluster *cluster = &r->to->cluster;
	struct plan_node *nodes = (struct plan_node *)cluster->nodes;

	for (size_t i = 0; i < cluster->nodes_n; i++) {
		int64_t *has = &nodes[i].has[PLAN_CPU];

		r->to->cpu_has[nodes[i].node] = *has;
		*has = r->load_aside ? 0 : *has * r->to->high / 1000;
	}
}

void cluster_model_fill_processors(struct cluster_model *snapshot)
{
	struct plan_node *nodes = (struct plan_node *)snapshot->cluster.nodes;

	for (size_t i = 0; i < snapshot->cluster.nodes_n; i++)
		nodes[i].has[PLAN_CPU] = snapshot->cpu_has[nodes[i].node];
}

/* ---- rules ---- */

static void add_members(struct reader *r, const json_t *rule, bool *member)
{
	const json_t *names = json_strict_texts(&r->strict, rule, "vms", PLAN_VMS), *name;
	const json_t *groups = json_strict_texts(&r->strict, rule, "groups", LIST_MAX), *vm;
	size_t i, v;

	json_array_foreach(names, i, name) {
		json_int_t position =
			reader_look_up(r, r->to->vm_of, "VM", "vms", json_string_value(name));

		if (!reader_failed(r))
			member[position] = true;
	}
	json_array_foreach(groups, i, name) {
		const json_t *group = json_object_get(r->groups, json_string_value(name));

		if (!group)
			json_strict_fault(&r->strict, "groups: no VM is in the group '%.64s'",
					  json_string_value(name));
		json_array_foreach(group, v, vm)
			member[json_integer_value(vm)] = true;
	}
}

static void read_rule(struct reader *r, const json_t *rule, struct plan_rule *ret)
{
	static const char *const fields[] = { "name", "kind", "must", "vms", "groups", "by_domain",
					      "most", NULL };
	static const char *const kinds[] = { "apart", "together" };
	size_t vms_n = r->to->cluster.vms_n;
	bool *member = mem_new_array(bool, vms_n);
	uint32_t *vms = mem_new_array(uint32_t, vms_n);
	int kind;

	json_strict_fields(&r->strict, rule, fields);
	learn_name(r, r->rule_of, "rule", json_strict_text(&r->strict, rule, "name"),
		   (json_int_t)ret->rule);
	kind = json_strict_word(&r->strict, rule, "kind", kinds, ARRAY_SIZE(kinds), -1);
	if (kind < 0)
		json_strict_fault(&r->strict, "kind is missing: apart or together");
	ret->apart = kind == 0;
	ret->must = json_strict_true(&r->strict, rule, "must", true);
	ret->by_domain = json_strict_true(&r->strict, rule, "by_domain", false);
	ret->most = (uint32_t)json_strict_number(&r->strict, rule, "most", 1, RULE_MOST_MAX, 0);
	if (kind > 0 && (ret->by_domain || ret->most))
		json_strict_fault(&r->strict,
				  "'by_domain' and 'most' are valid only if 'kind' is 'apart'");
	add_members(r, rule, member);
	for (size_t v = 0; v < vms_n; v++)
		if (member[v])
			vms[ret->vms_n++] = (uint32_t)v;
	r->members += ret->vms_n;
	if (r->members > SNAPSHOT_MEMBERS)
		json_strict_fault(&r->strict,
				  "this rule brings the total number of rule members above %d: use "
				  "fewer or smaller rules",
				  SNAPSHOT_MEMBERS);
	ret->vms = mem_resize(vms, ret->vms_n ? ret->vms_n : 1, sizeof(*vms));
	free(member);
}

static void read_rules(struct reader *r)
{
	struct cluster_model *to = r->to;
	const json_t *list, *rule;
	struct plan_rule *rules;
	size_t i;

	*r->strict.at = '\0';
	list = json_strict_array(&r->strict, to->json, "rules", SNAPSHOT_RULES);
	rules = mem_new_array(struct plan_rule, json_array_size(list));
	to->rule_names = mem_new_array(const char *, json_array_size(list));
	to->cluster.rules = rules;
	json_array_foreach(list, i, rule) {
		reader_set_position(r, "rules", i, rule);
		rules[i].rule = i + 1;
		to->cluster.rules_n++;
		read_rule(r, rule, &rules[i]);
		if (reader_failed(r))
			return;
		to->rule_names[i] = field_text(rule, "name");
	}
}

/* A cluster accepts VMs that must be together and share a device or port. Plans then name them. */
static bool is_of_hardware(const char *rule)
{
	return text_begins_with_any(rule, (const char *const[]){ "device=", "port=", NULL });
}

static void check_rules(struct reader *r)
{
	const struct cluster_model *to = r->to;
	struct rules_conflict conflict;

	*r->strict.at = '\0';
	if (rules_conflict(&to->cluster, &conflict) &&
	    !is_of_hardware(to->rule_names[conflict.apart]))
		json_strict_fault(
			&r->strict,
			"rule '%s' keeps %s and %s apart, but rule '%s' keeps them together",
			to->rule_names[conflict.apart], to->vm_names[conflict.vm],
			to->vm_names[conflict.other], to->rule_names[conflict.together]);
}

/* ---- all of it ---- */

static void check_version(struct reader *r)
{
	static const char *const fields[] = {
		"format", "version", "cluster", "taken", "settings", "nodes", "vms", "rules", NULL,
	};
	int64_t version;

	/* In a newer version, unknown fields are not the writer's mistake. */
	version = json_strict_number(&r->strict, r->to->json, "version", 1, INT32_MAX, 1);
	if (version > SNAPSHOT_VERSION)
		json_strict_fault(&r->strict,
				  "the format version is %" PRId64 ", but this clusterctl only "
				  "supports versions up to %d",
				  version, SNAPSHOT_VERSION);
	json_strict_fields(&r->strict, r->to->json, fields);
}

bool cluster_model_read_into(struct cluster_model *snapshot, char *why)
{
	static void (*const parts[])(struct reader *) = {
		check_version, read_settings,  read_nodes,	 read_links, read_vms,
		check_totals,  take_host_load, limit_processors, read_rules, check_rules,
	};
	struct reader r = { .to = snapshot, .rule_of = json_object(), .groups = json_object(),
			    .domain_of = json_object() };

	snapshot->node_of = json_object();
	snapshot->vm_of = json_object();
	snapshot->having = json_object();
	for (size_t i = 0; i < ARRAY_SIZE(parts) && !reader_failed(&r); i++)
		parts[i](&r);
	json_decref(r.rule_of);
	json_decref(r.domain_of);
	json_decref(r.groups);
	snprintf(why, SNAPSHOT_WHY_SIZE, "%s", r.strict.why);
	return !reader_failed(&r);
}
