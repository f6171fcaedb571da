/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster of images_world.h with a store for backups, for the tests of a VM's backups. */
#ifndef TESTS_UNIT_CLUSTERD_CORE_BACKUP_STORE_WORLD_H
#define TESTS_UNIT_CLUSTERD_CORE_BACKUP_STORE_WORLD_H

#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "tests/trace/backups.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x

static inline const char *command(struct world *world, const char *body, json_t *fields)
{
	return request(world, "command", json_pack("{s:{s:o}}", "command", body, fields));
}

static inline const char *add_store(struct world *world, const char *name, const char *path)
{
	return command(world, "volume_add",
		       json_pack("{s:{s:s,s:s,s:s,s:b,s:b}}", "volume", "name", name, "driver",
				 "dir", "target", path, "declared_shared", true, "for_backups",
				 true));
}

static inline struct world *world_with_store(void)
{
	struct world *world = world_with_images();

	backups_reset();
	CU_ASSERT_STRING_EQUAL(add_store(world, BACKUPS_STORE, "/srv/store"), "");
	world_settle(world, 3000);
	return world;
}

static inline const char *back_up(struct world *world)
{
	return request(world, "vm-backup", json_pack("{s:s}", "name", VM));
}

static inline const Wire__BackupJob *job_of(struct world *world)
{
	return backup_job(world_vm(world, VM));
}

/* The operation of the last backup; it may have ended. */
static inline const Wire__Operation *backup_operation(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION);;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, --i);

		if (op->kind == WIRE__OPERATION__KIND__BACKUP)
			return op;
	}
}

static inline bool is_tidy(struct world *world)
{
	const Wire__Vm *vm = world_vm(world, VM);

	return !backup_job(vm) && !vm->n_snapshots && !vm->op && images_count() == 2;
}

static inline void pass_minutes(struct world *world, uint64_t minutes)
{
	for (uint64_t end_ms = world_now(world) + minutes * MINUTE_MS; world_now(world) < end_ms;)
		world_tick(world);
}

static inline void add_anew_stopped(struct world *world)
{
	want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(command(world, "vm_remove", json_pack("{s:s}", "name", VM)), "");
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", json_pack("{s:s,s:s}", "xml", BOTH_DISKS,
								  "wanted", "stopped")), "");
}

#endif
