/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/balance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/balance/order.h"
#include "clusterd/core/balance/pressure.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/pins.h"
#include "messages/arbiter.h"
#include "placement/offload.h"

/* To judge a VM for a node takes a microsecond or two, and the daemon waits for that. */
enum { JUDGED_MAX = 8000, REJECTED_MAX = 64, SAMPLED_ONE_IN = 16 };
/* The longest copy that a node's share is worth. */
enum { SHARE_MOVE_S = 600 };
enum { WEEK_MS = 7 * 86400 * 1000 };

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
	uint64_t near;			/* those of them that it gets to within SHARE_MOVE_S */
	uint64_t far;			/* those that it gets to too late to relieve its node */
};

/* One decision. */
struct round {
	const struct balance_view *view;
	struct balance_decision *decision;
	struct pressure *pressure;
	struct order order;
	struct reach *reach;		/* by the VM's position */
	uint64_t busy;			/* nodes that take part in no further migration */
	const Wire__Vm *yielding;	/* in a migration that an urgent one may replace; or NULL */
	Wire__VmMove__Cause cause;	/* that is being planned */
	bool acts;			/* the moves are begun, and not only recommended */
	unsigned judged, rejected;
	struct balance_move vetoed;	/* the first for pressure that would cost headroom */
};

static const Wire__Vm *round_vm(const struct round *round, uint32_t at)
{
	return state_at(round->view->state, WIRE__TABLE__TABLE_VM, at);
}

uint64_t balance_copy_s(const struct balance_view *view, const Wire__Vm *vm, uint32_t to)
{
	return loads_touched_mib(loads_last_of_vm(view->loads, vm->id), vm) /
	       network_estimate_mib_s(view->state, vm->owner, to);
}

static void judge_reach(struct round *round, uint32_t at, struct reach *reach)
{
	const struct balance_view *view = round->view;
	const struct judge judge = { view->state, view->loads, view->ready };
	const Wire__Vm *vm = round_vm(round, at);
	uint64_t left = round->order.targets & ~plan_bit(vm->owner);
	uint64_t limit_s =
		vm->max_move_s ?: state_setting_number(view->state, SET_MIGRATION_MAX_TOTAL_S);
	struct judgement judgement;

	reach->is_judged = true;
	if (arbiter_vm_stays(view->state, view->clock_ms, vm, NULL))
		return;
	left &= ~arbiter_nodes_left(vm, view->clock_ms) & ~pins_rival_nodes(view->state, vm);
	for (; left; left &= left - 1) {
		const Wire__Node *node = state_node(view->state, plan_lowest(left));
		uint64_t takes_s = balance_copy_s(view, vm, plan_lowest(left));

		round->judged++;
		if ((limit_s && takes_s > limit_s) ||
		    !judge_alone(&judge, vm, JUDGE_LIVE, node, &judgement))
			continue;
		reach->nodes |= left & -left;
		reach->near |= takes_s <= SHARE_MOVE_S ? left & -left : 0;
		reach->far |= takes_s >= OFFLOAD_LASTS_MS / 1000 ? left & -left : 0;
	}
}

/*
 * When half of a limit of work is used up, only a sample of the VMs is considered, another one in
 * each round. The same VMs that cannot move would otherwise hide the others for ever.
 */
static bool is_in_sample(const struct round *round, uint32_t at)
{
	uint64_t digest = digest_add_u64(digest_add_u64(digest_start(), round->view->now_ms), at);

	return digest_finish(digest) % SAMPLED_ONE_IN == 0;
}

static uint64_t nodes_permitted(void *userdata, uint32_t at)
{
	struct round *round = userdata;
	struct reach *reach = &round->reach[at];

	if (round->rejected && order_is_spent(&round->order, 50) && !is_in_sample(round, at))
		return 0;
	if (!reach->is_judged && round->judged < JUDGED_MAX &&
	    (round->judged < JUDGED_MAX / 2 || is_in_sample(round, at)))
		judge_reach(round, at, reach);
	/* Pressure counts on the fastest link. */
	return balance_is_for_pressure(round->cause) ? reach->nodes & ~reach->far : reach->nodes;
}

static uint64_t nodes_idle(void *userdata, uint32_t at)
{
	struct round *round = userdata;

	return round->busy & plan_bit(round_vm(round, at)->owner)
		       ? 0
		       : nodes_permitted(round, at) & ~round->busy;
}

/* A node that is too busy every morning must not get the VM that prefers it back every evening. */
uint64_t balance_preferred_left(const Wire__Vm *vm, uint64_t clock_ms)
{
	uint64_t nodes = 0;

	if (!vm->relieved || clock_ms > vm->relieved->moved_ms + WEEK_MS)
		return 0;
	for (size_t i = 0; i < vm->n_preferred_owners; i++)
		nodes |= plan_bit(vm->preferred_owners[i]);
	return nodes & vm->relieved->left;
}

static uint64_t nodes_calm(void *userdata, uint32_t at)
{
	struct round *round = userdata;
	uint64_t nodes = nodes_idle(round, at) &
			 ~balance_preferred_left(round_vm(round, at), round->view->clock_ms);

	if (round->cause == MOVE_CAUSE(SHARE))
		nodes &= round->reach[at].near;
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

static uint64_t nodes_yielding(const struct round *round)
{
	const Wire__Vm *vm = round->yielding;

	return vm ? plan_bit(vm->from) | plan_bit(vm->to) : 0;
}

static void round_accept(struct round *round, const struct balance_move *move)
{
	const struct balance_view *view = round->view;
	uint32_t at = node_usage_at(&round->order.projected.layout, move->vm);
	uint64_t nodes = plan_bit(move->from) | plan_bit(move->to);
	char why[WIRE_TEXT_MAX];

	if (!order_accept(&round->order, move)) {
		round->reach[at].nodes &= ~plan_bit(move->to);
		round->rejected++;
		if (!round->vetoed.vm && balance_is_for_pressure(move->cause))
			round->vetoed = *move;
		return;
	}
	if (round->vetoed.from == move->from)
		round->vetoed.vm = 0;
	pressure_moved(round->pressure, at, move->to);
	round->reach[at].nodes = 0;
	round->busy |= nodes;
	if (round->yielding && (nodes & nodes_yielding(round)))
		round->decision->outranked = round->yielding->id;
	/* The plan counts on memory that a VM which is shutting down may still have. */
	else if (place_fits(view->state, view->loads, view->ready, round_vm(round, at), move->to,
			    why, sizeof(why)))
		round->decision->moves[round->decision->moves_n++] = *move;
}

static void round_plan(struct round *round, Wire__VmMove__Cause cause, unsigned budget)
{
	bool is_single = cause > MOVE_CAUSE(LOAD);
	uint64_t busy = round->busy;
	struct balance_move move;

	round->cause = cause;
	while (round->decision->moves_n < budget && round->decision->moves_n < BALANCE_MOVES_MAX &&
	       !(is_single && round->busy) && round->rejected < REJECTED_MAX &&
	       !order_is_spent(&round->order, 100) && round_find(round, cause, &move))
		round_accept(round, &move);
	/* A recommendation that nobody follows must not hide those of other causes. */
	if (!round->acts)
		round->busy = busy;
}

/* At most one migration that is not urgent is under way at any time. */
static const Wire__Vm *find_yielding(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->phase == WIRE__VM__PHASE__COPYING &&
		    arbiter_cause(state, vm) > MOVE_CAUSE(LOAD))
			return vm;
	}
	return NULL;
}

static void round_plan_order(struct round *round, bool was_busy)
{
	const struct balance_view *view = round->view;
	struct balance_decision *decision = round->decision;
	unsigned budget = arbiter_budget(view->state, view->clock_ms, MOVE_CAUSE(SHARE));

	if (was_busy || !budget)
		snprintf(decision->waits, sizeof(decision->waits), "%s",
			 budget ? MSG_ARBITER_MIGRATING : MSG_ARBITER_RESERVED);
	if (was_busy)
		return;
	if (!decision->moves_n)
		decision->have_share = order_satisfied(&round->order);
	round->judged = 0;
	for (Wire__VmMove__Cause cause = MOVE_CAUSE(HEADROOM); cause <= MOVE_CAUSE(SHARE); cause++)
		round_plan(round, cause, budget);
}

/* While the balancer is held back, an administrator still hears of overload. */
static void round_plan_all(struct round *round, unsigned budget)
{
	const struct state *state = round->view->state;
	bool repairs = feature_level(state) >= FEATURE_ARBITER && !round->decision->is_held;
	uint64_t busy = arbiter_busy_nodes(state);

	round->yielding = round->acts ? find_yielding(state) : NULL;
	round->busy = busy & ~nodes_yielding(round);
	if (repairs)
		round_plan(round, MOVE_CAUSE(RULE), budget);
	round->judged = 0;
	round_plan(round, MOVE_CAUSE(MEMORY), round->acts ? budget : BALANCE_MOVES_MAX);
	if (repairs)
		round_plan_order(round, busy);
}

static void explain_veto(const struct round *round, struct balance_finding *finding)
{
	const struct balance_move *move = &round->vetoed;
	const struct state *state = round->view->state;

	if (move->vm && finding->node == move->from)
		record_linef(finding->text, sizeof(finding->text), MSG_ARBITER_COSTS_HEADROOM,
			     state_vm(state, move->vm)->name, node_name(state, move->to),
			     move->why);
}

/* A node that only waits for its turn, or for the brake, is no finding. */
static void round_explain(struct round *round, bool with_order)
{
	const struct movable permitted = { nodes_permitted, round }, calm = { nodes_calm, round };
	struct balance_decision *decision = round->decision;

	round->judged = round->rejected = 0;
	round->busy = 0;
	round->cause = MOVE_CAUSE(LOAD);
	decision->findings_n = pressure_unrelieved(round->pressure, &permitted, decision->findings,
						   BALANCE_FINDINGS_MAX);
	for (size_t i = 0; i < decision->findings_n; i++)
		explain_veto(round, &decision->findings[i]);
	round->cause = MOVE_CAUSE(SHARE);
	if (with_order)
		decision->findings_n += order_findings(&round->order, &calm,
						       decision->findings + decision->findings_n,
						       BALANCE_FINDINGS_MAX - decision->findings_n);
	decision->findings_n += pressure_slow_disks(round->pressure,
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
	unsigned budget = arbiter_budget(view->state, view->clock_ms, MOVE_CAUSE(LOAD));
	bool has_loads = any_load_is_known(view);

	*ret = (struct balance_decision){ .is_held = brake || !budget || !has_loads };
	if (balance_mode(view->state) == BALANCE_OFF)
		return;
	if (brake || !has_loads)
		snprintf(ret->waits, sizeof(ret->waits), "%s", brake ?: MSG_ARBITER_NO_LOADS);
	else if (!budget)
		snprintf(ret->waits, sizeof(ret->waits), MSG_ARBITER_NO_BUDGET,
			 (unsigned)state_setting_number(view->state, SET_BALANCE_MOVES_PER_HOUR));
	if (!has_loads)
		return;
	round.acts = !ret->is_held && !balance_why_not_automatic(view->state);
	round.reach = mem_new_array(struct reach, state_count(view->state, WIRE__TABLE__TABLE_VM));
	round.pressure = pressure_new(view);
	order_init(&round.order, view);
	round_plan_all(&round, budget);
	round_explain(&round, explains);
	order_done(&round.order);
	pressure_free(round.pressure);
	free(round.reach);
}

size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max)
{
	_cleanup_(freep) struct balance_decision *decision = mem_new(struct balance_decision);

	balance_decide(view, false, decision);
	if (decision->is_held)
		return 0;
	max = decision->moves_n < max ? decision->moves_n : max;
	memcpy(ret, decision->moves, max * sizeof(*ret));
	return max;
}
