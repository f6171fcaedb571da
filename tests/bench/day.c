/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Simulates a day of CPU load under three policies: no balancing, relieving any node above 80 % at
 * once, and the planner's. See tests/bench/README.md.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "placement/offload.h"
#include "tests/bench/traces.h"

enum {
	NODES = 64,
	SAMPLE_MS = 5 * 60 * 1000,
	REPORTS = 5,			/* in a sample */
	USED = 60,			/* percent of all processors, over the day */
	FULL = 75,			/* percent of all memory */
	MOVES = 8,			/* at most, in a sample */
	MIB_S = 1000,			/* memory that moves in a second */
};

enum policy { NONE, INSTANT, RELIEF, POLICIES };

static const char *const names[] = { "none", "instant_80", "relief" };

struct day {
	const uint32_t *traces;
	uint64_t seed;
	struct plan_cluster cluster;
	struct plan_node nodes[NODES];
	struct plan_vm *vms;
	struct offload_vm *with;
	struct offload_past *past;
	struct load node_load[NODES], *load;
	uint32_t *moved;		/* in which sample last, plus 1 */
	uint64_t arrived;		/* nodes to which one has been moved just now */
	int64_t does[NODES];		/* what VMs want of each */
};

struct result {
	size_t migrations, repeats, targets, overloaded;
	uint64_t longest_ns, total_ns;
};

/* ---- the cluster ---- */

static void make_nodes(struct day *day, uint64_t cpu, uint64_t memory)
{
	for (uint32_t n = 0; n < NODES; n++) {
		day->nodes[n] = (struct plan_node){ .node = n + 1 };
		day->nodes[n].has[PLAN_MEMORY] = (int64_t)(memory * 100 / FULL / NODES);
		day->nodes[n].has[PLAN_VCPUS] = PLAN_ANY;
		day->nodes[n].has[PLAN_CPU] = (int64_t)(cpu / TRACES_SAMPLES * 100 / USED / NODES);
	}
}

/* Places the VMs by memory alone, without knowing their future load. */
static void place(struct day *day)
{
	struct assignment *board = assignment_new(&day->cluster);

	for (uint32_t v = 0; v < day->cluster.vms_n; v++) {
		uint32_t node = assignment_emptiest(board, day->vms[v].takes, UINT64_MAX);

		if (!node) {
			fprintf(stderr, "day: VM %" PRIu32 " has no place\n", v);
			exit(1);
		}
		assignment_set(board, v, plan_bit(node));
	}
	for (uint32_t v = 0; v < day->cluster.vms_n; v++)
		day->vms[v].on = board->on[v];
	assignment_free(board);
}

static void begin(struct day *day, uint32_t vms_n)
{
	uint64_t state = day->seed + 1, cpu = 0, memory = 0;

	day->cluster = (struct plan_cluster){ day->nodes, NODES, day->vms, vms_n, NULL, 0 };
	memset(day->node_load, 0, sizeof(day->node_load));
	for (uint32_t v = 0; v < vms_n; v++) {
		int64_t mib = INT64_C(1024) << traces_chance(&state, 5);

		day->vms[v] = (struct plan_vm){ .vm = v + 1, .starts = UINT64_MAX,
						.moves = UINT64_MAX };
		day->vms[v].takes[PLAN_MEMORY] = mib;
		day->with[v] = (struct offload_vm){ .move_ms = (uint32_t)(mib * 1000 / MIB_S),
						    .pause_ms = 100 };
		day->past[v] = (struct offload_past){ 0 };
		day->load[v] = (struct load){ 0 };
		day->moved[v] = 0;
		memory += (uint64_t)mib;
	}
	for (size_t i = 0; i < (size_t)vms_n * TRACES_SAMPLES; i++)
		cpu += day->traces[i];
	make_nodes(day, cpu, memory);
	place(day);
}

/* ---- a sample ---- */

/* Computes the VMs' demand, and their share of it on overloaded nodes. */
static void live(struct day *day, uint32_t sample, struct result *result)
{
	const uint32_t *wants = day->traces + sample * day->cluster.vms_n;

	memset(day->does, 0, sizeof(day->does));
	for (uint32_t v = 0; v < day->cluster.vms_n; v++)
		day->does[plan_lowest(day->vms[v].on) - 1] += wants[v];
	for (uint32_t n = 0; n < NODES; n++) {
		bool over = day->does[n] * 10 > day->nodes[n].has[PLAN_CPU] * 8;

		result->overloaded += over;
		result->targets += over && (day->arrived & plan_bit(n + 1));
	}
	day->arrived = 0;
}

static struct load_report report_of(const struct day *day, uint32_t node, int64_t wants)
{
	int64_t has = day->nodes[node - 1].has[PLAN_CPU], all = day->does[node - 1];
	struct load_report report = { .cpu = (uint32_t)wants };

	if (all > has) {
		report.cpu = (uint32_t)(wants * has / all);
		report.wait = (uint32_t)((all - has) * 1000 / all);
	}
	report.peak = report.cpu;
	return report;
}

static void report(struct load *load, const struct load_report *report, uint32_t sample)
{
	for (uint32_t i = 1; i <= REPORTS; i++)
		load_add(load, report, SAMPLE_MS,
			 (uint64_t)sample * SAMPLE_MS + i * SAMPLE_MS / REPORTS);
}

/* The loads known at the end of the sample; instant: from this sample alone. */
static void learn(struct day *day, uint32_t sample, bool instant, struct offload *relief)
{
	const uint32_t *wants = day->traces + sample * day->cluster.vms_n;
	uint64_t now_ms = (uint64_t)(sample + 1) * SAMPLE_MS;

	for (uint32_t n = 0; n < NODES; n++) {
		struct load_report now = report_of(day, n + 1, day->does[n]);
		int64_t has = day->nodes[n].has[PLAN_CPU];

		report(&day->node_load[n], &now, sample);
		if (instant ? now.cpu * 10 > has * 8 : offload_is_hot(&day->node_load[n], has, 0))
			relief->hot |= plan_bit(n + 1);
		if (now.wait)
			relief->pressed |= plan_bit(n + 1);
	}
	for (uint32_t v = 0; v < day->cluster.vms_n; v++) {
		struct load_report now = report_of(day, plan_lowest(day->vms[v].on), wants[v]);
		struct offload_vm *with = &day->with[v];

		report(&day->load[v], &now, sample);
		if (!instant)
			now = load_lately(&day->load[v]);
		day->vms[v].takes[PLAN_CPU] = now.cpu;
		with->peak = now.peak;
		with->wait = now.wait;
		with->waits = !instant && offload_waits(&day->load[v], 0);
		with->may = instant || !offload_rests_ms(&day->past[v], now_ms);
		with->left = instant ? 0 : offload_left(&day->past[v], now_ms);
	}
}

static void move(struct day *day, uint32_t sample, const struct plan *plan, struct result *result)
{
	for (size_t i = 0; i < plan->steps_n; i++) {
		const struct plan_step *step = &plan->steps[i];
		uint32_t *moved = &day->moved[step->vm];

		result->repeats += *moved && sample + 1 - *moved < 3600 * 1000 / SAMPLE_MS;
		*moved = sample + 1;
		offload_note(&day->past[step->vm], step->from, (uint64_t)(sample + 1) * SAMPLE_MS);
		day->vms[step->vm].on = plan_bit(step->to);
		day->arrived |= plan_bit(step->to);
	}
	result->migrations += plan->steps_n;
}

static uint64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void decide(struct day *day, uint32_t sample, bool instant, struct result *result)
{
	struct offload relief = { .vms = day->with, .moves = instant ? UINT32_MAX : MOVES };
	struct plan plan = { 0 };
	struct assignment *board;
	uint64_t began, took;

	relief.low = instant ? OFFLOAD_HIGH : OFFLOAD_LOW;
	learn(day, sample, instant, &relief);
	began = now_ns();
	board = assignment_new(&day->cluster);
	offload_plan(board, &relief, &plan);
	assignment_free(board);
	took = now_ns() - began;
	result->total_ns += took;
	result->longest_ns = took > result->longest_ns ? took : result->longest_ns;
	move(day, sample, &plan, result);
	plan_free(&plan);
}

static struct result run(struct day *day, enum policy policy)
{
	struct result result = { 0 };

	begin(day, (uint32_t)day->cluster.vms_n);
	for (uint32_t s = 0; s < TRACES_SAMPLES; s++) {
		live(day, s, &result);
		if (policy != NONE)
			decide(day, s, policy == INSTANT, &result);
	}
	return result;
}

int main(int argc, char **argv)
{
	uint64_t seed = 1, vms = 1200;
	struct day day = { 0 };

	if (argc > 3 || (argc > 1 && text_parse_uint(argv[1], 0, UINT32_MAX, &seed) < 0) ||
	    (argc > 2 && text_parse_uint(argv[2], NODES, PLAN_VMS, &vms) < 0)) {
		fprintf(stderr, "usage: day [SEED [VMS]]\n");
		return 2;
	}
	day.seed = seed;
	day.cluster.vms_n = vms;
	day.vms = mem_new_array(struct plan_vm, vms);
	day.with = mem_new_array(struct offload_vm, vms);
	day.past = mem_new_array(struct offload_past, vms);
	day.load = mem_new_array(struct load, vms);
	day.moved = mem_new_array(uint32_t, vms);
	day.traces = traces_make(seed, (uint32_t)vms);
	printf("{\"seed\": %" PRIu64 ", \"nodes\": %d, \"vms\": %" PRIu64, seed, NODES, vms);
	for (enum policy p = 0; p < POLICIES; p++) {
		struct result result = run(&day, p);

		printf(",\n \"%s\": {\"migrations\": %zu, \"repeats_in_an_hour\": %zu, "
		       "\"targets_overloaded\": %zu, \"overloaded_node_samples\": %zu, "
		       "\"decision_ms_mean\": %.3f, \"decision_ms_most\": %.3f}", names[p],
		       result.migrations, result.repeats, result.targets, result.overloaded,
		       (double)result.total_ns / TRACES_SAMPLES / 1e6,
		       (double)result.longest_ns / 1e6);
	}
	printf("}\n");
	return 0;
}
