/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests existing volumes, other portals and disks that grow, in a whole cluster. */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/resize.h"
#include "messages/volume.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

#define ROOT "/clusterstorage/data1/"
#define A    "192.0.2.1:3260"
#define B    "192.0.2.2:3260"
#define C    "192.0.2.3:3260"

static const char *add_given(struct world *world, Wire__Volume *given)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;

	given->name = (char *)"data1";
	given->target = (char *)"/clusterstorage/data1";
	body.volume = given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	return world_ask(world, 1, &command);
}

static const char *add(struct world *world, Wire__Volume__Format format)
{
	Wire__Volume given = WIRE__VOLUME__INIT;
	Wire__Iscsi iscsi = WIRE__ISCSI__INIT;
	char *portals[] = { (char *)A };

	iscsi.target = (char *)"iqn.2001-05.com.example:array";
	iscsi.portals = portals;
	iscsi.n_portals = 1;
	given.driver = (char *)"lvm";
	given.wwid = (char *)"naa.60014051234567890abcdef012345678";
	given.iscsi = &iscsi;
	given.format = format;
	return add_given(world, &given);
}

static struct world *begin(void)
{
	struct world *world = world_new(3);

	world_settle(world, 2000);
	world_raise_level(world, FEATURE_SECOND);
	return world;
}

static struct world *begin_online(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(add(world, WIRE__VOLUME__FORMAT__EXISTING), "");
	world_settle(world, 15000);
	return world;
}

static const Wire__Volume *volume(struct world *world)
{
	return volume_fixture_volume(world, 1);
}

static const char *set(struct world *world, const char *key, const char *value)
{
	return volume_fixture_set(world, 1, key, value);
}

static void check_disk(struct world *world, const char *path, uint64_t id, uint64_t mib)
{
	const Wire__VolumeDisk *disk = lvm_disks_at(volume(world), path);

	CU_ASSERT_PTR_NOT_NULL_FATAL(disk);
	CU_ASSERT_EQUAL(disk->state, WIRE__VOLUME_DISK__STATE__THERE);
	CU_ASSERT_EQUAL(disk->id, id);
	CU_ASSERT_EQUAL(disk->size_mib, mib);
}

static void test_opened(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(add(world, WIRE__VOLUME__FORMAT__EXISTING), "");
	/* A new disk could get the number of one on the LUN. */
	CU_ASSERT_TRUE(said_is(set(world, "disk", "a/b:4"), MSG_VOLUME_NOT_LISTED_YET, NULL));
	world_settle(world, 15000);
	CU_ASSERT_EQUAL(volume(world)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_EQUAL(volume(world)->format, WIRE__VOLUME__FORMAT__NO_FORMAT);
	CU_ASSERT_FALSE(volume(world)->unlisted || resize_is_wanted(volume(world)));
	check_disk(world, ROOT "web1/vda.raw", 10, 100);
	check_disk(world, ROOT "unnamed/disk30", 30, 100);
	CU_ASSERT_STRING_EQUAL(set(world, "disk", "a/b:4"), "");
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", ROOT "web1/vda.raw", NULL), "");
	world_settle(world, 10000);
	check_disk(world, ROOT "a/b", 31, 4);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
	world_free(world);
}

/* The cluster that uses the LUN is switched off later: nobody has asked for it then. */
static void test_refusal_stays(void)
{
	struct world *world = begin();

	for (unsigned node = 1; node <= 3; node++)
		world_see_use(world, node, "in use");
	CU_ASSERT_STRING_EQUAL(add(world, WIRE__VOLUME__FORMAT__EXISTING), "");
	world_settle(world, 15000);
	CU_ASSERT_STRING_EQUAL(volume(world)->refusal, "in use");
	for (unsigned node = 1; node <= 3; node++) {
		world_see_use(world, node, NULL);
		world_kill_agent(world, node);
	}
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(volume(world)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_STRING_EQUAL(set(world, "want", "online"), "");
	world_settle(world, 15000);
	CU_ASSERT_STRING_EQUAL(volume(world)->refusal, "");
	check_disk(world, ROOT "web1/vdb.raw", 20, 100);
	world_free(world);
}

static void test_export_refusal_stays(void)
{
	_cleanup_(freep) char *beats = mem_printf(MSG_DIR_STILL_BEATS, "nas1:/vms", "other");
	Wire__Volume given = WIRE__VOLUME__INIT;
	struct world *world = begin();

	given.driver = (char *)"nfs";
	given.source = (char *)"nas1:/vms";
	given.format = WIRE__VOLUME__FORMAT__EXISTING;
	for (unsigned node = 1; node <= 3; node++)
		world_see_use(world, node, beats);
	CU_ASSERT_STRING_EQUAL(add_given(world, &given), "");
	world_settle(world, 15000);
	CU_ASSERT_TRUE(said_is(volume(world)->refusal, MSG_DIR_STILL_BEATS, "cluster=other"));
	for (unsigned node = 1; node <= 3; node++)
		world_see_use(world, node, NULL);
	/* Any new order makes the nodes try again. */
	CU_ASSERT_STRING_EQUAL(set(world, "array_failover", "90"), "");
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(volume(world)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_STRING_EQUAL(set(world, "want", "online"), "");
	world_settle(world, 15000);
	CU_ASSERT_EQUAL(volume(world)->state, WIRE__VOLUME__STATE__ONLINE);
	world_free(world);
}

static void test_portals(void)
{
	struct world *world = begin_online();

	CU_ASSERT_TRUE(said_is(set(world, "portals", ""), MSG_ISCSI_BAD_PORTAL, NULL));
	CU_ASSERT_TRUE(said_is(set(world, "portals", B ","), MSG_ISCSI_BAD_PORTAL, NULL));
	CU_ASSERT_TRUE(said_is(set(world, "portals", B "," B), MSG_VOLUME_PORTAL_TWICE, NULL));
	world_fail_portals(world, 3, "no way");
	CU_ASSERT_STRING_EQUAL(set(world, "portals", B), "");
	world_settle(world, 5000);
	CU_ASSERT_TRUE(said_is(volume(world)->trial->reason, MSG_VOLUME_PORTALS_FAILED, "node=n3"));
	CU_ASSERT_EQUAL(volume(world)->trial->n_portals + volume(world)->iscsi->n_former, 0);
	CU_ASSERT_STRING_EQUAL(volume(world)->iscsi->portals[0], A);

	world_fail_portals(world, 3, NULL);
	CU_ASSERT_STRING_EQUAL(set(world, "portals", B "," C), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume(world)->trial->reason, "");
	CU_ASSERT_EQUAL_FATAL(volume(world)->iscsi->n_portals, 2);
	CU_ASSERT_EQUAL_FATAL(volume(world)->iscsi->n_former, 1);
	CU_ASSERT_STRING_EQUAL(volume(world)->iscsi->former[0], A);

	/* A node that is gone is not waited for, and a portal that returns is no former one. */
	world_kill_node(world, 3);
	CU_ASSERT_STRING_EQUAL(set(world, "portals", A "," C), "");
	world_settle(world, 60000);
	CU_ASSERT_STRING_EQUAL(volume(world)->iscsi->portals[0], A);
	CU_ASSERT_EQUAL_FATAL(volume(world)->iscsi->n_former, 1);
	CU_ASSERT_STRING_EQUAL(volume(world)->iscsi->former[0], B);
	world_free(world);
}

static void test_extend(void)
{
	struct world *world = begin_online();

	CU_ASSERT_TRUE(said_is(set(world, "extend", "web1/vda.raw:99"), MSG_VOLUME_DISK_NOT_LARGER,
			       NULL));
	CU_ASSERT_TRUE(said_is(set(world, "extend", "web1/vda.raw:999999999"), MSG_VOLUME_NO_ROOM,
			       NULL));
	CU_ASSERT_TRUE(said_is(set(world, "extend", "a/b:8"), MSG_VOLUME_DISK_NO_SUCH, NULL));
	world_make_slowly(world, 50);
	CU_ASSERT_STRING_EQUAL(set(world, "extend", "web1/vda.raw:201"), "");
	CU_ASSERT_STRING_EQUAL(set(world, "extend", "web1/vdb.raw:300"), "");
	CU_ASSERT_TRUE(said_is(set(world, "extend", "web1/vda.raw:400"), MSG_VOLUME_DISK_BUSY,
			       NULL));
	world_settle(world, 5000);
	/* No node may show the new size before the part is empty. */
	check_disk(world, ROOT "web1/vda.raw", 10, 100);
	CU_ASSERT_STRING_EQUAL(set(world, "drop", "web1/vdb.raw"), "");
	CU_ASSERT_STRING_EQUAL(set(world, "owner", volume(world)->owner == 3 ? "n2" : "n3"), "");
	world_settle(world, 10000);
	world_make_slowly(world, 0);
	world_settle(world, 10000);
	check_disk(world, ROOT "web1/vda.raw", 10, 204);
	CU_ASSERT_EQUAL(volume(world)->n_disks, 2);
	world_free(world);
}

static void test_first_level(void)
{
	struct world *world = world_new(3);

	world_settle(world, 2000);
	CU_ASSERT_EQUAL_FATAL(feature_level(core_state(world_core(world, 1))), FEATURE_FIRST);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(add(world, WIRE__VOLUME__FORMAT__EXISTING)), "feature level"));
	CU_ASSERT_STRING_EQUAL(add(world, WIRE__VOLUME__FORMAT__IF_EMPTY), "");
	CU_ASSERT_STRING_NOT_EQUAL(set(world, "portals", B), "");
	CU_ASSERT_PTR_NULL(strstr(set(world, "nothing", B), "portals"));
	CU_ASSERT_PTR_NULL(volume(world)->trial);
	world_free(world);
}

UNIT_MAIN("clusterd/core/volume/existing", { "opened", test_opened },
	  { "refusal-stays", test_refusal_stays }, { "portals", test_portals },
	  { "export-refusal-stays", test_export_refusal_stays },
	  { "extend", test_extend }, { "first-level", test_first_level })
