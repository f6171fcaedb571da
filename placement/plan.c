/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/plan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"

/* Room for one more. */
static void *array_grow(void *array, size_t n, size_t *room, size_t size)
{
	if (n < *room)
		return array;
	*room = *room ? 2 * *room : 16;
	return mem_resize(array, *room, size);
}

void plan_add_step(struct plan *plan, const struct plan_step *step)
{
	plan->steps =
		array_grow(plan->steps, plan->steps_n, &plan->steps_room, sizeof(*plan->steps));
	plan->steps[plan->steps_n++] = *step;
}

void plan_add_unplaced(struct plan *plan, uint32_t vm)
{
	plan->unplaced = array_grow(plan->unplaced, plan->unplaced_n, &plan->unplaced_room,
				    sizeof(*plan->unplaced));
	plan->unplaced[plan->unplaced_n++] = vm;
}

uint64_t plan_digest(const struct plan *plan, const struct plan_cluster *cluster)
{
	uint64_t running = digest_start();

	for (size_t i = 0; i < plan->steps_n; i++) {
		running = digest_add_u64(running, cluster->vms[plan->steps[i].vm].vm);
		running = digest_add_u64(running, plan->steps[i].kind);
		running = digest_add_u64(running, plan->steps[i].from);
		running = digest_add_u64(running, plan->steps[i].to);
	}
	for (size_t i = 0; i < plan->unplaced_n; i++)
		running = digest_add_u64(running, cluster->vms[plan->unplaced[i]].vm);
	return digest_finish(running);
}

void plan_free(struct plan *plan)
{
	free(plan->steps);
	free(plan->unplaced);
	*plan = (struct plan){ 0 };
}

const char *plan_reason_text(enum plan_reason reason)
{
	static const char *const texts[] = {
		[PLAN_IS_HEALTHY] = "healthy",
		[PLAN_IS_PREFERRED] = "preferred",	    [PLAN_IS_ROOMIEST] = "roomiest",
		[PLAN_IS_SNUG] = "snug",		    [PLAN_MAKES_ROOM] = "makes-room",
		[PLAN_EVENS] = "evens",		    [PLAN_CLEARS_WAY] = "clears-way",
		[PLAN_EMPTIES] = "empties",	    [PLAN_GIVES_WAY] = "gives-way",
		[PLAN_IS_FREED] = "freed",
	};

	_Static_assert(ARRAY_SIZE(texts) == PLAN_REASONS, "a text for each reason");
	return texts[reason];
}

const char *plan_kind_text(enum plan_kind kind)
{
	return kind == PLAN_START ? "start" : kind == PLAN_MOVE ? "move" : "stop";
}
