/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Times one round of the balancer, and the reports before it. See tests/bench/README.md. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/cleanup.h"
#include "clusterd/core/placement/usage.h"
#include "tests/bench/fleet.h"
#include "tests/bench/traces.h"

enum { VMS = 8000, EACH = VMS / PLAN_NODES, CPUS = 128, MEMORY_MIB = 1 << 20, RUNS = 21 };

static const struct scene {
	const char *name;
	uint32_t hot_nodes, hot_percent, other_percent;
	bool is_pinned;
} scenes[] = {
	{ "calm", 0, 0, 50, false },		{ "one_hot", 1, 90, 50, false },
	{ "half_hot", 32, 90, 50, false },	{ "half_saturated", 32, 130, 50, false },
	{ "all_saturated", 64, 130, 0, false }, { "nothing_may_move", 32, 130, 50, true },
};

static double cpu_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static int compare_ms(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static double median(double *ms)
{
	qsort(ms, RUNS, sizeof(*ms), compare_ms);
	return ms[RUNS / 2];
}

static struct fleet *fleet_of(const struct scene *scene)
{
	struct fleet *fleet = fleet_new(PLAN_NODES, CPUS, MEMORY_MIB);
	uint64_t seed = 1;

	for (uint32_t v = 0; v < VMS; v++) {
		uint32_t node = v % PLAN_NODES + 1;
		uint32_t percent =
			node <= scene->hot_nodes ? scene->hot_percent : scene->other_percent;
		uint32_t cpu = traces_chance(&seed, 2 * percent * CPUS * 10 / EACH);
		Wire__Vm *vm;

		fleet_add(fleet, node, UINT64_C(1024) << traces_chance(&seed, 5), cpu);
		vm = fleet_open(fleet, v);
		vm->no_balance = scene->is_pinned;
		fleet_put(fleet, vm);
	}
	return fleet;
}

static void measure(const struct scene *scene)
{
	double hear[RUNS], decide[RUNS], read[RUNS], began;
	struct balance_move moves[BALANCE_MOVES_MAX];
	struct fleet *fleet = fleet_of(scene);
	struct node_usage layout;
	size_t n = 0;

	for (int i = 0; i < RUNS; i++) {
		began = cpu_ms();
		fleet_report(fleet, loads_report_ms(fleet->state));
		hear[i] = cpu_ms() - began;
	}
	for (int i = 0; i < RUNS; i++) {
		began = cpu_ms();
		n = balance_moves(&fleet->view, moves, ARRAY_SIZE(moves));
		decide[i] = cpu_ms() - began;
		node_usage_make(fleet->state, &fleet->loads, NULL, &layout);
		node_usage_done(&layout);
		read[i] = cpu_ms() - began - decide[i];
	}
	printf("\"%s\": {\"moves\": %zu, \"decide_ms\": %.1f, \"floor_ms\": %.1f, "
	       "\"hear_ms\": %.1f}",
	       scene->name, n, median(decide), median(read), median(hear));
	fleet_free(fleet);
}

int main(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++) {
		fputs(i ? ",\n " : "{", stdout);
		measure(&scenes[i]);
	}
	puts("}");
	return 0;
}
