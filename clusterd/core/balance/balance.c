/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/balance.h"

#include <string.h>

#include "clusterd/core/balance/pressure.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/trouble/guest_state.h"
#include "placement/offload.h"

enum { HOUR_MS = 3600 * 1000 };

enum balance_mode balance_mode(const struct state *state)
{
	const char *word = state_setting(state, SET_BALANCE_MODE);

	return strcmp(word, "automatic") == 0 ? BALANCE_AUTOMATIC
	       : strcmp(word, "off") == 0     ? BALANCE_OFF
					      : BALANCE_RECOMMEND;
}

/* ---- what came before ---- */

static struct offload_past past_of(const Wire__Vm *vm)
{
	return vm->relieved ? (struct offload_past){ vm->relieved->moved_ms, vm->relieved->times,
						     vm->relieved->left }
			    : (struct offload_past){ 0 };
}

void balance_note(Wire__Vm *vm, uint32_t from, uint64_t clock_ms)
{
	struct offload_past past = past_of(vm);
	Wire__Relieved relieved = WIRE__RELIEVED__INIT;

	offload_note(&past, from, clock_ms);
	relieved.moved_ms = past.moved_ms;
	relieved.times = past.times;
	relieved.left = past.left;
	record_message((ProtobufCMessage **)&vm->relieved, &relieved.base);
}

/* How many more may be moved in this hour. */
static unsigned moves_left_this_hour(const struct balance_view *view)
{
	uint64_t left = state_setting_number(view->state, SET_BALANCE_MOVES_PER_HOUR);

	for (size_t i = 0; i < state_count(view->state, WIRE__TABLE__TABLE_VM) && left; i++) {
		const Wire__Vm *vm = state_at(view->state, WIRE__TABLE__TABLE_VM, i);

		left -= vm->relieved && view->clock_ms < vm->relieved->moved_ms + HOUR_MS;
	}
	return (unsigned)left;
}

/* ---- what there is ---- */

static bool vm_is_resting(const struct balance_view *view, const Wire__Vm *vm)
{
	struct offload_past past = past_of(vm);

	return offload_rests_ms(&past, view->clock_ms) != 0;
}

/* Does nothing speak against moving it now? */
static bool may_move(const struct balance_view *view, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && vm->n_maybe == 1 && !vm->queued &&
	       vm->wanted != WIRE__VM__WANTED__STOPPED && !vm->unmanaged && !vm->no_ha &&
	       !vm->no_balance && vm->action == WIRE__VM__ACTION__NO_ACTION &&
	       !guest_state_is_own(vm) && !vm_is_resting(view, vm);
}

static uint64_t destinations(void *userdata, uint32_t position)
{
	const struct balance_view *view = userdata;
	const Wire__Vm *vm = state_at(view->state, WIRE__TABLE__TABLE_VM, position);
	struct offload_past past = past_of(vm);

	if (!may_move(view, vm))
		return 0;
	return place_movable(view->state, view->ready & ~offload_left(&past, view->clock_ms), vm);
}

static uint32_t position_of(const struct state *state, uint64_t id)
{
	const Wire__Vm *vm = state_vm(state, id);
	uint32_t position = 0;

	while (state_at(state, WIRE__TABLE__TABLE_VM, position) != vm)
		position++;
	return position;
}

size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max)
{
	struct movable movable = { destinations, (void *)view };
	struct pressure *pressure = pressure_new(view);
	size_t n = 0, budget = moves_left_this_hour(view);

	for (; n < max && n < budget && pressure_next(pressure, &movable, &ret[n]); n++)
		pressure_moved(pressure, position_of(view->state, ret[n].vm), ret[n].to);
	pressure_free(pressure);
	return n;
}
