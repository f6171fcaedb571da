/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/explain.h"

#include <inttypes.h>
#include <string.h>

/* The node's capacity for VMs, used or not. */
static int64_t node_capacity(const struct cluster_model *snapshot,
			     const struct explain_node *judged)
{
	const struct plan_cluster *cluster = &snapshot->cluster;
	size_t i = judged->node < cluster->nodes_n ? judged->node : cluster->nodes_n;

	/* Ids ascend from 1: the node is at that index, or before it if ids are missing. */
	while (cluster->nodes[i - 1].node != judged->node)
		i--;
	return cluster->nodes[i - 1].has[judged->resource];
}

/* Room can be made, but not on a node that is too small. */
static bool too_small(const struct cluster_model *snapshot, const struct explain_node *judged)
{
	return judged->takes > node_capacity(snapshot, judged);
}

static void write_full(const struct cluster_model *snapshot, const struct explain_node *judged,
		       struct buf *out)
{
	static const char *const units[PLAN_HARD] = {
		[PLAN_MEMORY] = "MiB",
		[PLAN_PAGES_2M] = "MiB of 2 MiB huge pages",
		[PLAN_PAGES_1G] = "MiB of 1 GiB huge pages",
		[PLAN_VCPUS] = "virtual CPUs",
	};
	bool small = too_small(snapshot, judged);
	int64_t left = small ? node_capacity(snapshot, judged) : judged->left;

	buf_printf(out, "at most %" PRId64 " %s %s, but the VM needs %" PRId64 "%s",
		   left > 0 ? left : 0, units[judged->resource], small ? "even when empty" : "free",
		   judged->takes, judged->resource == PLAN_VCPUS ? "" : " MiB");
}

static void write_barred(const struct cluster_model *snapshot, uint32_t vm, uint32_t node,
			 bool move, struct buf *out)
{
	char room[SNAPSHOT_WHY_SIZE];
	const char *barred = cluster_model_barred(snapshot, vm, node, move, room);

	buf_append_str(out, barred ? barred : "not eligible");
}

void plan_explain_write(const struct cluster_model *snapshot, uint32_t vm, bool move,
			const struct explain_node *judged, struct buf *out)
{
	const char *other = snapshot->vm_names[judged->other], *rule = "";

	if (judged->rule < snapshot->cluster.rules_n)
		rule = snapshot->rule_names[judged->rule];
	switch (judged->verdict) {
	case JUDGE_RULED_OUT:
	case JUDGE_OUT_OF_IT:
		write_barred(snapshot, vm, judged->node, move, out);
		break;
	case JUDGE_APART:
		buf_printf(out, "%s is %s, and rule %s keeps them apart", other,
			   snapshot->cluster.rules[judged->rule].by_domain ? "in the same failure "
			   "domain"
									   : "there",
			   rule);
		break;
	case JUDGE_TOGETHER:
		/* While they run they move together or not at all. */
		if (move)
			buf_printf(out, "cannot take the VM together with %s, as rule %s requires",
				   other, rule);
		else
			buf_printf(out,
				   "%s is not on this node, and rule %s keeps them together", other,
				   rule);
		break;
	case JUDGE_FULL:
		write_full(snapshot, judged, out);
		break;
	case JUDGE_BREAKS_RULE:
		buf_printf(out, "possible, but would break rule %s because of %s", rule, other);
		break;
	case JUDGE_DEGRADED:
		buf_append_str(out, "possible, but its hardware is degraded");
		break;
	case JUDGE_LESS_PREFERRED:
		buf_append_str(out, "possible, but less preferred");
		break;
	case JUDGE_FULLER:
		buf_printf(out,
			   "possible, but another node suits better (this one would be %u %% full)",
			   judged->fullness / 10);
		break;
	case JUDGE_CHOSEN:
	case JUDGE_VERDICTS:
		buf_printf(out, "the best choice (would be %u %% full)", judged->fullness / 10);
		break;
	}
}

/* ---- all nodes, grouped by reason ---- */

/* If many nodes object for the same reason, only some are named. */
enum { NAMED_MAX = 5, NAMED = 3 };

struct objection {
	const char *node;
	struct buf why;
};

static bool objections_equal(const struct objection *a, const struct objection *b)
{
	return strcmp(buf_str(&a->why), buf_str(&b->why)) == 0;
}

/* Among full nodes that lack the same resource, the one with the most stands for all. */
static const struct explain_node *roomiest_full_node(const struct cluster_model *snapshot,
						     const struct explain_node *judged,
						     const struct explain_node *of)
{
	const struct explain_node *best = of;
	bool small = too_small(snapshot, of);

	for (size_t i = 0; i < snapshot->cluster.nodes_n; i++) {
		const struct explain_node *one = &judged[i];

		if (one->verdict != JUDGE_FULL || one->resource != of->resource ||
		    too_small(snapshot, one) != small)
			continue;
		if (small ? node_capacity(snapshot, one) > node_capacity(snapshot, best)
			  : one->left > best->left)
			best = one;
	}
	return best;
}

static bool shares_bundle(const struct assignment *assignment, uint32_t vm)
{
	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		if (v != vm && assignment->bundle[v] == assignment->bundle[vm])
			return true;
	return false;
}

/* The plan left room on the node for the VM by itself, and did not use it. */
static void write_room(const struct assignment *assignment, uint32_t vm, struct buf *out)
{
	buf_append_str(out, shares_bundle(assignment, vm) ?
				    "has capacity for the VM, but not for all VMs that must stay "
				    "with it" :
				    "has capacity for the VM once this plan is complete");
}

static size_t find_objections(const struct cluster_model *snapshot, struct assignment *assignment,
			      uint32_t vm, bool move, struct objection *ret)
{
	struct explain_node judged[PLAN_NODES];
	size_t n = 0;

	placement_explain_vm(assignment, vm, move, judged);
	for (size_t i = 0; i < snapshot->cluster.nodes_n; i++) {
		const struct explain_node *speaker = &judged[i];
		uint32_t node = judged[i].node;

		if (snapshot->up & ~assignment->nodes & plan_bit(node))
			continue;
		ret[n] = (struct objection){ .node = snapshot->node_names[node] };
		if (judged[i].verdict == JUDGE_FULL)
			speaker = roomiest_full_node(snapshot, judged, speaker);
		if (judged[i].verdict < JUDGE_BREAKS_RULE)
			plan_explain_write(snapshot, vm, move, speaker, &ret[n].why);
		else
			write_room(assignment, vm, &ret[n].why);
		n++;
	}
	return n;
}

/* Names all nodes with the same objection as the first one, and marks them as done. */
static void write_names(struct objection *all, size_t n, struct buf *out)
{
	size_t alike = 0, named = 0;

	for (size_t i = 0; i < n; i++)
		alike += all[i].node && objections_equal(&all[0], &all[i]);
	for (size_t i = 0; i < n; i++) {
		if (!all[i].node || !objections_equal(&all[0], &all[i]))
			continue;
		if (alike <= NAMED_MAX || named < NAMED)
			buf_printf(out, "%s%s", named++ ? ", " : "", all[i].node);
		all[i].node = NULL;
	}
	if (named < alike)
		buf_printf(out, " and %zu others", alike - named);
}

void plan_explain_write_all(const struct cluster_model *snapshot, struct assignment *assignment,
			    uint32_t vm, bool move, struct buf *out)
{
	struct objection all[PLAN_NODES];
	size_t n = find_objections(snapshot, assignment, vm, move, all);

	for (size_t i = 0; i < n; i++) {
		if (!all[i].node)
			continue;
		buf_append_str(out, out->len ? "; " : "");
		write_names(all + i, n - i, out);
		buf_printf(out, ": %s", buf_str(&all[i].why));
	}
	if (!n)
		buf_append_str(out, "there is no other node");
	for (size_t i = 0; i < n; i++)
		buf_free(&all[i].why);
}
