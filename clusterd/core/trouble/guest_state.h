/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_TROUBLE_GUEST_STATE_H
#define CLUSTERD_CORE_TROUBLE_GUEST_STATE_H

/*
 * The states that a guest enters by itself; doc/guest-states.md has what each command does in them.
 *
 * A guest that sleeps or has crashed is on record as paused, with a word in Vm.seen_reason, which
 * every feature level can keep. A sleeping guest can wake at any time, so its agent reports it as
 * RUNNING with that word, and only the phase RUN takes it for paused. The same holds for a guest
 * whose QEMU does not respond.
 */

#include <stdbool.h>
#include <string.h>

#include "wire/schema.pb-c.h"

#define GUEST_ASLEEP "asleep"
#define GUEST_CRASHED "crashed"
#define GUEST_UNRESPONSIVE "unresponsive"

static inline bool guest_state_is(const Wire__Vm *vm, const char *reason)
{
	return vm->seen == WIRE__VM__SEEN__SUSPENDED && strcmp(vm->seen_reason, reason) == 0;
}

/* The guest can be neither resumed nor paused. */
static inline bool guest_state_is_broken(const Wire__Vm *vm)
{
	return guest_state_is(vm, GUEST_CRASHED) || guest_state_is(vm, GUEST_UNRESPONSIVE);
}

/* It is on record as paused, but nobody has paused it, and it may go on at any time. */
static inline bool guest_state_may_end(const Wire__Vm *vm)
{
	return guest_state_is(vm, GUEST_ASLEEP) || guest_state_is(vm, GUEST_UNRESPONSIVE);
}

static inline bool guest_state_is_own(const Wire__Vm *vm)
{
	return guest_state_is(vm, GUEST_ASLEEP) || guest_state_is_broken(vm);
}

/* The event or detail that tells of Vm.freeze. The caller frees it. */
char *guest_state_say_freeze(Wire__Vm__Freeze freeze, const char *vm, const char *node);

struct apply;

/* Each of these does nothing, and returns false, below FEATURE_GUEST_STATES. */

/* The pause that has just been recorded is the guest's own, and an event has said so. */
bool apply_guest_state_note(struct apply *apply, Wire__Vm *vm);
/* The command is refused, because the guest sleeps, has crashed or does not respond. */
bool apply_guest_state_refuses(struct apply *apply, const Wire__Vm *vm);
/* The agent can do this action, although the guest is on record as paused. */
bool apply_guest_state_takes(const struct apply *apply, const Wire__Vm *vm,
			     Wire__Vm__Action action);

#endif
