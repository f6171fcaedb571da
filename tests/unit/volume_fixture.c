/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/volume_fixture.h"

#include <CUnit/CUnit.h>
#include <string.h>

static const char *add(struct world *world, const char *driver)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;

	given.name = (char *)"data1";
	given.driver = (char *)driver;
	given.target = (char *)"/clusterstorage/data1";
	if (strcmp(driver, "nfs") == 0)
		given.source = (char *)"nas1:/vms";
	else
		given.wwid = (char *)"naa.60014051234567890abcdef012345678";
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	return world_ask(world, 1, &command);
}

struct world *volume_fixture_new(const char *driver)
{
	return volume_fixture_fill(world_new(3), driver);
}

struct world *volume_fixture_fill(struct world *world, const char *driver)
{
	world_settle(world, 2000);
	CU_ASSERT_STRING_EQUAL(add(world, driver), "");
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	return world;
}

const char *volume_fixture_set(struct world *world, unsigned node, const char *key,
			       const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeSet body = WIRE__VOLUME_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

	change.key = (char *)key;
	change.value = (char *)value;
	body.name = (char *)"data1";
	body.n_changes = 1;
	body.changes = changes;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_SET;
	command.volume_set = &body;
	return world_ask(world, node, &command);
}

const Wire__Volume *volume_fixture_volume(struct world *world, unsigned node)
{
	return state_volume_named(core_state(world_core(world, node)), "data1");
}

void volume_fixture_put(struct world *world, const char *vm, unsigned node)
{
	world_settle(world, 5000);
	if (world_runs(world, vm) != node)
		world_move(world, vm, node, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, vm, node));
}
