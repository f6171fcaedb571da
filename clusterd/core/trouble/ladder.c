/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/trouble/ladder.h"

#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/overlap/work.h"
#include "messages/vm.h"

static const char *const rung_words[] = {
	[RUNG_NONE] = "",	[RUNG_TELL] = "tell",	    [RUNG_CAPTURE] = "capture",
	[RUNG_RESET] = "reset", [RUNG_RESTART] = "restart",
};

static enum rung rung_named(const char *word, size_t length)
{
	for (size_t i = RUNG_TELL; i < ARRAY_SIZE(rung_words); i++)
		if (strlen(rung_words[i]) == length && memcmp(rung_words[i], word, length) == 0)
			return (enum rung)i;
	return RUNG_NONE;
}

bool ladder_parse(const char *text, struct ladder *ret)
{
	struct ladder ladder = { 0 };
	const char *at = *text ? text : rung_words[RUNG_TELL];
	bool more = strcmp(text, "none") != 0;

	while (more) {
		size_t length = strcspn(at, ",");
		enum rung rung = rung_named(at, length);

		if (rung == RUNG_NONE || ladder.n == LADDER_RUNGS_MAX)
			return false;
		ladder.rungs[ladder.n++] = rung;
		more = at[length] == ',';
		at += length + more;
	}
	*ret = ladder;
	return true;
}

const char *ladder_word(enum rung rung)
{
	return rung_words[rung];
}

bool ladder_is_watched(const Wire__Vm *vm)
{
	struct ladder ladder;

	return ladder_parse(vm->on_hang, &ladder) && ladder.n > 0;
}

uint32_t ladder_timeout_s(const Wire__Vm *vm)
{
	return vm->hang_timeout_s ? vm->hang_timeout_s : HANG_TIMEOUT_DEFAULT_S;
}

const Wire__Trouble *ladder_trouble(const Wire__Vm *vm)
{
	static const Wire__Trouble none = WIRE__TROUBLE__INIT;

	return vm->trouble ? vm->trouble : &none;
}

enum rung ladder_next(const Wire__Vm *vm, uint32_t *ret_climbed)
{
	struct ladder ladder = { 0 };

	ladder_parse(vm->on_hang, &ladder);
	for (uint32_t i = ladder_trouble(vm)->climbed; i < ladder.n; i++) {
		if (ladder.rungs[i] == RUNG_TELL)
			continue;
		if (ret_climbed)
			*ret_climbed = i + 1;
		return ladder.rungs[i];
	}
	return RUNG_NONE;
}

bool ladder_is_free(const struct state *state, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	       !vm->unpause && !vm_work_against(state, vm, VM_ASK_RECOVER, 0);
}

const char *ladder_sign(const Wire__Vm *vm)
{
	return ladder_trouble(vm)->by_watchdog ? MSG_VM_HANG_FIRED : MSG_VM_HANG_SILENT;
}

void ladder_say_next(const Wire__Vm *vm, bool paused, struct buf *out)
{
	enum rung rung = ladder_next(vm, NULL);

	if (rung != RUNG_NONE)
		buf_printf(out, MSG_VM_HANG_NEXT, ladder_word(rung));
	else
		buf_printf(out, paused ? MSG_VM_HANG_LEFT_PAUSED : MSG_VM_HANG_LEFT, vm->name,
			   vm->name);
}
