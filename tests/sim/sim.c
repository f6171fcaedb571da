/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim: whole clusters under faults, one seed after the other.
 *
 *	sim [--seeds N] [--first S] [--nodes K] [--events E] [--store S] [--twice] [--shrink RUNS]
 *	    [--self] [--ring] [--balance] [--lun] [--tight] [--json] [--story]
 *	sim [--store S] [--twice] [--shrink RUNS] [--story] FILE...
 *
 * Without --nodes: clusters of 2, 3, 5, 7 and 16 nodes, so many seeds each. After so many events
 * faults stop, and the cluster has to come together and do what it is there for. --twice runs each
 * seed again, with cores that look at everything at each step (core.h), and compares. --store model
 * (that is the default), or sqlite: the daemon's own, and faults of stores are drawn as well; or
 * both: each seed with the daemon's and then with the model, which must be the same run. --self:
 * nodes that are cut off end their guests, and half of the clusters have no power devices. --ring:
 * the cluster keeps corosync.conf. --balance: nodes report load, and the balancer acts on it. Exit
 * status 1 if anything was wrong, with a line that shows it again; with --shrink also the few
 * faults that do it, found in so many runs, and their story. A FILE has such faults.
 */

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "tests/sim/model/storage_backend.h"
#include "tests/sim/scenario.h"
#include "tests/sim/version.h"

/* A mutant (tests/sim/mutants) has no next version: none of its rules would be gone there. */
#ifdef SIM_ALONE
#define NEXT NULL
#else
#define NEXT (&version_next)
#endif

#define DIFFERS "the same seed gave two different runs"

enum { SHOWN = 20 };			/* seeds that went wrong, of each size */
enum { WITNESS_SEEDS = 20 };		/* in fewer, no node may ever be alone */
enum { BALANCED_SEEDS = 4 };		/* fewer may leave the balancer no calm moment */

enum store { STORE_MODEL, STORE_SQLITE, STORE_BOTH };

static const char *const stores[] = { "model", "sqlite", "both" };

struct options {
	enum store store;
	uint64_t seeds, first, nodes, events, shrink;
	bool json, story, twice, self, ring, balance, lun, tight;
};

struct sum {
	struct world_counts counts;
	uint64_t bad;
	double seconds;
};

static double seconds_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void add(struct world_counts *sum, const struct world_counts *counts)
{
	const uint64_t *from = (const uint64_t *)counts;
	uint64_t *to = (uint64_t *)sum;

	for (size_t i = 0; i < sizeof(*sum) / sizeof(*to); i++)
		to[i] += from[i];
}

/* As few faults as do it, and their story. */
static void show_why(const struct options *options, const struct scenario *scenario,
		     const char *wrong)
{
	struct outcome outcome;
	struct scenario small;
	struct buf text = { 0 };

	scenario_shrink(scenario, wrong, (unsigned)options->shrink, &small);
	scenario_run(&small, &text, NULL, &outcome);
	printf("%s", buf_str(&text));
	buf_reset(&text);
	scenario_write(&small, &text);
	printf("# %s\n%s", outcome.wrong ? outcome.wrong : wrong, buf_str(&text));
	buf_free(&text);
	outcome_free(&outcome);
	scenario_free(&small);
}

static void say_wrong(const struct options *options, const struct scenario *scenario,
		      const char *wrong, struct sum *sum)
{
	if (sum->bad++ >= SHOWN)
		return;
	printf("seed %" PRIu64 ", %" PRIu32 " nodes: %s\n", scenario->seed, scenario->nodes, wrong);
	printf("  sim --store %s --nodes %" PRIu32 " --first %" PRIu64
	       " --seeds 1 --events %" PRIu64 "%s%s%s%s%s --story\n",
	       stores[options->store], scenario->nodes, scenario->seed, scenario->events,
	       scenario->self ? " --self" : "", scenario->ring ? " --ring" : "",
	       scenario->balance ? " --balance" : "", scenario->lun ? " --lun" : "",
	       scenario->tight ? " --tight" : "");
	if (options->shrink)
		show_why(options, scenario, wrong);
	fflush(stdout);
}

static void run_once(const struct options *options, struct scenario *scenario, struct buf *story,
		     struct outcome *ret_outcome)
{
	scenario->backend =
		options->store == STORE_MODEL ? &storage_backend_model : &storage_backend_sqlite;
	scenario->of_stores = options->store == STORE_SQLITE;
	scenario_run(scenario, story, NULL, ret_outcome);
}

/* Again, if it is to be held against another run: does it differ? */
static bool differs(const struct options *options, struct scenario *scenario, uint64_t digest)
{
	struct outcome again;

	if (!options->twice && options->store != STORE_BOTH)
		return false;
	scenario->eager = options->twice;
	if (options->store == STORE_BOTH)
		scenario->backend = &storage_backend_model;
	scenario_run(scenario, NULL, NULL, &again);
	digest ^= again.digest;
	outcome_free(&again);
	return digest != 0;
}

static void run_seeds(const struct options *options, uint32_t nodes, struct sum *sum)
{
	for (uint64_t i = 0; i < options->seeds; i++) {
		struct scenario scenario = { .seed = options->first + i,
					     .nodes = nodes,
					     .events = options->events,
					     .next = NEXT,
					     .self = options->self,
					     .ring = options->ring,
					     .lun = options->lun,
					     .tight = options->tight,
					     .balance = options->balance };
		struct outcome outcome;
		struct buf story = { 0 };

		run_once(options, &scenario, options->story ? &story : NULL, &outcome);
		fputs(buf_str(&story), stdout);
		buf_free(&story);
		add(&sum->counts, &outcome.counts);
		if (outcome.wrong)
			say_wrong(options, &scenario, outcome.wrong, sum);
		else if (differs(options, &scenario, outcome.digest))
			say_wrong(options, &scenario, DIFFERS, sum);
		outcome_free(&outcome);
	}
}

static void report(const struct options *options, const struct sum *sum, uint32_t nodes)
{
	const struct world_counts *c = &sum->counts;

	printf(options->json
	       ? "{\"store\":\"%s\",\"nodes\":%" PRIu32 ",\"seeds\":%" PRIu64
		 ",\"events\":%" PRIu64 ",\"faults\":%" PRIu64 ",\"commits\":%" PRIu64
		 ",\"epochs\":%" PRIu64 ",\"views\":%" PRIu64 ",\"crashes\":%" PRIu64
		 ",\"fences\":%" PRIu64 ",\"starts\":%" PRIu64 ",\"moves\":%" PRIu64
		 ",\"saves\":%" PRIu64 ",\"alone\":%" PRIu64 ",\"ends\":%" PRIu64
		 ",\"tries\":%" PRIu64 ",\"lies\":%" PRIu64 ",\"turns\":%" PRIu64
		 ",\"wins\":%" PRIu64 ",\"balanced\":%" PRIu64 ",\"yielded\":%" PRIu64
		 ",\"acknowledged\":%" PRIu64 ",\"elections\":%" PRIu64 ",\"bad\":%" PRIu64
		 ",\"events_per_s\":%.0f}\n"
	       : "sim: store=%s nodes=%" PRIu32 " seeds=%" PRIu64 " events=%" PRIu64
		 " faults=%" PRIu64 " commits=%" PRIu64 " epochs=%" PRIu64 " views=%" PRIu64
		 " crashes=%" PRIu64 " fences=%" PRIu64 " starts=%" PRIu64 " moves=%" PRIu64
		 " saves=%" PRIu64 " alone=%" PRIu64 " ends=%" PRIu64
		 " tries=%" PRIu64 " lies=%" PRIu64 " turns=%" PRIu64
		 " wins=%" PRIu64 " balanced=%" PRIu64
		 " yielded=%" PRIu64 " acknowledged=%" PRIu64
		 " elections=%" PRIu64 " bad=%" PRIu64 " events/s=%.0f\n",
	       stores[options->store], nodes, options->seeds, c->events, c->faults, c->commits,
	       c->epochs, c->views, c->crashes, c->fences, c->starts, c->moves, c->saves, c->alone,
	       c->ends, c->tries, c->lies, c->turns, c->wins, c->balanced, c->yielded, c->acks,
	       c->elections, sum->bad,
	       sum->seconds > 0 ? (double)c->events / sum->seconds : 0);
}

static uint64_t replay(const struct options *options, const char *path)
{
	struct outcome outcome;
	struct scenario scenario;
	struct buf story = { 0 };
	unsigned line;
	int r = scenario_read(path, &scenario, &line);
	uint64_t bad;

	scenario.next = NEXT;
	if (r < 0) {
		printf("%s:%u: %s\n", path, line, strerror(-r));
		return 1;
	}
	run_once(options, &scenario, options->story ? &story : NULL, &outcome);
	fputs(buf_str(&story), stdout);
	if (!outcome.wrong && differs(options, &scenario, outcome.digest))
		outcome.wrong = mem_strdup(DIFFERS);
	printf("%s: %s\n", path, outcome.wrong ? outcome.wrong : "ok");
	if (outcome.wrong && options->shrink)
		show_why(options, &scenario, outcome.wrong);
	bad = outcome.wrong != NULL;
	buf_free(&story);
	outcome_free(&outcome);
	scenario_free(&scenario);
	return bad;
}

static uint64_t run_all(const struct options *options, uint32_t nodes)
{
	struct sum sum = { .seconds = seconds_now() };

	run_seeds(options, nodes, &sum);
	sum.seconds = seconds_now() - sum.seconds;
	if (options->balance && options->seeds >= BALANCED_SEEDS && !sum.counts.balanced) {
		printf("%" PRIu32 " nodes: the balancer has migrated no VM amid faults\n", nodes);
		sum.bad++;
	}
	if (options->tight && options->seeds >= BALANCED_SEEDS && !sum.counts.gave_way) {
		printf("%" PRIu32 " nodes: no VM has given way\n", nodes);
		sum.bad++;
	}
	if (options->lun && nodes == 2 && options->seeds >= WITNESS_SEEDS && !sum.counts.wins) {
		printf("%" PRIu32 " nodes: no node has won the disk witness\n", nodes);
		sum.bad++;
	}
	report(options, &sum, nodes);
	return sum.bad;
}

static int usage(void)
{
	fputs("usage: sim [--seeds N] [--first S] [--nodes K] [--events E] "
	      "[--store model|sqlite|both] [--self] [--ring] [--balance] [--lun] [--tight] "
	      "[--twice] "
	      "[--shrink RUNS] [--json] [--story] [FILE...]\n", stderr);
	return 2;
}

static int parse_store(const char *text, enum store *ret_store)
{
	for (size_t i = 0; i < ARRAY_SIZE(stores); i++)
		if (strcmp(text, stores[i]) == 0) {
			*ret_store = (enum store)i;
			return 0;
		}
	return -EINVAL;
}

static int parse(int argc, char **argv, struct options *options)
{
	static const struct option names[] = {
		{ "seeds", required_argument, NULL, 's' },
		{ "first", required_argument, NULL, 'f' },
		{ "nodes", required_argument, NULL, 'n' },
		{ "events", required_argument, NULL, 'e' },
		{ "store", required_argument, NULL, 'd' },
		{ "json", no_argument, NULL, 'j' },
		{ "story", no_argument, NULL, 'v' },
		{ "self", no_argument, NULL, 'l' },
		{ "ring", no_argument, NULL, 'r' },
		{ "balance", no_argument, NULL, 'b' },
		{ "lun", no_argument, NULL, 'u' },
		{ "tight", no_argument, NULL, 'T' },
		{ "twice", no_argument, NULL, '2' },
		{ "shrink", required_argument, NULL, 'k' },
		{ 0 },
	};
	int c, r = 0;

	while (r == 0 && (c = getopt_long(argc, argv, "", names, NULL)) != -1) {
		if (c == 's')
			r = text_parse_uint(optarg, 1, UINT64_MAX / 2, &options->seeds);
		else if (c == 'f')
			r = text_parse_uint(optarg, 0, UINT64_MAX / 2, &options->first);
		else if (c == 'n')
			r = text_parse_uint(optarg, 1, WORLD_NODES, &options->nodes);
		else if (c == 'e')
			r = text_parse_uint(optarg, 1, UINT64_MAX / 2, &options->events);
		else if (c == 'k')
			r = text_parse_uint(optarg, 1, 1000000, &options->shrink);
		else if (c == 'd')
			r = parse_store(optarg, &options->store);
		else if (c == 'j')
			options->json = true;
		else if (c == 'v')
			options->story = true;
		else if (c == 'l')
			options->self = true;
		else if (c == 'r')
			options->ring = true;
		else if (c == 'u')
			options->lun = true;
		else if (c == 'T')
			options->tight = true;
		else if (c == 'b')
			options->balance = true;
		else if (c == '2')
			options->twice = true;
		else
			r = -EINVAL;
	}
	return r < 0 ? -EINVAL : 0;
}

int main(int argc, char **argv)
{
	static const uint32_t sizes[] = { 2, 3, 5, 7, 16 };
	struct options options = { .seeds = 20, .first = 1, .events = 20000 };
	uint64_t bad = 0;

	if (parse(argc, argv, &options) < 0)
		return usage();
	for (int i = optind; i < argc; i++)
		bad += replay(&options, argv[i]);
	if (optind < argc)
		return bad > 0;
	if (options.nodes)
		return run_all(&options, (uint32_t)options.nodes) > 0;
	/* The load reports of the largest would use up its events before any VM runs. */
	for (size_t i = 0; i < ARRAY_SIZE(sizes) - options.balance; i++)
		bad += run_all(&options, sizes[i]);
	return bad > 0;
}
