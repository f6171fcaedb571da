/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/offload.h"

#include "placement/node_vms.h"

/* ---- what a move is worth, and what it costs ---- */

/*
 * Both in thousandths of a processor times milliseconds. An overload is assumed to last for another
 * hour. A migration keeps a processor busy on either side, and slows the VM down by a tenth; each
 * moment of its pause counts as a hundred.
 */
enum { LASTS_MS = 3600 * 1000, WORK = 2000, SLOWER = 10, STILL = 100, PAYS = 2 };
/* Longer waits count as this, in thousandths of the time: at most four times the load. */
enum { WAIT_MOST = 750 };

static int64_t cost_of(const struct offload_vm *vm, int64_t does)
{
	int64_t still_ms = vm->pause_ms < vm->move_ms ? vm->pause_ms : vm->move_ms;

	return vm->move_ms * (WORK + does / SLOWER) + still_ms * (1000 + does) * STILL;
}

/* The load that it would have if it never had to wait. */
static int64_t load_unhindered(const struct offload_vm *vm, int64_t does)
{
	uint32_t wait = vm->wait < WAIT_MOST ? vm->wait : WAIT_MOST;

	return does * 1000 / (1000 - wait);
}

/* ---- how busy nodes are ---- */

struct context {
	struct assignment *assignment;
	const struct offload *offload;
	struct node_vms node_vms;		/* as it was before */
	unsigned high, low;
	int64_t leaving[PLAN_NODES];	/* of n-1: what it will be rid of … */
	int64_t peaks[PLAN_NODES];	/* … and what those that come can do beyond their average */
	uint64_t left;			/* nodes that a VM is leaving */
};

/* With all that are on it, and whatever else it does. */
static int64_t done_by(const struct context *context, uint32_t node)
{
	return context->assignment->use.used[node - 1][PLAN_CPU];
}

static int64_t load_of(const struct context *context, uint32_t node)
{
	return done_by(context, node) - context->leaving[node - 1];
}

/* How much is above so many thousandths of what it has. */
static int64_t load_above(const struct context *context, uint32_t node, unsigned part)
{
	return load_of(context, node) -
	       context->assignment->node[node - 1].has[PLAN_CPU] * part / 1000;
}

/* How much more it can take, whatever those do that are on their way. */
static int64_t node_spare(const struct context *context, uint32_t node)
{
	return context->assignment->node[node - 1].has[PLAN_CPU] * context->low / 1000 -
	       done_by(context, node) - context->peaks[node - 1];
}

static void peaks_add_vm(struct context *context, uint32_t vm, uint64_t nodes)
{
	int64_t more = load_unhindered(&context->offload->vms[vm], context->offload->vms[vm].peak) -
		       context->assignment->of->vms[vm].takes[PLAN_CPU];

	for (; nodes && more > 0; nodes &= nodes - 1)
		context->peaks[plan_lowest(nodes) - 1] += more;
}

static void context_init(struct assignment *assignment, const struct offload *offload,
			 struct context *ret)
{
	*ret = (struct context){ .assignment = assignment, .offload = offload };
	ret->high = offload->high ? offload->high : OFFLOAD_HIGH;
	ret->low = offload->low ? offload->low : OFFLOAD_LOW;
	node_vms_find(assignment, &ret->node_vms);
	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint64_t leaves = plan_bit(offload->vms[v].leaves) & assignment->on[v];

		if (!(assignment->on[v] & (assignment->on[v] - 1)))
			continue;
		if (leaves)
			ret->leaving[plan_lowest(leaves) - 1] +=
				assignment->of->vms[v].takes[PLAN_CPU];
		ret->left |= leaves;
		peaks_add_vm(ret, v, assignment->on[v] & ~leaves);
	}
}

/* ---- one move after the other ---- */

struct rescue {
	uint32_t vm, to;		/* to: 0 = there is none */
	int64_t gain;
	enum plan_reason reason;
};

/* The node that will have the most to spare then, in parts of what it has. */
static uint32_t calmest_node(struct context *context, uint32_t vm, uint64_t among)
{
	struct assignment *assignment = context->assignment;
	const struct plan_vm *of = &assignment->of->vms[vm];
	const struct offload_vm *with = &context->offload->vms[vm];
	int64_t peak = load_unhindered(with, with->peak), most = -1;
	uint64_t on = assignment->on[vm], open = 0;
	uint32_t best = 0;

	among &= of->moves & ~on & ~with->left & assignment->nodes;
	for (; among; among &= among - 1)
		if (node_spare(context, plan_lowest(among)) >= peak)
			open |= among & -among;
	open = assignment_fitting(assignment, of->takes, assignment_ruled(assignment, vm, open));
	open = assignment_liked(assignment, vm, open | on) & ~on;
	for (; open; open &= open - 1) {
		uint32_t node = plan_lowest(open);
		int64_t part = assignment_part(&assignment->node[node - 1], PLAN_CPU,
					       node_spare(context, node) - peak);

		if (part > most) {
			most = part;
			best = node;
		}
	}
	return best;
}

/* How much less is done too much, or waited for, when the VM has left its node. */
static int64_t offload_of(const struct context *context, uint32_t vm, uint32_t from,
			  enum plan_reason *ret_reason)
{
	const struct offload_vm *with = &context->offload->vms[vm];
	int64_t does = context->assignment->of->vms[vm].takes[PLAN_CPU], relieved = 0, more = 0;

	if ((context->offload->hot & plan_bit(from)) &&
	    load_above(context, from, context->high) > 0) {
		relieved = load_above(context, from, context->low);
		relieved = relieved < does ? relieved : does;
	}
	/* The others wait less then, too: that is seen before the next one goes. */
	if (with->waits && !(context->left & plan_bit(from)))
		more = load_unhindered(with, does) - does;
	*ret_reason = more > relieved ? PLAN_WAITS : PLAN_RELIEVES;
	return relieved + more;
}

static void try_vm(struct context *context, uint32_t vm, uint32_t from, uint64_t to,
		   struct rescue *best)
{
	const struct offload_vm *with = &context->offload->vms[vm];
	enum plan_reason reason;
	int64_t benefit, cost;
	uint32_t node;

	if (!with->may || with->move_ms >= LASTS_MS ||
	    context->assignment->on[vm] != plan_bit(from))
		return;
	benefit = offload_of(context, vm, from, &reason) * (LASTS_MS - with->move_ms);
	cost = cost_of(with, context->assignment->of->vms[vm].takes[PLAN_CPU]);
	if (benefit < PAYS * cost || benefit - cost <= best->gain)
		return;
	node = calmest_node(context, vm, to);
	if (node)
		*best = (struct rescue){ vm, node, benefit - cost, reason };
}

static struct rescue best_rescue(struct context *context)
{
	uint64_t calm = ~(context->offload->hot | context->offload->pressed);
	struct rescue best = { 0 };

	for (uint32_t node = 1; node <= PLAN_NODES; node++)
		for (size_t t = context->node_vms.first[node - 1];
		     t < context->node_vms.first[node]; t++)
			try_vm(context, context->node_vms.vms[t], node, calm, &best);
	return best;
}

static uint32_t load_thousandths(const struct context *context, uint32_t node)
{
	int64_t has = context->assignment->node[node - 1].has[PLAN_CPU];

	return has > 0 ? (uint32_t)(load_of(context, node) * 1000 / has) : 0;
}

static void offload_write_plan(struct context *context, const struct rescue *rescue,
			       struct plan *plan)
{
	uint32_t from = plan_lowest(context->assignment->on[rescue->vm]);
	struct plan_step step = { .vm = rescue->vm, .from = from, .to = rescue->to,
				  .kind = PLAN_MOVE, .reason = rescue->reason };

	step.load_before = load_thousandths(context, from);
	assignment_set(context->assignment, rescue->vm, plan_bit(rescue->to));
	step.load_after = load_thousandths(context, from);
	peaks_add_vm(context, rescue->vm, plan_bit(rescue->to));
	context->left |= plan_bit(from);
	plan_add_step(plan, &step);
}

void offload_plan(struct assignment *assignment, const struct offload *offload, struct plan *plan)
{
	uint64_t before = assignment->evaluations;
	struct context context;

	context_init(assignment, offload, &context);
	for (unsigned i = 0; i < offload->moves; i++) {
		struct rescue best = best_rescue(&context);

		if (!best.to)
			break;
		offload_write_plan(&context, &best, plan);
	}
	node_vms_free(&context.node_vms);
	plan->evaluations += assignment->evaluations - before;
}

/* ---- for how long is a while ---- */

bool offload_is_hot(const struct load *load, int64_t has, unsigned high)
{
	return has > 0 && (int64_t)load_least(load, LOAD_WINDOWS).cpu * 1000 >
				  has * (high ? high : OFFLOAD_HIGH);
}

bool offload_waits(const struct load *load, unsigned wait)
{
	return load_least(load, LOAD_WINDOWS).wait > (wait ? wait : OFFLOAD_WAIT);
}

/* ---- what came before ---- */

/* Hours; and how many times that it does not go back, and that it is remembered. */
enum { HOUR_MS = 3600 * 1000, REST_MOST = 24, NOT_BACK = 2, REMEMBERED = 4 };

/* For how long it stays after the last time. */
static uint64_t rest_ms(const struct offload_past *past)
{
	uint64_t hours = 1;

	for (uint32_t i = 1; i < past->times && hours < REST_MOST; i++)
		hours *= 2;
	return HOUR_MS * (hours < REST_MOST ? hours : REST_MOST);
}

/* The rest of that many such times; a clock that was set back starts them again. */
static uint64_t left_ms(const struct offload_past *past, unsigned rests, uint64_t now_ms)
{
	uint64_t passed = now_ms > past->moved_ms ? now_ms - past->moved_ms : 0;
	uint64_t lasts = past->times ? rests * rest_ms(past) : 0;

	return passed < lasts ? lasts - passed : 0;
}

uint64_t offload_rests_ms(const struct offload_past *past, uint64_t now_ms)
{
	return left_ms(past, 1, now_ms);
}

uint64_t offload_left(const struct offload_past *past, uint64_t now_ms)
{
	return left_ms(past, NOT_BACK, now_ms) ? past->left : 0;
}

void offload_note(struct offload_past *past, uint32_t from, uint64_t now_ms)
{
	if (!left_ms(past, REMEMBERED, now_ms))
		*past = (struct offload_past){ 0 };
	past->moved_ms = now_ms;
	past->times++;
	past->left |= plan_bit(from);
}
