/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests backups from the request to the point, with a death after each step. */
#include "clusterd/core/backup/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/control/view/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/new_files.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/retention.h"
#include "messages/snapshot.h"
#include "messages/soak.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/trace/backups.h"
#include "tests/unit/clusterd/core/backup/store_world.h"
#include "tests/unit/volume_fixture.h"
#include "wire/deadline.h"

#define ORDER(x) WIRE__BACKUP_ORDER__STEP__##x

#define DEVICE "/clusterstorage/data1" IMAGES_DEVICES "vda.raw"

/* The VM runs on n2, with vda on the lvm volume data1. */
static struct world *world_with_device(void)
{
	static const char xml[] = DEFINITION(
		"<disk type='block' device='disk'><driver name='qemu' type='raw'/>"
		"<source dev='" DEVICE "'/><target dev='vda' bus='virtio'/></disk>" DISK("vdb"));
	struct world *world = volume_fixture_fill(world_with_store(), "lvm");

	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "devices/vda.raw:8"), "");
	want(world, WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	images_reset(DEVICE, "/clusterstorage/shared/vdb.raw");
	CU_ASSERT_STRING_EQUAL(
		request(world, "vm-edit", json_pack("{s:s,s:s}", "name", VM, "xml", xml)), "");
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT_FATAL(world_has(world, VM, 2));
	return world;
}

static const char *cancel(struct world *world)
{
	return request(world, "vm-backup", json_pack("{s:s,s:b}", "name", VM, "cancel", true));
}

static const char *edit(struct world *world, const char *xml)
{
	return request(world, "vm-edit", json_pack("{s:s,s:s}", "name", VM, "xml", xml));
}

static const char *snapshot(struct world *world, const char *verb, const char *name)
{
	const char *answer =
		request(world, verb, json_pack("{s:s,s:s}", "name", VM, "snapshot", name));

	world_settle(world, *answer ? 0 : 1000);
	return answer;
}

/* ------------------------------------------------------------------ deaths */

/* The guest is to get its disks under other names. */
static void edit_for_next_start(struct world *world)
{
	static const char xml[] = DEFINITION(DISK_AS("vdb", "vda") DISK_AS("vda", "vdb"));

	CU_ASSERT_STRING_EQUAL(edit(world, xml), "");
	CU_ASSERT_FATAL(world_vm(world, VM)->pending_restart);
}

enum scene { RUNS, IS_OFF, IS_EDITED, HAS_DEVICE, SCENES };

/* False: the job was over before that many steps. DEATHS: it is cancelled. */
static bool die_after(unsigned steps, enum scene scene, enum death death, unsigned *kept)
{
	struct world *world = scene == HAS_DEVICE ? world_with_device() : world_with_store();
	uint64_t first = images_write(), write = first, frozen = UINT64_MAX;
	bool is_busy = true, is_off = scene == IS_OFF;

	if (scene == IS_EDITED)
		edit_for_next_start(world);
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

	for (unsigned i = 0; i < SCENES * (DEATHS + 1); i++)
		for (unsigned steps = i / 2 % stride;
		     runs++, die_after(steps, i % SCENES, i / SCENES, &kept);)
			steps += i % SCENES >= IS_EDITED ? 3 * stride + 1 : stride;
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

#define SOAK_UUID "50a450a4-0000-4000-8000-000000000000"

/* It names no device, which is the last thing to be looked at. */
static const char *soak_cuts(struct world *world, const char *node)
{
	return command(world, "node_rehearse",
		       json_pack("{s:s,s:s}", "name", node, "soak", SOAK_UUID));
}

static void test_soak_meanwhile(void)
{
	struct world *world = world_with_long_copy();

	CU_ASSERT_STRING_EQUAL(world_move(world, VM, 1, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(command(world, "soak_step",
				       json_pack("{s:{s:s,s:[i,i]}}", "soak", "uuid", SOAK_UUID,
						 "cut", 2, 3)), "");
	REFUSED(soak_cuts(world, "n2"), MSG_SOAK_BACKUP_RUNS);
	REFUSED(soak_cuts(world, "n3"), MSG_POWER_TEST_NO_DEVICE);
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 30000);
	REFUSED(soak_cuts(world, "n2"), MSG_POWER_TEST_NO_DEVICE);
	end_long_copy(world);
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

static void test_vm_without_node(void)
{
	struct world *world = world_with_images();

	backups_reset();
	world_set(world, VM, "owners", "n2");
	world_set_node(world, "n2", "placement", "no");
	world_copy_ends(world, VM, 2, WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 30000);
	REFUSED(back_up(world), MSG_BACKUP_NO_STORE);
	CU_ASSERT_STRING_EQUAL(add_store(world, BACKUPS_STORE, "/srv/store"), "");
	world_settle(world, 3000);
	REFUSED(back_up(world), MSG_BACKUP_VM_HAS_NO_NODE);
	want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(backups_points(), 1);
	world_free(world);
}

/* The nodes could take the VM, but it has failed on each of them, and n3 takes none. */
static void test_vm_that_fails_to_start(void)
{
	struct world *world = world_with_store();

	world_set_node(world, "n3", "placement", "no");
	for (unsigned node = 1; node <= 2; node++)
		world_fail_starts(world, node, "its kernel is missing");
	world_copy_ends(world, VM, world_runs(world, VM), WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 30000);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	pass_minutes(world, 4);
	CU_ASSERT_EQUAL(backup_operation(world)->outcome, OUTCOME(FAILED));
	REFUSED(back_up(world), MSG_BACKUP_VM_HAS_NO_NODE);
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

static bool job_lacks(struct world *world, const char *message)
{
	char room[512];
	const char *why = backup_obstacle(core_state(world_core(world, 1)), world_vm(world, VM),
					  room, sizeof(room));

	return why && message_is(why, message);
}

/* The VM's node fails before the request, or while the snapshot is taken. */
static void test_owner_holds_up(void)
{
	for (unsigned i = 0; i < 4; i++) {
		struct world *world = world_with_store();
		const char *why = i % 2 ? MSG_STUCK_OWNER_NO_LIBVIRT : MSG_STUCK_OWNER_NO_DAEMON;

		images_answer(STEP(MAKE), CODE(TIMEOUT));
		if (i / 2)
			CU_ASSERT_STRING_EQUAL(back_up(world), "");
		world_settle(world, 1000);
		if (i % 2)
			world_hang_libvirt(world, 2, true);
		else
			world_stop_daemon(world, 2);
		world_settle(world, 5000);
		if (!(i / 2))
			CU_ASSERT_STRING_EQUAL(back_up(world), "");
		pass_minutes(world, 1);
		CU_ASSERT_EQUAL(job_of(world)->state,
				i / 2 ? BACKUP_STATE(SNAPSHOT) : BACKUP_STATE(WAITING));
		CU_ASSERT(job_lacks(world, why));
		pass_minutes(world, 2);
		CU_ASSERT(!job_of(world) && said_has(backup_operation(world)->text, SAID(why)));
		world_free(world);
	}
}

static void test_owner_cannot_merge(void)
{
	struct world *world = world_with_long_copy();

	world_stop_daemon(world, 2);
	backups_answer(ORDER(COPY), CODE(OK));
	pass_minutes(world, 1);
	CU_ASSERT(backups_points() == 1 && job_lacks(world, MSG_STUCK_OWNER_NO_DAEMON));
	pass_minutes(world, 2);
	CU_ASSERT(!job_of(world) && backup_operation(world)->outcome == OUTCOME(DONE));
	world_start_daemon(world, 2);
	pass_minutes(world, 1);
	CU_ASSERT_PTR_NULL(backup_spent_snapshot(world_vm(world, VM)));
	world_free(world);
}

static void test_other_backup(void)
{
	for (int is_endless = 0; is_endless < 2; is_endless++) {
		struct world *world = world_with_store();
		Wire__DomSnapshot__Step step = is_endless ? STEP(MAKE) : STEP(SWITCH);

		images_answer(step, CODE(OTHER_BACKUP));
		CU_ASSERT_STRING_EQUAL(back_up(world), "");
		pass_minutes(world, is_endless ? 60 * BACKUP_HELD_HOURS + 15 : 3);
		CU_ASSERT((job_of(world) == NULL) == is_endless && !backups_points());
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_OTHER_AWAITED), 1);
		images_answer(step, CODE(OK));
		pass_minutes(world, 3);
		CU_ASSERT(is_tidy(world) && backups_points() == !is_endless);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_OTHER_ENDLESS), is_endless);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_SNAPSHOT_NOT_TAKEN), 0);
		world_free(world);
	}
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

/* ------------------------------------------------------------------ other hardware */

static Wire__Operation__Outcome back_up_wholly(struct world *world)
{
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 1000);
	CU_ASSERT(is_tidy(world));
	return backup_operation(world)->outcome;
}

static void test_edit_waits(void)
{
	struct world *world = world_with_store();
	const Wire__Vm *vm;
	uint64_t digest;

	edit_for_next_start(world);
	digest = world_vm(world, VM)->essence->digest;
	REFUSED(snapshot(world, "vm-snapshot-add", "own"), MSG_SNAPSHOT_OTHER_HARDWARE);
	for (int night = 0; night < 2; night++) {
		uint64_t write = images_write();

		CU_ASSERT(back_up_wholly(world) == OUTCOME(DONE) && backups_newest() == write);
	}
	vm = world_vm(world, VM);
	CU_ASSERT(vm->pending_restart && vm->essence->digest == digest && !*vm->backup->text);
	CU_ASSERT(vm->live && vm->live->digest && !vm->live->disks[0]->n_chain && !*vm->chain_last);

	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK("vda") DISK("vdc"))), "");
	CU_ASSERT_EQUAL(back_up_wholly(world), OUTCOME(DONE));
	CU_ASSERT(said_has(world_vm(world, VM)->backup->text, SAID(MSG_BACKUP_DISK_LEFT)));
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK("vda") DISK_AS("new", "vdb"))), "");
	CU_ASSERT_EQUAL(back_up_wholly(world), OUTCOME(DONE));
	CU_ASSERT(said_has(world_vm(world, VM)->backup->text, SAID(MSG_BACKUP_DISK_LEFT)));
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK_AS("new", "vda"))), "");
	REFUSED(back_up(world), MSG_SNAPSHOT_DISK_REPLACED);
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_SNAPSHOT_LOST, MSG_VM_CHANGE_ADOPTED), 0);
	world_free(world);
}

static void test_all_skipped(void)
{
	struct world *world = world_with_store();

	world_raise_level(world, FEATURE_STORE_2);
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "backup_skip", "vdb"), "");
	want(world, WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK("vdb"))), "");
	REFUSED(back_up(world), MSG_SNAPSHOT_ALL_SKIPPED);
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION("")), "");
	REFUSED(back_up(world), MSG_SNAPSHOT_NO_DISKS);
	world_free(world);
}

/* ------------------------------------------------------------------ at rest */

static const char *add_clone(struct world *world, const Wire__Vm *source)
{
	_cleanup_(freep) char *digest = mem_printf("0x%" PRIx64, source->essence->digest);

	return request(world, "vm-add",
		       json_pack("{s:s,s:s,s:{s:I,s:I,s:s}}", "xml",
				 "<domain type='qemu'><name>clone</name>"
				 "<memory unit='MiB'>64</memory>"
				 "<os><type arch='x86_64' machine='pc'>hvm</type></os></domain>",
				 "wanted", "stopped", "clone_of", "vm", (json_int_t)source->id,
				 "generation", (json_int_t)source->generation, "digest", digest));
}

static void test_at_rest(void)
{
	struct world *world = world_with_store();
	_cleanup_(wire_freep) Wire__Vm *source = NULL;
	uint64_t bitmap, write;

	back_up_wholly(world);
	bitmap = world_vm(world, VM)->backup->last->job;
	write = images_write();
	want(world, WIRE__VM__WANTED__STOPPED);
	source = wire_dup(&world_vm(world, VM)->base);
	CU_ASSERT(back_up_wholly(world) == OUTCOME(DONE) && backups_newest() == write);
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 1000);
	CU_ASSERT_STRING_EQUAL(add_clone(world, source), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "template", "yes"), "");
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 1000);
	CU_ASSERT(back_up_wholly(world) == OUTCOME(DONE) && backups_points() == 4);
	CU_ASSERT_EQUAL(backup_bitmap(world_vm(world, VM)->backup->last), bitmap);
	CU_ASSERT_EQUAL(world_vm(world, VM)->generation, source->generation);
	world_free(world);
}

static void test_variables(void)
{
	struct world *world = world_with_store();
	const struct state *state = core_state(world_core(world, 1));
	_cleanup_(wire_freep) Wire__Vm *vm = wire_dup(&world_vm(world, VM)->base);
	char *variables[] = { (char *)"/srv/lone/nvram" };

	CU_ASSERT_STRING_EQUAL(add_store(world, "lone", "/srv/lone"), "");
	CU_ASSERT(backup_node_fits(state, vm, backup_store(state, vm), 1));
	record_texts(&vm->essence->n_state, &vm->essence->state, variables, 1);
	CU_ASSERT(!backup_node_fits(state, vm, backup_store(state, vm), 1));
	world_free(world);
}

static bool has_disk_format(struct world *world, const char *volume, const char *format)
{
	const struct view_source source = { .state = core_state(world_core(world, 1)) };
	const struct view view = { &source, state_volume_named(source.state, volume) };
	json_auto_t *said = view_find(&view_volume, "disk_format")->make(&view);

	return strcmp(json_string_value(said), format) == 0;
}

/* Scripts know a new disk as vda.raw, until the cluster gets a store. */
static void test_disk_format(void)
{
	struct world *world = volume_fixture_fill(world_with_store(), "lvm");

	CU_ASSERT(has_disk_format(world, "shared", "qcow2"));
	CU_ASSERT(has_disk_format(world, "data1", "raw"));
	CU_ASSERT_STRING_EQUAL(world_set_cluster(world, "vm.disk_format", "raw"), "");
	CU_ASSERT(has_disk_format(world, "shared", "raw"));
	CU_ASSERT_STRING_EQUAL(world_set_cluster(world, "vm.disk_format", "auto"), "");
	CU_ASSERT_STRING_EQUAL(
		command(world, "volume_remove", json_pack("{s:s}", "name", BACKUPS_STORE)), "");
	world_settle(world, 3000);
	CU_ASSERT(has_disk_format(world, "shared", "raw"));
	CU_ASSERT_STRING_EQUAL(world_set_cluster(world, "vm.disk_format", "qcow2"), "");
	CU_ASSERT(has_disk_format(world, "shared", "qcow2"));
	world_free(world);
}

/* No node restores it until the copy has begun. That copy never becomes a point. */
static void test_saved(void)
{
	struct world *world = world_with_store();
	uint64_t write = images_write(), job;

	for (unsigned node = 1; node <= 3; node++)
		world_fail_restores(world, node, "no");
	world_move(world, VM, 3, WIRE__VM_MOVE__HOW__QUICK);
	world_settle(world, 300000);
	CU_ASSERT_FATAL(*world_vm(world, VM)->image && !world_runs(world, VM));
	CU_ASSERT(back_up_wholly(world) == OUTCOME(DONE) && backups_newest() == write);
	CU_ASSERT(*world_vm(world, VM)->image);

	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 1000);
	job = job_of(world)->id;
	for (unsigned node = 1; node <= 3; node++)
		world_fail_restores(world, node, NULL);
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT_FATAL(world_runs(world, VM) && backup_snapshot(world_vm(world, VM)));
	CU_ASSERT(job_of(world)->id != job && !job_of(world)->resting);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_BEGINS_AGAIN), 1);
	images_write();
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 1000);
	CU_ASSERT(backups_points() == 2 && backups_newest() == write && is_tidy(world));
	world_free(world);
}

/* ------------------------------------------------------------------ devices */

static void test_device(void)
{
	struct world *world = world_with_device();
	_cleanup_(freep) char *xml = mem_strdup(world_vm(world, VM)->xml);
	uint64_t write = images_write(), digest = world_vm(world, VM)->essence->digest;
	const Wire__Vm *vm;

	REFUSED(snapshot(world, "vm-snapshot-add", "own"), MSG_SNAPSHOT_DISK_NO_FILE);
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 1000);
	vm = world_vm(world, VM);
	CU_ASSERT_PTR_NOT_NULL(strstr(vm->essence->disks[0]->source, "/shared/" VM ".vda."));
	CU_ASSERT(volume_has_disk_of(volume_fixture_volume(world, 1), vm));
	CU_ASSERT(*volume_fixture_set(world, 1, "drop", "devices/vda.raw"));
	REFUSED(snapshot(world, "vm-snapshot-add", "own"), MSG_SNAPSHOT_DISK_NO_FILE);
	REFUSED(request(world, "vm-disk-grow",
			json_pack("{s:s,s:s,s:i}", "name", VM, "target", "vda", "size_mib", 12)),
		MSG_SNAPSHOT_COVERS_DEVICE);
	images_write();
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 1000);
	CU_ASSERT(is_tidy(world) && backups_newest() == write && images_show(DEVICE) == write + 1);
	CU_ASSERT_EQUAL(world_vm(world, VM)->essence->digest, digest);
	CU_ASSERT_STRING_EQUAL(world_vm(world, VM)->xml, xml);
	world_free(world);
}

/* All nodes have the device, and these the volume with files. */
static bool overlay_has_place(struct world *world, uint64_t nodes, Wire__Volume *files)
{
	_cleanup_(wire_freep) Wire__VmSnapshot *planned = wire_new(&wire__vm_snapshot__descriptor);
	const Wire__Volume *devices = volume_fixture_volume(world, 1);
	char *names[] = { devices->name, files->name };
	struct state *state = state_new();
	_cleanup_(freep) char *why = NULL;
	struct update update;

	update_init(&update);
	state_put(state, WIRE__TABLE__TABLE_VOLUME, devices->id, &devices->base, &update);
	state_put(state, WIRE__TABLE__TABLE_VOLUME, files->id, &files->base, &update);
	for (uint32_t id = 1; id <= 3; id++) {
		Wire__Node *node =
			state_open(core_state(world_core(world, 1)), WIRE__TABLE__TABLE_NODE, id);

		record_texts(&node->facts->n_volumes, &node->facts->volumes, names,
			     nodes & vm_phase_bit(id) ? 2 : 1);
		state_put(state, WIRE__TABLE__TABLE_NODE, id, &node->base, &update);
		record_free(node);
	}
	why = new_files_plan(state, world_vm(world, VM), true, 1, planned);
	CU_ASSERT(!why || said_has(why, SAID(MSG_SNAPSHOT_NO_OVERLAY)));
	update_reset(&update);
	state_free(state);
	return !why;
}

/* The guest's writes would be lost with n2, or with the volume. */
static void test_device_lone_volume(void)
{
	struct world *world = world_with_device();
	_cleanup_(wire_freep) Wire__Volume *files =
		wire_dup(&state_volume_named(core_state(world_core(world, 1)), "shared")->base);

	CU_ASSERT(overlay_has_place(world, vm_phase_bit(2) | vm_phase_bit(3), files));
	CU_ASSERT(!overlay_has_place(world, vm_phase_bit(2), files));
	files->want = WIRE__VOLUME__WANT__WANT_OFFLINE;
	CU_ASSERT(!overlay_has_place(world, UINT64_MAX, files));
	world_free(world);
}

static void test_device_full_volume(void)
{
	struct world *world = world_with_device();

	images_answer(STEP(MERGE), CODE(REFUSED));
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 30000);
	images_answer(STEP(MERGE), CODE(OK));
	pass_minutes(world, 2);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 1);
	world_fill_disk(world, VM, true);
	pass_minutes(world, 2);
	CU_ASSERT(is_tidy(world));
	world_free(world);
}

/* The top image is on a volume that has cut n2 off, and the merge writes to one that has not. */
static void test_device_fencing(void)
{
	struct world *world = world_with_device();
	_cleanup_(wire_freep) Wire__Vm *vm = NULL;
	const struct state *state = core_state(world_core(world, 1));

	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 1000);
	vm = wire_dup(&world_vm(world, VM)->base);
	world_kill_node(world, 2);
	world_settle(world, 60000);
	for (size_t i = 0; i < vm->essence->n_disks; i++)
		wire_set(&vm->essence->disks[i]->source, "/clusterstorage/data1/top");
	CU_ASSERT(volume_cuts_off(state, vm, 2));
	wire_set(&vm->snapshots[0]->layers[0]->below, "/clusterstorage/other/vda.raw");
	CU_ASSERT(!volume_cuts_off(state, vm, 2));
	world_free(world);
}

/* ------------------------------------------------------------------ schedules */

static void test_schedule(void)
{
	struct world *world = world_with_store();
	const Wire__Vm *vm;

	CU_ASSERT(said_has(world_set(world, VM, "backup", "every 2h"), SAID(MSG_BACKUP_DISK_RAW)));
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

static void test_clock_set_back(void)
{
	struct world *world = world_with_store();

	for (unsigned node = 1; node <= 3; node++)
		world_set_clock(world, node, UINT64_C(1000000) * MINUTE_MS);
	world_set(world, VM, "backup", "every 10m");
	pass_minutes(world, 11);
	CU_ASSERT(world_vm(world, VM)->backup->good_ms > world_wall_ms(world));
	for (unsigned node = 1; node <= 3; node++)
		world_set_clock(world, node, 0);
	backups_answer(ORDER(COPY), CODE(FAILED));
	pass_minutes(world, 35);
	CU_ASSERT(backup_overdue_ms(world_vm(world, VM), world_wall_ms(world)));
	world_free(world);
}

/* ------------------------------------------------------------------ places */

static const char *const others[] = { "a", "b", "c" };

/* A template takes no snapshot, so the model needs no images of it. */
static void add_other(struct world *world, const char *name)
{
	_cleanup_(freep) char *xml = mem_printf(
		"<domain type='qemu'><name>%s</name><memory unit='MiB'>64</memory>"
		"<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>" DISK_AS("%s", "vda")
		"</devices></domain>", name, name);

	request(world, "vm-add", json_pack("{s:s,s:s}", "xml", xml, "wanted", "stopped"));
	world_settle(world, 3000);
	CU_ASSERT_STRING_EQUAL_FATAL(world_set(world, name, "template", "yes"), "");
}

static void back_up_others(struct world *world, size_t n)
{
	world_set_cluster(world, "backup.parallel", "3");
	for (size_t i = 0; i < n; i++) {
		add_other(world, others[i]);
		request(world, "vm-backup", json_pack("{s:s}", "name", others[i]));
	}
	world_settle(world, 1000);
	CU_ASSERT_FATAL(backups_order(1) && backups_order(2) && backups_order(3));
}

static void test_lanes(void)
{
	struct world *world = world_with_store();

	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up_others(world, 3);
	request(world, "vm-backup", json_pack("{s:s,s:b}", "name", VM, "replica", true));
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(job_of(world)->state, BACKUP_STATE(COPYING));
	CU_ASSERT(!backups_order(job_of(world)->node)->frequent);
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 1000);
	CU_ASSERT(backups_points() == 4 && is_tidy(world));
	world_free(world);
}

static void test_no_free_node(void)
{
	struct world *world = world_with_long_copy();

	back_up_others(world, 2);
	world_kill_node(world, 2);
	pass_minutes(world, 4);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_JOB_FAILED, MSG_BACKUP_NODES_BUSY), 1);
	CU_ASSERT(!job_of(world) && world_vm(world, VM)->n_snapshots == 1);
	world_free(world);
}

static void test_slow_volume(void)
{
	struct world *world = world_with_device();
	const struct state *state = core_state(world_core(world, 1));
	uint32_t node;

	want(world, WIRE__VM__WANTED__STOPPED);
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 1000);
	node = job_of(world)->node;
	world_lose_volume(world, node, true);
	for (int i = 0; i < 1000 && volume_is_reached(state, volume_fixture_volume(world, 1), node);
	     i++)
		world_tick(world);
	for (uint64_t end_ms = world_now(world) + 20000; world_now(world) < end_ms;)
		world_tick(world);
	CU_ASSERT(job_of(world)->node == node && backups_order(node));
	CU_ASSERT(job_lacks(world, MSG_STUCK_BACKUP_NODE));
	pass_minutes(world, 1);
	CU_ASSERT(job_of(world)->node != node && !backups_order(node));
	world_free(world);
}

/* The VM that was added later has the older point: none. */
static void test_turns(void)
{
	struct world *world = world_with_store();

	world_set_cluster(world, "backup.parallel", "1");
	back_up_wholly(world);
	add_other(world, "a");
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	world_set(world, "a", "backup", "every 10m");
	world_set(world, VM, "backup", "every 10m");
	pass_minutes(world, 11);
	CU_ASSERT(backup_job(world_vm(world, "a")) && !job_of(world));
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
	request(world, "vm-backup-failed", json_pack("{s:s,s:s}", "name", VM, "text", "no memory"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_NOT_VERIFIED), 1);

	world_set(world, VM, "backup", "every 1h");
	pass_minutes(world, 65);
	CU_ASSERT(world_events(world, 1, MSG_BACKUP_JOB_FAILED, MSG_BACKUP_NO_NODE) > 0);
	world_free(world);

	world = world_new(3);
	REFUSED(add_store(world, "early", "/srv/early"), MSG_REQUEST_NEEDS_LEVEL);
	world_free(world);
}

static const char *add_export(struct world *world, const char *name, const char *export,
			      bool for_backups)
{
	_cleanup_(freep) char *path = mem_printf("/clusterstorage/%s", name);

	return command(world, "volume_add",
		       json_pack("{s:{s:s,s:s,s:s,s:s,s:b}}", "volume", "name", name, "driver",
				 "nfs", "target", path, "source", export, "for_backups",
				 for_backups));
}

static void test_same_export(void)
{
	static const char *const same[] = { "nas:/vms", "nas:/vms/", "nas:/vms/old", "nas:/" };
	struct world *world = world_with_images();

	CU_ASSERT_STRING_EQUAL(add_export(world, "vms", "nas:/vms", false), "");
	for (size_t i = 0; i < ARRAY_SIZE(same); i++)
		REFUSED(add_export(world, "store", same[i], true), MSG_BACKUP_STORE_SAME_EXPORT);
	CU_ASSERT_STRING_EQUAL(add_export(world, "store", "nas:/vms2", true), "");
	REFUSED(add_export(world, "more", "nas:/vms2", false), MSG_BACKUP_STORE_SAME_EXPORT);
	world_add_vm_on(world, "settler", "/clusterstorage/vms/a.raw", NULL);
	CU_ASSERT(said_has(world_set(world, "settler", "backup_to", "store"),
			   SAID(MSG_BACKUP_SAME_SERVER)));
	world_free(world);
}

static const char *spoilt_after_backup(struct world *world, Wire__AgentReply__Code code)
{
	backups_answer(ORDER(KEEP), code);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	world_settle(world, 30000);
	return world_vm(world, VM)->backup->spoilt;
}

static const char *spoilt_after(struct world *world, const char *verb, const char *flag,
				const char *key, const char *text)
{
	request(world, verb, json_pack("{s:s,s:b,s:s}", "name", VM, flag, true, key, text));
	return world_vm(world, VM)->backup->spoilt;
}

static void test_spoilt(void)
{
	struct world *world = world_with_store();

	CU_ASSERT(!*spoilt_after_backup(world, CODE(FAILED)));
	backups_damage();
	CU_ASSERT(said_has(spoilt_after_backup(world, CODE(FAILED)), SAID(MSG_BACKUP_DAMAGED)));
	CU_ASSERT(!*spoilt_after_backup(world, CODE(OK)));
	CU_ASSERT(!*spoilt_after(world, "vm-backup", "removed", "point", "older"));
	CU_ASSERT(said_has(spoilt_after(world, "vm-backup", "removed", "point",
					backups_newest_point()->point),
			   SAID(MSG_BACKUP_LAST_REMOVED)));
	CU_ASSERT(said_has(spoilt_after(world, "vm-backup-failed", "newest", "text", "none"),
			   SAID(MSG_BACKUP_NOT_VERIFIED)));
	world_free(world);
}

static void test_removed_points(void)
{
	struct world *world = world_with_store();

	backups_remove("monday, tuesday");
	back_up_wholly(world);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_POINTS_REMOVED), 1);
	world_raise_level(world, FEATURE_POINTS_NAMED);
	back_up_wholly(world);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_POINTS_REMOVED), 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(backup_operation(world)->text, "monday, tuesday"));

	spoilt_after(world, "vm-backup", "removed", "point", "older");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_BACKUP_POINT_REMOVED), 1);
	CU_ASSERT(!*spoilt_after(world, "vm-backup", "lost", "point", "older"));
	CU_ASSERT(said_has(spoilt_after(world, "vm-backup", "lost", "point",
					backups_newest_point()->point),
			   SAID(MSG_BACKUP_POINTS_LOST)));
	world_free(world);
}

static void test_by_hand(void)
{
	struct world *world = world_with_store();

	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	world_set(world, VM, "backup", "every 1m");
	while (!backups_order(2))
		world_tick(world);
	CU_ASSERT(!backups_order(2)->by_hand && !backups_order(2)->expects_last);
	world_set(world, VM, "backup", "no");
	backups_answer(ORDER(COPY), CODE(OK));
	world_settle(world, 3000);
	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 3000);
	CU_ASSERT(backups_order(2)->by_hand && backups_order(2)->expects_last);
	world_free(world);
}

/* It is started with its processors stopped, because no node has looked for it yet. */
static void test_never_ran(void)
{
	struct world *world = world_with_store();

	world_raise_level(world, FEATURE_BACKUP_ENDS_OFF);
	add_anew_stopped(world);
	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	while (job_of(world))
		world_tick(world);
	CU_ASSERT(backups_points() == 1 && world_vm(world, VM)->generation > 0);
	CU_ASSERT(world_vm(world, VM)->phase == WIRE__VM__PHASE__OFF && is_tidy(world));
	world_free(world);
}

static bool status_says(struct world *world, const char *message)
{
	const struct view_source source = { .state = core_state(world_core(world, 1)),
					    .wall_ms = world_wall_ms(world) };
	json_t *list = json_array();
	const char *reason;
	bool says;

	view_backup_list_overdue(&source, world_vm(world, VM), list);
	reason = json_string_value(json_object_get(json_array_get(list, 0), "reason"));
	says = message ? reason && message_is(reason, message) : !reason;
	json_decref(list);
	return says;
}

static void test_obstacles(void)
{
	struct world *world = world_with_store();

	world_set(world, VM, "backup", "every 4h");
	for (char name[] = "a"; *name < 'a' + SNAPSHOTS_MAX; (*name)++) {
		CU_ASSERT(status_says(world, NULL));
		CU_ASSERT_STRING_EQUAL(snapshot(world, "vm-snapshot-add", name), "");
	}
	CU_ASSERT(status_says(world, MSG_BACKUP_IMPOSSIBLE));
	world_raise_level(world, FEATURE_SPARE_SNAPSHOT);
	CU_ASSERT(status_says(world, NULL));
	REFUSED(snapshot(world, "vm-snapshot-add", "more"), MSG_SNAPSHOT_LIMIT);
	back_up(world);
	world_settle(world, 3000);
	CU_ASSERT(backups_points() == 1 && world_vm(world, VM)->n_snapshots == SNAPSHOTS_MAX);

	backups_answer(ORDER(COPY), CODE(FAILED));
	while (world_vm(world, VM)->backup->failures < BACKUP_TRIES || job_of(world))
		world_tick(world);
	CU_ASSERT(status_says(world, MSG_BACKUP_GIVEN_UP));
	world_free(world);
}

/* Snapshots fill its record long before there are SNAPSHOTS_MAX, and its copy may take weeks. */
static void test_large_vm(void)
{
	struct world *world = world_with_store();
	_cleanup_(freep) char *xml = mem_printf(
		"%.*s<description>%047800d</description></domain>",
		(int)(strlen(BOTH_DISKS) - strlen("</domain>")), BOTH_DISKS, 0);
	const char *answer = "";
	size_t taken;

	world_raise_level(world, FEATURE_SPARE_SNAPSHOT);
	CU_ASSERT_STRING_EQUAL(edit(world, xml), "");
	world_settle(world, 1000);
	for (char name[] = "a"; !*answer; (*name)++)
		answer = snapshot(world, "vm-snapshot-add", name);
	REFUSED(answer, MSG_SNAPSHOT_RECORD_FULL);
	taken = world_vm(world, VM)->n_snapshots;
	back_up(world);
	world_settle(world, 3000);
	CU_ASSERT(taken > 0 && backups_points() == 1 && world_vm(world, VM)->n_snapshots == taken);

	backups_answer(ORDER(COPY), CODE(TIMEOUT));
	back_up(world);
	world_settle(world, 3000);
	CU_ASSERT_FATAL(job_of(world) && backups_order(job_of(world)->node));
	CU_ASSERT_EQUAL(backups_deadline_ms(job_of(world)->node), DEADLINE_NONE);
	world_free(world);
}

/* Makes a backup, and tells whether its order had the mark of a partial point. */
static bool backs_up_partly(struct world *world)
{
	bool is_marked = false;

	CU_ASSERT_STRING_EQUAL(back_up(world), "");
	for (; job_of(world); world_tick(world)) {
		const Wire__BackupOrder *order =
			job_of(world)->node ? backups_order(job_of(world)->node) : NULL;

		for (size_t i = 0; order && i < order->n_settings; i++)
			is_marked |= strcmp(order->settings[i]->key, "partial") == 0;
	}
	return is_marked;
}

static void test_partial(void)
{
	_cleanup_(buf_free) struct buf refusal = { 0 };
	struct world *world = world_with_store();

	edit_for_next_start(world);
	CU_ASSERT(!backs_up_partly(world) && status_says(world, NULL));
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK("vda") DISK_AS("new", "vdb"))), "");
	CU_ASSERT(backs_up_partly(world) && backups_points() == 2);
	CU_ASSERT(status_says(world, MSG_BACKUP_PARTIAL));
	world_set(world, VM, "backup", "every 4h");
	CU_ASSERT_STRING_EQUAL(edit(world, DEFINITION(DISK_AS("new", "vda"))), "");
	CU_ASSERT(status_says(world, MSG_BACKUP_IMPOSSIBLE));
	message_words(back_up(world), &refusal);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&refusal),
				      "start the VM, or run clusterctl vm discard"));
	world_free(world);
}

UNIT_MAIN("clusterd/core/backup/jobs", { "deaths", test_deaths }, { "partial", test_partial },
	  { "large vm", test_large_vm },
	  { "requests meanwhile", test_requests_meanwhile }, { "cut off", test_cut_off },
	  { "ends early", test_ends_early }, { "stalled merge", test_stalled_merge },
	  { "no snapshot", test_no_snapshot }, { "edit waits", test_edit_waits },
	  { "at rest", test_at_rest }, { "saved", test_saved },
	  { "other backup", test_other_backup }, { "device", test_device },
	  { "all skipped", test_all_skipped }, { "owner holds up", test_owner_holds_up },
	  { "owner cannot merge", test_owner_cannot_merge },
	  { "device and fencing", test_device_fencing },
	  { "device and a lone volume", test_device_lone_volume },
	  { "device and a full volume", test_device_full_volume },
	  { "variables", test_variables }, { "disk format", test_disk_format },
	  { "same export", test_same_export }, { "lanes", test_lanes }, { "spoilt", test_spoilt },
	  { "removed points", test_removed_points }, { "by hand", test_by_hand },
	  { "never ran", test_never_ran }, { "obstacles", test_obstacles },
	  { "soak meanwhile", test_soak_meanwhile }, { "VM without a node", test_vm_without_node },
	  { "VM that fails to start", test_vm_that_fails_to_start },
	  { "no free node", test_no_free_node }, { "turns", test_turns },
	  { "clock set back", test_clock_set_back }, { "slow volume", test_slow_volume },
	  { "program", test_program }, { "schedule", test_schedule }, { "refused", test_refused })
