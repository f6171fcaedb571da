/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/rule_validation.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "placement/assignment.h"

bool rules_read_label(const char *label, size_t len, struct rule_label *ret)
{
	static const char domain[] = "/domain";
	size_t at = 0;

	while (at < len && label[at] != '/' && label[at] != ':')
		at++;
	*ret = (struct rule_label){ .name_len = at };
	ret->by_domain =
		len - at >= strlen(domain) && memcmp(label + at, domain, strlen(domain)) == 0;
	at += ret->by_domain ? strlen(domain) : 0;
	if (at == len)
		return true;
	/* One rule has one spelling. */
	if (label[at++] != ':' || at == len || label[at] == '0')
		return false;
	for (; at < len && label[at] >= '0' && label[at] <= '9' && ret->most <= RULE_MOST_MAX; at++)
		ret->most = ret->most * 10 + (uint32_t)(label[at] - '0');
	return at == len && ret->most <= RULE_MOST_MAX;
}

/* The rule by which the VM is in its bundle. */
static uint32_t binding_rule(const struct assignment *assignment, uint32_t vm)
{
	for (uint32_t t = assignment->ties_of[vm];; t++) {
		const struct plan_rule *rule = &assignment->of->rules[assignment->ties[t]];

		if (rule->must && !rule->apart && rule->vms_n > 1)
			return assignment->ties[t];
	}
}

/* first: by bundle, the member of this rule that was met; to be left as it was found. */
static bool two_of_one(const struct assignment *assignment, uint32_t r, uint32_t *first,
		       struct rules_conflict *ret)
{
	const struct plan_rule *rule = &assignment->of->rules[r];
	bool found = false;

	for (size_t i = 0; i < rule->vms_n && !found; i++) {
		uint32_t vm = rule->vms[i], *met = &first[assignment->bundle[vm]];

		found = *met;
		if (found)
			*ret = (struct rules_conflict){ r, binding_rule(assignment, vm), *met - 1,
							vm };
		*met = vm + 1;
	}
	for (size_t i = 0; i < rule->vms_n; i++)
		first[assignment->bundle[rule->vms[i]]] = 0;
	return found;
}

bool rules_conflict(const struct plan_cluster *cluster, struct rules_conflict *ret)
{
	struct assignment *assignment = assignment_new(cluster);
	uint32_t *first = mem_new_array(uint32_t, cluster->vms_n);
	bool found = false;

	for (uint32_t r = 0; r < cluster->rules_n && !found; r++)
		if (cluster->rules[r].must && cluster->rules[r].apart)
			found = two_of_one(assignment, r, first, ret);
	free(first);
	assignment_free(assignment);
	return found;
}
