/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what single commands do to the record of a volume on a LUN, and to the rights in it. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/cluster/force.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "csv/faults.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"

#define RIGHT(x) WIRE__VOLUME_MEMBER__RIGHT__##x
#define STEP(x) WIRE__VOLUME_STEP__WHAT__##x

static void define(Wire__Volume *given)
{
	given->name = (char *)"data1";
	given->driver = (char *)"gfs2";
	given->target = (char *)"/clusterstorage/data1";
	given->wwid = (char *)"naa.60014051234567890abcdef012345678";
}

static const Wire__Volume *on(const struct fixture *fixture)
{
	return state_volume_named(fixture->state, "data1");
}

static int add_on(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;

	define(&given);
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* The first release cut that refusal within a character, and put a blank for the rest of it. */
static void test_long_driver(void)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;
	struct fixture *fixture = fixture_new();
	char driver[WIRE_STRING_MAX + 1] = "x";

	for (size_t i = 1; i + 2 < sizeof(driver); i += 2)
		memcpy(driver + i, "\xc3\xa9", 3);
	define(&given);
	given.driver = driver;
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(strlen(fixture->text), 255);
	CU_ASSERT_STRING_EQUAL(fixture->text + 252, "\xc3\xa9 ");
	fixture_free(fixture);
}

static int step(struct fixture *fixture, Wire__VolumeStep__What what, uint32_t node)
{
	const Wire__VolumeMember *member = volume_member(on(fixture), node);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeStep body = WIRE__VOLUME_STEP__INIT;

	body.volume = on(fixture)->id;
	body.epoch = on(fixture)->epoch;
	body.what = what;
	body.node = node;
	body.admission = member ? member->admission : 0;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_STEP;
	command.volume_step = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

static int set_on(struct fixture *fixture, const char *key, const char *value)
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
	return fixture_apply(fixture, 1, 101, &command);
}

static int state_step(struct fixture *fixture, Wire__Volume__State state)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeStep body = WIRE__VOLUME_STEP__INIT;

	body.volume = on(fixture)->id;
	body.epoch = on(fixture)->epoch;
	body.what = STEP(STATE);
	body.state = state;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_STEP;
	command.volume_step = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

static int say(struct fixture *fixture, uint32_t node, Wire__VolumeReport body)
{
	Wire__Command command = WIRE__COMMAND__INIT;

	body.volume = on(fixture)->id;
	body.admission = volume_member(on(fixture), node)->admission;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_REPORT;
	command.volume_report = &body;
	return fixture_apply(fixture, node, 100 + node, &command);
}

/* All nodes may write to it, and n1 owns it. */
static struct fixture *bench_with_volume(void)
{
	struct fixture *fixture = fixture_new();

	for (uint32_t node = 1; node <= 3; node++)
		fixture_report_node(fixture, node, 100 + node, "first boot");
	CU_ASSERT_EQUAL(add_on(fixture), 0);
	for (uint32_t node = 1; node <= 3; node++)
		CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), node), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 1), 0);
	return fixture;
}

static size_t events_of_three_equal_steps(uint32_t level)
{
	struct fixture *fixture = bench_with_volume();
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	size_t before = state_count(fixture->state, WIRE__TABLE__TABLE_EVENT), after;
	struct update update;

	cluster->feature_level = level;
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base, &update);
	update_reset(&update);
	record_free(cluster);
	for (int i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(state_step(fixture, WIRE__VOLUME__STATE__ONLINE), 0);
	after = state_count(fixture->state, WIRE__TABLE__TABLE_EVENT);
	fixture_free(fixture);
	return after - before;
}

static void test_repeated_state(void)
{
	CU_ASSERT_EQUAL(events_of_three_equal_steps(FEATURE_SECOND), 3);
	CU_ASSERT_EQUAL(events_of_three_equal_steps(FEATURE_VOLUME_STATE_ONCE), 1);
}

/* A report about a right holds as long as that right, whatever is reported after it. */
static void test_let_go(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint32_t admission = volume_member(on(fixture), 2)->admission;

	CU_ASSERT_EQUAL(step(fixture, STEP(GONE), 2), STALE);
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 2), STALE);
	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 2, report), 0);
	report.let_go = false;
	CU_ASSERT_EQUAL(say(fixture, 2, report), 0);
	CU_ASSERT_TRUE(volume_member(on(fixture), 2)->let_go);
	/* A cut-off need not be finished for a node that has let go. */
	CU_ASSERT_EQUAL(step(fixture, STEP(CUT), 2), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 2), 0);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->admission, admission + 1);
	CU_ASSERT_FALSE(volume_member(on(fixture), 2)->let_go);
	fixture_free(fixture);
}

static const char *may_write_from(const struct fixture *fixture, uint32_t node, uint64_t ring)
{
	const struct core_standing standing = {
		.open = true,
		.epoch = state_epoch(fixture->state),
		.ring = ring,
	};

	return volume_may_write(fixture->state, &standing, node);
}

static const char *may_write(const struct fixture *fixture, uint32_t node)
{
	return may_write_from(fixture, node, 0);
}

/* n1 has cut n2 off. */
static void cut_off(struct fixture *fixture)
{
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint64_t key;

	CU_ASSERT_EQUAL(step(fixture, STEP(CUT), 2), 0);
	key = volume_member_key(fixture->state, volume_member(on(fixture), 2));
	report.epoch = on(fixture)->epoch;
	report.n_cut = 1;
	report.cut = &key;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->right, RIGHT(CUT));
}

static void force_as(struct fixture *fixture, const char *uuid)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Force force = WIRE__FORCE__INIT;

	force.cluster = (char *)uuid;
	force.before = (char *)"";
	force.node = 1;
	force.disk_id = 1;
	command.body_case = WIRE__COMMAND__BODY_FORCE;
	command.force = &force;
	fixture->index += FORCE_JUMP;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 999, &command), 0);
}

static void force_n1(struct fixture *fixture)
{
	force_as(fixture, "10000000-0000-4000-8000-000000000000");
}

/*
 * Others may have admitted it after this log ended, and with keys that this cluster does not make.
 * A volume that is new since then says what is so.
 */
static void test_forced(void)
{
	struct fixture *fixture = bench_with_volume();

	cut_off(fixture);
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	force_n1(fixture);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

static int remove_named(struct fixture *fixture, const char *name);

/*
 * A node that was cut off may have it open still. The record is kept until it has let go, or boots;
 * and the next volume on the LUN gives other keys than those that were cut off.
 */
static void test_cut_off_stays_known(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint64_t key = volume_member_key(fixture->state, volume_member(on(fixture), 2));

	cut_off(fixture);
	CU_ASSERT_EQUAL(set_on(fixture, "want", "offline"), 0);
	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 3, report), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(GONE), 3), 0);
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(GONE), 1), 0);
	CU_ASSERT_EQUAL(remove_named(fixture, "data1"), WRONG_STATE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "n2 was cut off from volume data1"));
	fixture_report_node(fixture, 2, 105, "second boot");
	CU_ASSERT_EQUAL(remove_named(fixture, "data1"), 0);
	CU_ASSERT_EQUAL(add_on(fixture), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 2), 0);
	CU_ASSERT_NOT_EQUAL(volume_member_key(fixture->state, volume_member(on(fixture), 2)), key);
	fixture_free(fixture);
}

/* The page of an array writes it in capitals. */
static void test_same_lun(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;

	define(&given);
	given.name = (char *)"data2";
	given.target = (char *)"/clusterstorage/data2";
	given.wwid = (char *)"naa.60014051234567890ABCDEF012345678";
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WIRE__VERDICT__CODE__EXISTS);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "volume data1 has the LUN"));
	fixture_free(fixture);
}

/* A guest writes to all of it, on whatever node that is. */
static void test_disk_of_vm(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	struct update update;

	fixture_report_node(fixture, 1, 101, "first boot");
	disk.source = (char *)"/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678";
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.id = 5;
	vm.name = (char *)"web1";
	vm.essence = &essence;
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base, &update);
	update_reset(&update);
	CU_ASSERT_EQUAL(add_on(fixture), WIRE__VERDICT__CODE__BUSY);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "web1 has the LUN"));
	disk.source = (char *)"/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678-part1";
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base, &update);
	update_reset(&update);
	CU_ASSERT_EQUAL(add_on(fixture), WIRE__VERDICT__CODE__BUSY);
	fixture_free(fixture);
}

static void make_lvm(struct fixture *fixture, const Wire__Volume *volume)
{
	Wire__Volume *copy = record_copy(&volume->base);
	struct update update;

	update_init(&update);
	record_text(&copy->driver, "lvm");
	copy->grow = 10;
	copy->grown = 9;
	copy->last_disk = 7;
	state_put(fixture->state, WIRE__TABLE__TABLE_VOLUME, copy->id, &copy->base, &update);
	update_reset(&update);
	record_free(copy);
}

/* Two clusters from one backup give no number of a disk, or of a wish, twice. */
static void test_forced_disks(void)
{
	static const char *const uuids[] = { "10000000-0000-4000-8000-000000000000",
					     "20000000-0000-4000-8000-000000000000" };
	uint32_t after[ARRAY_SIZE(uuids)];

	for (size_t i = 0; i < ARRAY_SIZE(uuids); i++) {
		struct fixture *fixture = bench_with_volume();

		make_lvm(fixture, on(fixture));
		force_as(fixture, uuids[i]);
		after[i] = on(fixture)->grow;
		CU_ASSERT(after[i] > 1000000);
		CU_ASSERT_EQUAL(on(fixture)->grown, after[i] - 1);
		CU_ASSERT_EQUAL(on(fixture)->last_disk, after[i] - 3);
		fixture_free(fixture);
	}
	CU_ASSERT(after[0] > after[1] + 1000 || after[1] > after[0] + 1000);
}

static void give_format(struct fixture *fixture, Wire__Volume__Format format)
{
	Wire__Volume *copy = record_copy(&on(fixture)->base);
	struct update update;

	update_init(&update);
	copy->format = format;
	state_put(fixture->state, WIRE__TABLE__TABLE_VOLUME, copy->id, &copy->base, &update);
	update_reset(&update);
	record_free(copy);
}

/* The log ended before it was made; since then others have made it, and filled it. */
static void test_forced_half_made(void)
{
	struct fixture *fixture = bench_with_volume();

	give_format(fixture, WIRE__VOLUME__FORMAT__WHATEVER_IS_THERE);
	force_n1(fixture);
	CU_ASSERT_EQUAL(on(fixture)->format, WIRE__VOLUME__FORMAT__NO_FORMAT);
	fixture_free(fixture);
}

/* n1 says that it owns it, and what else it sees. */
static void own(struct fixture *fixture, uint32_t faults)
{
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	report.access = WIRE__VOLUME_MEMBER__ACCESS__ATTACHED;
	report.epoch = on(fixture)->epoch;
	report.faults = faults;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
}

/*
 * The report of the LUN's owner ends that, not a mount: a mount waits for DLM, and DLM for the end
 * of this.
 */
static void test_taken(void)
{
	struct fixture *fixture = bench_with_volume();

	force_n1(fixture);
	fixture_report_node(fixture, 1, 101, "first boot");
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 1), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 1), 0);
	own(fixture, 0);
	CU_ASSERT_TRUE(volume_is_of_before(fixture->state, on(fixture)));
	CU_ASSERT_EQUAL(set_on(fixture, "want", "maintenance"), WRONG_STATE);
	CU_ASSERT_EQUAL(set_on(fixture, "take_over", "yes"), 0);
	CU_ASSERT_EQUAL(state_step(fixture, WIRE__VOLUME__STATE__ONLINE), 0);
	CU_ASSERT_TRUE(volume_is_of_before(fixture->state, on(fixture)));
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	/* A node of the previous cluster has registered again. */
	own(fixture, VOLUME_FOREIGN);
	CU_ASSERT_TRUE(volume_is_of_before(fixture->state, on(fixture)));
	own(fixture, 0);
	CU_ASSERT_FALSE(volume_is_of_before(fixture->state, on(fixture)));
	CU_ASSERT_EQUAL(on(fixture)->format, WIRE__VOLUME__FORMAT__NO_FORMAT);
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* Its owner has lost all paths: nothing is wiped, so that another one can do it at once. */
static void test_taken_by_another(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	struct volume_node nodes[VOLUME_NODES_MAX];
	struct volume_decision decision;
	struct volume_rights_view view;

	report.access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	report.faults = VOLUME_NO_PATH;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	give_format(fixture, WIRE__VOLUME__FORMAT__IF_EMPTY);
	volume_view_fill(fixture->state, on(fixture), 7, 7, nodes, &view);
	decision = volume_decide(&view);
	CU_ASSERT_NOT_EQUAL(decision.step, VOLUME_STEP_OWNER);
	give_format(fixture, WIRE__VOLUME__FORMAT__TAKE_OVER);
	volume_view_fill(fixture->state, on(fixture), 7, 7, nodes, &view);
	decision = volume_decide(&view);
	CU_ASSERT_EQUAL(decision.step, VOLUME_STEP_OWNER);
	CU_ASSERT_EQUAL(decision.node, 2);
	fixture_free(fixture);
}

/* The first time an administrator says so, then the leader. */
static int remove_n3(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeRemove body = WIRE__NODE_REMOVE__INIT;

	body.name = (char *)"n3";
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* n3 takes no VMs and does not vote. */
static void take_duties(struct fixture *fixture)
{
	Wire__Node *node = record_copy(&state_node(fixture->state, 3)->base);
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	struct update update;

	update_init(&update);
	node->drained = true;
	cluster->n_voters = 2;
	state_put(fixture->state, WIRE__TABLE__TABLE_NODE, 3, &node->base, &update);
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster->base, &update);
	update_reset(&update);
	record_free(node);
	record_free(cluster);
}

static int add_node(struct fixture *fixture, const char *name, uint32_t id)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeAdd body = WIRE__NODE_ADD__INIT;

	body.name = (char *)name;
	body.address = (char *)"10.0.0.9";
	body.id = id;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* Another machine has the id 3. */
static void begin_node(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;

	report.kernel_boot_id = (char *)"its first boot";
	report.disk_id = 99;
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 3, 303, &command), 0);
}

/* It is removed once it cannot write; the next node with its id gets neither right nor key. */
static void test_removed(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint32_t admission = volume_member(on(fixture), 3)->admission;

	take_duties(fixture);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(remove_n3(fixture), WRONG_STATE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "n3 may still write to volume data1"));
	fixture_report_node(fixture, 3, 103, "first boot");
	CU_ASSERT_EQUAL(remove_n3(fixture), 0);
	/* It waits until that lets go. */
	CU_ASSERT_EQUAL(remove_n3(fixture), STALE);
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_node(fixture->state, 3));
	CU_ASSERT_STRING_NOT_EQUAL(state_node(fixture->state, 3)->leaving, "");
	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 3, report), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(GONE), 3), 0);
	CU_ASSERT_EQUAL(remove_n3(fixture), 0);
	CU_ASSERT_PTR_NULL_FATAL(state_node(fixture->state, 3));
	CU_ASSERT_PTR_NULL(may_write(fixture, 3));
	CU_ASSERT_EQUAL(add_node(fixture, "n9", 3), 0);
	begin_node(fixture);
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 3), 0);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 3)->admission, admission + 1);
	fixture_free(fixture);
}

static void add_for(struct fixture *fixture, const char *name, uint32_t *nodes, size_t n)
{
	_cleanup_(freep) char *target = mem_printf("/clusterstorage/%s", name);
	_cleanup_(freep) char *wwid = mem_printf("naa.6001405%025zu", n);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;

	define(&given);
	given.name = (char *)name;
	given.wwid = wwid;
	given.target = target;
	given.nodes = nodes;
	given.n_nodes = n;
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

static int remove_named(struct fixture *fixture, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeRemove body = WIRE__VOLUME_REMOVE__INIT;

	body.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_REMOVE;
	command.volume_remove = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* It has no right yet, and has it mounted from before: first that is let go. */
static void test_kept_from_before(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	force_n1(fixture);
	fixture_report_node(fixture, 1, 101, "first boot");
	CU_ASSERT_EQUAL(remove_named(fixture, "data1"), WRONG_STATE);
	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(remove_named(fixture, "data1"), 0);
	fixture_free(fixture);
}

/* DLM has one answer for all volumes: one that is to stay with the cluster before is removed. */
static void test_taken_one_of_two(void)
{
	struct fixture *fixture = bench_with_volume();

	add_for(fixture, "other", NULL, 0);
	force_n1(fixture);
	fixture_report_node(fixture, 1, 101, "first boot");
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 1), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 1), 0);
	CU_ASSERT_EQUAL(set_on(fixture, "take_over", "yes"), 0);
	own(fixture, 0);
	CU_ASSERT_FALSE(volume_is_of_before(fixture->state, on(fixture)));
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	CU_ASSERT_PTR_NOT_NULL_FATAL(volume_waits_for(fixture->state, on(fixture)));
	CU_ASSERT_STRING_EQUAL(volume_waits_for(fixture->state, on(fixture))->name, "other");
	CU_ASSERT_EQUAL(remove_named(fixture, "other"), 0);
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	CU_ASSERT_PTR_NULL(volume_waits_for(fixture->state, on(fixture)));
	fixture_free(fixture);
}

/* Where there is no file system there are no locks, and DLM is not concerned. */
static void test_taken_beside_disks(void)
{
	struct fixture *fixture = bench_with_volume();
	uint64_t taken = on(fixture)->id;

	add_for(fixture, "other", NULL, 0);
	make_lvm(fixture, state_volume_named(fixture->state, "other"));
	force_n1(fixture);
	fixture_report_node(fixture, 1, 101, "first boot");
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 1), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 1), 0);
	CU_ASSERT_EQUAL(set_on(fixture, "take_over", "yes"), 0);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	own(fixture, 0);
	CU_ASSERT_EQUAL(on(fixture)->id, taken);
	CU_ASSERT_TRUE(
		volume_is_untaken(fixture->state, state_volume_named(fixture->state, "other")));
	CU_ASSERT_PTR_NULL(volume_waits_for(fixture->state, on(fixture)));
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* The next node with its id is not meant, and a volume for it alone is not for all now. */
static void test_removed_from_lists(void)
{
	struct fixture *fixture = fixture_new();
	const Wire__Volume *volume;

	for (uint32_t node = 1; node <= 3; node++)
		fixture_report_node(fixture, node, 100 + node, "first boot");
	add_for(fixture, "both", (uint32_t[]){ 1, 3 }, 2);
	add_for(fixture, "alone", (uint32_t[]){ 3 }, 1);
	add_for(fixture, "all", NULL, 0);
	take_duties(fixture);
	CU_ASSERT_EQUAL(remove_n3(fixture), 0);
	CU_ASSERT_EQUAL(remove_n3(fixture), 0);
	CU_ASSERT_PTR_NULL_FATAL(state_node(fixture->state, 3));
	volume = state_volume_named(fixture->state, "both");
	CU_ASSERT_EQUAL(volume->n_nodes, 1);
	CU_ASSERT_EQUAL(volume->nodes[0], 1);
	CU_ASSERT_EQUAL(volume->want, WIRE__VOLUME__WANT__WANT_ONLINE);
	volume = state_volume_named(fixture->state, "alone");
	CU_ASSERT_EQUAL(volume->n_nodes, 0);
	CU_ASSERT_EQUAL(volume->want, WIRE__VOLUME__WANT__WANT_OFFLINE);
	volume = state_volume_named(fixture->state, "all");
	CU_ASSERT_EQUAL(volume->want, WIRE__VOLUME__WANT__WANT_ONLINE);
	fixture_free(fixture);
}

/* Its last user has let it go: no node was left to cut that one off. */
static void test_last(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 1));
	CU_ASSERT_EQUAL(step(fixture, STEP(GONE), 1), 0);
	CU_ASSERT_PTR_NULL(may_write(fixture, 1));
	CU_ASSERT_EQUAL(on(fixture)->owner, 0);
	fixture_free(fixture);
}

/*
 * The next owner cuts off lost nodes before it coordinates anything: its mount may wait for just
 * that.
 */
static void test_cut_first(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint64_t key = volume_member_key(fixture->state, volume_member(on(fixture), 2));

	CU_ASSERT_EQUAL(step(fixture, STEP(CUT), 2), 0);
	report.n_cut = 1;
	report.cut = &key;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->right, RIGHT(CUT));
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* The first owner is gone in the middle of making the volume: the next one waits for proof. */
static void test_half_made(void)
{
	struct fixture *fixture = bench_with_volume();

	CU_ASSERT_TRUE(volume_may_format(fixture->state, on(fixture), 1));
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 2));
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 1, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 2), 0);
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 2));
	fixture_report_node(fixture, 1, 104, "second boot");
	CU_ASSERT_TRUE(volume_may_format(fixture->state, on(fixture), 2));
	fixture_free(fixture);
}

/* It could not make it, so that another one is to; but it may be trying again just now. */
static void test_made_by_one(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	give_format(fixture, WIRE__VOLUME__FORMAT__IF_EMPTY);
	report.access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	report.faults = VOLUME_REFUSED;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 2), 0);
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 2));
	/* Its report from before it knew of the next one does not count. */
	report.known = on(fixture)->epoch - 1;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 2));
	report.known = on(fixture)->epoch;
	report.works = true;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 2));
	report.works = false;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_TRUE(volume_may_format(fixture->state, on(fixture), 2));
	/* A node that has booted has no work in progress. */
	CU_ASSERT_EQUAL(step(fixture, STEP(OWNER), 3), 0);
	CU_ASSERT_FALSE(volume_may_format(fixture->state, on(fixture), 3));
	fixture_report_node(fixture, 2, 105, "second boot");
	CU_ASSERT_TRUE(volume_may_format(fixture->state, on(fixture), 3));
	fixture_free(fixture);
}

/*
 * When DLM begins anywhere it asks for all nodes that have not joined it, and no node gets a lock
 * before it has an answer. Some never join.
 */
static void test_begin_of_dlm(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Node *node;
	struct update update;

	for (uint32_t id = 1; id <= 3; id++)
		fixture_report_node(fixture, id, 100 + id, "first boot");
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 3));
	CU_ASSERT_EQUAL(add_on(fixture), 0);
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 1), 0);
	CU_ASSERT_PTR_NOT_NULL(may_write_from(fixture, 1, 7));
	/* It joins in a moment, or is gone, and had no right. */
	CU_ASSERT_PTR_NOT_NULL(may_write_from(fixture, 3, 7));
	CU_ASSERT_PTR_NULL(may_write_from(fixture, 3, 3));
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 4));
	node = record_copy(&state_node(fixture->state, 3)->base);
	node->witness = true;
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_NODE, 3, &node->base, &update);
	update_reset(&update);
	record_free(node);
	CU_ASSERT_PTR_NULL(may_write_from(fixture, 3, 7));
	fixture_free(fixture);
}

/* It has lost DLM or its storage, and not the cluster: it gets no new right with the old mount. */
static void test_cut_off_and_there(void)
{
	struct fixture *fixture = bench_with_volume();
	struct core_standing late = { .open = true,
				      .epoch = state_epoch(fixture->state),
				      .ring = 7 };
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	CU_ASSERT_PTR_NOT_NULL(may_write_from(fixture, 2, 7));
	cut_off(fixture);
	CU_ASSERT_PTR_NULL(may_write_from(fixture, 2, 7));
	/* An entry that has not arrived here yet may be a new right. */
	late.committed = 1;
	CU_ASSERT_PTR_NOT_NULL(volume_may_write(fixture->state, &late, 2));
	report.let_go = true;
	CU_ASSERT_EQUAL(say(fixture, 2, report), 0);
	CU_ASSERT_PTR_NOT_NULL(may_write_from(fixture, 2, 7));
	fixture_free(fixture);
}

/* No VM is started on what the node had before it booted. */
static void test_boots(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	report.access = WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
	CU_ASSERT_EQUAL(say(fixture, 2, report), 0);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->access, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	fixture_report_node(fixture, 2, 104, "second boot");
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->access,
			WIRE__VOLUME_MEMBER__ACCESS__DETACHED);
	CU_ASSERT_EQUAL(volume_member(on(fixture), 2)->right, RIGHT(ADMITTED));
	fixture_free(fixture);
}

/* A later version may know rights that this one does not. */
static void test_unknown_right(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__Volume *copy = record_copy(&on(fixture)->base);
	struct update update;

	update_init(&update);
	volume_member_make(copy, 2)->right = (Wire__VolumeMember__Right)9;
	state_put(fixture->state, WIRE__TABLE__TABLE_VOLUME, copy->id, &copy->base, &update);
	update_reset(&update);
	record_free(copy);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* The next owner died before the present one let go: the present one goes on. */
static void test_next_dies(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	uint64_t epoch = on(fixture)->epoch;

	report.access = WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
	CU_ASSERT_EQUAL(say(fixture, 3, report), 0);
	CU_ASSERT_EQUAL(set_on(fixture, "owner", "n3"), 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(on(fixture)->owner, 1);
	CU_ASSERT_EQUAL(on(fixture)->next, 0);
	CU_ASSERT_EQUAL(on(fixture)->epoch, epoch);
	fixture_free(fixture);
}

/* 64 nodes with long reasons fit into one record. */
static void test_long_reason(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;
	char text[WIRE_TEXT_MAX + 1] = "";

	memset(text, 'x', WIRE_TEXT_MAX);
	report.reason = text;
	CU_ASSERT_EQUAL(say(fixture, 2, report), 0);
	CU_ASSERT(protobuf_c_message_get_packed_size(&volume_member(on(fixture), 2)->base) * 64 <
		  WIRE_RECORD_MAX / 2);
	fixture_free(fixture);
}

/* An administrator says that n2 is off. */
static int vouch(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	dead.name = (char *)"n2";
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	command.who = (char *)"root";
	return fixture_apply(fixture, 1, 101, &command);
}

/* A confirmation may be wrong: no node gets its locks before the storage has cut it off. */
static void test_vouched(void)
{
	struct fixture *fixture = bench_with_volume();

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(vouch(fixture), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	cut_off(fixture);
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* No node is left that could cut it off: then the confirmation has to do. */
static void test_vouched_alone(void)
{
	struct fixture *fixture = bench_with_volume();
	Wire__VolumeReport report = WIRE__VOLUME_REPORT__INIT;

	report.access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	CU_ASSERT_EQUAL(say(fixture, 1, report), 0);
	CU_ASSERT_EQUAL(say(fixture, 3, report), 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_PTR_NOT_NULL(may_write(fixture, 2));
	CU_ASSERT_EQUAL(vouch(fixture), 0);
	CU_ASSERT_PTR_NULL(may_write(fixture, 2));
	fixture_free(fixture);
}

/* Its device reported it off, but it ran on: what it had is in use there. */
static void test_lives_on(void)
{
	struct fixture *fixture = bench_with_volume();

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	cut_off(fixture);
	fixture_report_node(fixture, 2, 102, "first boot");
	CU_ASSERT_EQUAL(step(fixture, STEP(ADMIT), 2), STALE);
	fixture_free(fixture);
}

UNIT_MAIN("clusterd/core/volume/apply_volume", { "half-made", test_half_made },
	  { "made-by-one", test_made_by_one },
	  { "same-lun", test_same_lun }, { "disk-of-vm", test_disk_of_vm },
	  { "cut-off-stays-known", test_cut_off_stays_known }, { "let-go", test_let_go },
	  { "forced", test_forced }, { "forced-disks", test_forced_disks },
	  { "taken", test_taken },
	  { "taken-by-another", test_taken_by_another },
	  { "taken-one-of-two", test_taken_one_of_two },
	  { "taken-beside-disks", test_taken_beside_disks },
	  { "kept-from-before", test_kept_from_before },
	  { "forced-half-made", test_forced_half_made }, { "removed", test_removed },
	  { "removed-from-lists", test_removed_from_lists }, { "last", test_last },
	  { "cut-first", test_cut_first }, { "lives-on", test_lives_on },
	  { "vouched", test_vouched }, { "vouched-alone", test_vouched_alone },
	  { "next-dies", test_next_dies }, { "long-reason", test_long_reason },
	  { "begin-of-dlm", test_begin_of_dlm }, { "unknown-right", test_unknown_right },
	  { "boots", test_boots }, { "long-driver", test_long_driver },
	  { "cut_off_and_there", test_cut_off_and_there },
	  { "repeated-state", test_repeated_state })
