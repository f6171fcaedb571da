/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the move of a disk from the request to the images, with a death after each step. */
#include "clusterd/core/vm/disk_move/disk_move.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/cluster.h"
#include "messages/disk_move.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x
#define OLD "/clusterstorage/shared/vda.raw"

static const char *move_as(struct world *world, const char *target, const char *volume,
			   const char *format)
{
	return request(world, "vm-disk-move",
		       json_pack("{s:s,s:s,s:s,s:s}", "name", VM, "target", target, "volume",
				 volume, "format", format));
}

static const char *move(struct world *world)
{
	return move_as(world, "vda", "shared", "qcow2");
}

static bool is_moved(struct world *world)
{
	return strcmp(world_vm(world, VM)->essence->disks[0]->source, OLD) != 0;
}

/* After a new start the guest has that write, and there is one image for each disk. */
static void check_by_start(struct world *world, uint64_t write)
{
	want(world, WIRE__VM__WANTED__STOPPED);
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(world_runs(world, VM));
	CU_ASSERT_EQUAL(images_read(), write);
	CU_ASSERT(!snapshots_are_busy(world_vm(world, VM)) && !world_vm(world, VM)->op);
	CU_ASSERT_EQUAL(images_count(), 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_CHANGE_ADOPTED), 0);
}

/* The guest writes whenever it can. False: the operation is over. */
static bool tick_and_write(struct world *world, uint64_t *write)
{
	world_tick(world);
	if (world_runs(world, VM))
		*write = images_write();
	return world_vm(world, VM)->op;
}

static void cancel(struct world *world)
{
	request(world, "command", json_pack("{s:{s:{s:s}}}", "command", "vm_cancel", "name", VM));
}

/* False: the move was over before that many steps. DEATHS: it is cancelled. */
static bool die_after(unsigned steps, bool is_off, enum death death, unsigned *moved)
{
	struct world *world = world_with_images();
	uint64_t write = images_write();
	bool is_busy = true;

	if (is_off)
		want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(move(world), "");
	for (unsigned i = 0; is_busy && i < steps; i++) {
		is_busy = tick_and_write(world, &write);
		CU_ASSERT(!is_off || !world_runs(world, VM));
	}
	if (death == DEATHS)
		cancel(world);
	else
		strike(world, death);
	for (unsigned i = 0; i < 200 && death != NODE && death != GUEST; i++)
		tick_and_write(world, &write);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, VM) != 0, !is_off && death != STOP);
	CU_ASSERT(!world_vm(world, VM)->disk_move && !world_vm(world, VM)->op);
	CU_ASSERT(is_moved(world) || (death != AGENT && death != DAEMON));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_DISK_MOVE_DONE), is_moved(world));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_DISK_MOVE_FAILED), !is_moved(world));
	*moved += is_moved(world);
	check_by_start(world, write);
	world_free(world);
	return is_busy;
}

static void test_deaths(void)
{
	unsigned stride = unit_stride(), runs = 0, moved = 0;

	for (unsigned i = 0; i < 2 * (DEATHS + 1); i++)
		for (unsigned steps = i % stride; runs++, die_after(steps, i % 2, i / 2, &moved);)
			steps += stride;
	printf("%u deaths, %u of them with the disk moved\n", runs, moved);
	CU_ASSERT(runs > 100 / stride && moved > 0 && moved < runs);
}

static void test_moved_back_by_hand(void)
{
	static const char elsewhere[] = "/clusterstorage/shared/by-hand.raw";
	struct world *world = world_with_images();

	for (int i = 0; i < 2; i++) {
		images_move_by_hand("vda", elsewhere);
		world_tell_live(world, 2, VM);
		while (world_step(world))
			continue;
		CU_ASSERT_STRING_EQUAL(world_vm(world, VM)->essence->disks[0]->source, elsewhere);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_CHANGE_ADOPTED), i + 1u);
		CU_ASSERT_STRING_EQUAL(move(world), "");
		while (world_vm(world, VM)->op)
			world_tick(world);
	}
	world_free(world);
}

static struct world *world_with_long_copy(void)
{
	struct world *world = world_with_images();

	images_answer(STEP(COPY), CODE(TIMEOUT));
	CU_ASSERT_STRING_EQUAL(move(world), "");
	world_settle(world, 500);
	CU_ASSERT(disk_move_is_due(world_vm(world, VM)));
	return world;
}

static void test_cancel(void)
{
	struct world *world = world_with_long_copy();

	REFUSED(move_as(world, "vdb", "shared", "qcow2"), MSG_DISK_MOVE_BUSY);
	REFUSED(request(world, "vm-add", json_pack("{s:s}", "xml",
			"<domain type='qemu'><name>other</name><memory unit='MiB'>64</memory><os>"
			"<type arch='x86_64' machine='pc'>hvm</type></os><devices>" DISK("vda")
			"</devices></domain>")), MSG_VM_DISK_IN_USE);
	cancel(world);
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(CANCELLED));
	CU_ASSERT(!is_moved(world) && world_runs(world, VM));
	check_by_start(world, images_write());
	world_free(world);
}

static void test_cancel_before_start(void)
{
	struct world *world = world_with_images();
	uint64_t write = images_write();

	want(world, WIRE__VM__WANTED__STOPPED);
	move(world);
	CU_ASSERT_FATAL(!world_vm(world, VM)->disk_move->begun);
	cancel(world);
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(CANCELLED));
	CU_ASSERT(!is_moved(world) && !world_vm(world, VM)->n_maybe);
	check_by_start(world, write);
	world_free(world);
}

/* Below feature level 4, the record keeps the force of a stop that found the VM off. */
static void test_after_needless_force(void)
{
	struct world *world = world_with_images();

	want(world, WIRE__VM__WANTED__STOPPED);
	world_stop_by_force(world, VM);
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(world_vm(world, VM)->force);
	move(world);
	world_settle(world, 30000);
	CU_ASSERT(is_moved(world) && world_runs(world, VM));
	CU_ASSERT_EQUAL(world_vm(world, VM)->seen, WIRE__VM__SEEN__ACTIVE);
	world_free(world);
}

static void test_stop_outlasts_hang(void)
{
	struct world *world = world_with_long_copy();
	uint64_t write = images_write();

	images_answer(STEP(END_COPY), CODE(TIMEOUT));
	want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT(world_runs(world, VM));
	world_settle(world, 600000);
	CU_ASSERT(!world_vm(world, VM)->n_maybe && !world_vm(world, VM)->disk_move);
	check_by_start(world, write);
	world_free(world);
}

static void test_refused_by_agent(void)
{
	struct world *world = world_with_long_copy();

	images_answer(STEP(COPY), CODE(REFUSED));
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(FAILED));
	CU_ASSERT(said_has(last_operation(world)->text, SAID(MSG_DISK_MOVE_FAILED)));
	CU_ASSERT(!is_moved(world) && !world_vm(world, VM)->disk_move);
	world_free(world);
}

static void test_lost_track(void)
{
	for (int is_late = 0; is_late <= 1; is_late++) {
		struct world *world = world_with_images();
		uint64_t write = images_write();

		images_answer(is_late ? STEP(RESUME) : STEP(COPY), CODE(HOPELESS));
		move(world);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(FAILED));
		CU_ASSERT_EQUAL(is_moved(world), is_late);
		REFUSED(move_as(world, "vdb", "shared", "qcow2"), MSG_DISK_MOVE_STALLED);
		check_by_start(world, write);
		world_free(world);
	}
}

static void test_refusals(void)
{
	struct world *world = world_with_images();

	REFUSED(move_as(world, "vda", "shared", "raw"), MSG_DISK_MOVE_THERE);
	REFUSED(move_as(world, "vdc", "shared", "qcow2"), MSG_VM_NO_DISK);
	REFUSED(move_as(world, "vda", "other", "qcow2"), MSG_VOLUME_NO_SUCH);
	REFUSED(move_as(world, "vda", "shared", "vmdk"), MSG_VM_DISK_FORMAT);
	request(world, "vm-snapshot-add", json_pack("{s:s,s:s}", "name", VM, "snapshot", "a"));
	world_settle(world, 1000);
	REFUSED(move_as(world, "vda", "shared", "raw"), MSG_DISK_MOVE_HAS_SNAPSHOTS);
	CU_ASSERT(!world_vm(world, VM)->disk_move);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/disk_move", { "deaths", test_deaths },
	  { "moved back by hand", test_moved_back_by_hand },
	  { "cancel", test_cancel },
	  { "cancel before start", test_cancel_before_start },
	  { "after a needless force", test_after_needless_force },
	  { "stop outlasts hang", test_stop_outlasts_hang },
	  { "refused by agent", test_refused_by_agent }, { "lost track", test_lost_track },
	  { "refusals", test_refusals })
