/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/scenario.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tests/sim/model/storage_backend.h"

void scenario_run(const struct scenario *scenario, struct buf *story, struct fault_list *record,
		  struct outcome *ret_outcome)
{
	struct rng rng = { scenario->seed ^ UINT64_C(0xfa017) };
	struct world_config config = { .seed = scenario->seed,
				       .nodes = scenario->nodes,
				       .eager = scenario->eager,
				       .next = scenario->next,
				       .story = story,
				       .backend = scenario->backend ? scenario->backend
								    : &storage_backend_model,
				       .self = scenario->self,
				       .ring = scenario->ring,
				       .lun = scenario->lun,
				       .tight = scenario->tight,
				       .balance = scenario->balance };
	struct fault_mix mix;
	struct fault_source faults = { 0 };
	struct world *world = world_new(&config);

	if (scenario->listed) {
		faults.list = &scenario->faults;
	} else {
		fault_mix_draw(&mix, &rng, scenario->of_stores);
		if (scenario->lun)
			fault_mix_add_lun(&mix);
		faults = (struct fault_source){ .mix = &mix, .rng = &rng, .record = record };
	}
	world_run(world, scenario->events, &faults);
	world_heal(world);
	*ret_outcome = (struct outcome){
		.wrong = mem_strdup(world_wrong(world)),
		.digest = world_digest(world),
		.counts = *world_counts(world),
	};
	world_free(world);
}

void outcome_free(struct outcome *outcome)
{
	free(outcome->wrong);
	*outcome = (struct outcome){ 0 };
}

void scenario_free(struct scenario *scenario)
{
	fault_list_free(&scenario->faults);
}

/* ---------------------------------------------------------------- files */

void scenario_write(const struct scenario *scenario, struct buf *out)
{
	buf_printf(out, "nodes %" PRIu32 "\nseed %" PRIu64 "\nevents %" PRIu64 "\n",
		   scenario->nodes, scenario->seed, scenario->events);
	if (scenario->self)
		buf_printf(out, "self\n");
	if (scenario->ring)
		buf_printf(out, "ring\n");
	if (scenario->lun)
		buf_printf(out, "lun\n");
	if (scenario->tight)
		buf_printf(out, "tight\n");
	if (scenario->balance)
		buf_printf(out, "balance\n");
	for (size_t i = 0; i < scenario->faults.n; i++)
		fault_write(&scenario->faults.faults[i], out);
}

static int read_line(const char *line, struct scenario *scenario)
{
	struct fault fault;
	int r;

	if (sscanf(line, "nodes %" SCNu32, &scenario->nodes) == 1)
		return scenario->nodes >= 1 && scenario->nodes <= WORLD_NODES ? 0 : -EINVAL;
	if (sscanf(line, "seed %" SCNu64, &scenario->seed) == 1 ||
	    sscanf(line, "events %" SCNu64, &scenario->events) == 1)
		return 0;
	if (strcmp(line, "ring\n") == 0) {
		scenario->ring = true;
		return 0;
	}
	if (strcmp(line, "self\n") == 0) {
		scenario->self = true;
		return 0;
	}
	if (strcmp(line, "tight\n") == 0) {
		scenario->tight = true;
		return 0;
	}
	if (strcmp(line, "balance\n") == 0) {
		scenario->balance = true;
		return 0;
	}
	if (strcmp(line, "lun\n") == 0) {
		scenario->lun = true;
		return 0;
	}
	r = fault_read(line, &fault);
	if (r < 0 || r > 0)
		return r < 0 ? r : 0;
	if (fault.node > scenario->nodes + WORLD_SPARES)
		return -EINVAL;
	fault_list_add(&scenario->faults, &fault);
	return 0;
}

int scenario_read(const char *path, struct scenario *ret_play, unsigned *ret_line)
{
	struct scenario scenario = { .listed = true };
	FILE *file = fopen(path, "re");
	char line[256];
	int r = 0;

	*ret_line = 0;
	if (!file)
		return -errno;
	while (r == 0 && fgets(line, sizeof(line), file)) {
		++*ret_line;
		r = read_line(line, &scenario);
	}
	fclose(file);
	if (r == 0 && (!scenario.nodes || !scenario.events))
		r = -EINVAL;
	if (r < 0)
		scenario_free(&scenario);
	else
		*ret_play = scenario;
	return r;
}
