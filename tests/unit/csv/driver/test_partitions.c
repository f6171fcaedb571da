/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests nodes that share a LUN and do not hear of each other: they take VMs, cut each other off,
 * lose their path, crash and come back, at any command. Each node is a thread, but only one runs at
 * a time: at each of its commands it may have to wait while others go on. One seed, one run.
 *
 * Invariants: a VM has one node that can write; a node that was cut off writes nothing more.
 */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#include "csv/driver/lun.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/sim/rng.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"

enum { NODES = 4, VMS = 5, ROUNDS = 10000, SIZE = 16 << 20 };

enum task { NOTHING, TAKE, DROP, CUT, BEAT, COME_BACK, END };

struct player {
	struct game *game;
	struct lun *lun;
	struct lun_node who;
	uint32_t admission;
	pthread_t thread;
	sem_t go;
	enum task task;  /* what it is at */
	uint32_t object; /* a VM, or a node */
	bool runs[VMS];  /* it believes to have the lease */
	bool crashed;    /* its commands end nowhere, until it comes back */
	bool outside;    /* it has not come back yet, and does nothing else */
	bool cut;        /* another node has proven that */
	uint64_t writes; /* of it, at that time */
};

struct game {
	struct rng rng;
	struct fake_lun *unit;
	struct player player[NODES + 1];
	sem_t back;
	uint32_t rounds, taken, refused, cuts, lost_cuts;
	uint32_t wrong; /* things that must not be */
};

/* This thread's number; 0 for the one that leads the game. */
static _Thread_local uint32_t self;

static void wrong(struct game *game, const char *what, uint32_t node, uint32_t other)
{
	if (game->wrong++ < 5)
		printf("round %u: %s: nodes %u and %u\n", game->rounds, what, node, other);
}

/* ---------------------------------------------------------------- what nodes do */

static void wait_for_turn(struct player *player)
{
	sem_post(&player->game->back);
	while (sem_wait(&player->go) < 0)
		assert(errno == EINTR);
}

static void before_command(void *context, uint32_t nexus)
{
	struct game *game = context;

	if (self && rng_permille(&game->rng, 400))
		wait_for_turn(&game->player[self]);
}

static const char *vm_name(uint32_t vm)
{
	static const char *const names[VMS] = {
		"00000000-1111-4222-8333-00000000f000", "10000000-1111-4222-8333-00000000f001",
		"20000000-1111-4222-8333-00000000f002", "30000000-1111-4222-8333-00000000f003",
		"40000000-1111-4222-8333-00000000f004",
	};

	return names[vm];
}

static bool is_registered(const struct player *player)
{
	return player->game->unit->nexus[player->who.node].key == player->who.key;
}

/* No other may have it, but one that cannot write any more. */
static void check_alone(struct game *game, const struct player *taker, uint32_t vm)
{
	for (uint32_t i = 1; i <= NODES; i++)
		if (i != taker->who.node && game->player[i].runs[vm] &&
		    is_registered(&game->player[i]) && is_registered(taker))
			wrong(game, "a VM runs twice", taker->who.node, i);
}

static void take(struct player *player)
{
	struct lun_vm_lease other;
	int r = lun_take_lease(player->lun, &player->who, vm_name(player->object), 1, 0, &other);

	if (player->crashed)
		return;
	if (r == 0) {
		player->runs[player->object] = true;
		check_alone(player->game, player, player->object);
		player->game->taken++;
	}
	player->game->refused += r == -EBUSY;
}

static void cut(struct player *player)
{
	struct game *game = player->game;
	struct player *victim = &game->player[player->object];
	uint64_t key = victim->who.key;
	int r = lun_cut(player->lun, player->who.node, player->who.key, key, NULL);

	game->lost_cuts += r == -EBADE;
	/* Not if it has come back meanwhile, with another key. */
	if (r < 0 || victim->who.key != key || victim->cut)
		return;
	victim->cut = true;
	victim->writes = game->unit->nexus[player->object].writes;
	game->cuts++;
}

/* It keeps the leases of VMs that it still runs. */
static void drop(struct player *player)
{
	struct vm_lease_claim claims[VMS];
	size_t n = 0;

	for (uint32_t vm = 0; vm < VMS; vm++)
		if (player->runs[vm])
			claims[n++] = (struct vm_lease_claim){ .uuid = vm_name(vm) };
	lun_keep_leases(player->lun, &player->who, claims, n);
}

static void beat(struct player *player)
{
	const struct lun_heartbeat one = { .node = player->who.node, .key = player->who.key };

	lun_beat(player->lun, &one, NULL);
}

/* With no VM left, and a new key of the log's; its old session is over. */
static void come_back(struct player *player)
{
	struct fake_nexus *nexus = &player->game->unit->nexus[player->who.node];

	fake_lun_settle(player->game->unit);
	memset(player->runs, 0, sizeof(player->runs));
	nexus->down = nexus->hold = false;
	player->crashed = player->cut = false;
	player->who.key = reservation_key_make(CLUSTER, player->who.node, ++player->admission);
	player->outside = pr_register(lun_scsi(player->lun), player->who.key) < 0 ||
			  lun_check_key(player->lun, player->who.key) < 0 ||
			  pr_reserve(lun_scsi(player->lun), player->who.key) < 0;
}

static void *scenario(void *context)
{
	struct player *player = context;

	self = player->who.node;
	while (player->task != END) {
		if (player->task == TAKE)
			take(player);
		else if (player->task == DROP)
			drop(player);
		else if (player->task == CUT)
			cut(player);
		else if (player->task == BEAT)
			beat(player);
		else if (player->task == COME_BACK)
			come_back(player);
		player->task = NOTHING;
		wait_for_turn(player);
	}
	sem_post(&player->game->back);
	return NULL;
}

/* ---------------------------------------------------------------- what happens to them */

static void give_task(struct player *player)
{
	struct game *game = player->game;
	uint32_t chance = rng_below(&game->rng, 100);

	game->rounds++;
	player->object = rng_below(&game->rng, VMS);
	if (player->crashed || player->outside || (player->cut && chance < 30)) {
		player->task = COME_BACK;
	} else if (chance < 55) {
		player->task = TAKE;
	} else if (chance < 80) {
		/* The VM has ended before its lease does. */
		player->runs[player->object] = false;
		player->task = DROP;
	} else if (chance < 90) {
		player->object = 1 + rng_below(&game->rng, NODES);
		player->task = player->object == player->who.node ? BEAT : CUT;
	} else {
		player->task = BEAT;
	}
}

/* A crash in the middle of something, a path that goes or comes, answers that do not. */
static void strike(struct player *player)
{
	struct fake_nexus *nexus = &player->game->unit->nexus[player->who.node];
	uint32_t chance = rng_below(&player->game->rng, 1000);

	if (player->crashed)
		return;
	if (chance < 10) {
		player->crashed = nexus->down = true;
		memset(player->runs, 0, sizeof(player->runs));
	} else if (chance < 30) {
		nexus->down = !nexus->down;
	} else if (chance < 50) {
		nexus->hold = !nexus->hold;
	} else if (chance < 70) {
		nexus->lose = 1;
	} else if (chance < 75) {
		fake_lun_restart(player->game->unit);
	} else if (chance < 100) {
		fake_lun_settle(player->game->unit);
	}
	if (chance >= 30 && chance < 200)
		nexus->down = false;
}

static void check_silent(struct game *game)
{
	for (uint32_t i = 1; i <= NODES; i++)
		if (game->player[i].cut && game->player[i].task != COME_BACK &&
		    game->unit->nexus[i].writes != game->player[i].writes)
			wrong(game, "a write after the cut", i, i);
}

static void turn(struct player *player)
{
	sem_post(&player->go);
	while (sem_wait(&player->game->back) < 0)
		assert(errno == EINTR);
}

static void begin(struct game *game, uint32_t seed, bool no_abort)
{
	*game = (struct game){ .rng = { seed }, .unit = fake_lun_new(SIZE) };
	game->unit->no_abort = no_abort;
	sem_init(&game->back, 0, 0);
	for (uint32_t i = 1; i <= NODES; i++) {
		struct player *player = &game->player[i];

		player->game = game;
		player->who.node = i;
		CU_ASSERT_EQUAL_FATAL(lun_open_scsi(fake_lun_open(game->unit, i), &player->lun), 0);
		come_back(player);
		player->task = NOTHING;
		sem_init(&player->go, 0, 0);
	}
	game->unit->before = before_command;
	game->unit->context = game;
	for (uint32_t i = 1; i <= NODES; i++) {
		CU_ASSERT_EQUAL_FATAL(
			pthread_create(&game->player[i].thread, NULL, scenario, &game->player[i]),
			0);
		while (sem_wait(&game->back) < 0)
			assert(errno == EINTR);
	}
}

static void end(struct game *game)
{
	for (uint32_t i = 1; i <= NODES; i++) {
		struct player *player = &game->player[i];

		while (player->task != NOTHING)
			turn(player);
		player->task = END;
		turn(player);
		pthread_join(player->thread, NULL);
		sem_destroy(&player->go);
	}
	for (uint32_t i = 1; i <= NODES; i++)
		lun_close(game->player[i].lun);
	sem_destroy(&game->back);
	fake_lun_free(game->unit);
}

static void play_game(uint32_t seed, bool no_abort)
{
	struct game game;

	begin(&game, seed, no_abort);
	while (game.rounds < ROUNDS / 2) {
		struct player *player = &game.player[1 + rng_below(&game.rng, NODES)];

		strike(player);
		if (player->task == NOTHING)
			give_task(player);
		turn(player);
		check_silent(&game);
	}
	end(&game);
	printf("seed %u: %u taken, %u refused, %u cut off, %u cuts lost; ", seed, game.taken,
	       game.refused, game.cuts, game.lost_cuts);
	CU_ASSERT_EQUAL(game.wrong, 0);
	/* It must have been about something. */
	CU_ASSERT_TRUE(game.taken > 100 && game.refused > 100);
	CU_ASSERT_TRUE(game.cuts > 50 && game.lost_cuts > 10);
}

static void test_abort(void)
{
	play_game(1, false);
}

static void test_no_abort(void)
{
	play_game(2, true);
}

UNIT_MAIN("csv/driver/partitions", { "abort", test_abort }, { "no abort", test_no_abort })
