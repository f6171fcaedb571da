/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/planner_text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"

/* Nodes by their digits. */
static uint64_t read_nodes(const char **at)
{
	uint64_t nodes = 0;

	for (; **at >= '1' && **at <= '9'; ++*at)
		nodes |= plan_bit((uint32_t)(**at - '0'));
	return nodes;
}

static void read_vm(const char **at, struct plan_vm *vm)
{
	char *end;

	vm->takes[PLAN_MEMORY] = strtoll(*at, &end, 10);
	vm->starts = UINT64_MAX;
	assert(end != *at);
	for (*at = end; **at && **at != ' ';) {
		char what = *(*at)++;

		if (what == '@') {
			vm->on = read_nodes(at);
		} else if (what == '=') {
			vm->starts = read_nodes(at);
		} else if (what == 'y') {
			vm->yields = true;
		} else if (what == 'l') {
			vm->leaves = vm->on;
		} else if (what == 'm') {
			vm->is_meek = true;
		} else if (what == '^') {
			vm->priority = (int)strtol(*at, &end, 10);
			*at = end;
		} else {
			assert(what == '*');
			vm->preferred[0] = plan_lowest(read_nodes(at));
		}
	}
	vm->moves = vm->starts;
}

static void read_rule(const char **at, struct planner_random *made)
{
	struct plan_rule *rule = &made->rules[made->cluster.rules_n];
	uint32_t *members = made->members[made->cluster.rules_n++];

	assert(made->cluster.rules_n <= PLANNER_RANDOM_RULES);
	*rule = (struct plan_rule){ .rule = made->cluster.rules_n, .must = true, .vms = members };
	for (; **at >= 'a' && **at <= 'z'; ++*at)
		members[rule->vms_n++] = (uint32_t)(**at - 'a');
	assert(**at == '/' || **at == '+');
	rule->apart = *(*at)++ == '/';
	if (**at == '?') {
		rule->must = false;
		++*at;
	}
}

void planner_text(struct planner_random *made, const char *nodes, const char *vms,
		  const char *rules)
{
	char *end;

	*made = (struct planner_random){ 0 };
	made->cluster = (struct plan_cluster){ made->nodes, 0, made->vms, 0, made->rules, 0 };
	for (; *nodes; nodes = end) {
		struct plan_node *node = &made->nodes[made->cluster.nodes_n++];

		assert(made->cluster.nodes_n <= PLANNER_RANDOM_NODES);
		node->node = (uint32_t)made->cluster.nodes_n;
		node->has[PLAN_MEMORY] = strtoll(nodes, &end, 10);
	}
	for (; vms && *vms; vms += *vms == ' ') {
		struct plan_vm *vm = &made->vms[made->cluster.vms_n++];

		assert(made->cluster.vms_n <= PLANNER_RANDOM_VMS);
		vm->vm = made->cluster.vms_n;
		read_vm(&vms, vm);
	}
	for (; rules && *rules; rules += *rules == ' ')
		read_rule(&rules, made);
}

bool planner_text_is(const struct plan *plan, const char *text, const char *name)
{
	_cleanup_(buf_free) struct buf is = { 0 };
	bool same;

	for (size_t i = 0; i < plan->steps_n; i++) {
		const struct plan_step *step = &plan->steps[i];

		buf_printf(&is, "%s%c", is.len ? " " : "", 'a' + (int)step->vm);
		if (step->from)
			buf_printf(&is, "%u", step->from);
		buf_append_str(&is, ">");
		if (step->to)
			buf_printf(&is, "%u", step->to);
	}
	for (size_t i = 0; i < plan->unplaced_n; i++)
		buf_printf(&is, "%s!%c", is.len ? " " : "", 'a' + (int)plan->unplaced[i]);
	same = strcmp(buf_str(&is), text ? text : "") == 0;
	if (!same)
		printf("%s: \"%s\"\n", name, buf_str(&is));
	return same;
}
