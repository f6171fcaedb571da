/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/backups.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "clusterd/core/backup/backup.h"
#include "tests/trace/images.h"
#include "tests/trace/world_private.h"
#include "wire/message.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define STEP(x) WIRE__BACKUP_ORDER__STEP__##x

enum { DRAFTS_MAX = 256 };

struct backup_agent {
	uint64_t ask;
	Wire__BackupOrder *order;
	uint32_t deadline_ms;
};

static struct {
	struct backup_agent agents[WORLD_NODES + 1][BACKUP_LANES];
	Wire__AgentReply__Code answers[STEP(AFTER) + 1];
	uint64_t drafts[DRAFTS_MAX], newest;
	bool is_kept[DRAFTS_MAX], is_damaged;
	size_t drafts_n, points_n;
	Wire__BackupPoint newest_point;
	char newest_name[32];
	const char *removed;
} store;

void world_backup_end(unsigned node, uint64_t ask)
{
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++)
		if (!ask || store.agents[node][lane].ask == ask)
			wire_free(steal_ptr(store.agents[node][lane].order));
}

void backups_reset(void)
{
	for (unsigned node = 1; node <= WORLD_NODES; node++)
		world_backup_end(node, 0);
	store = (typeof(store)){ .points_n = 0 };
}

void backups_answer(Wire__BackupOrder__Step step, Wire__AgentReply__Code code)
{
	store.answers[step] = code;
}

void backups_damage(void)
{
	store.is_damaged = true;
}

void backups_remove(const char *points)
{
	store.removed = points;
}

const Wire__BackupOrder *backups_order(unsigned node)
{
	return store.agents[node][LANE_BACKUP].order ?: store.agents[node][LANE_REPLICA].order;
}

uint32_t backups_deadline_ms(unsigned node)
{
	return store.agents[node][LANE_BACKUP].deadline_ms;
}

size_t backups_points(void)
{
	return store.points_n;
}

uint64_t backups_newest(void)
{
	return store.newest;
}

const Wire__BackupPoint *backups_newest_point(void)
{
	return &store.newest_point;
}

void world_backup_ask(unsigned node, const struct ask *ask)
{
	const Wire__BackupOrder *order = ask->request->backup;
	struct backup_agent *agent =
		&store.agents[node][order->frequent ? LANE_REPLICA : LANE_BACKUP];

	wire_free(agent->order);
	*agent = (struct backup_agent){ ask->id, wire_dup(&order->base), ask->deadline_ms };
}

static size_t copy_to_draft(const Wire__VmSnapshot *snapshot)
{
	uint64_t write = images_show(snapshot->layers[0]->below);

	assert(store.drafts_n < DRAFTS_MAX);
	for (size_t i = 1; i < snapshot->n_layers; i++)
		write = images_show(snapshot->layers[i]->below) == write ? write : UINT64_MAX;
	store.drafts[store.drafts_n] = write;
	return store.drafts_n++;
}

static void finish_order(struct world *world, unsigned node, struct backup_agent *agent)
{
	_cleanup_(wire_freep) Wire__BackupOrder *order = steal_ptr(agent->order);
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__BackupPoint point = WIRE__BACKUP_POINT__INIT;
	size_t draft = order->point ? strtoul(order->point->point, NULL, 10)
				    : copy_to_draft(order->snapshot);
	char name[32];

	reply.code = store.answers[order->step];
	if (reply.code == CODE(OK) && order->step == STEP(KEEP) && !store.is_kept[draft]) {
		store.is_kept[draft] = true;
		store.newest = store.drafts[draft];
		store.points_n++;
		store.newest_point = *order->point;
		store.newest_point.point = store.newest_name;
		snprintf(store.newest_name, sizeof(store.newest_name), "%zu", draft);
	}
	snprintf(name, sizeof(name), "%zu", draft);
	point.point = name;
	point.job = order->job;
	point.at_ms = order->snapshot ? order->snapshot->at_ms : 0;
	reply.point = &point;
	if (store.removed && order->step == STEP(KEEP))
		reply.removed = (char *)store.removed;
	reply.damaged = store.is_damaged && reply.code != CODE(OK);
	reply.text = (char *)(reply.code == CODE(OK) ? "" : "the store is full");
	world_reply(world, node, agent->ask, &reply);
}

bool world_backup_act(struct world *world)
{
	for (unsigned node = 1; node <= world->nodes; node++) {
		if (!world->machines[node].core)
			world_backup_end(node, 0);
		for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++) {
			struct backup_agent *agent = &store.agents[node][lane];

			if (agent->order && store.answers[agent->order->step] != CODE(TIMEOUT))
				return finish_order(world, node, agent), true;
		}
	}
	return false;
}
