/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The work on the snapshots of a VM that is here, step by step. The agent takes what is so already
 * for done, so it is asked again until its answer is evidence: OK, REFUSED for what has certainly
 * not happened, CANCELLED, or HOPELESS for what it cannot find out.
 */
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "clusterd/core/vm/snapshot/running_hardware.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "messages/snapshot.h"
#include "wire/limits.h"
#include "wire/message.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define ORDER(x) WIRE__DOM_SNAPSHOT__STEP__##x
#define STEP(x) WIRE__SNAPSHOT_STEP__WHAT__##x

enum { STEP_MS = 120000, REPORT_AGAIN_MS = 1000 };
/* Windows waits for its VSS writers, and then up to 60 s for the freeze itself. */
enum { FREEZE_S = 60, FREEZE_WINDOWS_S = 180 };

/* ------------------------------------------------------------------ reports */

/* Tells the steps of one action apart: no answer to one counts for the next. */
static uint64_t step_tag(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot, uint64_t step)
{
	uint64_t digest = digest_add_u64(digest_start(), vm->action_op);

	digest = digest_add_u64(digest, snapshot ? snapshot->n_layers : 0);
	return digest_finish(digest_add_u64(digest, step));
}

bool exec_snapshot_reported_lately(struct vm_context *context, uint64_t tag)
{
	struct local_vm *local = context->local;
	const struct core *core = context->core;
	bool lately = local->snapshot_tag == tag && local->snapshot_epoch == core->standing.epoch &&
		      core->now_ms < local->snapshot_ms + REPORT_AGAIN_MS;

	if (!lately) {
		local->snapshot_tag = tag;
		local->snapshot_epoch = core->standing.epoch;
		local->snapshot_ms = core->now_ms;
	}
	update_wake(context->update, local->snapshot_ms + REPORT_AGAIN_MS);
	return lately;
}

/* The record's hardware with the images that the VM has after the step; NULL: the same. */
static Wire__Essence *essence_after(const struct vm_context *context,
				    const Wire__VmSnapshot *snapshot,
				    const Wire__SnapshotStep *step)
{
	bool goes_back = step->what == STEP(NOT_TAKEN) && snapshots_are_switching(context->vm);
	_cleanup_(wire_freep) Wire__VmSnapshot *running = NULL;
	Wire__Essence *essence;

	if (step->what != STEP(MADE) && step->what != STEP(MERGED) && !goes_back)
		return NULL;
	essence = wire_dup(&context->vm->essence->base);
	running = running_disks_translate(snapshot, context->vm->live);
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];
		const Wire__Disk *live =
			snapshots_disk(context->local->live, running->layers[i]->target);
		Wire__Disk *disk = snapshots_disk(essence, layer->target);

		if (disk && live && step->what == STEP(MADE)) {
			/* The record may not know yet what the image is built on. */
			record_texts(&disk->n_chain, &disk->chain, live->chain, live->n_chain);
			snapshots_disk_push(disk, layer->top);
		} else if (disk && (goes_back || strcmp(layer->target, step->target) == 0)) {
			snapshots_disk_merge(disk, layer);
		}
	}
	return essence;
}

static void report_step(struct vm_context *context, const Wire__VmSnapshot *snapshot,
			Wire__SnapshotStep__What what, const char *target,
			const struct exec_done *done)
{
	const Wire__Vm *vm = context->vm;
	_cleanup_(freep) char *text = NULL, *xml = NULL, *remarks = NULL;
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	Wire__SnapshotStep step = WIRE__SNAPSHOT_STEP__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	if (exec_snapshot_reported_lately(context, step_tag(vm, snapshot, what)))
		return;
	step.vm = vm->id;
	step.generation = vm->generation;
	step.snapshot = snapshot ? snapshot->id : vm->action_op;
	step.what = what;
	step.target = (char *)target;
	remarks = what == STEP(TAKEN) ? running_hardware_remarks(vm, snapshot, done->text) : NULL;
	step.text = text = message_cut(remarks ? remarks : done->text, WIRE_TEXT_MAX - 200);
	step.frozen = done->frozen;
	step.memory = done->memory;
	step.other_backup = done->code == CODE(OTHER_BACKUP);
	essence = essence_after(context, snapshot, &step);
	xml = essence ? snapshots_define(vm->xml, snapshot, essence) : NULL;
	if (xml) {
		step.digest = digest_bytes(vm->xml, strlen(vm->xml));
		step.xml = xml;
		step.essence = essence;
	}
	command.body_case = WIRE__COMMAND__BODY_SNAPSHOT_STEP;
	command.snapshot_step = &step;
	core_propose(context->core, &command, context->update);
}

/*
 * After the action the running definition is compared with the record, and taken over: so the
 * agent must have told the new one. An old one would put the old images back on record.
 */
static bool live_shows(const struct vm_context *context, const Wire__VmSnapshot *snapshot,
		       Wire__DomSnapshot__Step order)
{
	_cleanup_(wire_freep) Wire__VmSnapshot *running =
		running_disks_translate(snapshot, context->vm->live);
	const Wire__Essence *live = context->local->live;

	if (!live)
		return false;
	if (order == ORDER(MAKE))
		return true;
	if (order == ORDER(SWITCH))
		return snapshots_is_in(running, live);
	return !snapshots_disk_has(snapshots_disk(live, running->layers[0]->target),
				   running->layers[0]->top);
}

/* False: the answer is no evidence. */
static bool report_answer(struct vm_context *context, const Wire__VmSnapshot *snapshot,
			  Wire__DomSnapshot__Step order, const struct exec_done *done)
{
	bool merges = order == ORDER(MERGE) || order == ORDER(END_MERGE);

	if (done->code == CODE(OK) && order == ORDER(TIDY))
		report_step(context, NULL, STEP(TIDIED), "", done);
	else if (order == ORDER(CHECK) && (done->code == CODE(OK) || done->code == CODE(REFUSED)))
		report_step(context, snapshot,
			    done->code == CODE(OK) ? STEP(CHECKED) : STEP(REFUSED), "", done);
	else if (order == ORDER(TIDY) || order == ORDER(CHECK))
		return false;
	else if (done->code == CODE(OK) && live_shows(context, snapshot, order))
		report_step(context, snapshot,
			    merges ? STEP(MERGED) : order == ORDER(MAKE) ? STEP(MADE) : STEP(TAKEN),
			    merges ? snapshot->layers[0]->target : "", done);
	else if (done->code == CODE(REFUSED) || done->code == CODE(OTHER_BACKUP))
		report_step(context, snapshot, merges ? STEP(STALLED) : STEP(NOT_TAKEN), "", done);
	else if (done->code == CODE(HOPELESS) && order == ORDER(SWITCH))
		report_step(context, snapshot, STEP(STALLED), "", done);
	else if (done->code == CODE(CANCELLED) && merges)
		report_step(context, snapshot, STEP(PUT_OFF), "", done);
	else
		return false;
	return true;
}

/* ------------------------------------------------------------------ requests */

Wire__DomSnapshot *exec_snapshot_order(struct vm_context *context, uint64_t tag, uint32_t more_ms)
{
	Wire__AgentRequest *request =
		exec_new_ask(context, SLOT_CHANGE, ASK_SNAPSHOT, STEP_MS + more_ms);

	request->body_case = WIRE__AGENT_REQUEST__BODY_SNAPSHOT;
	request->snapshot = wire_new(&wire__dom_snapshot__descriptor);
	context->local->slots[SLOT_CHANGE].op = request->snapshot->op = tag;
	if (context->vm->disk_move)
		exec_shared_paths(context->core->state, &request->shared_paths,
				  &request->n_shared_paths);
	wire_free(steal_ptr(context->local->live));
	return request->snapshot;
}

/* The name of an image that a disk has left may have been given to another disk since. */
static void list_unused(const struct state *state, const Wire__Vm *vm, size_t *ret_n, char ***ret)
{
	_cleanup_(freep) char **paths = mem_new_array(char *, vm->n_unused + 1);
	size_t n = 0;

	for (size_t i = 0; i < vm->n_unused; i++)
		if (snapshots_may_delete(state, vm, vm->unused[i]) &&
		    !lvm_disks_user(state, vm->unused[i]))
			paths[n++] = vm->unused[i];
	record_texts(ret_n, ret, paths, n);
}

static void ask_step(struct vm_context *context, const Wire__VmSnapshot *snapshot,
		     Wire__DomSnapshot__Step step)
{
	const Wire__Vm *vm = context->vm;
	bool saves = step == ORDER(SWITCH) && *snapshot->image;
	bool freezes = step == ORDER(SWITCH) && snapshot->frozen;
	uint32_t freeze_s = !freezes ? 0 : vm->is_windows ? FREEZE_WINDOWS_S : FREEZE_S;
	Wire__DomSnapshot *order = exec_snapshot_order(
		context, step_tag(vm, snapshot, step),
		saves ? exec_save_timeout_ms(context) : freeze_s * 1000);

	order->step = step;
	order->freeze_s = freeze_s;
	order->snapshot = snapshot ? running_disks_translate(snapshot, vm->live) : NULL;
	order->runs = vm->wanted == WIRE__VM__WANTED__RUNNING &&
		      (vm->seen == WIRE__VM__SEEN__ACTIVE || vm->unpause ||
		       guest_state_may_end(vm));
	order->max_blackout_ms = exec_longest_pause_ms(context->core, vm);
	order->last_backup = vm->backup ? backup_bitmap(vm->backup->last) : 0;
	if (step == ORDER(MAKE))
		order->xml = running_hardware_definition(vm, snapshot, context->local->live_xml);
	if (step == ORDER(TIDY))
		list_unused(context->core->state, vm, &order->n_unused, &order->unused);
}

static Wire__DomSnapshot__Step next_order(const struct vm_context *context,
					  const Wire__VmSnapshot *snapshot,
					  const struct exec_done *done)
{
	const Wire__Vm *vm = context->vm;

	if (!snapshot)
		return ORDER(TIDY);
	if (snapshot->state != SNAPSHOT_STATE(MERGING))
		return snapshot->state == SNAPSHOT_STATE(MAKING) ? ORDER(MAKE) : ORDER(SWITCH);
	/* A merge that was ended is not begun again while the report of that is on its way. */
	if (vm->cancel || snapshots_must_yield(context->core->state, vm) ||
	    (done && done->op == step_tag(vm, snapshot, ORDER(END_MERGE))))
		return ORDER(END_MERGE);
	return snapshot->checks ? ORDER(CHECK) : ORDER(MERGE);
}

void exec_snapshot(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_SNAPSHOT);
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(context->vm);
	Wire__DomSnapshot__Step order;

	if (disk_move_is_due(context->vm)) {
		exec_disk_move(context);
		return;
	}
	if (exec_busy(context, SLOT_CHANGE))
		return;
	if (snapshot && snapshot->stalled)
		snapshot = NULL;
	order = next_order(context, snapshot, done);
	if (!done || done->op != step_tag(context->vm, snapshot, order) ||
	    done->code == CODE(STILL_RUNS) ||
	    (!report_answer(context, snapshot, order, done) &&
	     !exec_too_soon(context, ASK_SNAPSHOT)))
		ask_step(context, snapshot, order);
}

/* ------------------------------------------------------------------ starts */

Wire__SnapshotFiles *exec_snapshot_files(const struct state *state, const Wire__Vm *vm)
{
	const Wire__VmSnapshot *reverted =
		vm->reverted ? snapshots_with_id(vm, vm->reverted) : NULL;
	const Wire__VmSnapshot *merging = snapshots_unfinished(vm);
	Wire__SnapshotFiles *files;

	if (!vm->n_snapshots && !vm->n_unused)
		return NULL;
	files = wire_new(&wire__snapshot_files__descriptor);
	list_unused(state, vm, &files->n_unused, &files->unused);
	files->reverted = reverted ? wire_dup(&reverted->base) : NULL;
	if (merging && merging->state == SNAPSHOT_STATE(MERGING))
		files->merging = wire_dup(&merging->base);
	return files;
}

bool exec_report_found_merge(struct vm_context *context, const struct exec_done *done)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(context->vm);

	if (!snapshot || !snapshots_layer(snapshot, done->text))
		return false;
	report_step(context, snapshot, STEP(MERGED), done->text, done);
	return true;
}
