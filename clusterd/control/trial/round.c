/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/trial/round.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/idmap.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/objections.h"
#include "process/clock.h"
#include "wire/message.h"

enum {
	ROUND_PAUSE_MS = 2000,		/* changes come in bursts */
	STEP_PAUSE_MS = 100,		/* leaves libvirt and the daemon to other work */
	STEP_VMS = 200,
	AGAIN_MS = 60000,		/* a package that was missing may be installed by then */
};

struct verdict {
	uint64_t tried;			/* the digest of the definition and the node's software */
	uint64_t text;			/* the digest of the definition alone */
	uint64_t again_ms;		/* 0: it holds until the first digest changes */
	enum trial_outcome outcome;
	char *why;
};

struct trial_rounds {
	const struct runtime *runtime;
	struct trial_queue *queue;
	const struct core *core;
	uint32_t node;
	struct control *control;
	struct idmap verdicts;		/* by VM */
	struct runtime_timer timer;
	bool is_busy;			/* a round is under way, or about to begin */
	uint64_t index;			/* of the log, when the last round began */
	uint64_t vm;			/* the last one that this round has looked at; 0: none */
	uint64_t trying, text;		/* the digests of that VM's trial */
	Wire__Objections *reported;	/* last; NULL: nothing yet */
	uint64_t reported_ms;
};

static void verdict_free(void *value)
{
	struct verdict *verdict = value;

	if (verdict)
		free(verdict->why);
	free(verdict);
}

struct trial_rounds *trial_rounds_new(const struct runtime *runtime, struct trial_queue *queue,
				      const struct core *core, uint32_t node,
				      struct control *control)
{
	struct trial_rounds *rounds = mem_new(struct trial_rounds);

	*rounds = (struct trial_rounds){ runtime, queue, core, node, control };
	return rounds;
}

void trial_rounds_free(struct trial_rounds *rounds)
{
	if (!rounds)
		return;
	trial_queue_forget(rounds->queue, rounds);
	runtime_timer_stop(rounds->runtime, &rounds->timer);
	idmap_free(&rounds->verdicts, verdict_free);
	wire_free(rounds->reported);
	free(rounds);
}

/* This node's record; NULL: it cannot try a definition now, or no record could take the answer. */
static const Wire__Node *able_self(const struct trial_rounds *rounds)
{
	const struct state *state = core_state(rounds->core);
	const Wire__Node *self = state_node(state, rounds->node);

	return feature_level(state) >= FEATURE_TRIALS && self && !self->witness && self->facts &&
			       self->facts->agent_ok
		       ? self
		       : NULL;
}

static bool is_tried(const Wire__Node *self, const Wire__Vm *vm)
{
	return vm && !vm->unmanaged && !vm->is_template &&
	       !trial_is_pointless(self->facts, vm->essence);
}

/* ---------------------------------------------------------------- the report */

/* An objection that an earlier daemon has recorded holds until this one has a verdict. */
static bool find_objection(const struct trial_rounds *rounds, const Wire__Node *self,
			   const Wire__Vm *vm, Wire__Objection *ret)
{
	const struct verdict *verdict = idmap_get(&rounds->verdicts, vm->id);
	const Wire__Objection *recorded = objection_listed(self, vm->id);

	if (!verdict || verdict->outcome == TRIAL_UNKNOWN) {
		if (recorded)
			*ret = *recorded;
		return recorded;
	}
	*ret = (Wire__Objection)WIRE__OBJECTION__INIT;
	ret->vm = vm->id;
	ret->why = verdict->why;
	ret->digest = verdict->text;
	ret->of_host = verdict->outcome == TRIAL_HOST_LACKS;
	return verdict->outcome != TRIAL_PASSED;
}

static void hand_in_report(const struct trial_rounds *rounds, Wire__Objections *objections)
{
	Wire__Command command = WIRE__COMMAND__INIT;

	command.body_case = WIRE__COMMAND__BODY_OBJECTIONS;
	command.objections = objections;
	control_propose(rounds->control, &command);
}

/* False: the record says so already. */
static bool report_objections(struct trial_rounds *rounds, const Wire__Node *self)
{
	const struct state *state = core_state(rounds->core);
	Wire__Objection entries[OBJECTIONS_MAX + 1], *list[OBJECTIONS_MAX];
	Wire__Objections now = WIRE__OBJECTIONS__INIT;

	now.list = list;
	for (size_t i = 0; !now.unlisted && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		Wire__Objection *entry = &entries[now.n_list];

		if (!is_tried(self, vm) || !find_objection(rounds, self, vm, entry))
			continue;
		if (now.n_list < OBJECTIONS_MAX)
			list[now.n_list++] = entry;
		else
			now.unlisted = vm->id;
	}
	if (self->objections ? wire_equal(&self->objections->base, &now.base) : !now.n_list)
		return false;
	/* A report that the record has not taken would begin the next round, and so on for ever. */
	if (rounds->reported && wire_equal(&rounds->reported->base, &now.base) &&
	    clock_ms() < rounds->reported_ms + AGAIN_MS)
		return true;
	wire_free(rounds->reported);
	rounds->reported = wire_dup(&now.base);
	rounds->reported_ms = clock_ms();
	hand_in_report(rounds, rounds->reported);
	return true;
}

/* ---------------------------------------------------------------- a round */

static void round_step(void *context);

static void step_after(struct trial_rounds *rounds, uint64_t ms)
{
	runtime_timer_stop(rounds->runtime, &rounds->timer);
	runtime_timer_arm(rounds->runtime, &rounds->timer, ms, round_step, rounds);
}

static void on_vm_tried(void *context, enum trial_outcome outcome, const char *why)
{
	struct trial_rounds *rounds = context;
	struct verdict *verdict = mem_new(struct verdict);
	const Wire__Node *self = able_self(rounds);
	bool is_listed = self && objection_listed(self, rounds->vm);

	*verdict = (struct verdict){ rounds->trying, rounds->text,
				     outcome == TRIAL_PASSED ? 0 : clock_ms() + AGAIN_MS, outcome,
				     mem_strdup(why) };
	verdict_free(idmap_put(&rounds->verdicts, rounds->vm, verdict));
	step_after(rounds, STEP_PAUSE_MS);
	/* The first round over thousands of VMs takes minutes. */
	if (self && is_listed == (outcome == TRIAL_PASSED))
		report_objections(rounds, self);
}

static uint64_t digest_of_trial(const Wire__NodeFacts *facts, const Wire__Vm *vm)
{
	const char *const texts[] = { facts->libvirt_version, facts->qemu_version, vm->xml };
	uint64_t digest = digest_add_u64(digest_start(), 2 * facts->cpus + facts->uefi);

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		digest = digest_add(digest, texts[i], strlen(texts[i]) + 1);
	return digest_finish(digest);
}

/* False: its verdict holds. */
static bool try_vm(struct trial_rounds *rounds, const Wire__Node *self, const Wire__Vm *vm)
{
	const struct verdict *verdict = idmap_get(&rounds->verdicts, vm->id);

	rounds->trying = digest_of_trial(self->facts, vm);
	if (verdict && verdict->tried == rounds->trying &&
	    (!verdict->again_ms || clock_ms() < verdict->again_ms))
		return false;
	rounds->text = digest_bytes(vm->xml, strlen(vm->xml));
	trial_queue_ask(rounds->queue, vm->xml, on_vm_tried, rounds);
	return true;
}

/* Returns whether a verdict is left that does not hold for good. */
static bool prune_verdicts(struct trial_rounds *rounds, const Wire__Node *self)
{
	bool is_passing = false;

	for (size_t i = idmap_count(&rounds->verdicts); i-- > 0;) {
		uint64_t id;
		const struct verdict *verdict = idmap_at(&rounds->verdicts, i, &id);

		if (is_tried(self, state_vm(core_state(rounds->core), id)))
			is_passing |= verdict->again_ms != 0;
		else
			verdict_free(idmap_remove(&rounds->verdicts, id));
	}
	return is_passing;
}

static void round_end(struct trial_rounds *rounds, const Wire__Node *self)
{
	bool is_passing = self && prune_verdicts(rounds, self);
	struct core_standing standing;

	rounds->vm = 0;
	/* The next round repeats a report that has not reached the log. */
	if ((self && report_objections(rounds, self)) || is_passing)
		step_after(rounds, AGAIN_MS);
	rounds->is_busy = false;
	core_standing(rounds->core, &standing);
	trial_rounds_stepped(rounds, &standing);
}

static void round_step(void *context)
{
	struct trial_rounds *rounds = context;
	const struct state *state = core_state(rounds->core);
	const Wire__Node *self = able_self(rounds);
	size_t first = state_lower(state, WIRE__TABLE__TABLE_VM, rounds->vm + 1);
	struct core_standing standing;

	runtime_timer_fired(&rounds->timer);
	rounds->is_busy = true;
	core_standing(rounds->core, &standing);
	if (!rounds->vm)
		rounds->index = standing.committed;
	for (size_t i = first; self && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (i == first + STEP_VMS) {
			step_after(rounds, STEP_PAUSE_MS);
			return;
		}
		rounds->vm = vm->id;
		if (is_tried(self, vm) && try_vm(rounds, self, vm))
			return;
	}
	round_end(rounds, self);
}

void trial_rounds_stepped(struct trial_rounds *rounds, const struct core_standing *standing)
{
	if (!rounds || rounds->is_busy || !standing->open || standing->committed == rounds->index)
		return;
	rounds->is_busy = true;
	step_after(rounds, ROUND_PAUSE_MS);
}
