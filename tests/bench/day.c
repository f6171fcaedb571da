/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replays a day of CPU load under several rules, the leader's own code among them.
 * tests/bench/placement runs it; see tests/bench/README.md.
 */
#include "tests/bench/day.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "tests/bench/fleet.h"
#include "tests/bench/traces.h"

enum { USED = 60, FULL = 65 };		/* percent of all CPUs over the day, and of all memory */
enum { SIZES = 5 };			/* 1, 2, 4, 8 and 16 GiB, with 1, 1, 2, 4 and 8 vCPUs */

static double wants[TRACES_SAMPLES][DAY_VMS_MAX], wants_total;
static struct fleet *fleet;

void day_move(struct day *day, int vm, int to)
{
	day->demand[day->on[vm]] -= day->wants[vm];
	day->used_mib[day->on[vm]] -= day->mib[vm];
	day->on[vm] = to;
	day->demand[to] += day->wants[vm];
	day->used_mib[to] += day->mib[vm];
	day->moves++;
	day->moved_mib += day->mib[vm];
	day->repeats += day->sample < day->rests_until[vm];
	day->rests_until[vm] = day->sample + DAY_HOUR;
}

/* Nodes report and the leader decides once a minute. Loads are scaled to nodes with whole CPUs. */
static void day_leader(struct day *day)
{
	double scale = fleet->nodes[1].cpus * 1000 / day->cpu;
	struct balance_move moves[BALANCE_MOVES_MAX];

	for (int v = 0; v < day->vms_n; v++)
		fleet->vms[v].cpu = (uint32_t)lround(day->wants[v] * scale);
	for (int report = 0; report < DAY_REPORTS; report++) {
		size_t n;

		fleet_report(fleet, DAY_SAMPLE_MS / DAY_REPORTS);
		n = balance_moves(&fleet->view, moves, ARRAY_SIZE(moves));
		for (size_t i = 0; i < n; i++) {
			fleet_move(fleet, &moves[i]);
			day_move(day, (int)moves[i].vm - 1, (int)moves[i].to - 1);
		}
	}
}

/* Overload is counted before the rule has seen the sample. */
static void run(const struct day *morning, const char *name, void (*rule)(struct day *))
{
	struct day day = *morning;
	double overloaded = 0, unserved = 0;

	for (; day.sample < TRACES_SAMPLES; day.sample++) {
		day.wants = wants[day.sample];
		memset(day.demand, 0, sizeof(day.demand));
		for (int v = 0; v < day.vms_n; v++)
			day.demand[day.on[v]] += day.wants[v];
		for (int n = 0; n < day.nodes_n; n++) {
			overloaded += day.demand[n] > 0.8 * day.cpu;
			unserved += fmax(0, day.demand[n] - day.cpu);
		}
		if (rule)
			rule(&day);
	}
	printf("{\"rule\": \"%s\", \"overload_percent\": %f, \"unserved_percent\": %f, "
	       "\"moves\": %u, \"moved_gib\": %.0f, \"repeats_in_an_hour\": %u}\n",
	       name, 100 * overloaded / TRACES_SAMPLES / day.nodes_n, 100 * unserved / wants_total,
	       day.moves, day.moved_mib / 1024, day.repeats);
}

static uint32_t vcpus_of(int vm)
{
	return vm % SIZES ? 1U << (vm % SIZES - 1) : 1;
}

static bool read_traces(struct day *day)
{
	uint64_t percent;
	char word[16];

	for (int v = 0; v < day->vms_n; v++) {
		for (int s = 0; s < TRACES_SAMPLES; s++) {
			if (scanf("%15s", word) != 1 ||
			    text_parse_uint(word, 0, 1000, &percent) < 0)
				return false;
			wants_total += wants[s][v] = (double)percent * 10 * vcpus_of(v);
		}
		day->memory += day->mib[v] = 1024 << v % SIZES;
	}
	day->cpu = wants_total / TRACES_SAMPLES / day->nodes_n * 100 / USED;
	day->memory = day->memory / day->nodes_n * 100 / FULL;
	return wants_total > 0;
}

/* Places the VMs by memory alone, without knowing their future load. */
static void place(struct day *day, int nodes_n)
{
	for (int v = 0; v < day->vms_n; v++) {
		for (int n = 1; n < nodes_n; n++)
			if (day->used_mib[n] < day->used_mib[day->on[v]])
				day->on[v] = n;
		day->used_mib[day->on[v]] += day->mib[v];
		fleet_add(fleet, (uint32_t)day->on[v] + 1, (uint64_t)day->mib[v], 0);
		fleet_set_vcpus(fleet, (uint32_t)v, vcpus_of(v));
	}
}

static void print_traces(uint64_t seed)
{
	_cleanup_(freep) uint32_t *traces = traces_make(seed, DAY_VMS_MAX);

	for (size_t v = 0; v < DAY_VMS_MAX; v++)
		for (size_t s = 0; s < TRACES_SAMPLES; s++)
			printf("%u%c", (traces[s * DAY_VMS_MAX + v] + 5) / 10,
			       s + 1 < TRACES_SAMPLES ? ' ' : '\n');
}

int main(int argc, char **argv)
{
	uint64_t seed, nodes, vms, empty;
	struct day day = { 0 };

	if (argc == 2 && text_parse_uint(argv[1], 0, UINT32_MAX, &seed) == 0) {
		print_traces(seed);
		return 0;
	}
	if (argc != 4 || text_parse_uint(argv[1], 2, PLAN_NODES, &nodes) < 0 ||
	    text_parse_uint(argv[2], 1, DAY_VMS_MAX, &vms) < 0 ||
	    text_parse_uint(argv[3], 0, nodes - 1, &empty) < 0) {
		fprintf(stderr, "usage: day SEED >TRACES, or day NODES VMS EMPTY_NODES <TRACES\n");
		return 2;
	}
	day.nodes_n = (int)nodes;
	day.vms_n = (int)vms;
	if (!read_traces(&day)) {
		fprintf(stderr, "day: each VM needs 288 whole percentages, and not all may be 0\n");
		return 2;
	}
	fleet = fleet_new((uint32_t)nodes, (uint32_t)(day.cpu / 1000) + 1, (uint64_t)day.memory);
	place(&day, (int)(nodes - empty));
	run(&day, "none", NULL);
	run(&day, "threshold", day_threshold);
	run(&day, "proxmox", day_proxmox);
	run(&day, "released", day_released);
	run(&day, "leader", day_leader);
	fleet_free(fleet);
	return 0;
}
