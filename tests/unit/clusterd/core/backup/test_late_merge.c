/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests merges of a backup's snapshot that a stop of the cluster, a drain or a crash puts off. */
#include "clusterd/core/backup/backup.h"

#include "base/mem.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "tests/unit/clusterd/core/backup/store_world.h"

enum before_halt { HALT_STOPS_VM, HALT_SAVES_VM, VM_NEVER_RAN, VM_STOPS_IN_COPY };

/* False: the job was over before that many steps. */
static bool stop_cluster_after(unsigned steps, enum before_halt how, unsigned *put_off)
{
	struct world *world = world_with_store();
	bool is_busy;

	world_raise_level(world, FEATURE_HALT_ENDS_BACKUP);
	if (how == VM_NEVER_RAN)
		add_anew_stopped(world);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	while (job_of(world)->state < BACKUP_STATE(COPYING))
		world_tick(world);
	if (how == VM_STOPS_IN_COPY)
		world_want(world, VM, WIRE__VM__WANTED__STOPPED);
	for (unsigned i = 0; job_of(world) && i < steps; i++)
		world_tick(world);
	is_busy = job_of(world);
	CU_ASSERT_STRING_EQUAL(
		command(world, "cluster_stop", json_pack("{s:b}", "save", how == HALT_SAVES_VM)),
		"");
	world_settle(world, 30000);
	CU_ASSERT(!job_of(world) && backup_operation(world)->outcome == OUTCOME(DONE));
	CU_ASSERT_EQUAL(backups_points(), 1);
	*put_off += world_vm(world, VM)->n_snapshots > 0;
	CU_ASSERT_STRING_EQUAL(command(world, "cluster_start", json_object()), "");
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, VM) != 0, how <= HALT_SAVES_VM);
	CU_ASSERT(is_tidy(world));
	world_free(world);
	return is_busy;
}

/* Nothing is merged in a stopped cluster, and whoever waits for the backup has its point. */
static void test_cluster_stop(void)
{
	for (enum before_halt how = HALT_STOPS_VM; how <= VM_STOPS_IN_COPY; how++) {
		unsigned put_off = 0;

		for (unsigned steps = 0; stop_cluster_after(steps, how, &put_off);)
			steps++;
		CU_ASSERT(put_off > 0);
	}
}

/* The merge of the VM's backup has just begun. */
static struct world *world_that_merges(bool runs)
{
	struct world *world = world_with_store();
	const Wire__VmSnapshot *spent;

	world_raise_level(world, FEATURE_HALT_ENDS_BACKUP);
	if (!runs)
		add_anew_stopped(world);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	while (!(spent = backup_spent_snapshot(world_vm(world, VM))) ||
	       spent->state != SNAPSHOT_STATE(MERGING) || !world_vm(world, VM)->owner)
		world_tick(world);
	return world;
}

static void test_merge_after_late_restore(void)
{
	struct world *world = world_that_merges(true);

	CU_ASSERT_STRING_EQUAL(command(world, "cluster_stop", json_pack("{s:b}", "save", true)),
			       "");
	world_settle(world, 30000);
	CU_ASSERT(world_vm(world, VM)->phase == WIRE__VM__PHASE__SAVED && !is_tidy(world));
	for (unsigned node = 1; node <= 3; node++)
		world_stop_agent(world, node);
	world_settle(world, 30000);
	CU_ASSERT_STRING_EQUAL(command(world, "cluster_start", json_object()), "");
	world_settle(world, 30000);
	CU_ASSERT(!world_runs(world, VM));
	for (unsigned node = 1; node <= 3; node++)
		world_start_agent(world, node);
	pass_minutes(world, 2);
	CU_ASSERT(world_runs(world, VM) && is_tidy(world));
	world_free(world);
}

static void test_merge_after_drain(void)
{
	struct world *world = world_that_merges(false);
	_cleanup_(freep) char *node = mem_printf("n%u", world_vm(world, VM)->owner);

	CU_ASSERT_STRING_EQUAL(command(world, "node_drain", json_pack("{s:s}", "name", node)), "");
	pass_minutes(world, 2);
	CU_ASSERT(!world_runs(world, VM) && is_tidy(world));
	world_free(world);
}

static void test_vm_loses_node(void)
{
	struct world *world = world_with_store();

	world_raise_level(world, FEATURE_DOWN_ENDS_BACKUP);
	world_set(world, VM, "owners", "n2");
	world_set_node(world, "n2", "placement", "no");
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	while (job_of(world)->state < BACKUP_STATE(COPYING))
		world_tick(world);
	world_copy_ends(world, VM, 2, WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 30000);
	CU_ASSERT(!job_of(world) && backup_operation(world)->outcome == OUTCOME(DONE));
	CU_ASSERT(backups_points() == 1 && world_vm(world, VM)->n_snapshots == 1);
	world_set_node(world, "n2", "placement", "yes");
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, VM) && is_tidy(world));
	world_free(world);
}

UNIT_MAIN("clusterd/core/backup/late_merge", { "cluster stop", test_cluster_stop },
	  { "after late restore", test_merge_after_late_restore },
	  { "after drain", test_merge_after_drain }, { "VM loses its node", test_vm_loses_node })
