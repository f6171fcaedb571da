/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the records of the cluster's own backup, and what a bare server makes of restored ones. */
#include "clusterd/core/backup/cluster_backup.h"

#include <string.h>

#include "clusterd/core/apply.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/cluster/force.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/verify.h"
#include "clusterd/core/vm/location_check.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "tests/trace/backups.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define HOUR_MS (3600 * UINT64_C(1000))
#define NOON_MS ((20000 * 24 + 12) * HOUR_MS)
#define DONE(answer) CU_ASSERT_STRING_EQUAL(answer, "")

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

static const char *order(struct world *world, const char *body, json_t *fields)
{
	return request(world, "command", json_pack("{s:{s:o}}", "command", body, fields));
}

static const char *set(struct world *world, const char *name, const char *value)
{
	return order(world, "setting_set", json_pack("{s:s,s:s}", "name", name, "value", value));
}

static const char *seal(struct world *world, const char *text)
{
	return request(world, "cluster-backup", json_pack("{s:s}", "seal", text));
}

static void succeed(struct world *world, uint64_t at_ms)
{
	DONE(request(world, "cluster-backup", json_pack("{s:I}", "at_ms", (json_int_t)at_ms)));
}

static void add_vault(struct world *world)
{
	backups_reset();
	DONE(order(world, "volume_add",
		   json_pack("{s:{s:s,s:s,s:s,s:b,s:b}}", "volume", "name", BACKUPS_STORE, "driver",
			     "dir", "target", "/srv/store", "declared_shared", true, "for_backups",
			     true)));
	world_settle(world, 3000);
}

/* message NULL: there is no warning. */
static bool warns(struct world *world, uint64_t wall_ms, const char *message)
{
	_cleanup_(freep) char *text = cluster_backup_warning(state_of(world), wall_ms);

	return message ? text && said_is(text, message, NULL) : !text;
}

static void test_warnings(void)
{
	struct world *world = world_with_images();

	CU_ASSERT(warns(world, NOON_MS, NULL));
	REFUSED(seal(world, "abc"), MSG_CLUSTER_BACKUP_NO_STORE);
	add_vault(world);
	CU_ASSERT(warns(world, NOON_MS, MSG_CLUSTER_BACKUP_MISSING));
	DONE(seal(world, "abc"));
	CU_ASSERT(warns(world, NOON_MS, MSG_CLUSTER_BACKUP_NONE_YET));
	succeed(world, NOON_MS);
	CU_ASSERT(warns(world, NOON_MS + 48 * HOUR_MS, NULL));
	CU_ASSERT(warns(world, NOON_MS + 49 * HOUR_MS, MSG_CLUSTER_BACKUP_OVERDUE));
	for (int i = 0; i < 3; i++)
		DONE(request(world, "cluster-backup", json_pack("{s:o}", "problem",
								json_sprintf("full %*d", 400, i))));
	CU_ASSERT(warns(world, NOON_MS, MSG_CLUSTER_BACKUP_PROBLEM));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_BACKUP_PROBLEM), 1);
	CU_ASSERT_EQUAL(cluster_backup_of(state_of(world)).good_ms, NOON_MS);
	succeed(world, NOON_MS + 1);
	CU_ASSERT(warns(world, NOON_MS, NULL));
	DONE(seal(world, "another"));
	CU_ASSERT(warns(world, NOON_MS, MSG_CLUSTER_BACKUP_NONE_YET));
	DONE(seal(world, CLUSTER_BACKUP_OFF));
	CU_ASSERT(warns(world, NOON_MS, NULL));
	world_free(world);
}

static void test_due(void)
{
	struct world *world = world_with_images();

	add_vault(world);
	CU_ASSERT_EQUAL(cluster_backup_due_ms(state_of(world), NOON_MS, 0), 0);
	DONE(seal(world, "abc"));
	CU_ASSERT_EQUAL(cluster_backup_due_ms(state_of(world), NOON_MS, 3600),
			NOON_MS - 7 * HOUR_MS);
	succeed(world, NOON_MS);
	CU_ASSERT_EQUAL(cluster_backup_due_ms(state_of(world), NOON_MS + 17 * HOUR_MS, 0), 0);
	CU_ASSERT_EQUAL(cluster_backup_due_ms(state_of(world), NOON_MS + 19 * HOUR_MS, 0),
			NOON_MS + 18 * HOUR_MS);
	/* The clock was set back. */
	CU_ASSERT(cluster_backup_due_ms(state_of(world), NOON_MS - 100 * HOUR_MS, 0) != 0);
	world_free(world);
}

static void test_settings(void)
{
	struct world *world = world_with_images();

	add_vault(world);
	DONE(set(world, "cluster_backup.schedule", "every 4h"));
	DONE(set(world, "cluster_backup.store", BACKUPS_STORE));
	REFUSED(set(world, "cluster_backup.schedule", "25:00"), MSG_CLUSTER_BACKUP_BAD_SCHEDULE);
	REFUSED(set(world, "cluster_backup.keep", "0d"), MSG_CLUSTER_BACKUP_BAD_KEEP);
	REFUSED(set(world, "cluster_backup.store", "nowhere"), MSG_BACKUP_NOT_A_STORE);
	REFUSED(set(world, "cluster_backup.seal", "abc"), MSG_SETTING_NO_SUCH);
	REFUSED(seal(world, "a b"), MSG_CLUSTER_BACKUP_BAD_REQUEST);
	REFUSED(request(world, "cluster-backup", json_object()), MSG_CLUSTER_BACKUP_BAD_REQUEST);
	world_free(world);
}

/* ------------------------------------------------------------------ a bare server */

static void carry_out(struct state *state, Wire__Command *command, uint64_t leap)
{
	Wire__Verdict *verdict;
	struct update update;
	uint64_t request;

	update_init(&update);
	apply_command(state, command, state_index(state) + leap, 1, &update, &verdict, &request);
	CU_ASSERT_STRING_EQUAL(verdict->code ? verdict->text : "", "");
	wire_free(verdict);
	update_reset(&update);
}

static struct state *restored_on_n3(const struct state *old)
{
	char *links[] = { (char *)"192.0.2.9" };
	const struct bare_server server = { links[0], links, 1, 3000 };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Force force = WIRE__FORCE__INIT;
	struct state *state = state_new();
	struct update update;

	update_init(&update);
	for (uint32_t table = 1; table < WIRE__TABLE__TABLE_REQUEST; table++)
		for (size_t i = 0; i < state_count(old, table); i++)
			state_put(state, table, state_id_of(state_at(old, table, i)),
				  state_at(old, table, i), &update);
	update_reset(&update);
	state_set_position(state, state_index(old), 1);
	force.cluster = (char *)"20000000-0000-4000-8000-000000000000";
	force.before = state_cluster(old)->uuid;
	force.node = command.node = 3;
	force.disk_id = 77;
	force.restore = true;
	command.body_case = WIRE__COMMAND__BODY_FORCE;
	command.force = &force;
	carry_out(state, &command, FORCE_JUMP);
	bare_fit(state, &command, &server);
	return state;
}

static void manage(struct state *state)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;
	Wire__VmSet vm_set = WIRE__VM_SET__INIT;

	change.key = (char *)"managed";
	change.value = (char *)"yes";
	vm_set.name = (char *)VM;
	vm_set.changes = &changes;
	vm_set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_VM_SET;
	command.vm_set = &vm_set;
	carry_out(state, &command, 1);
}

static void expect_bare(const struct state *old)
{
	struct state *state = restored_on_n3(old);
	const Wire__Vm *vm = state_vm_named(state, VM);
	struct ring ring;

	CU_ASSERT_PTR_NULL(state_inconsistency(state));
	CU_ASSERT(ring_on_record(state, &ring) && ring.nodes_n == 1 && ring.nodes[0].id == 3);
	CU_ASSERT_STRING_EQUAL(ring.nodes[0].links[0], "192.0.2.9");
	CU_ASSERT_EQUAL(ring.idle_rounds, feature_level(state) >= 2 ? 10 : 0);
	CU_ASSERT(bare_node_is_vacant(state_node(state, 2)));
	CU_ASSERT(bare_vm_waits(vm) && vm->wanted == WIRE__VM__WANTED__STOPPED);
	CU_ASSERT(!vm->n_snapshots && !vm->n_unused && !backup_job(vm) && !vm->op && !vm->parked);
	CU_ASSERT_STRING_EQUAL(vm->tags, "was-running");
	CU_ASSERT_EQUAL(vm->n_preferred_owners, 1);
	CU_ASSERT_EQUAL(backup_due_ms(vm, NOON_MS * 2, 0), 0);
	manage(state);
	vm = state_vm_named(state, VM);
	CU_ASSERT(!bare_vm_waits(vm) && !*vm->detail && vm->wanted == WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_EQUAL(location_check_missing(state, vm), vm_phase_bit(3));
	CU_ASSERT(backup_due_ms(vm, NOON_MS * 2, 0) != 0);
	state_free(state);
}

/* The records are saved after each step of a VM's backup. */
static void test_bare(void)
{
	struct world *world = world_with_images();
	unsigned with_snapshot = 0;

	add_vault(world);
	DONE(order(world, "vm_set", json_pack("{s:s,s:[{s:s,s:s}]}", "name", VM, "changes", "key",
					      "backup", "value", "02:00")));
	DONE(request(world, "vm-backup", json_pack("{s:s}", "name", VM)));
	while (backup_job(world_vm(world, VM))) {
		with_snapshot += world_vm(world, VM)->n_snapshots;
		expect_bare(state_of(world));
		world_tick(world);
	}
	CU_ASSERT(with_snapshot > 0);
	world_free(world);
}

UNIT_MAIN("clusterd/core/backup/cluster_backup", { "warnings", test_warnings },
	  { "due", test_due }, { "settings", test_settings }, { "bare", test_bare })
