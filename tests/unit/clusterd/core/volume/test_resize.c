/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests growing a volume to the size of its LUN while guests use it, in a whole cluster. */
#include "clusterd/core/volume/resize.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/core_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "messages/volume.h"
#include "tests/trace/host.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

enum { LARGER_MIB = 2 * HOST_LUN_MIB };

static void see(struct world *world, unsigned nodes, uint64_t mib)
{
	for (unsigned n = 1; n <= nodes; n++)
		world_see_lun(world, n, mib);
}

static void check_grown(struct world *world, unsigned node, uint64_t mib)
{
	const Wire__Volume *is = volume_fixture_volume(world, node);

	CU_ASSERT_FALSE(resize_is_wanted(is));
	CU_ASSERT_EQUAL(is->size_mib, mib);
	CU_ASSERT_EQUAL(is->lun_mib, mib);
	CU_ASSERT_EQUAL(world_volume_mib(world, 0), mib);
}

/* ---------------------------------------------------------------- stories */

static void test_grows(void)
{
	struct world *world = volume_fixture_new("gfs2");

	see(world, 3, LARGER_MIB);
	world_settle(world, 5000);
	/* By itself it does not. */
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->size_mib, HOST_LUN_MIB);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "size", "lun"), "");
	CU_ASSERT_TRUE(resize_is_wanted(volume_fixture_volume(world, 2)));
	world_settle(world, 5000);
	check_grown(world, 3, LARGER_MIB);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_GROWN, "volume=data1", "from=97.6 GiB",
				     "to=195.3 GiB"),
			1);
	/* Once more, and there is nothing to do. */
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "size", "lun"), "");
	world_settle(world, 5000);
	check_grown(world, 3, LARGER_MIB);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_GROWN), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_FILLS_LUN, "size=195.3 GiB"), 2);
	world_free(world);
}

/* A node that sees a smaller LUN is named, and waited for. */
static void test_one_sees_less(void)
{
	struct world *world = volume_fixture_new("gfs2");
	const Wire__Volume *is;

	see(world, 2, LARGER_MIB);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "size", "lun"), "");
	world_settle(world, 60000);
	CU_ASSERT_TRUE(resize_is_wanted(volume_fixture_volume(world, 1)));
	is = volume_fixture_volume(world, 1);
	CU_ASSERT_TRUE(resize_waits_for(is, volume_member(is, 3)));
	CU_ASSERT_FALSE(resize_waits_for(is, volume_member(is, 2)));
	CU_ASSERT_EQUAL(world_volume_mib(world, 0), HOST_LUN_MIB);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_LUN_SIZES_DIFFER, "node=n3",
				     "seen=97.6 GiB", "size=195.3 GiB"),
			1);
	world_see_lun(world, 3, LARGER_MIB);
	world_settle(world, 5000);
	check_grown(world, 1, LARGER_MIB);
	world_free(world);
}

/* It is gone, and not waited for. When it is back it does not mount what is too large for it. */
static void test_one_dies(void)
{
	struct world *world = volume_fixture_new("gfs2");

	see(world, 2, LARGER_MIB);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "size", "lun"), "");
	world_settle(world, 5000);
	world_kill_node(world, 3);
	world_settle(world, 30000);
	check_grown(world, 1, LARGER_MIB);
	world_start_node(world, 3);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(volume_member(volume_fixture_volume(world, 1), 3)->access,
			WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS);
	world_see_lun(world, 3, LARGER_MIB);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(volume_member(volume_fixture_volume(world, 1), 3)->access,
			WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	world_free(world);
}

/* Wherever it stands when its owner dies, or moves on, the next one goes on. */
static void test_owner_changes(void)
{
	for (int ticks = 0; ticks < 60; ticks++) {
		bool dies = ticks % 2;
		struct world *world = volume_fixture_new("gfs2");

		CU_ASSERT_EQUAL(volume_fixture_volume(world, 2)->owner, 1);
		see(world, 3, LARGER_MIB);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "size", "lun"), "");
		for (int i = 0; i < ticks; i++)
			world_tick(world);
		if (dies)
			world_kill_node(world, 1);
		else
			CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "owner", "n3"), "");
		world_settle(world, 30000);
		CU_ASSERT_NOT_EQUAL(volume_fixture_volume(world, 2)->owner, 1);
		check_grown(world, 2, LARGER_MIB);
		world_free(world);
	}
}

static void test_daemons_restart(void)
{
	for (unsigned ticks = 0; ticks < 60; ticks += 3) {
		struct world *world = volume_fixture_new("gfs2");

		see(world, 3, LARGER_MIB);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "size", "lun"), "");
		for (unsigned i = 0; i < ticks; i++)
			world_tick(world);
		world_stop_daemon(world, 1 + ticks % 3);
		world_settle(world, 1000);
		world_start_daemon(world, 1 + ticks % 3);
		world_settle(world, 30000);
		check_grown(world, 2, LARGER_MIB);
		world_free(world);
	}
}

static void test_refused(void)
{
	struct world *world = volume_fixture_new("gfs2");

	CU_ASSERT_PTR_NOT_NULL(strstr(volume_fixture_set(world, 1, "size", "5G"), "lun"));
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "want", "offline"), "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "size", "lun"), "it is not online"));
	CU_ASSERT_FALSE(resize_is_wanted(volume_fixture_volume(world, 1)));
	world_free(world);
	world = volume_fixture_new("nfs");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "size", "lun"), "enlarge nas1:/vms there"));
	CU_ASSERT_FALSE(resize_is_wanted(volume_fixture_volume(world, 1)));
	world_free(world);
}

/* An obstacle is reported while the volume is to grow, but not twice. */
static void test_news(void)
{
	static const struct {
		uint32_t grown, asked, said;
		const char *known, *now;
		bool is_news;
	} cases[] = {
		{ 1, 1, 1, "", "", false }, { 1, 1, 1, "", "a path is down", false },
		{ 0, 1, 0, "", "", false }, { 0, 1, 0, "", "gfs2_grow failed", true },
		{ 0, 1, 0, "gfs2_grow failed", "", true },
		/* The record had no room for all of it. */
		{ 0, 1, 0, "gfs2_grow", "gfs2_grow failed", false }, { 0, 1, 1, "", "", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Wire__Volume record = WIRE__VOLUME__INIT;
		Wire__VolumeMember member = WIRE__VOLUME_MEMBER__INIT, *members = &member;
		Wire__VolumeNews said = WIRE__VOLUME_NEWS__INIT;

		record.grow = record.owner = member.node = record.n_members = 1;
		record.grown = cases[i].grown;
		record.members = &members;
		record.lun_mib = member.lun_mib = said.lun_mib = HOST_LUN_MIB;
		member.reason = (char *)cases[i].known;
		said.reason = (char *)cases[i].now;
		said.owned = true;
		said.asked = cases[i].asked;
		said.grown = cases[i].said;
		CU_ASSERT_EQUAL(resize_is_news(&record, &member, &said), cases[i].is_news);
	}
}

static void raise_level(struct world *world, uint32_t level)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;

	raise.level = level;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	world_ask(world, 1, &command);
}

static uint64_t index_of(struct world *world)
{
	struct core_standing standing;

	core_standing(world_core(world, 1), &standing);
	return standing.index;
}

static bool has_event(struct world *world, const char *message, const char *args)
{
	const struct state *state = core_state(world_core(world, 1));
	bool found = false;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);

		found |= said_is(event->text, message, args);
	}
	return found;
}

/*
 * From level 2 on records have messages and no sentences, also of an agent's reason that they have
 * no room for. A reason on record is not new, though the agent gives it in other words.
 */
static void test_messages(void)
{
	char why[1000], disk[201], other[201];
	uint64_t index;

	memset(disk, 'x', 200);
	memset(other, 'y', 200);
	disk[200] = other[200] = '\0';
	snprintf(why, sizeof(why), MSG_VOLUME_ACCESS_WHY, "data1", "n2", disk, other);
	for (uint32_t level = FEATURE_FIRST; level <= FEATURE_MESSAGES; level++) {
		struct world *world = volume_fixture_new("gfs2");
		const char *reason;

		if (level > FEATURE_FIRST)
			raise_level(world, level);
		see(world, 2, LARGER_MIB);
		world_complain(world, 2, why);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "size", "lun"), "");
		world_settle(world, 5000);
		reason = volume_member(volume_fixture_volume(world, 1), 2)->reason;
		CU_ASSERT(strlen(reason) <= VOLUME_REASON_MAX);
		CU_ASSERT_EQUAL(strncmp(said_words(reason), "volume data1: n2 xxx", 20), 0);
		CU_ASSERT_EQUAL(said_is(reason, MSG_VOLUME_ACCESS_WHY, "node=n2"),
				level >= FEATURE_MESSAGES);
		CU_ASSERT_EQUAL(has_event(world, MSG_VOLUME_LUN_SIZES_DIFFER, "node=n3"),
				level >= FEATURE_MESSAGES);
		CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_VOLUME_LUN_SIZES_DIFFER,
						 MSG_LUN_SMALLER, MSG_LUN_SMALLER_PATH_DOWN),
				1);
		index = index_of(world);
		world_settle(world, 20000);
		CU_ASSERT_EQUAL(index_of(world), index);
		world_free(world);
	}
}

/* It need not wait for its next try, which may be half a minute away. */
static void test_guest_goes_on(void)
{
	struct world *world = volume_fixture_new("gfs2");
	uint64_t begun_ms;

	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	world_fill_disk(world, "a", true);
	begun_ms = world_now(world);
	while (world_now(world) < begun_ms + 70000)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "a")->seen, WIRE__VM__SEEN__SUSPENDED);
	see(world, 3, LARGER_MIB);
	world_fill_disk(world, "a", false);
	begun_ms = world_now(world);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "size", "lun"), "");
	while (world_now(world) < begun_ms + 3000)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "a")->seen, WIRE__VM__SEEN__ACTIVE);
	world_free(world);
}

UNIT_MAIN("clusterd/core/volume/resize", { "grows", test_grows },
	  { "one-sees-less", test_one_sees_less }, { "one-dies", test_one_dies },
	  { "owner-changes", test_owner_changes }, { "daemons-restart", test_daemons_restart },
	  { "refused", test_refused }, { "news", test_news }, { "messages", test_messages },
	  { "guest-goes-on", test_guest_goes_on })
