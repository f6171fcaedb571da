/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/order.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/comeback.h"
#include "clusterd/core/state/record.h"
#include "messages/arbiter.h"

/*
 * Failures are looked at, those of the fullest nodes first, until about RESTARTS_MAX restarts were
 * planned. That is every single node in a cluster of up to so many VMs.
 */
enum { SETS_MAX = 256, RESTARTS_MAX = 2000, EFFORT = 200 * 1000, WORK_MAX = 6 * RESTARTS_MAX };

static const Wire__Vm *vm_at(const struct order *order, uint32_t at)
{
	return state_at(order->view->state, WIRE__TABLE__TABLE_VM, at);
}

void order_init(struct order *order, const struct balance_view *view)
{
	char room[ARBITER_WHY_SIZE];
	uint64_t flapping;

	*order = (struct order){ .view = view };
	projected_make(view->state, view->loads, view->ready, &order->projected);
	order->projected.assignment->nodes &= order->projected.taking;
	for (uint64_t left = order->projected.taking; left; left &= left - 1) {
		const Wire__Node *node = state_node(view->state, plan_lowest(left));

		if (!node->quarantine &&
		    !comeback_distrust(view->state, view->clock_ms, node, room))
			order->targets |= left & -left;
	}
	order->failing = arbiter_failing_nodes(view->state, view->clock_ms, &flapping);
	order->targets &= ~order->failing & ~flapping;
}

void order_done(struct order *order)
{
	projected_free(&order->projected);
	free(order->sets);
}

/* ---- failover capacity ---- */

static void learn_sets(struct order *order)
{
	const struct state *state = order->view->state;
	struct projected_usage *projected = &order->projected;
	size_t losses = state_setting_number(state, SET_PLACEMENT_LOSSES), most;
	size_t nodes_n = failover_count_units(projected->assignment, projected->taking);
	bool all;

	if (order->sets)
		return;
	order->sets = mem_new_array(struct failover_set, SETS_MAX);
	if (strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "off") == 0 || !losses ||
	    nodes_n < 2)
		return;
	losses = losses < nodes_n ? losses : nodes_n - 1;
	most = 1 + RESTARTS_MAX * nodes_n / losses / (projected->layout.cluster.vms_n + 1);
	order->sets_n = failover_check_sets(projected->assignment, projected->alive,
					    (unsigned)losses, 0, order->sets,
					    most < SETS_MAX ? most : SETS_MAX, &all);
	order->sets_n =
		failover_check_look(projected->assignment, order->sets, order->sets_n, EFFORT);
}

/* The most VMs that one failure would leave without a place. */
static uint32_t count_unprotected(struct order *order)
{
	_cleanup_(freep) struct failover_set *sets = NULL;
	size_t most = 0, n;

	learn_sets(order);
	sets = mem_dup(order->sets, SETS_MAX * sizeof(*sets));
	n = failover_check_look(order->projected.assignment, sets, order->sets_n, EFFORT);
	for (size_t i = 0; i < n; i++)
		most = sets[i].unplaced > most ? sets[i].unplaced : most;
	return (uint32_t)most;
}

/* A node without memory kills guests now, which is worse than a risk for later. */
static bool outranks_headroom(const struct state *state, Wire__VmMove__Cause cause)
{
	return cause == MOVE_CAUSE(RULE) ||
	       (cause == MOVE_CAUSE(MEMORY) &&
		strcmp(state_setting(state, SET_PLACEMENT_ADMISSION), "refuse") != 0);
}

bool order_accept(struct order *order, const struct balance_move *move)
{
	struct assignment *assignment = order->projected.assignment;
	uint32_t at = node_usage_at(&order->projected.layout, move->vm);
	uint64_t was = assignment->on[at], evaluations;
	bool keeps;

	learn_sets(order);
	evaluations = assignment->evaluations;
	assignment_set(assignment, at, plan_bit(move->to));
	keeps = outranks_headroom(order->view->state, move->cause) ||
		repair_keeps_headroom(assignment, order->sets, order->sets_n);
	if (!keeps)
		assignment_set(assignment, at, was);
	order->work += (assignment->evaluations - evaluations) / PLAN_NODES;
	for (size_t i = 0; i < order->sets_n; i++)
		order->work += order->sets[i].lost;
	return keeps;
}

bool order_is_spent(const struct order *order, unsigned percent)
{
	return order->work * 100 >= (uint64_t)WORK_MAX * percent;
}

/* ---- the next migration ---- */

static bool is_on_forbidden_node(const struct order *order, uint32_t at)
{
	uint64_t on = order->projected.assignment->on[at];

	return on && !vm_allows_node(vm_at(order, at), plan_lowest(on));
}

static uint32_t figure_of(struct order *order, Wire__Relief__Measure measure, uint32_t at,
			  uint32_t from)
{
	const struct assignment *assignment = order->projected.assignment;

	if (measure == WIRE__RELIEF__MEASURE__BROKEN)
		return repair_count_broken(assignment, at) + is_on_forbidden_node(order, at);
	return measure == WIRE__RELIEF__MEASURE__MEMORY
		       ? repair_memory_part(assignment, plan_bit(from))
		       : count_unprotected(order);
}

uint32_t order_measure(const struct balance_view *view, const Wire__Operation *op)
{
	_cleanup_(order_done) struct order order;

	order_init(&order, view);
	return figure_of(&order, op->relief->measure,
			 node_usage_at(&order.projected.layout, op->vm), op->node);
}

/* A search for one migration. */
struct finder {
	struct order *order;
	struct repair repair;
	struct repair_move move;
	char why[sizeof(((struct balance_move *)0)->why)];
};

static bool find_for_rule(struct finder *finder, bool must)
{
	const struct affinity_rule *name;
	uint32_t rule;

	if (!repair_rule(&finder->repair, must, &finder->move, &rule))
		return false;
	name = &finder->order->projected.layout.rules.names[rule];
	snprintf(finder->why, sizeof(finder->why), MSG_ARBITER_FOR_RULE, affinity_keys[name->key],
		 name->word);
	return true;
}

static bool find_for_owners(struct finder *finder)
{
	const struct order *order = finder->order;

	for (uint32_t v = 0; v < order->projected.layout.cluster.vms_n; v++) {
		if (!is_on_forbidden_node(order, v) ||
		    !repair_leave(&finder->repair, v, &finder->move))
			continue;
		snprintf(finder->why, sizeof(finder->why), MSG_ARBITER_FOR_OWNERS,
			 node_name(order->view->state, finder->move.from));
		return true;
	}
	return false;
}

static bool find_for_headroom(struct finder *finder)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	struct order *order = finder->order;
	const struct failover_set *set;

	learn_sets(order);
	if (!repair_headroom(&finder->repair, order->sets, order->sets_n, &finder->move, &set))
		return false;
	for (uint64_t left = set->nodes; left; left &= left - 1)
		buf_printf(&names, "%s%s", names.len ? " and " : "",
			   node_name(order->view->state, plan_lowest(left)));
	record_linef(finder->why, sizeof(finder->why), MSG_ARBITER_FOR_HEADROOM,
		     vm_at(order, set->vm)->name, buf_str(&names));
	return true;
}

static bool find_for_preference(struct finder *finder)
{
	if (!repair_preference(&finder->repair, &finder->move))
		return false;
	snprintf(finder->why, sizeof(finder->why), MSG_ARBITER_FOR_PREFERENCE,
		 node_name(finder->order->view->state, finder->move.to));
	return true;
}

static uint64_t nodes_wanting_share(const struct order *order)
{
	uint64_t nodes = 0;

	for (uint64_t left = order->targets; left; left &= left - 1)
		if (state_node(order->view->state, plan_lowest(left))->wants_share)
			nodes |= left & -left;
	return nodes;
}

static bool find_for_share(struct finder *finder)
{
	const struct projected_usage *projected = &finder->order->projected;
	const struct assignment *assignment = projected->assignment;
	uint64_t wanting = nodes_wanting_share(finder->order);

	for (size_t i = 0; i < PLAN_NODES; i++) {
		uint32_t node = assignment->use.order[i] + 1u;

		if (!(wanting & plan_bit(node)) ||
		    !repair_share(&finder->repair, node, projected->taking, &finder->move))
			continue;
		snprintf(finder->why, sizeof(finder->why), MSG_ARBITER_FOR_SHARE,
			 node_name(finder->order->view->state, node),
			 repair_memory_part(assignment, plan_bit(node)) / 10,
			 repair_memory_part(assignment, projected->taking) / 10);
		return true;
	}
	return false;
}

/* Returns the figure that the migration lowers; NONE: there is no migration. */
static Wire__Relief__Measure find_for(struct finder *finder, Wire__VmMove__Cause cause)
{
	if (cause == MOVE_CAUSE(RULE) && (find_for_owners(finder) || find_for_rule(finder, true)))
		return WIRE__RELIEF__MEASURE__BROKEN;
	if (cause == MOVE_CAUSE(HEADROOM) && find_for_headroom(finder))
		return WIRE__RELIEF__MEASURE__UNPROTECTED;
	if (cause == MOVE_CAUSE(PREFERENCE) &&
	    (find_for_rule(finder, false) || find_for_preference(finder)))
		return WIRE__RELIEF__MEASURE__BROKEN;
	if (cause == MOVE_CAUSE(SHARE) && find_for_share(finder))
		return WIRE__RELIEF__MEASURE__MEMORY;
	return WIRE__RELIEF__MEASURE__NONE;
}

bool order_next(struct order *order, Wire__VmMove__Cause cause, const struct movable *movable,
		struct balance_move *ret)
{
	struct assignment *assignment = order->projected.assignment;
	struct finder finder = { order, { assignment, movable, order->targets } };
	const struct repair_move *move = &finder.move;
	Wire__Relief relief = WIRE__RELIEF__INIT;

	relief.measure = find_for(&finder, cause);
	if (!relief.measure)
		return false;
	relief.before = figure_of(order, relief.measure, move->vm, move->from);
	assignment_set(assignment, move->vm, plan_bit(move->to));
	relief.expected = figure_of(order, relief.measure, move->vm, move->from);
	assignment_set(assignment, move->vm, plan_bit(move->from));
	*ret = (struct balance_move){ .vm = vm_at(order, move->vm)->id, .from = move->from,
				      .to = move->to, .cause = cause, .relief = relief };
	memcpy(ret->why, finder.why, sizeof(ret->why));
	return true;
}

/* ---- what is left ---- */

/* A rest ends and a volume gets mounted, so only an administrator's settings count here. */
static uint64_t nodes_ever(void *userdata, uint32_t at)
{
	const Wire__Vm *vm = vm_at(userdata, at);
	uint64_t nodes = vm->n_possible_owners ? 0 : UINT64_MAX;

	for (size_t i = 0; i < vm->n_possible_owners; i++)
		nodes |= plan_bit(vm->possible_owners[i]);
	if (vm->no_balance || vm->no_ha || vm->unmanaged || vm->drain != WIRE__VM__DRAIN__LIVE)
		return 0;
	return nodes;
}

static const Wire__Vm *vm_for_share(struct order *order, const struct movable *movable,
				    uint32_t node)
{
	const struct repair repair = { order->projected.assignment, movable, order->targets };
	struct repair_move move;

	return repair_share(&repair, node, order->projected.taking, &move) ? vm_at(order, move.vm)
									   : NULL;
}

uint64_t order_satisfied(struct order *order)
{
	const struct movable ever = { nodes_ever, order };
	uint64_t nodes = 0;

	for (uint64_t left = nodes_wanting_share(order); left; left &= left - 1)
		if (!vm_for_share(order, &ever, plan_lowest(left)))
			nodes |= left & -left;
	return nodes;
}

static bool say_no_share(struct order *order, const Wire__Node *node, struct balance_finding *ret)
{
	const struct movable ever = { nodes_ever, order };
	const Wire__Vm *vm = vm_for_share(order, &ever, ret->node);
	char room[ARBITER_WHY_SIZE];
	const char *why;

	if (!vm)
		return false;
	why = arbiter_vm_stays(order->view->state, order->view->clock_ms, vm, room);
	if (!why && (arbiter_nodes_left(vm, order->view->clock_ms) & plan_bit(ret->node)))
		why = MSG_ARBITER_VM_LEFT;
	if (!why)
		snprintf(room, sizeof(room), MSG_ARBITER_VM_UNFIT, vm->name, node->name);
	record_linef(ret->text, sizeof(ret->text), MSG_ARBITER_NO_SHARE, node->name, vm->name,
		     why ? why : room);
	return true;
}

static bool node_finding(struct order *order, const struct movable *movable, uint32_t id,
			 struct balance_finding *ret)
{
	const Wire__Node *node = state_node(order->view->state, id);

	*ret = (struct balance_finding){ .node = id };
	if (comeback_distrust(order->view->state, order->view->clock_ms, node, ret->text))
		return true;
	if (order->failing & plan_bit(id)) {
		snprintf(ret->text, sizeof(ret->text), MSG_ARBITER_KEEPS_FAILING, node->name);
		return true;
	}
	return node->wants_share && !vm_for_share(order, movable, id) &&
	       say_no_share(order, node, ret);
}

/* "apart=dc, owners=n1,n2". A long list is cut, so that the finding has room for its reason. */
static void list_violated(const struct order *order, uint32_t at, char *ret, size_t size)
{
	const struct assignment *assignment = order->projected.assignment;
	_cleanup_(buf_free) struct buf all = { 0 };
	const Wire__Vm *vm = vm_at(order, at);

	for (uint32_t t = assignment->ties_of[at]; t < assignment->ties_of[at + 1]; t++) {
		uint32_t rule = assignment->ties[t];
		const struct affinity_rule *name = &order->projected.layout.rules.names[rule];

		if (repair_is_broken(assignment, rule, vm->owner))
			buf_printf(&all, ", %s=%s", affinity_keys[name->key], name->word);
	}
	for (size_t i = 0; i < vm->n_possible_owners && is_on_forbidden_node(order, at); i++)
		buf_printf(&all, ",%s%s", i ? "" : " owners=",
			   node_name(order->view->state, vm->possible_owners[i]));
	if ((size_t)snprintf(ret, size, "%s", all.len ? buf_str(&all) + 2 : "") >= size)
		memcpy(ret + size - sizeof("..."), "...", sizeof("..."));
}

/* A node that the VM prefers to its own, if possible one that may run it; 0: there is none. */
static uint32_t better_liked_node(const Wire__Vm *vm)
{
	size_t i;

	for (i = 0; i < vm->n_preferred_owners && vm->preferred_owners[i] != vm->owner; i++)
		if (vm_allows_node(vm, vm->preferred_owners[i]))
			return vm->preferred_owners[i];
	return i ? vm->preferred_owners[0] : 0;
}

static bool vm_finding(struct order *order, uint32_t at, struct balance_finding *ret)
{
	const struct state *state = order->view->state;
	const Wire__Vm *vm = vm_at(order, at);
	uint32_t preferred = better_liked_node(vm);
	char room[ARBITER_WHY_SIZE], rules[100];
	const char *why = room;

	if (vm->phase != WIRE__VM__PHASE__RUN ||
	    order->projected.assignment->on[at] != plan_bit(vm->owner) ||
	    !figure_of(order, WIRE__RELIEF__MEASURE__BROKEN, at, 0))
		return false;
	list_violated(order, at, rules, sizeof(rules));
	if (!*rules && preferred && !vm->no_ha && !vm_allows_node(vm, preferred))
		snprintf(room, sizeof(room), MSG_ARBITER_FOR_OWNERS, node_name(state, preferred));
	else
		why = arbiter_vm_stays(state, order->view->clock_ms, vm, room);
	*ret = (struct balance_finding){ .vm = vm->id, .node = vm->owner };
	record_linef(ret->text, sizeof(ret->text), MSG_ARBITER_MISPLACED, vm->name,
		     node_name(state, vm->owner), rules,
		     preferred ? node_name(state, preferred) : "", why ? why : "");
	return true;
}

size_t order_findings(struct order *order, const struct movable *movable,
		      struct balance_finding *ret, size_t max)
{
	size_t n = 0;

	for (uint64_t left = order->projected.taking; left && n < max; left &= left - 1)
		n += node_finding(order, movable, plan_lowest(left), &ret[n]);
	for (uint32_t v = 0; v < order->projected.layout.cluster.vms_n && n < max; v++)
		n += vm_finding(order, v, &ret[n]);
	return n;
}
