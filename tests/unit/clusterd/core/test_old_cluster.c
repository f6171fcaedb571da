/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a cluster whose counters pass 2^31, 2^32 and 2^53, while its clocks pass the year 2038. */
#include "api/json_field.h"
#include "tests/trace/age.h"
#include "tests/trace/backups.h"
#include "tests/trace/world_private.h"
#include "tests/unit/clusterd/core/vm/images_world.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/volume_fixture.h"

#define YEAR_2038_MS (UINT64_C(1000) << 31)

static void write_to_disk(void *disk, const struct persist *persist)
{
	disk_write(disk, persist);
}

/* The kernels have been up for 14 years, and it is ten seconds before the 32 bits of time end. */
static struct world *old_world(uint64_t start)
{
	struct world *world = world_new(3);
	struct disk *disk = &world->machines[1].disk;
	const struct buf *cluster;

	world_raise_level(world, feature_table.max);
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(feature_level(core_state(world_core(world, 1))), feature_table.max);
	for (unsigned node = 1; node <= 3; node++)
		world_kill_daemon(world, node);
	cluster = idmap_get(&disk->records[WIRE__TABLE__TABLE_CLUSTER], 1);
	age_store(cluster->data, cluster->len, start, write_to_disk, disk);
	world_pass_time(world, world_now(world) + YEAR_2038_MS - 10000 - world_wall_ms(world));
	for (unsigned node = 1; node <= 3; node++)
		world_start_daemon(world, node);
	world_settle(world, 2000);
	return world;
}

static void expect_done(struct world *world, const char *refusal)
{
	CU_ASSERT_STRING_EQUAL(refusal, "");
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
}

static void add_store_and_vm(struct world *world)
{
	json_t *store = json_pack("{s:s,s:s,s:s,s:b,s:b}", "name", BACKUPS_STORE, "driver", "dir",
				  "target", "/srv/store", "declared_shared", true, "for_backups",
				  true);

	backups_reset();
	images_reset("/clusterstorage/shared/vda.raw", "/clusterstorage/shared/vdb.raw");
	CU_ASSERT_STRING_EQUAL(request(world, "command", json_pack("{s:{s:{s:o}}}", "command",
								   "volume_add", "volume", store)),
			       "");
	expect_done(world, request(world, "vm-add", json_pack("{s:s,s:[s]}", "xml", BOTH_DISKS,
							      "preferred_owners", "n2")));
}

static json_t *about_snapshot(void)
{
	return json_pack("{s:s,s:s}", "name", VM, "snapshot", "one");
}

static void expect_in_json(struct world *world, const char *request, json_int_t id)
{
	struct api_error refusal;
	size_t pages;
	json_auto_t *all = control_fixture_read(world->machines[1].core, request, &pages, &refusal);

	CU_ASSERT_EQUAL(field_number(json_array_get(all, json_array_size(all) - 1), "id"), id);
}

static void live_past(uint64_t border)
{
	struct world *world = volume_fixture_fill(old_world(border - 3), "gfs2");
	const struct state *state;
	const Wire__Event *event;
	size_t points;

	add_store_and_vm(world);
	CU_ASSERT_FATAL(world_has(world, VM, 2));
	CU_ASSERT(world_vm(world, VM)->id > border);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "db1", WORLD_LUN "db1.raw", NULL), "");
	expect_done(world, request(world, "vm-snapshot-add", about_snapshot()));
	expect_done(world, world_move(world, VM, 3, WIRE__VM_MOVE__HOW__LIVE));
	expect_done(world, world_move(world, VM, 2, WIRE__VM_MOVE__HOW__QUICK));
	expect_done(world, request(world, "vm-backup", json_pack("{s:s}", "name", VM)));
	expect_done(world, request(world, "vm-snapshot-remove", about_snapshot()));
	CU_ASSERT(last_operation(world)->id > border);

	/* The schedule gives one point a day. */
	world_set(world, VM, "backup", "02:00");
	world_settle(world, UINT64_C(25) * 3600 * 1000);
	points = backups_points();
	world_settle(world, UINT64_C(24) * 3600 * 1000);
	CU_ASSERT(points >= 2 && backups_points() == points + 1);
	CU_ASSERT(backups_newest_point()->at_ms > YEAR_2038_MS);

	if (world_runs(world, "db1") != 2)
		expect_done(world, world_move(world, "db1", 2, WIRE__VM_MOVE__HOW__LIVE));
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, VM) && world_runs(world, "db1"));
	world_start_node(world, 2);
	world_settle(world, 60000);
	expect_done(world, world_move(world, "db1", 2, WIRE__VM_MOVE__HOW__LIVE));

	state = core_state(world_core(world, 1));
	event = state_at(state, WIRE__TABLE__TABLE_EVENT,
			 state_count(state, WIRE__TABLE__TABLE_EVENT) - 1);
	CU_ASSERT(event->id > border && state_cluster(state)->clock_ms > AGE_MS);
	expect_in_json(world, "{'do':'events','limit':1}", (json_int_t)event->id);
	expect_in_json(world, "{'do':'operations'}", (json_int_t)last_operation(world)->id);
	expect_in_json(world, "{'do':'vms'}", (json_int_t)world_vm(world, "db1")->id);
	world_free(world);
}

static void test_31_bits(void)
{
	live_past(UINT64_C(1) << 31);
}

static void test_32_bits(void)
{
	live_past(UINT64_C(1) << 32);
}

static void test_53_bits(void)
{
	live_past(UINT64_C(1) << 53);
}

UNIT_MAIN("clusterd/core/old_cluster", { "31 bits", test_31_bits }, { "32 bits", test_32_bits },
	  { "53 bits", test_53_bits })
