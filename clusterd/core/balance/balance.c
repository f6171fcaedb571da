/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/balance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/order.h"
#include "clusterd/core/balance/pressure.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/migration_network.h"
#include "messages/arbiter.h"

/* To judge a VM for a node takes a microsecond or two, and the daemon waits for that. */
enum { JUDGED_MAX = 8000, REJECTED_MAX = 64 };

enum balance_mode balance_mode(const struct state *state)
{
	const char *word = state_setting(state, SET_BALANCE_MODE);

	return strcmp(word, "automatic") == 0 ? BALANCE_AUTOMATIC
	       : strcmp(word, "off") == 0     ? BALANCE_OFF
					      : BALANCE_RECOMMEND;
}

const char *balance_why_not_automatic(const struct state *state)
{
	const Wire__Setting *record =
		state_get(state, WIRE__TABLE__TABLE_SETTING, SET_BALANCE_MODE + 1);
	enum balance_mode mode = balance_mode(state);

	if (mode != BALANCE_AUTOMATIC)
		return mode == BALANCE_OFF ? MSG_ARBITER_OFF : MSG_ARBITER_RECOMMENDS;
	return record->is_preset && network_can_starve_corosync(state) ? MSG_ARBITER_SHARED_LINK
								       : NULL;
}

/* ---- where a VM may go ---- */

struct reach {
	bool is_judged;
	uint64_t nodes;
};

/* One decision. */
struct round {
	const struct balance_view *view;
	struct balance_decision *decision;
	struct pressure *pressure;
	struct order order;
	struct reach *reach;		/* by the VM's position */
	uint64_t busy;			/* nodes that take part in no further migration */
	unsigned judged, rejected;
};

static const Wire__Vm *round_vm(const struct round *round, uint32_t at)
{
	return state_at(round->view->state, WIRE__TABLE__TABLE_VM, at);
}

static uint64_t judge_nodes(struct round *round, const Wire__Vm *vm)
{
	const struct balance_view *view = round->view;
	const struct judge judge = { view->state, view->loads, view->ready };
	uint64_t left = round->order.targets & ~plan_bit(vm->owner), nodes = 0;
	struct judgement judgement;

	if (arbiter_vm_stays(view->state, view->clock_ms, vm, NULL))
		return 0;
	for (left &= ~arbiter_nodes_left(vm, view->clock_ms); left; left &= left - 1) {
		round->judged++;
		if (judge_alone(&judge, vm, JUDGE_LIVE, state_node(view->state, plan_lowest(left)),
				&judgement))
			nodes |= left & -left;
	}
	return nodes;
}

static uint64_t nodes_permitted(void *userdata, uint32_t at)
{
	struct round *round = userdata;
	struct reach *reach = &round->reach[at];

	if (!reach->is_judged && round->judged < JUDGED_MAX)
		*reach = (struct reach){ true, judge_nodes(round, round_vm(round, at)) };
	return reach->nodes;
}

static uint64_t nodes_idle(void *userdata, uint32_t at)
{
	struct round *round = userdata;

	return round->busy & plan_bit(round_vm(round, at)->owner)
		       ? 0
		       : nodes_permitted(round, at) & ~round->busy;
}

static uint64_t nodes_calm(void *userdata, uint32_t at)
{
	struct round *round = userdata;
	uint64_t nodes = nodes_idle(round, at);

	return nodes ? pressure_calm(round->pressure, at, nodes) : 0;
}

/* ---- one migration after the other ---- */

/* MEMORY stands for all causes of pressure, which are ranked there. */
static bool round_find(struct round *round, Wire__VmMove__Cause cause, struct balance_move *ret)
{
	const struct movable idle = { nodes_idle, round }, calm = { nodes_calm, round };

	if (balance_is_for_pressure(cause))
		return pressure_next(round->pressure, &idle, ret);
	/* Only a mandatory rule is worth a busy destination. */
	return order_next(&round->order, cause, &calm, ret) ||
	       (cause == MOVE_CAUSE(RULE) && order_next(&round->order, cause, &idle, ret));
}

static void round_accept(struct round *round, const struct balance_move *move)
{
	const struct balance_view *view = round->view;
	uint32_t at = node_usage_at(&round->order.projected.layout, move->vm);
	char why[WIRE_TEXT_MAX];

	if (!order_accept(&round->order, move)) {
		round->reach[at].nodes &= ~plan_bit(move->to);
		round->rejected++;
		return;
	}
	pressure_moved(round->pressure, at, move->to);
	round->busy |= plan_bit(move->from) | plan_bit(move->to);
	/* The plan counts on memory that a VM which is shutting down may still have. */
	if (place_fits(view->state, view->loads, view->ready, round_vm(round, at), move->to, why,
		       sizeof(why)))
		round->decision->moves[round->decision->moves_n++] = *move;
}

static void round_plan(struct round *round, Wire__VmMove__Cause cause, unsigned budget)
{
	bool is_single = cause > MOVE_CAUSE(LOAD);
	struct balance_move move;

	while (round->decision->moves_n < budget && round->decision->moves_n < BALANCE_MOVES_MAX &&
	       !(is_single && round->busy) && round->rejected < REJECTED_MAX &&
	       !order_is_spent(&round->order) && round_find(round, cause, &move))
		round_accept(round, &move);
}

static void round_plan_all(struct round *round)
{
	const struct balance_view *view = round->view;
	struct balance_decision *decision = round->decision;
	unsigned urgent = arbiter_budget(view->state, view->clock_ms, MOVE_CAUSE(LOAD));
	unsigned other = arbiter_budget(view->state, view->clock_ms, MOVE_CAUSE(SHARE));
	bool has_causes = feature_level(view->state) >= FEATURE_ARBITER;

	if (!urgent)
		snprintf(decision->waits, sizeof(decision->waits), MSG_ARBITER_NO_BUDGET,
			 (unsigned)state_setting_number(view->state, SET_BALANCE_MOVES_PER_HOUR));
	if (has_causes)
		round_plan(round, MOVE_CAUSE(RULE), urgent);
	round->judged = 0;
	round_plan(round, MOVE_CAUSE(MEMORY), urgent);
	if (!has_causes)
		return;
	if (urgent && !other && !decision->moves_n)
		snprintf(decision->waits, sizeof(decision->waits), MSG_ARBITER_RESERVED);
	if (!round->busy)
		decision->have_share = order_satisfied(&round->order);
	round->judged = 0;
	for (Wire__VmMove__Cause cause = MOVE_CAUSE(HEADROOM); cause <= MOVE_CAUSE(SHARE); cause++)
		round_plan(round, cause, other);
}

/* A node that only waits for its turn, or for the brake, is no finding. */
static void round_explain(struct round *round, bool with_order)
{
	const struct movable permitted = { nodes_permitted, round }, calm = { nodes_calm, round };
	struct balance_decision *decision = round->decision;

	round->judged = 0;
	round->busy = 0;
	decision->findings_n = pressure_unrelieved(round->pressure, &permitted, decision->findings,
						   BALANCE_FINDINGS_MAX);
	if (with_order)
		decision->findings_n += order_findings(&round->order, &calm,
						       decision->findings + decision->findings_n,
						       BALANCE_FINDINGS_MAX - decision->findings_n);
}

static bool any_load_is_known(const struct balance_view *view)
{
	for (uint32_t id = 1; id <= PLAN_NODES; id++)
		if (loads_node(view->loads, view->state, id, view->now_ms))
			return true;
	return false;
}

void balance_decide(const struct balance_view *view, bool explains, struct balance_decision *ret)
{
	struct round round = { .view = view, .decision = ret };
	char room[ARBITER_WHY_SIZE];
	const char *brake = arbiter_brake(view->state, view->clock_ms, room);

	*ret = (struct balance_decision){ 0 };
	if (balance_mode(view->state) == BALANCE_OFF)
		return;
	if (!brake && !any_load_is_known(view))
		brake = MSG_ARBITER_NO_LOADS;
	snprintf(ret->waits, sizeof(ret->waits), "%s", brake ? brake : "");
	if (brake && !explains)
		return;
	round.reach = mem_new_array(struct reach, state_count(view->state, WIRE__TABLE__TABLE_VM));
	round.busy = arbiter_busy_nodes(view->state);
	round.pressure = pressure_new(view);
	order_init(&round.order, view);
	if (!brake)
		round_plan_all(&round);
	round_explain(&round, explains);
	order_done(&round.order);
	pressure_free(round.pressure);
	free(round.reach);
}

size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max)
{
	_cleanup_(freep) struct balance_decision *decision = mem_new(struct balance_decision);

	balance_decide(view, false, decision);
	max = decision->moves_n < max ? decision->moves_n : max;
	memcpy(ret, decision->moves, max * sizeof(*ret));
	return max;
}
