/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which VMs a backup policy covers, and that a change of tags costs no restore point. */
#include <stdio.h>

#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/retention.h"
#include "tests/unit/clusterd/core/backup/store_world.h"

static struct world *world_for_policies(void)
{
	struct world *world = world_with_store();

	world_raise_level(world, FEATURE_BACKUP_POLICIES);
	return world;
}

static const char *set(struct world *world, const char *tag, const char *key, const char *value)
{
	return command(world, "backup_policy_set",
		       json_pack("{s:s,s:[{s:s,s:s}]}", "tag", tag, "changes", "key", key, "value",
				 value));
}

static const char *drop(struct world *world, const char *tag)
{
	return command(world, "backup_policy_set",
		       json_pack("{s:s,s:b}", "tag", tag, "remove", true));
}

static const char *schedule_after(struct world *world, const char *key, const char *value)
{
	world_set(world, VM, key, value);
	return backup_schedule(world_vm(world, VM));
}

static const char *retention(struct world *world)
{
	return backup_retention(core_state(world_core(world, 1)), world_vm(world, VM));
}

static void test_tagged_later(void)
{
	struct world *world = world_for_policies();
	uint64_t since_ms;

	set(world, "prod", "schedule", "every 10m");
	pass_minutes(world, 11);
	CU_ASSERT_EQUAL(backups_points(), 0);
	world_set(world, VM, "tags", "prod");
	since_ms = world_vm(world, VM)->backup->since_ms;
	pass_minutes(world, 10);
	CU_ASSERT(backups_points() == 1 && is_tidy(world));
	CU_ASSERT(backup_overdue_ms(world_vm(world, VM), world_wall_ms(world) + 30 * MINUTE_MS));
	/* A tool that repeats its settings must not put a backup off. */
	set(world, "prod", "schedule", "every 10m");
	set(world, "prod", "keep", "9,9d,9w");
	world_set(world, VM, "backup", "no");
	CU_ASSERT(said_has(world_verdict(world)->warning, SAID(MSG_BACKUP_POLICY_STAYS)));
	CU_ASSERT_EQUAL(world_vm(world, VM)->backup->since_ms, since_ms);
	drop(world, "prod");
	pass_minutes(world, 11);
	CU_ASSERT_EQUAL(backups_points(), 1);
	world_free(world);
}

static void test_precedence(void)
{
	struct world *world = world_for_policies();

	set(world, "*", "schedule", "01:00");
	set(world, "scratch", "schedule", "no");
	set(world, "prod", "schedule", "02:00");
	set(world, "db", "schedule", "03:00");
	add_anew_stopped(world);
	world_settle(world, 3000);
	CU_ASSERT_STRING_EQUAL(backup_schedule(world_vm(world, VM)), "01:00");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "tags", "replica-test"), "");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "tags", "scratch"), "");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "tags", "+db"), "03:00");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "tags", "+prod"), "02:00");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "backup", "04:00"), "04:00");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "backup", "no"), "02:00");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "template", "yes"), "");
	world_free(world);
}

static void test_retention(void)
{
	struct world *world = world_for_policies();

	set(world, "*", "schedule", "01:00");
	set(world, "prod", "schedule", "02:00");
	set(world, "prod", "keep", "12m");
	world_set(world, VM, "tags", "prod");
	world_set(world, VM, "tags", "");
	CU_ASSERT_STRING_EQUAL(retention(world), "3,7d,4w,12m");
	world_set(world, VM, "tags", "prod");
	back_up(world);
	pass_minutes(world, 1);
	CU_ASSERT_STRING_EQUAL(retention(world), "12m");
	set(world, "prod", "keep", "6m");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_POLICY_LOWERS), 1);
	world_set(world, VM, "tags", "");
	CU_ASSERT(said_has(world_verdict(world)->warning, SAID(MSG_BACKUP_POLICY_HELD)));
	CU_ASSERT_STRING_EQUAL(retention(world), "3,7d,4w,6m");
	CU_ASSERT(said_has(world_verdict(world)->warning, SAID(MSG_BACKUP_POLICY_OTHER)));
	CU_ASSERT_STRING_EQUAL(world_vm(world, VM)->backup->keep, "");
	set(world, "*", "keep", "1y");
	CU_ASSERT_STRING_EQUAL(retention(world), "3,7d,4w,6m,1y");
	set(world, "*", "keep", "");
	world_set(world, VM, "tags", "prod");
	CU_ASSERT_STRING_EQUAL(retention(world), "6m");
	world_set(world, VM, "tags", "");
	CU_ASSERT_STRING_EQUAL(schedule_after(world, "backup_keep", ""), "01:00");
	CU_ASSERT(said_has(world_verdict(world)->warning, SAID(MSG_BACKUP_POLICY_LOWERS)));
	CU_ASSERT_STRING_EQUAL(retention(world), "3,7d,4w");
	world_set(world, VM, "tags", "prod");
	CU_ASSERT_STRING_EQUAL(retention(world), "6m");
	world_free(world);
}

static void test_store(void)
{
	struct world *world = world_for_policies();

	add_store(world, "other", "/srv/other");
	set(world, "prod", "schedule", "02:00");
	set(world, "prod", "store", "other");
	CU_ASSERT(said_has(command(world, "volume_remove", json_pack("{s:s}", "name", "other")),
			   SAID(MSG_BACKUP_POLICY_HAS_STORE)));
	world_set(world, VM, "tags", "prod");
	world_set(world, VM, "backup", "03:00");
	CU_ASSERT_STRING_EQUAL(
		backup_store(core_state(world_core(world, 1)), world_vm(world, VM))->name, "other");
	world_free(world);
}

static void test_many_names(void)
{
	struct world *world = world_for_policies();
	char name[64];

	set(world, "*", "schedule", "02:00");
	for (int i = 0; i < 20; i++) {
		snprintf(name, sizeof(name), "v%062d", i);
		world_add_vm(world, name, 16);
	}
	CU_ASSERT_STRING_EQUAL(drop(world, "*"), "");
	CU_ASSERT(said_has(world_verdict(world)->warning,
			   SAID(MSG_BACKUP_POLICY_ENDS, MSG_CLUSTER_AND_MORE)));
	world_free(world);
}

static void test_refusals(void)
{
	struct world *world = world_with_images();
	char tag[16];

	CU_ASSERT(said_has(set(world, "a", "schedule", "no"), SAID(MSG_REQUEST_NEEDS_LEVEL)));
	world_raise_level(world, FEATURE_BACKUP_POLICIES);
	CU_ASSERT(said_has(set(world, "a", "schedule", "02:00"), SAID(MSG_BACKUP_NO_STORE)));
	CU_ASSERT(said_has(set(world, "a,b", "schedule", "no"), SAID(MSG_BACKUP_POLICY_TAG)));
	CU_ASSERT(said_has(set(world, "a", "schedule", "25:00"), SAID(MSG_BACKUP_POLICY_SCHEDULE)));
	CU_ASSERT(said_has(set(world, "a", "keep", "0"), SAID(MSG_BACKUP_POLICY_KEEP)));
	CU_ASSERT(said_has(set(world, "a", "store", "shared"), SAID(MSG_BACKUP_NOT_A_STORE)));
	CU_ASSERT(said_has(set(world, "a", "skip", "vda"), SAID(MSG_BACKUP_POLICY_KEY)));
	CU_ASSERT(said_has(drop(world, "a"), SAID(MSG_BACKUP_POLICY_NO_SUCH)));
	for (int i = 0; i <= BACKUP_POLICIES_MAX; i++) {
		snprintf(tag, sizeof(tag), "t%d", i);
		CU_ASSERT_EQUAL(
			said_has(set(world, tag, "schedule", "no"), SAID(MSG_BACKUP_POLICY_LIMIT)),
			i == BACKUP_POLICIES_MAX);
	}
	world_free(world);
}

UNIT_MAIN("core/backup/policies", { "tagged later", test_tagged_later },
	  { "precedence", test_precedence }, { "retention", test_retention },
	  { "store", test_store }, { "many names", test_many_names }, { "refusals", test_refusals })
