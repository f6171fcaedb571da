/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_TROUBLE_LADDER_H
#define CLUSTERD_CORE_TROUBLE_LADDER_H

/*
 * The ladder: what is done about a guest that hangs (Vm.on_hang), rung by rung.
 *
 *	UNWATCHED --its guest agent answers--> WELL --silent for hang_timeout--> HUNG
 *	    ^  |                                | ^                              | ^ |
 *	    |  +--------------------------------|-|----its watchdog fires--------|-+ |
 *	    |                                   | +----its guest agent answers---+   |
 *	    +--it boots anew, or its guest agent is stopped--------------------------+
 *
 * Rungs are taken only in HUNG, and each of them once: Trouble.climbed counts them through resets,
 * starts and migrations, until the guest has been well for LADDER_FORGET_MS or an administrator
 * sets on_hang. So no guest is reset in a loop.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "clusterd/core/state/state.h"

enum {
	LADDER_RUNGS_MAX = 8,
	LADDER_FORGET_MS = 3600 * 1000,
	HANG_TIMEOUT_MIN_S = 10,
	HANG_TIMEOUT_DEFAULT_S = 60,
	HANG_TIMEOUT_MAX_S = 3600,
};

enum rung { RUNG_NONE, RUNG_TELL, RUNG_CAPTURE, RUNG_RESET, RUNG_RESTART };

/* Without a rung the guest is not watched. */
struct ladder {
	enum rung rungs[LADDER_RUNGS_MAX];
	size_t n;
};

/* "none", "tell,capture,reset"; "" is "tell". */
bool ladder_parse(const char *text, struct ladder *ret);
const char *ladder_word(enum rung rung);

bool ladder_is_watched(const Wire__Vm *vm);
uint32_t ladder_timeout_s(const Wire__Vm *vm);
/* The VM's trouble; an empty one if it has none. */
const Wire__Trouble *ladder_trouble(const Wire__Vm *vm);
/*
 * The next rung that does something, and Trouble.climbed after it; RUNG_NONE: none is left. Every
 * hang is told, so `tell` is never the next one.
 */
enum rung ladder_next(const Wire__Vm *vm, uint32_t *ret_climbed);
/* No operation has a claim on the VM, and it is to run. */
bool ladder_is_free(const struct state *state, const Wire__Vm *vm);

/* The sign of the last hang, and the next rung, as messages. */
const char *ladder_sign(const Wire__Vm *vm);
void ladder_say_next(const Wire__Vm *vm, bool paused, struct buf *out);

#endif
