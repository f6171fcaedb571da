/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/trial/change.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/command/command.h"
#include "messages/trial.h"

struct change_trial {
	struct trial_queue *queue;
	char *vm, *node;
	char *before;			/* the VM's definition on record; NULL: it is new */
	bool is_strict;			/* an objection refuses the command */
	bool is_largest;		/* no node has more CPUs than this one */
	enum trial_outcome outcome;	/* for the new definition */
	char *why;
	change_trial_fn *done;
	void *context;
};

void change_trial_free(struct change_trial *trial)
{
	if (!trial)
		return;
	trial_queue_forget(trial->queue, trial);
	free(trial->vm);
	free(trial->node);
	free(trial->before);
	free(trial->why);
	free(trial);
}

static void conclude(struct change_trial *trial, bool refuses)
{
	_cleanup_(freep) char *text = mem_printf(refuses ? MSG_TRIAL_REFUSED : MSG_TRIAL_WARNING,
						 trial->vm, trial->node, trial->why);

	trial->done(trial->context, refuses ? text : NULL, refuses ? NULL : text);
}

static void on_former_tried(void *context, enum trial_outcome outcome, const char *why)
{
	struct change_trial *trial = context;

	/* Pins are checked last, so a definition that fails by them has passed all else. */
	conclude(trial, outcome != TRIAL_OBJECTED && outcome != trial->outcome);
}

static void on_change_tried(void *context, enum trial_outcome outcome, const char *why)
{
	struct change_trial *trial = context;
	_cleanup_(freep) char *doubt =
		outcome == TRIAL_UNKNOWN ? mem_printf(MSG_TRIAL_UNKNOWN, trial->node, why) : NULL;

	trial->outcome = outcome;
	trial->why = mem_strdup(why);
	if (outcome == TRIAL_PASSED || doubt)
		trial->done(trial->context, NULL, doubt);
	/* It may be pinned for a larger node. */
	else if (!trial->is_strict || (outcome == TRIAL_HOST_LACKS && !trial->is_largest))
		conclude(trial, false);
	else if (trial->before)
		trial_queue_ask(trial->queue, trial->before, on_former_tried, trial);
	else
		conclude(trial, true);
}

static bool has_most_cpus(const struct state *state, const Wire__NodeFacts *facts)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->witness && node->facts && node->facts->cpus > facts->cpus)
			return false;
	}
	return true;
}

/* A VM that is added without a start may be meant for another libvirt, or be mended later. */
static bool is_strict(const Wire__Command *command, const json_t *request)
{
	const json_t *strict = json_object_get(request, "strict");

	if (strict)
		return json_is_true(strict);
	return command->body_case != WIRE__COMMAND__BODY_VM_ADD ||
	       command->vm_add->vm->wanted != WIRE__VM__WANTED__STOPPED;
}

struct change_trial *change_trial_begin(struct trial_queue *queue, const struct state *state,
					const Wire__Command *command, const json_t *request,
					change_trial_fn *done, void *context)
{
	const struct given_definition given = command_given_definition(command);
	const Wire__Node *self = state_node(state, command->node);
	const Wire__Vm *vm = command->body_case == WIRE__COMMAND__BODY_VM_ADD
				     ? NULL
				     : state_vm_named(state, given.name);
	struct change_trial *trial;

	if (!queue || !self || !self->facts || trial_is_pointless(self->facts, given.essence) ||
	    (vm && strcmp(vm->xml, given.xml) == 0))
		return NULL;
	trial = mem_new(struct change_trial);
	*trial = (struct change_trial){ .queue = queue,
					.vm = mem_strdup(given.name),
					.node = mem_strdup(self->name),
					.before = vm ? mem_strdup(vm->xml) : NULL,
					.is_strict = is_strict(command, request),
					.is_largest = has_most_cpus(state, self->facts),
					.done = done,
					.context = context };
	trial_queue_ask(queue, given.xml, on_change_tried, trial);
	return trial;
}
