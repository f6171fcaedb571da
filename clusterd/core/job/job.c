/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/job/job.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

const Wire__Operation *job_with_key(const struct state *state, const char *key)
{
	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->job && strcmp(op->job->key, key) == 0)
			return op;
	}
	return NULL;
}

const Wire__Operation *job_on_node(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if (op->job && op->node == node)
			return op;
	}
	return NULL;
}

bool job_is_running(const Wire__Operation *op)
{
	return op && op->job && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING;
}

struct job_report *job_report_of(struct idmap *reports, const struct state *state, uint64_t op)
{
	struct job_report *report = idmap_get(reports, op);

	if (report)
		return report;
	for (size_t i = idmap_count(reports); i-- > 0;) {
		uint64_t id;

		idmap_at(reports, i, &id);
		if (!job_is_running(state_operation(state, id)))
			free(idmap_remove(reports, id));
	}
	report = mem_new(struct job_report);
	idmap_put(reports, op, report);
	return report;
}
