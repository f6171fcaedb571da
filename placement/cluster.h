/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_CLUSTER_H
#define PLACEMENT_CLUSTER_H

/*
 * The planner's input: nodes with their resources, VMs with their needs, and rules between VMs. It
 * has numbers, masks and positions only. The caller turns everything else that decides where a VM
 * can be (owners, processors, storage, networks, devices) into the two masks of the VM; bit n-1 of
 * a mask stands for node n.
 *
 * A VM is named by its position in vms, here and in every plan.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PLAN_NODES = 64, PLAN_PREFERRED = 8, PLAN_VMS = 1 << 16 };

/* A node never gives more than it has of those before PLAN_HARD; the others are measured. */
enum plan_resource {
	PLAN_MEMORY,			/* MiB */
	PLAN_PAGES_2M,			/* MiB in huge pages of 2 MiB */
	PLAN_PAGES_1G,			/* MiB in huge pages of 1 GiB */
	PLAN_VCPUS,			/* virtual processors */
	PLAN_HARD,
	PLAN_CPU = PLAN_HARD,		/* thousandths of a processor */
	PLAN_NET,			/* thousandths of a Mbit/s */
	PLAN_CPU_VARIANCE,		/* of PLAN_CPU (forecast.h); no node has a limit */
	PLAN_RESOURCES
};

/* More than any node has. In a node it means: without limit. */
#define PLAN_ANY (INT64_C(1) << 40)

struct plan_node {
	uint32_t node;			/* 1..64, ascending */
	uint32_t domain;		/* nodes with the same one fail together; 0: it is alone */
	int64_t has[PLAN_RESOURCES];	/* for VMs; of what is measured, 0: not known … */
	int64_t uses[PLAN_RESOURCES];	/* … and what the node uses of that beside VMs */
};

struct plan_vm {
	uint64_t vm;			/* its id, ascending */
	int priority;			/* higher first; -1000 to 1000 */
	bool is_stopped_anyway;		/* it takes no room from a VM that could keep running */
	bool yields;			/* it gives way to VMs of a higher priority (yield.h) */
	bool is_meek;			/* no VM gives way to it */
	uint64_t leaves;		/* nodes of `on` from which it is going to give way */
	int64_t takes[PLAN_RESOURCES];
	uint64_t on;			/* nodes where it is, may be, or is promised a place */
	/* By all that is not counted here: */
	uint64_t starts;		/* where it could start … */
	uint64_t moves;			/* … and where it could go on */
	uint32_t preferred[PLAN_PREFERRED];	/* nodes, in order; 0 ends it */
};

/* VMs that keep apart, or together. Without `must` it only holds if it costs no VM its place. */
struct plan_rule {
	uint64_t rule;			/* its id */
	bool apart, must;
	const uint32_t *vms;		/* ascending, each once */
	size_t vms_n;
	/* A rule that keeps apart has a scope: */
	bool by_domain;			/* in a failure domain, not only on a node, … */
	uint32_t most;			/* … there are at most so many; 0: one, but see below */
};

/* Its VMs are shared out evenly among the failure domains, however many they are. */
static inline bool plan_rule_is_even(const struct plan_rule *rule)
{
	return rule->by_domain && !rule->must && !rule->most;
}

struct plan_cluster {
	const struct plan_node *nodes;
	size_t nodes_n;
	const struct plan_vm *vms;
	size_t vms_n;
	const struct plan_rule *rules;
	size_t rules_n;
	uint64_t degraded;		/* nodes that take only the VMs which fit nowhere else */
	bool fails_by_domain;		/* a failure domain counts as one loss */
};

static inline uint64_t plan_bit(uint32_t node)
{
	return node >= 1 && node <= PLAN_NODES ? UINT64_C(1) << (node - 1) : 0;
}

/* The nodes that count as one place for the rule, of which this node is one. */
static inline uint64_t plan_rule_scope(const struct plan_cluster *cluster,
				       const struct plan_rule *rule, uint32_t node)
{
	uint64_t scope = plan_bit(node);
	uint32_t domain = 0;

	for (size_t i = 0; rule->by_domain && i < cluster->nodes_n; i++)
		domain = cluster->nodes[i].node == node ? cluster->nodes[i].domain : domain;
	for (size_t i = 0; domain && i < cluster->nodes_n; i++)
		scope |= cluster->nodes[i].domain == domain ? plan_bit(cluster->nodes[i].node) : 0;
	return scope;
}

/* The lowest node of a mask that is not empty. */
static inline uint32_t plan_lowest(uint64_t mask)
{
	return (uint32_t)__builtin_ctzll(mask) + 1;
}

#endif
