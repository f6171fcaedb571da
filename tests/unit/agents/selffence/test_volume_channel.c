/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests heartbeats between three nodes that share only a directory, with real processes. */
#include "agents/selffence/volume_channel.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/selffence/volume_heartbeat.h"
#include "base/mem.h"
#include "process/clock.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { NODES = 3, SESSION = 70, LEASE_MS = 200000, TURN_MS = 20, PATIENCE_MS = 60000 };

struct node {
	struct volume_channel detour;
	struct heartbeat_cpg group;
	char run_dir[64];
};

static struct node nodes[NODES];
static char root[FAKE_ROOT_SIZE];

static void order(struct node *node, uint32_t id, bool has_volume)
{
	_cleanup_(wire_freep) Wire__BeatsOrder *order = wire_new(&wire__beats_order__descriptor);

	wire_set(&order->cluster, "5c0ffee5-0000-4000-8000-00000000beef");
	order->node = id;
	order->on = true;
	order->volumes = mem_new_array(Wire__BeatsVolume *, 1);
	if (has_volume) {
		order->volumes[order->n_volumes++] = wire_new(&wire__beats_volume__descriptor);
		order->volumes[0]->id = 7;
		order->volumes[0]->last = NODES;
		wire_set(&order->volumes[0]->place, root);
	}
	volume_channel_order(&node->detour, node->run_dir, order);
}

static void begin(void)
{
	fake_root_make(root);
	for (uint32_t i = 0; i < NODES; i++) {
		struct node *node = &nodes[i];

		*node = (struct node){ .group = { .lock = PTHREAD_MUTEX_INITIALIZER } };
		snprintf(node->run_dir, sizeof(node->run_dir), "%s/run-%u", root, i + 1);
		CU_ASSERT_EQUAL_FATAL(mkdir(node->run_dir, 0700), 0);
		lease_init(&node->group.beats, i + 1, clock_ms());
		lease_set_electorate(&node->group.beats, 7);
		order(node, i + 1, true);
	}
	lease_begin(&nodes[0].group.beats, SESSION, 7, LEASE_MS);
}

static void turn(void)
{
	for (size_t i = 0; i < NODES; i++)
		volume_channel_turn(&nodes[i].detour, &nodes[i].group);
	poll(NULL, 0, TURN_MS);
}

/* By what is said from now on. */
static void await_longer_lease(void)
{
	const struct lease_state *beats = &nodes[0].group.beats;
	uint64_t begun_ms = clock_ms();

	while (beats->phase != BEATS_HELD || beats->deadline_ms <= begun_ms + LEASE_MS) {
		turn();
		if (clock_ms() > begun_ms + PATIENCE_MS)
			CU_FAIL_FATAL("its lease becomes no longer");
	}
}

static bool is_open(const struct node *node)
{
	int fd = volume_heartbeat_lock(node->run_dir, 7, true);

	if (fd >= 0)
		close(fd);
	return fd < 0;
}

static void await_closed(const struct node *node)
{
	uint64_t begun_ms = clock_ms();

	while (is_open(node)) {
		turn();
		if (clock_ms() > begun_ms + PATIENCE_MS)
			CU_FAIL_FATAL("it has the volume open still");
	}
}

static void test_heartbeats_by_volume(void)
{
	_cleanup_(freep) char *ours = NULL, *room = NULL;
	pid_t hangs, dead;

	begin();
	/* The volume may be full when it is needed. */
	ours = mem_printf("%s/.clusterd", root);
	room = mem_printf("%s/word-3", ours);
	CU_ASSERT_EQUAL_FATAL(mkdir(ours, 0700), 0);
	for (size_t i = 0; i < NODES; i++)
		lease_set_ring(&nodes[i].group.beats, 7);
	while (access(room, F_OK) < 0)
		turn();
	for (size_t i = 0; i < NODES; i++)
		lease_set_ring(&nodes[i].group.beats, 0);
	await_longer_lease();

	/* As if its storage did not answer: the caller is not held up, and one is enough. */
	hangs = nodes[1].detour.carriers[0].pid;
	kill(hangs, SIGSTOP);
	for (int i = 0; i < 1000; i++)
		volume_channel_turn(&nodes[1].detour, &nodes[1].group);
	await_longer_lease();
	kill(hangs, SIGCONT);

	/* One that dies is there again. */
	dead = nodes[2].detour.carriers[0].pid;
	kill(dead, SIGKILL);
	while (nodes[2].detour.carriers[0].pid == dead || !nodes[2].detour.carriers[0].pid)
		turn();
	kill(hangs, SIGKILL);
	await_longer_lease();

	/* Nodes 1 and 3 see each other: they leave the volume alone. */
	lease_set_ring(&nodes[0].group.beats, 5);
	lease_set_ring(&nodes[2].group.beats, 5);
	await_closed(&nodes[0]);
	await_closed(&nodes[2]);

	for (uint32_t i = 0; i < NODES; i++)
		order(&nodes[i], i + 1, false);
	for (size_t i = 0; i < NODES; i++)
		while (nodes[i].detour.carriers[0].pid)
			turn();
	fake_root_remove(root);
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
	  { "heartbeats_by_volume", test_heartbeats_by_volume } };

	/* The processes that the test starts itself have that name. */
	if (strcmp(argv[0], "clusterd-beat") == 0)
		return volume_heartbeat_main(argc, argv);
	return unit_run("agents/selffence/volume_channel", tests, ARRAY_SIZE(tests), argc, argv);
}
