/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Models of other ways to balance. tests/bench/README.md describes them. */
#include "tests/bench/day.h"

#include <math.h>

#include "placement/offload.h"

enum { MOVES = 8 };			/* at most, in a sample */

/* ---- a plain threshold ---- */

static int idlest_node(const struct day *day, int vm)
{
	int best = -1;

	for (int n = 0; n < day->nodes_n; n++)
		if (day_fits(day, vm, n) && day->demand[n] + day->wants[vm] <= 0.8 * day->cpu &&
		    (best < 0 || day->demand[n] < day->demand[best]))
			best = n;
	return best;
}

static int quickest_vm(const struct day *day, int node)
{
	int best = -1;

	for (int v = 0; v < day->vms_n; v++)
		if (day->on[v] == node && day->wants[v] > 0 &&
		    (best < 0 || day->mib[v] < day->mib[best] ||
		     (day->mib[v] <= day->mib[best] && day->wants[v] > day->wants[best])) &&
		    idlest_node(day, v) >= 0)
			best = v;
	return best;
}

void day_threshold(struct day *day)
{
	int vm;

	for (int n = 0; n < day->nodes_n; n++)
		while (day->demand[n] > 0.8 * day->cpu && (vm = quickest_vm(day, n)) >= 0)
			day_move(day, vm, idlest_node(day, vm));
}

/* ---- the defaults of Proxmox VE 9.2 ---- */

/* The normalised coefficient of variation of the nodes, with the VM on that one. */
static double imbalance(const struct day *day, int vm, int to)
{
	double sum = 0, squares = 0, count = day->nodes_n;

	for (int n = 0; n < day->nodes_n; n++) {
		int sign = (n == to) - (n == day->on[vm]);
		double load = (day->demand[n] + sign * day->wants[vm]) / day->cpu +
			      (day->used_mib[n] + sign * day->mib[vm]) / day->memory;

		sum += load;
		squares += load * load;
	}
	return sqrt(fmax(0, count * squares / sum / sum - 1) / (count - 1));
}

void day_proxmox(struct day *day)
{
	for (int i = 0; i < MOVES; i++) {
		double now = imbalance(day, 0, day->on[0]), least = 0.9 * now;
		int vm = -1, to = 0;

		for (int v = 0; v < day->vms_n && now > 0.3; v++)
			for (int n = 0; n < day->nodes_n; n++)
				if (day_fits(day, v, n) && imbalance(day, v, n) < least) {
					least = imbalance(day, v, n);
					vm = v;
					to = n;
				}
		if (vm < 0)
			return;
		day_move(day, vm, to);
	}
}

/* ---- the released planner: three windows above 80 % ---- */

enum { WINDOWS = 3, HOUR_MS = 3600 * 1000, PAUSE_MS = 100 };

struct figures {
	int64_t cpu, peak, wait;
};

struct windows {
	struct figures before;		/* the sample before */
	struct figures full[WINDOWS], lately, least;
};

static struct {
	struct windows nodes[PLAN_NODES], vms[DAY_VMS_MAX];
	struct offload_past past[DAY_VMS_MAX];
} released;

struct round {
	int64_t has, load[PLAN_NODES], peaks[PLAN_NODES];
	bool hot[PLAN_NODES], closed[PLAN_NODES], left[PLAN_NODES];
	uint64_t now_ms;
};

static int64_t least_of(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static int64_t most_of(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* Its first window has one report more, so each ends with the first report of the next sample. */
static void hear(const struct day *day, struct windows *of, int node, double wants)
{
	double demand = fmax(day->demand[node], day->cpu);
	int64_t cpu = (int64_t)(demand > day->cpu ? wants * day->cpu / demand : wants);
	struct figures now = { cpu, cpu, (int64_t)((demand - day->cpu) * 1000 / demand) };
	int64_t old = DAY_REPORTS - (day->sample > 1);

	if (day->sample)
		of->full[day->sample % WINDOWS] = (struct figures){
			(of->before.cpu * old + cpu) / (old + 1), most_of(of->before.cpu, cpu),
			(of->before.wait * old + now.wait) / (old + 1)
		};
	of->before = now;
	of->least = of->lately = of->full[0];
	for (int i = 1; i < WINDOWS; i++) {
		of->least.cpu = least_of(of->least.cpu, of->full[i].cpu);
		of->least.wait = least_of(of->least.wait, of->full[i].wait);
		of->lately.peak = most_of(of->lately.peak, of->full[i].peak);
		of->lately.cpu += of->full[i].cpu;
		of->lately.wait += of->full[i].wait;
	}
	of->lately.cpu /= WINDOWS;
	of->lately.wait /= WINDOWS;
}

static int64_t unhindered(int vm, int64_t cpu)
{
	return cpu * 1000 / (1000 - least_of(released.vms[vm].lately.wait, 750));
}

static int64_t released_gain(const struct day *day, const struct round *round, int vm)
{
	int64_t does = released.vms[vm].lately.cpu, move_ms = (int64_t)day->mib[vm], benefit = 0;
	int64_t cost = move_ms * (2000 + does / 10) + PAUSE_MS * (1000 + does) * 100;
	int from = day->on[vm];

	if (round->hot[from] && round->load[from] > round->has * 8 / 10)
		benefit = least_of(round->load[from] - round->has * 7 / 10, does);
	if (released.vms[vm].least.wait > 100 && !round->left[from])
		benefit += unhindered(vm, does) - does;
	benefit *= HOUR_MS - move_ms;
	if (benefit < 2 * cost || offload_rests_ms(&released.past[vm], round->now_ms))
		return 0;
	return benefit - cost;
}

static int released_destination(const struct day *day, const struct round *round, int vm)
{
	int64_t most = unhindered(vm, released.vms[vm].lately.peak) - 1;
	uint64_t left = offload_left(&released.past[vm], round->now_ms);
	int best = -1;

	for (int n = 0; n < day->nodes_n; n++) {
		int64_t spare = round->has * 7 / 10 - round->load[n] - round->peaks[n];

		if (spare > most && !round->closed[n] && !(left >> n & 1) && day_fits(day, vm, n)) {
			most = spare;
			best = n;
		}
	}
	return best;
}

static bool released_move(struct day *day, struct round *round)
{
	const struct figures *lately;
	int vm = -1, to = 0, node;
	int64_t most = 0;

	for (int v = 0; v < day->vms_n; v++)
		if (released_gain(day, round, v) > most &&
		    (node = released_destination(day, round, v)) >= 0) {
			most = released_gain(day, round, v);
			vm = v;
			to = node;
		}
	if (vm < 0)
		return false;
	lately = &released.vms[vm].lately;
	round->left[day->on[vm]] = true;
	round->load[day->on[vm]] -= lately->cpu;
	round->load[to] += lately->cpu;
	round->peaks[to] += unhindered(vm, lately->peak) - lately->cpu;
	offload_note(&released.past[vm], (uint32_t)day->on[vm] + 1, round->now_ms);
	day_move(day, vm, to);
	return true;
}

void day_released(struct day *day)
{
	struct round round = { .has = (int64_t)day->cpu,
			       .now_ms = ((uint64_t)day->sample + 1) * DAY_SAMPLE_MS };

	for (int n = 0; n < day->nodes_n; n++) {
		hear(day, &released.nodes[n], n, day->demand[n]);
		round.hot[n] = released.nodes[n].least.cpu * 10 > round.has * 8;
		round.closed[n] = round.hot[n] || day->demand[n] > day->cpu;
	}
	for (int v = 0; v < day->vms_n; v++) {
		hear(day, &released.vms[v], day->on[v], day->wants[v]);
		round.load[day->on[v]] += released.vms[v].lately.cpu;
	}
	for (int i = 0; i < MOVES; i++)
		if (!released_move(day, &round))
			break;
}
