/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_RULE_VALIDATION_H
#define PLACEMENT_RULE_VALIDATION_H

/* Reads the labels from which rules are made, and finds rules that contradict each other. */

#include "placement/cluster.h"

enum { RULE_MOST_MAX = 999 };

/* NAME[/domain][:N], as in "db/domain:2". */
struct rule_label {
	size_t name_len;
	bool by_domain;			/* these two as in struct plan_rule */
	uint32_t most;
};
/* False: something else follows the name, which is not checked. */
bool rules_read_label(const char *label, size_t len, struct rule_label *ret);

/* Two VMs must be apart and together. That also holds for a rule that allows several in a place. */
struct rules_conflict {
	uint32_t apart, together;	/* positions of the rules; of several the first ones */
	uint32_t vm, other;
};

bool rules_conflict(const struct plan_cluster *cluster, struct rules_conflict *ret);

#endif
