/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests backups from the request to the point, with a death after each step. */
#include "clusterd/core/backup/backup.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "tests/trace/backups.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x
#define ORDER(x) WIRE__BACKUP_ORDER__STEP__##x

static const char *command(struct world *world, const char *body, json_t *fields)
{
	return request(world, "command", json_pack("{s:{s:o}}", "command", body, fields));
}

static const char *add_store(struct world *world, const char *name, const char *path)
{
	return command(world, "volume_add",
		       json_pack("{s:{s:s,s:s,s:s,s:b,s:b}}", "volume", "name", name, "driver",
				 "dir", "target", path, "declared_shared", true, "for_backups",
				 true));
}

static struct world *world_with_store(void)
{
	struct world *world = world_with_images();

	backups_reset();
	CU_ASSERT_STRING_EQUAL(add_store(world, BACKUPS_STORE, "/srv/store"), "");
	world_settle(world, 3000);
	return world;
}

static const char *back_up(struct world *world)
{
	return request(world, "vm-backup", json_pack("{s:s}", "name", VM));
}

static const char *cancel(struct world *world)
{
	return request(world, "vm-backup", json_pack("{s:s,s:b}", "name", VM, "cancel", true));
}

static const char *snapshot(struct world *world, const char *verb, const char *name)
{
	const char *answer =
		request(world, verb, json_pack("{s:s,s:s}", "name", VM, "snapshot", name));

	world_settle(world, *answer ? 0 : 1000);
	return answer;
}

static const Wire__BackupJob *job_of(struct world *world)
{
	return backup_job(world_vm(world, VM));
}

/* The operation of the last backup; it may have ended. */
static const Wire__Operation *backup_operation(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION);;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, --i);

		if (op->kind == WIRE__OPERATION__KIND__BACKUP)
			return op;
	}
}

static bool is_tidy(struct world *world)
{
	const Wire__Vm *vm = world_vm(world, VM);

	return !backup_job(vm) && !vm->n_snapshots && !vm->op && images_count() == 2;
}

static void pass_minutes(struct world *world, uint64_t minutes)
{
	for (uint64_t end_ms = world_now(world) + minutes * MINUTE_MS; world_now(world) < end_ms;)
		world_tick(world);
}

/* ------------------------------------------------------------------ deaths */

/* False: the job was over before that many steps. DEATHS: it is cancelled. */
static bool die_after(unsigned steps, bool is_off, enum death death, unsigned *kept)
{
	struct world *world = world_with_store();
	uint64_t first = images_write(), write = first, frozen = UINT64_MAX;
	bool is_busy = true;

	if (is_off)
		want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	for (unsigned i = 0; is_busy && i < steps; i++) {
		world_tick(world);
		write = world_runs(world, VM) ? images_write() : write;
		is_busy = job_of(world);
		if (frozen == UINT64_MAX &&
		    (!is_busy || job_of(world)->state >= BACKUP_STATE(COPYING)))
			frozen = write;
		CU_ASSERT(!is_off || !world_runs(world, VM));
	}
	if (death == DEATHS)
		cancel(world);
	else
		strike(world, death);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, VM) != 0, !is_off && death != STOP);
	CU_ASSERT(!job_of(world) && backup_operation(world)->outcome != OUTCOME(RUNNING));
	CU_ASSERT(backups_points() == 1 || (death != AGENT && death != DAEMON));
	CU_ASSERT(backups_points() == 1 || backup_operation(world)->outcome != OUTCOME(DONE));
	CU_ASSERT(!backups_points() || (backups_newest() >= first && backups_newest() <= write &&
					backups_newest() <= frozen));
	*kept += (unsigned)backups_points();
	want(world, WIRE__VM__WANTED__STOPPED);
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT_EQUAL(images_read(), write);
	CU_ASSERT(is_tidy(world));
	world_free(world);
	return is_busy;
}

static void test_deaths(void)
{
	unsigned stride = 3 * unit_stride(), runs = 0, kept = 0;

	for (unsigned i = 0; i < 2 * (DEATHS + 1); i++)
		for (unsigned steps = i % stride; runs++, die_after(steps, i % 2, i / 2, &kept);)
			steps += stride;
	printf("%u deaths, %u of them with a point\n", runs, kept);
	CU_ASSERT(runs > 100 / stride && kept > 0 && kept < runs);
}

/* ------------------------------------------------------------------ beside a long copy */

static struct world *world_with_long_copy(void)
{
	struct world *world = world_with_store();

	images_write();
	CU_ASSERT_STRING_EQUAL(snapshot(world, "vm-snapshot-add", "older"), "");
	images_write();
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(backups_order(2) != NULL);
	images_write();
	return world;
}

static void end_long_copy(struct world *world)
{
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 30000);
	CU_ASSERT(backups_points() == 1 && backups_newest() == 2);
	CU_ASSERT_EQUAL(backup_operation(world)->outcome, OUTCOME(DONE));
	CU_ASSERT(!job_of(world) && !backup_spent_snapshot(world_vm(world, VM)));
	world_free(world);
}

static void test_requests_meanwhile(void)
{
	struct world *world = world_with_long_copy();
	const char *name = world_vm(world, VM)->snapshots[1]->name;

	REFUSED(snapshot(world, "vm-snapshot-remove", name), MSG_BACKUP_UNDER_WAY);
	REFUSED(snapshot(world, "vm-snapshot-remove", "older"), MSG_BACKUP_UNDER_WAY);
	REFUSED(back_up(world), MSG_BACKUP_UNDER_WAY);
	REFUSED(world_change(world, VM, "rng", 64), MSG_BACKUP_UNDER_WAY);
	REFUSED(command(world, "volume_remove", json_pack("{s:s}", "name", BACKUPS_STORE)),
		MSG_BACKUP_STORE_IN_USE);
	CU_ASSERT_STRING_EQUAL(snapshot(world, "vm-snapshot-add", "newer"), "");
	CU_ASSERT_STRING_EQUAL(snapshot(world, "vm-snapshot-remove", "newer"), "");
	CU_ASSERT_STRING_EQUAL(snapshot(world, "vm-snapshot-add", "stays"), "");
	want(world, WIRE__VM__WANTED__STOPPED);
	end_long_copy(world);
}

/* The node that comes back finds that its copy is no longer wanted, whatever that holds. */
static void test_cut_off(void)
{
	struct world *world = world_with_long_copy();

	want(world, WIRE__VM__WANTED__STOPPED);
	world_split(world, 2);
	world_settle(world, 30000);
	CU_ASSERT(job_of(world)->node != 2 && backups_order(job_of(world)->node));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_OTHER_NODE), 1);
	world_split(world, 0);
	world_settle(world, 30000);
	CU_ASSERT_PTR_NULL(backups_order(2));
	end_long_copy(world);
}

static void test_ends_early(void)
{
	for (int how = 0; how < 3; how++) {
		struct world *world = world_with_long_copy();
		const char *name = world_vm(world, VM)->snapshots[1]->name;

		if (how == 0)
			backups_answer(ORDER(COPY), CODE(FAILED));
		else if (how == 1)
			CU_ASSERT_STRING_EQUAL(cancel(world), "")
		else
			request(world, "vm-snapshot-remove",
				json_pack("{s:s,s:s,s:b}", "name", VM, "snapshot", name, "forget",
					  1));
		world_settle(world, 1000);
		CU_ASSERT(!backups_order(2) && !backups_points() && !job_of(world));
		CU_ASSERT_EQUAL(backup_operation(world)->outcome,
				how == 1 ? OUTCOME(CANCELLED) : OUTCOME(FAILED));
		CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 1);
		CU_ASSERT_EQUAL(images_read(), 3);
		world_free(world);
	}
}

static void test_stalled_merge(void)
{
	struct world *world = world_with_store();

	images_answer(STEP(MERGE), CODE(REFUSED));
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_STRING_EQUAL(back_up(world), "");
		world_settle(world, 30000);
		CU_ASSERT_EQUAL(backup_operation(world)->outcome,
				i ? OUTCOME(FAILED) : OUTCOME(DONE));
		CU_ASSERT(world_vm(world, VM)->n_snapshots == 1 && !job_of(world));
	}
	images_answer(STEP(MERGE), CODE(OK));
	pass_minutes(world, 61);
	CU_ASSERT(backups_points() == 1 && is_tidy(world));
	world_free(world);
}

static void test_no_snapshot(void)
{
	struct world *world = world_with_store();

	images_answer(STEP(MAKE), CODE(TIMEOUT));
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	pass_minutes(world, 11);
	CU_ASSERT(!job_of(world) &&
		  said_has(backup_operation(world)->text, SAID(MSG_BACKUP_VM_HOLDS)));
	images_answer(STEP(MAKE), CODE(OK));
	pass_minutes(world, 1);
	CU_ASSERT(!backups_points() && is_tidy(world));
	world_free(world);
}

static void test_program(void)
{
	struct world *world = world_with_store();

	REFUSED(world_set_cluster(world, "backup.after", "/bin/sh"), MSG_BACKUP_SETTING_NO_PROGRAM);
	REFUSED(world_set_cluster(world, "backup.after", "../x"), MSG_BACKUP_SETTING_NO_PROGRAM);
	world_set_cluster(world, "backup.after", "restic");
	backups_answer(ORDER(AFTER), CODE(TIMEOUT));
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(backups_order(2) && strstr(backups_order(2)->program, "/backup.d/restic"));
	CU_ASSERT(world_vm(world, VM)->backup->last && !world_vm(world, VM)->n_snapshots);
	backups_answer(ORDER(AFTER), CODE(FAILED));
	world_settle(world, 1000);
	CU_ASSERT(said_has(backup_operation(world)->text, SAID(MSG_BACKUP_AFTER_FAILED)));
	world_free(world);
}

/* ------------------------------------------------------------------ schedules */

static void test_schedule(void)
{
	struct world *world = world_with_store();
	const Wire__Vm *vm;

	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "backup", "every 2h"), "");
	pass_minutes(world, 4 * 60);
	CU_ASSERT(backups_points() == 2 && is_tidy(world));
	backups_answer(ORDER(COPY), CODE(FAILED));
	pass_minutes(world, 6 * 60);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_JOB_FAILED), 2 * BACKUP_TRIES + 1);
	vm = world_vm(world, VM);
	CU_ASSERT(!backup_overdue_ms(vm, vm->backup->last->at_ms + 4 * 60 * MINUTE_MS));
	CU_ASSERT(backup_overdue_ms(vm, vm->backup->last->at_ms + 4 * 60 * MINUTE_MS + 1));
	backups_answer(ORDER(COPY), CODE(OK));
	world_kill_node(world, 3);
	pass_minutes(world, 2 * 60);
	CU_ASSERT(backups_points() == 4 && !*world_vm(world, VM)->backup->text);
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "backup", "no"), "");
	pass_minutes(world, 2 * 60);
	CU_ASSERT_EQUAL(backups_points(), 4);
	world_free(world);
}

static void test_refused(void)
{
	struct world *world = world_with_images();

	REFUSED(back_up(world), MSG_BACKUP_NO_STORE);
	REFUSED(world_set(world, VM, "backup", "02:00"), MSG_BACKUP_NO_STORE);
	REFUSED(cancel(world), MSG_BACKUP_NONE_UNDER_WAY);
	CU_ASSERT_STRING_EQUAL(add_store(world, "nowhere", "/srv/nowhere"), "");
	REFUSED(back_up(world), MSG_BACKUP_NO_NODE);
	REFUSED(world_set(world, VM, "backup", "25:00"), MSG_BACKUP_SCHEDULE_INVALID);
	REFUSED(world_set(world, VM, "backup_keep", "0"), MSG_BACKUP_KEEP_INVALID);
	REFUSED(world_set(world, VM, "backup_to", "shared"), MSG_BACKUP_NOT_A_STORE);
	REFUSED(world_add_vm_on(world, "squatter", "/srv/nowhere/a.raw", NULL),
		MSG_BACKUP_STORE_TAKES_NO_VM);
	world_add_vm_on(world, "settler", "/srv/taken/a.raw", NULL);
	REFUSED(add_store(world, "taken", "/srv/taken"), MSG_BACKUP_STORE_HAS_VM);
	CU_ASSERT_PTR_NULL(world_vm(world, VM)->backup);

	request(world, "vm-backup-failed",
		json_pack("{s:s,s:s,s:s}", "name", VM, "point", "2026-12-21", "text",
			  "it is silent"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_VERIFY_FAILED), 1);

	world_set(world, VM, "backup", "every 1h");
	pass_minutes(world, 65);
	CU_ASSERT(world_events(world, 1, MSG_BACKUP_JOB_FAILED, MSG_BACKUP_NO_NODE) > 0);
	world_free(world);

	world = world_new(3);
	REFUSED(add_store(world, "early", "/srv/early"), MSG_REQUEST_NEEDS_LEVEL);
	world_free(world);
}

UNIT_MAIN("clusterd/core/backup/jobs", { "deaths", test_deaths },
	  { "requests meanwhile", test_requests_meanwhile }, { "cut off", test_cut_off },
	  { "ends early", test_ends_early }, { "stalled merge", test_stalled_merge },
	  { "no snapshot", test_no_snapshot },
	  { "program", test_program }, { "schedule", test_schedule }, { "refused", test_refused })
