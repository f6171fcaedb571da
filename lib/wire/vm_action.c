/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/vm_action.h"

#include <string.h>

#include "base/cleanup.h"

#define KIND(x) WIRE__OPERATION__KIND__##x
#define WANTED(x) WIRE__VM__WANTED__##x
#define ORDER(x) WIRE__VM__ACTION__##x

static const struct vm_action actions[] = {
	{ "start", "%s runs", KIND(START), WANTED(RUNNING) },
	{ "stop", "%s is off", KIND(STOP), WANTED(STOPPED) },
	{ "pause", "%s is paused", KIND(PAUSE), WANTED(PAUSED) },
	{ "resume", "%s runs", KIND(RESUME), WANTED(RUNNING) },
	{ "reset", "%s was reset", KIND(RESET), WANTED(RUNNING), ORDER(RESET), .restarts = true },
	{ "reboot", "%s was asked to reboot", KIND(REBOOT), WANTED(RUNNING), ORDER(REBOOT),
	  .restarts = true },
};

const struct vm_action *vm_action_named(const char *word)
{
	for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
		if (strcmp(actions[i].word, word) == 0)
			return &actions[i];
	return NULL;
}

const struct vm_action *vm_action_of_kind(Wire__Operation__Kind kind)
{
	for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
		if (actions[i].kind == kind)
			return &actions[i];
	return NULL;
}

const struct vm_action *vm_action_ordered(Wire__Vm__Action action)
{
	for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
		if (actions[i].action == action && action != ORDER(NO_ACTION))
			return &actions[i];
	return NULL;
}

bool vm_action_changes_disks(Wire__Vm__Action action)
{
	const struct vm_action *row = vm_action_ordered(action);

	return row && row->changes_disks;
}

bool vm_action_discards_edit(const Wire__DomChange *how)
{
	return how && how->kind == WIRE__DOM_CHANGE__KIND__SIZE && how->n_settings == 1 &&
	       strcmp(how->settings[0]->key, DOM_CHANGE_DISCARD) == 0;
}
