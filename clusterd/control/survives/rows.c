/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/rows.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/survives/outage_view.h"
#include "clusterd/control/survives/remedy.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"

enum { REASONS_MAX = 8, NAMES_MAX = 10, LINKS_MAX = 8 };

static const char *const kind_words[FAILURE_KINDS] = { "node",	"power", "domain", "link",
						       "fence", "path",	 "volume", "uplink" };

/* ---------------------------------------------------------------- what can fail */

static void add_failure(struct buf *list, struct failure failure)
{
	buf_append(list, &failure, sizeof(failure));
}

static void list_nodes(const struct survives_scene *scene, struct buf *list)
{
	const struct state *state = scene->source.state;

	for (enum failure_kind kind = FAILURE_NODE; kind <= FAILURE_POWER; kind++)
		for (uint64_t left = scene->nodes; left; left &= left - 1)
			add_failure(list, (struct failure){ kind, left & -left });
	for (uint64_t left = scene->nodes, nodes; left; left &= ~nodes) {
		const char *name = state_node(state, plan_lowest(left))->failure_domain;

		nodes = node_usage_domain(state, plan_lowest(left)) & scene->nodes;
		if (*name)
			add_failure(list, (struct failure){ FAILURE_DOMAIN, nodes, .name = name });
	}
}

static void list_links_and_devices(const struct survives_scene *scene, struct buf *list)
{
	const struct state *state = scene->source.state;
	const Wire__RingTiming *timing = failure_ring_timing(state);
	uint32_t links = timing ? timing->links : 1;

	for (unsigned link = 0; link < LINKS_MAX; link++)
		if ((links & 1U << link) && __builtin_popcountll(scene->nodes) > 1)
			add_failure(list, (struct failure){ FAILURE_LINK, .link = link });
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);
		struct failure failure = { FAILURE_FENCE, .name = fence->name };

		for (size_t t = 0; t < fence->n_targets; t++)
			failure.nodes |= plan_bit(fence->targets[t]->node) & scene->nodes;
		add_failure(list, failure);
	}
}

static void list_volume(const struct survives_scene *scene, const Wire__Volume *volume,
			struct buf *list)
{
	uint64_t hosts = scene->nodes & scene->projected.alive;

	for (uint64_t left = hosts; left; left &= left - 1)
		if (volume_is_reached(scene->source.state, volume, plan_lowest(left)))
			add_failure(list, (struct failure){ FAILURE_PATH, left & -left, volume });
	add_failure(list, (struct failure){ FAILURE_VOLUME, hosts, volume });
}

size_t survives_list(const struct survives_scene *scene, struct failure **ret_failures)
{
	const struct state *state = scene->source.state;
	struct buf list = { 0 };

	list_nodes(scene, &list);
	list_links_and_devices(scene, &list);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!volume->for_backups && volume->want == WIRE__VOLUME__WANT__WANT_ONLINE)
			list_volume(scene, volume, &list);
	}
	for (uint64_t left = scene->nodes & scene->projected.alive; left; left &= left - 1) {
		const Wire__NodeFacts *facts = state_node(state, plan_lowest(left))->facts;

		for (size_t i = 0; facts && i < facts->n_linked_bridges; i++)
			add_failure(&list, (struct failure){ FAILURE_UPLINK, left & -left,
							     .name = facts->linked_bridges[i] });
	}
	*ret_failures = (void *)list.data;
	return list.len / sizeof(struct failure);
}

char *survives_name(const struct state *state, const struct failure *failure)
{
	const char *kind = kind_words[failure->kind];
	const char *name = failure->volume ? failure->volume->name : failure->name;

	switch (failure->kind) {
	case FAILURE_NODE:
	case FAILURE_POWER:
		return mem_printf("%s/%s", kind, node_name(state, plan_lowest(failure->nodes)));
	case FAILURE_PATH:
	case FAILURE_UPLINK:
		return mem_printf("%s/%s/%s", kind, node_name(state, plan_lowest(failure->nodes)),
				  name);
	case FAILURE_LINK:
		return mem_printf("%s/%u", kind, failure->link);
	default:
		return mem_printf("%s/%s", kind, name);
	}
}

/* ---------------------------------------------------------------- a row */

static const struct view_field reason_fields[] = {
	{ "reason", TEXT, "why these VMs do not come back" },
	{ "count", NUMBER, "how many they are" },
	{ "names", TEXTS, "the first 10 of them" },
	{ 0 },
};
static const struct view_table reason_table = { "Lost VMs", NULL, reason_fields };

static const struct view_field fate_fields[] = {
	{ "name", TEXT, "the VM" },
	{ "to", TEXT, "the node on which it comes back; `\"\"`: it does not" },
	{ "reason", TEXT, "why it does not; else `\"\"`" },
	{ "uncertain", BOOLEAN, "it counts as lost, but a race decides that" },
	{ "late", BOOLEAN, "it misses its `back`" },
	{ "outage", OBJECT, "the forecast; `null` if it does not come back", .of = &view_outage },
	{ 0 },
};
static const struct view_table fate_table = { "Fate of a VM", NULL, fate_fields };

static const struct view_field survival_fields[] = {
	{ "failure", TEXT, "its kind and names, with slashes between them: `path/n1/data1`" },
	{ "kind", TEXT,
	  "`node`, `power`, `domain`, `link`, `fence`, `path`, `volume` or `uplink`" },
	{ "level", TEXT,
	  "`critical`: the cluster stops. `warning`: the outcome is unknown, or a VM is late or "
	  "lost, unless it has opted out or lost its whole volume. Else `ok`" },
	{ "goes_on", BOOLEAN, "the cluster keeps its quorum without an administrator" },
	{ "note", TEXT, "why it does not, or a remark; else `\"\"`" },
	{ "back", NUMBER, "how many VMs are hit, and come back by themselves" },
	{ "late", NUMBER, "how many of those miss their `back` after their node's death" },
	{ "back_ms", NUMBER, "the time from the failure until the last of them is ready" },
	{ "expected_ms", NUMBER, "the same by the sum of all known parts, even if it is partial" },
	{ "partial", BOOLEAN, "a part was never measured, so `back_ms` is a lower bound" },
	{ "lost", NUMBER, "how many VMs do not come back" },
	{ "uncertain", NUMBER, "how many of those may get away, because a race decides" },
	{ "reasons", OBJECTS, "the first 8 reasons for that", .of = &reason_table },
	{ "yielding", NUMBER, "how many healthy VMs are shut down to give way (`yield=yes`)" },
	{ "yielders", TEXTS, "the first 10 of them; all, if one `failure` was asked for" },
	{ "remedy", TEXT, "the commands of `remedies` as one line; `\"\"`: no command helps" },
	{ "remedies", OBJECTS, "the smallest change that improves this row; each step is needed",
	  .of = &view_remedy_step },
	{ "worsens", TEXTS, "the failures that this change would make worse" },
	{ "tried", BOOLEAN,
	  "the change was tried on all failures; in a large cluster it is not, and `worsens` may "
	  "lack some" },
	{ "advice", TEXT, "what to do besides the commands, or in place of them; else `\"\"`" },
	{ "assumed", TEXT,
	  "what becomes of the VMs that cannot leave the drained `node`; it is the same in each "
	  "row, and `\"\"` if there are none" },
	{ "vms", OBJECTS, "all VMs that are hit, if one `failure` was asked for; else empty",
	  .of = &fate_table },
	{ 0 },
};
const struct view_table view_survival = { "Survival", NULL, survival_fields };

static json_t *reasons_json(const struct survives_verdict *verdict)
{
	_cleanup_(freep) bool *is_counted = mem_new_array(bool, verdict->n);
	json_t *list = json_array();

	for (size_t i = 0; i < verdict->n && json_array_size(list) < REASONS_MAX; i++) {
		const char *why = verdict->losses[i].why;
		json_int_t count = 0;
		json_t *names;

		if (!why || is_counted[i])
			continue;
		names = json_array();
		for (size_t k = i; k < verdict->n; k++) {
			if (!verdict->losses[k].why || strcmp(verdict->losses[k].why, why) != 0)
				continue;
			is_counted[k] = true;
			if (count++ < NAMES_MAX)
				json_array_append_new(names, view_text(verdict->fates[k].vm->name));
		}
		json_array_append_new(list, json_pack("{s:o,s:I,s:o}", "reason", view_text(why),
						      "count", count, "names", names));
	}
	return list;
}

static json_t *fate_json(const struct state *state, const struct survives_verdict *verdict,
			 size_t i)
{
	const struct fate *fate = &verdict->fates[i];
	const char *why = verdict->losses[i].why;

	return json_pack("{s:s,s:s,s:o,s:b,s:b,s:o}", "name", fate->vm->name, "to",
			 why ? "" : node_name(state, fate->to), "reason", view_text(why ? why : ""),
			 "uncertain", verdict->losses[i].is_uncertain, "late",
			 survives_is_late(verdict, i), "outage",
			 why ? json_null() : outage_view_json(&fate->outage));
}

static void set_toll(const struct survives_verdict *verdict, json_t *row)
{
	size_t back = 0, late = 0, uncertain = 0, avoidable = verdict->is_unknown;
	uint64_t longest_ms = 0, least_ms = 0;
	bool is_partial = false;

	for (size_t i = 0; i < verdict->n; i++) {
		const struct outage_times *outage = &verdict->fates[i].outage;
		struct span total = outage_total(outage);

		avoidable += verdict->losses[i].cause > LOSS_VOLUME;
		uncertain += verdict->losses[i].is_uncertain;
		if (verdict->losses[i].cause)
			continue;
		back++;
		late += survives_is_late(verdict, i);
		longest_ms = total.ms > longest_ms ? total.ms : longest_ms;
		least_ms = outage->least_ms > least_ms ? outage->least_ms : least_ms;
		is_partial |= total.is_partial;
	}
	view_set_text(row, "level",
		      !verdict->goes_on ? "critical" : avoidable || late ? "warning" : "ok");
	view_set_bool(row, "goes_on", verdict->goes_on);
	view_set_text(row, "note", verdict->note);
	view_set_number(row, "back", back);
	view_set_number(row, "late", late);
	view_set_number(row, "back_ms", is_partial ? least_ms : longest_ms);
	view_set_number(row, "expected_ms", longest_ms);
	view_set_bool(row, "partial", is_partial);
	view_set_number(row, "lost", verdict->n - back);
	view_set_number(row, "uncertain", uncertain);
}

static void set_yielders(const struct survives_scene *scene, const struct survives_verdict *verdict,
			 bool names_all, json_t *row)
{
	const struct assignment_leaver *all = (const void *)verdict->yielders.data;
	size_t n = verdict->yielders.len / sizeof(*all);
	json_t *names = json_array();

	for (size_t i = 0; i < n && (names_all || i < NAMES_MAX); i++) {
		const Wire__Vm *vm =
			state_at(scene->source.state, WIRE__TABLE__TABLE_VM, all[i].vm);

		json_array_append_new(names, view_text(vm->name));
	}
	view_set_number(row, "yielding", n);
	json_object_set_new(row, "yielders", names);
}

json_t *survives_row(struct survives_scene *scene, const struct failure *failure, bool with_vms)
{
	const struct state *state = scene->source.state;
	_cleanup_(freep) char *name = survives_name(state, failure);
	json_t *row = json_object(), *vms = json_array();
	struct survives_verdict verdict;

	survives_judge(scene, failure, &verdict);
	view_set_text(row, "failure", name);
	view_set_text(row, "kind", kind_words[failure->kind]);
	set_toll(&verdict, row);
	json_object_set_new(row, "reasons", reasons_json(&verdict));
	set_yielders(scene, &verdict, with_vms, row);
	remedy_set_fields(scene, &verdict, row);
	view_set_text(row, "assumed", buf_str(&scene->assumed));
	for (size_t i = 0; with_vms && i < verdict.n; i++)
		json_array_append_new(vms, fate_json(state, &verdict, i));
	json_object_set_new(row, "vms", vms);
	survives_verdict_free(&verdict);
	return row;
}
