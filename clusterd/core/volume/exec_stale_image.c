/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of saved memory that this node is to remove from volumes. */
#include "clusterd/core/executor_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/volume.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	REPEAT_MS = 1000,
	DROP_MS = 30000, /* an agent has so long for one */
	PAUSE_MS = 1000, /* after one failure; doubled by each further one */
	PAUSE_MAX_MS = 600000,
};

static void image_task_reset(struct stale_image_task *task)
{
	wire_free(steal_ptr(task->about));
	wire_free(steal_ptr(task->reply));
	task->ask = 0;
	task->said_ms = task->said_epoch = 0;
}

void exec_stale_image_free(void *value)
{
	image_task_reset(value);
	free(value);
}

void exec_forget_stale_images(struct executor *executor)
{
	struct stale_image_task *task;

	idmap_each (&executor->leftovers, i, task)
		image_task_reset(task);
}

bool exec_stale_image_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct stale_image_task *task;

	idmap_each (&core->executor->leftovers, i, task)
		if (task->ask && task->ask == ask) {
			task->ask = 0;
			task->over_ms = core->now_ms;
			task->reply = reply ? wire_dup(&reply->base) : NULL;
			reconcile_queue_hear(&core->queue, TOPIC_HERE);
			return true;
		}
	return false;
}

static void ask_drop(struct core *core, struct stale_image_task *task, const Wire__Volume *volume,
		     const Wire__Leftover *leftover, struct update *update)
{
	struct ask *ask = core_ask(core, AGENT_VM, DROP_MS, update);
	Wire__AgentRequest *request = wire_new(&wire__agent_request__descriptor);

	request->deadline_ms = DROP_MS;
	request->body_case = WIRE__AGENT_REQUEST__BODY_DROP_IMAGE;
	request->drop_image = wire_new(&wire__dom_drop_image__descriptor);
	request->drop_image->path = stale_image_path(volume, leftover->name);
	ask->request = request;
	task->ask = ask->id;
	task->about = wire_dup(&leftover->base);
}

static Wire__LeftoverReport__What removal_outcome(const Wire__AgentReply *reply)
{
	if (reply && reply->code == WIRE__AGENT_REPLY__CODE__OK)
		return WIRE__LEFTOVER_REPORT__WHAT__REMOVED;
	if (reply && reply->code == WIRE__AGENT_REPLY__CODE__ABSENT)
		return WIRE__LEFTOVER_REPORT__WHAT__ABSENT;
	return WIRE__LEFTOVER_REPORT__WHAT__FAILED;
}

static void image_report_send(struct core *core, struct stale_image_task *task,
			      struct update *update)
{
	Wire__LeftoverReport report = WIRE__LEFTOVER_REPORT__INIT;

	if (core_said_lately(core, &task->said_ms, &task->said_epoch, REPEAT_MS, update))
		return;
	report.volume = task->volume;
	report.name = task->about->name;
	report.what = removal_outcome(task->reply);
	report.text = task->reply ? task->reply->text : (char *)MSG_VOLUME_IMAGE_NO_ANSWER;
	core_propose_body(core, &report.base, update);
}

/* Is the stale image on record as it was at the request? If not, a report was applied. */
static bool is_current(const Wire__Volume *volume, const Wire__Leftover *about)
{
	for (size_t i = 0; i < volume->n_leftovers; i++)
		if (wire_equal(&volume->leftovers[i]->base, &about->base))
			return true;
	return false;
}

/* The one that failed least, of those whose turn it is here; NULL: none. */
static const Wire__Leftover *choose_next_image(const struct core *core, const Wire__Volume *volume)
{
	uint64_t nodes = stale_image_nodes(core->state, volume);
	const Wire__Leftover *best = NULL;

	for (size_t i = 0; i < volume->n_leftovers; i++) {
		const Wire__Leftover *one = volume->leftovers[i];

		if (stale_image_turn(nodes, one) == core->node &&
		    (!best || one->failures < best->failures))
			best = one;
	}
	return best;
}

static uint64_t removal_pause_ms(uint32_t failures)
{
	uint64_t ms = PAUSE_MS;

	for (uint32_t i = 1; i < failures && ms < PAUSE_MAX_MS; i++)
		ms *= 2;
	return failures == 0 ? 0 : ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS;
}

static void image_removal_begin(struct core *core, struct stale_image_task *task,
				const Wire__Volume *volume, struct update *update)
{
	const Wire__Leftover *leftover = choose_next_image(core, volume);
	uint64_t due_ms;

	if (!leftover)
		return;
	due_ms = task->over_ms ? task->over_ms + removal_pause_ms(leftover->failures) : 0;
	if (core->now_ms < due_ms)
		update_wake(update, due_ms);
	else
		ask_drop(core, task, volume, leftover, update);
}

static void image_task_run(struct core *core, const Wire__Volume *volume, struct update *update)
{
	struct stale_image_task *task = idmap_get(&core->executor->leftovers, volume->id);

	if (!task && volume->n_leftovers == 0)
		return;
	if (!task) {
		task = mem_new(struct stale_image_task);
		task->volume = volume->id;
		idmap_put(&core->executor->leftovers, volume->id, task);
	}
	if (task->ask)
		return;
	if (task->about && !is_current(volume, task->about))
		image_task_reset(task);
	if (task->about)
		image_report_send(core, task, update);
	else
		image_removal_begin(core, task, volume, update);
}

static void forget_removed_image_tasks(struct core *core)
{
	struct idmap *executor = &core->executor->leftovers;

	for (size_t i = idmap_count(executor); i-- > 0;) {
		uint64_t volume;

		idmap_at(executor, i, &volume);
		if (!state_get(core->state, WIRE__TABLE__TABLE_VOLUME, volume))
			exec_stale_image_free(idmap_remove(executor, volume));
	}
}

void exec_run_stale_images(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_LEFTOVERS, update))
		return;
	forget_removed_image_tasks(core);
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++)
		image_task_run(core, state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i), update);
	reconcile_queue_end(core, RECONCILER_LEFTOVERS, update);
}
