/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/relief.h"

#include <stdio.h>

#include "clusterd/core/balance/order.h"
#include "clusterd/core/balance/pressure.h"
#include "clusterd/core/state/record.h"
#include "messages/arbiter.h"

/* After so many windows, a figure says little about the migration. */
enum { WINDOWS_MAX = 6 };

bool relief_is_awaited(const Wire__Operation *op)
{
	return op->relief && op->relief->state == WIRE__RELIEF__STATE__AWAITED;
}

Wire__Relief__State relief_measure(const struct balance_view *view, const Wire__Operation *op,
				   uint64_t wall_ms, uint32_t *ret_value)
{
	uint64_t window_ms = loads_window_ms(view->state), late_ms = WINDOWS_MAX * window_ms;
	const Wire__Vm *vm = state_vm(view->state, op->vm);

	/* The end has the time of another node, whose clock may be wrong either way. */
	if (op->outcome != WIRE__OPERATION__OUTCOME__DONE || !vm || vm->owner != op->to ||
	    wall_ms > op->ended_ms + late_ms || op->ended_ms > wall_ms + late_ms)
		return WIRE__RELIEF__STATE__UNKNOWN;
	if (!balance_is_for_pressure(op->cause)) {
		*ret_value = order_measure(view, op);
		return WIRE__RELIEF__STATE__MEASURED;
	}
	/* The window must not include the migration itself. */
	return wall_ms >= op->ended_ms + window_ms + loads_report_ms(view->state) &&
			       pressure_measure(view, op->relief, op->node, ret_value)
		       ? WIRE__RELIEF__STATE__MEASURED
		       : WIRE__RELIEF__STATE__AWAITED;
}

static void say_figure(const struct state *state, const Wire__Operation *op, char *ret_text,
		       size_t size)
{
	const Wire__Vm *vm = op->relief->vm ? state_vm(state, op->relief->vm) : NULL;
	const char *name = vm		    ? vm->name
			   : op->relief->vm ? MSG_ARBITER_REMOVED_VM
					    : node_name(state, op->node);

	switch (op->relief->measure) {
	case WIRE__RELIEF__MEASURE__CPU:
		snprintf(ret_text, size, MSG_ARBITER_OF_CPU, name);
		break;
	case WIRE__RELIEF__MEASURE__CPU_WAIT:
		snprintf(ret_text, size, MSG_ARBITER_OF_CPU_WAIT, name);
		break;
	case WIRE__RELIEF__MEASURE__MEMORY_WAIT:
		snprintf(ret_text, size, MSG_ARBITER_OF_MEMORY_WAIT, name);
		break;
	case WIRE__RELIEF__MEASURE__MEMORY:
		snprintf(ret_text, size, MSG_ARBITER_OF_MEMORY, name);
		break;
	case WIRE__RELIEF__MEASURE__BROKEN:
		snprintf(ret_text, size, MSG_ARBITER_OF_BROKEN, op->vm_name);
		break;
	default:
		snprintf(ret_text, size, MSG_ARBITER_OF_UNPROTECTED);
	}
}

enum { VALUE_SIZE = 16 };

static const char *format_value(char room[VALUE_SIZE], const Wire__Relief *relief, uint32_t value)
{
	if (relief->measure >= WIRE__RELIEF__MEASURE__BROKEN)
		snprintf(room, VALUE_SIZE, "%u", value);
	else
		snprintf(room, VALUE_SIZE, "%u %%", value / 10);
	return room;
}

void relief_say(const struct state *state, const Wire__Operation *op, char *ret_text, size_t size)
{
	char figure[200], before[VALUE_SIZE], expected[VALUE_SIZE], measured[VALUE_SIZE];
	const Wire__Relief *relief = op->relief;

	say_figure(state, op, figure, sizeof(figure));
	format_value(before, relief, relief->before);
	format_value(expected, relief, relief->expected);
	if (relief->state == WIRE__RELIEF__STATE__MEASURED)
		snprintf(ret_text, size, MSG_ARBITER_MEASURED, figure, before, expected,
			 format_value(measured, relief, relief->measured));
	else if (op->outcome != WIRE__OPERATION__OUTCOME__RUNNING &&
		 op->outcome != WIRE__OPERATION__OUTCOME__DONE)
		snprintf(ret_text, size, MSG_ARBITER_UNMOVED, figure, before, expected);
	else
		snprintf(ret_text, size,
			 relief_is_awaited(op) ? MSG_ARBITER_AWAITED : MSG_ARBITER_UNMEASURED,
			 figure, before, expected);
}
