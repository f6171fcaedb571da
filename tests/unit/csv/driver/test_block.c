/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what nodes do to a LUN that each of them reaches by two paths. */
#include "csv/driver/block.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/block_witness.h"
#include "csv/driver/lun_path.h"
#include "csv/driver/lun_private.h"
#include "csv/faults.h"
#include "csv/reservation_key.h"
#include "messages/volume.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/disk_user.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/said.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define FORCED "5c0ffee5-0000-4000-8000-00000000bee0"

enum { SIZE = 32 << 20, PATHS = 2, VOLUME = 7 };

static const char wwid[] = "naa.60000000000000000e00000000010001";
static const char other_wwid[] = "naa.60000000000000000e00000000010002";
static const char *const disks[PATHS] = { "sdb", "sdc" };

/* The node whose turn it is; all have disks of the same names. */
static struct scene {
	char root[FAKE_ROOT_SIZE];
	struct fake_lun *unit;
	uint32_t node;
	pid_t self;
	bool is_renamed;	/* when it is opened next, but to be asked, sdb is another disk */
	bool swallows;		/* commands by sdb: they get no answer */
	bool is_slow;		/* sdb: all that is opened by it needs longer than is waited */
	bool stands_on_first;	/* what is mounted: sdb, without dm-multipath */
	bool comes_up;		/* sdc, when a key is registered by sdb */
	char why[VOLUME_WHY_SIZE];
} scene;

static void put(const char *disk, const char *attribute, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("sys/block/%s/%s", disk, attribute);

	fake_root_put(scene.root, path, text);
}

static uint32_t nexus_of(uint32_t node, size_t path)
{
	return node * PATHS + (uint32_t)path;
}

static int open_disk(const char *file, bool to_read, struct lun **ret)
{
	const struct timespec slow = { .tv_sec = PATH_PATIENCE_MS / 1000 + 1 };
	size_t path = strcmp(strrchr(file, '/') + 1, disks[0]) == 0 ? 0 : 1;

	(void)to_read;
	while (path == 0 && scene.swallows)
		pause();
	if (path == 0 && scene.is_slow && getpid() != scene.self)
		nanosleep(&slow, NULL);
	if (path == 0 && scene.is_renamed && getpid() == scene.self)
		put(disks[0], "device/wwid", other_wwid);
	return lun_open_scsi(fake_lun_open(scene.unit, nexus_of(scene.node, path)), ret);
}

static struct lun_place place = { .root = scene.root, .open = open_disk };

static void begin(void)
{
	scene = (struct scene){ .unit = fake_lun_new(SIZE), .node = 1, .self = getpid() };
	place.run_dir = NULL;
	fake_root_make(scene.root);
	fake_root_put(scene.root, "proc/self/mountinfo", "");
	for (size_t i = 0; i < PATHS; i++) {
		put(disks[i], "device/wwid", wwid);
		put(disks[i], "device/state", "running");
		put(disks[i], "size", "65536");
		put(disks[i], "ro", "0");
		put(disks[i], "dev", i ? "259:4001" : "259:4000");
	}
}

static void end(void)
{
	fake_lun_free(scene.unit);
	fake_root_remove(scene.root);
}

/* The spec of the node whose turn it is, with its first key. */
static struct volume_spec spec_of(uint32_t node)
{
	scene.node = node;
	return (struct volume_spec){
		.place = &place,
		.id = VOLUME,
		.name = "data1",
		.path = "/no/such/volume",
		.wwid = wwid,
		.cluster = CLUSTER,
		.node = node,
		.mount = true,
		.key = reservation_key_make(CLUSTER, node, 1),
	};
}

static int is_whole(const struct volume_spec *spec, struct lun *lun)
{
	(void)spec;
	(void)lun;
	return 1;
}

static bool stands_on(const struct volume_spec *spec, const char *disk)
{
	(void)spec;
	return scene.stands_on_first && strcmp(disk, disks[0]) == 0;
}

/* n1 makes the volume and owns it, and n2 may write there, too. */
static void make(void)
{
	struct volume_spec spec = spec_of(1);

	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), 0);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	CU_ASSERT_EQUAL(block_own(&spec, scene.why), 0);
	spec = spec_of(2);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
}

static void test_made(void)
{
	struct volume_status status = { .mounted = false };
	struct volume_spec spec;

	begin();
	make();
	for (uint32_t node = 1; node <= 2; node++) {
		spec = spec_of(node);
		CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
		CU_ASSERT_EQUAL(status.key, spec.key);
		CU_ASSERT_EQUAL(status.paths_up, PATHS);
	}
	spec = spec_of(1);
	CU_ASSERT_EQUAL(block_cut(&spec, reservation_key_make(CLUSTER, 2, 1), scene.why), 0);
	for (size_t i = 0; i < PATHS; i++)
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(2, i)].key, 0);
	end();
}

/* ---------------------------------------------------------------- what others have there */

/*
 * A backup that is older than a volume was restored: there is no record of it, and its guests run
 * on. A new volume there would wipe it.
 */
static void test_younger_than_backup(void)
{
	static const char *const earlier[] = { CLUSTER };
	struct volume_spec spec;

	begin();
	make();
	spec = spec_of(1);
	spec.cluster = FORCED;
	spec.id = VOLUME + 1;
	spec.key = reservation_key_make(FORCED, 1, 1);
	spec.earlier = earlier;
	spec.earlier_n = 1;
	CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "volume data1"));
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -EAGAIN);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "holds volume data1 from before"));
	spec = spec_of(2);
	CU_ASSERT_EQUAL(block_prove(&spec, scene.why), 0);
	/* Once no key is registered, it can be claimed by force. */
	for (uint32_t node = 1; node <= 2; node++)
		for (size_t i = 0; i < PATHS; i++)
			scene.unit->nexus[nexus_of(node, i)].key = 0;
	spec = spec_of(1);
	spec.cluster = FORCED;
	spec.id = VOLUME + 1;
	spec.key = reservation_key_make(FORCED, 1, 1);
	spec.earlier = earlier;
	spec.earlier_n = 1;
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), -EEXIST);
	CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), 0);
	end();
}

/* A guest has all of the LUN as its disk: nothing is mounted, and it is in use. */
static void test_opened(void)
{
	char number[DISK_NUMBER_SIZE], link[64];
	pid_t pid = disk_user_start(O_PATH, number);
	struct volume_spec spec;

	begin();
	spec = spec_of(1);
	if (pid > 0) {
		disk_user_show(pid, scene.root);
		put(disks[1], "dev", number);
		CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), -EBUSY);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "has it open"));
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(1, 0)].writes, 0);
		/* Or a partition of it. */
		put(disks[1], "dev", "259:4001");
		put(disks[1], "part1/dev", number);
		fake_root_put(scene.root, "sys/dev/block/.keep", "");
		snprintf(link, sizeof(link), "sys/dev/block/%s", number);
		fake_root_link(scene.root, link, "../../block/sdc/part1");
		CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), -EBUSY);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "has it open"));
		disk_user_end(pid);
	}
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), 0);
	end();
}

static int cut_off(uint32_t by, uint64_t key)
{
	struct volume_spec spec = spec_of(by);
	int r = block_admit(&spec, is_whole, scene.why);

	if (r == 0)
		r = block_cut(&spec, key, scene.why);
	for (size_t i = 0; i < PATHS; i++)
		scene.unit->nexus[nexus_of(by, i)].key = 0;
	spec_of(1);
	return r;
}

/* A reservation test on it was interrupted: no other cluster has a hand in it. */
static void test_tried_out(void)
{
	struct volume_spec spec;

	begin();
	spec = spec_of(1);
	scene.unit->nexus[FAKE_NEXUSES - 1].key = reservation_key_make_test(CLUSTER, 2, 1);
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "a test has left its keys on"));
	scene.unit->nexus[FAKE_NEXUSES - 1].key = 0;
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), 0);
	end();
}

/* A program that watches disks blocks nothing. */
static void test_watched(void)
{
	char number[DISK_NUMBER_SIZE];
	pid_t pid = disk_user_start(O_RDONLY | O_NONBLOCK, number);
	struct volume_spec spec;

	begin();
	spec = spec_of(1);
	if (pid > 0) {
		disk_user_show(pid, scene.root);
		put(disks[1], "dev", number);
	}
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), 0);
	if (pid > 0)
		disk_user_end(pid);
	end();
}

/* One that is offline has no keys there, and stays as it is, even with force. */
static void test_on_record(void)
{
	static const uint64_t both[] = { VOLUME, VOLUME + 1 };
	struct volume_spec spec;

	begin();
	make();
	for (uint32_t node = 1; node <= 2; node++)
		for (size_t i = 0; i < PATHS; i++)
			scene.unit->nexus[nexus_of(node, i)].key = 0;
	spec = spec_of(1);
	spec.id = VOLUME + 1;
	spec.volumes = both;
	spec.volumes_n = 2;
	CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "which the cluster still has"));
	/* The new volume may give the node a key that was cut off from the one before. */
	CU_ASSERT_EQUAL(cut_off(2, spec.key), 0);
	/* It was removed. */
	spec.volumes = both + 1;
	spec.volumes_n = 1;
	CU_ASSERT_EQUAL(block_claim(&spec, false, scene.why), -EEXIST);
	CU_ASSERT_EQUAL(block_claim(&spec, true, scene.why), 0);
	end();
}

/* n1 has sent so many commands, and stands still; n2 makes the volume, and cuts n1 off. */
static struct {
	unsigned turns;
	unsigned sent, registered;	/* by n1; registered: before its first key was there */
	bool is_made;
} rival;

static void make_instead(void *context, uint32_t nexus)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	uint8_t block[AREA_BLOCK];
	struct volume_spec spec;

	(void)context;
	if (nexus / PATHS != 1)
		return;
	rival.registered += !scene.unit->nexus[nexus].key;
	if (++rival.sent != rival.turns)
		return;
	spec = spec_of(2);
	memset(block, 'x', sizeof(block));
	rival.is_made = block_claim(&spec, false, scene.why) == 0 &&
			block_own(&spec, scene.why) == 0 &&
			block_cut(&spec, reservation_key_make(CLUSTER, 1, 1), scene.why) == 0 &&
			block_open(&spec, &lun, scene.why) == 0 &&
			lun_write(lun, AREA_SIZE, block, sizeof(block)) == 0;
	spec_of(1);
}

/* Returns when n1 registered its key. had_others: keys of a volume that was there before. */
static unsigned make_beside(unsigned turns, bool had_others)
{
	struct volume_spec spec;

	begin();
	put(disks[1], "device/state", "transport-offline");
	memset(&rival, 0, sizeof(rival));
	rival.turns = turns;
	if (had_others) {
		scene.unit->nexus[nexus_of(5, 0)].key = reservation_key_make(CLUSTER, 5, 1);
		scene.unit->holder = nexus_of(5, 0);
		scene.unit->type = 5;
	}
	scene.unit->before = make_instead;
	spec = spec_of(1);
	block_claim(&spec, false, scene.why);
	if (rival.is_made) {
		CU_ASSERT_EQUAL(scene.unit->data[AREA_SIZE], 'x');
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(1, 0)].key, 0);
		spec = spec_of(2);
		CU_ASSERT_EQUAL(block_prove(&spec, scene.why), 0);
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(2, 0)].key, spec.key);
		CU_ASSERT_EQUAL(scene.unit->type, 5);
	}
	end();
	return rival.registered;
}

/* A node declared dead while it made a volume changes nothing that others have made since. */
static void test_made_by_another(void)
{
	for (int had_others = 0; had_others <= 1; had_others++) {
		unsigned registers = make_beside(0, had_others), made = 0;

		for (unsigned turns = registers - 8; turns < registers + 12; turns++) {
			make_beside(turns, had_others);
			made += rival.is_made;
		}
		CU_ASSERT(made > 10);
	}
}

/* A process there still writes to a disk of the volume that was on this LUN before. */
static void test_used_before(void)
{
	struct volume_spec spec;

	begin();
	make();
	spec = spec_of(3);
	put(disks[1], "holders/dm-9", "");
	put("dm-9", "dm/name", "clusterd_5-disk12");
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -EBADE);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(scene.why), "part of clusterd_5-disk12 on this node since"));
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(3, 0)].key, 0);
	/*
	 * A mapping that kpartx made by itself does not count as use; nor does one under a volume.
	 */
	put("dm-9", "dm/uuid", "part1-mpath-360000000000000000e00000000010001");
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	spec = spec_of(4);
	put("dm-9", "dm/uuid", "");
	put("dm-9", "dm/name", "clusterd-data1");
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	end();
}

/* ---------------------------------------------------------------- names of disks */

/* Its path is lost, and the next disk that appears gets its name: nothing of that is touched. */
static void test_renamed(void)
{
	struct volume_spec spec;
	const struct fake_nexus *way;

	begin();
	make();
	spec = spec_of(3);
	way = &scene.unit->nexus[nexus_of(3, 0)];
	scene.is_renamed = true;
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -ENODEV);
	CU_ASSERT_EQUAL(way->key, 0);
	CU_ASSERT_EQUAL(way->writes, 0);
	/* By its other path it is reached all the same. */
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	CU_ASSERT_EQUAL(way->key, 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(3, 1)].key, spec.key);
	end();
}

/* ---------------------------------------------------------------- a sick path */

/*
 * One path of two swallows what it is sent, and the kernel holds it to be up: by the other one all
 * goes on, and a dead node is cut off.
 */
static void test_swallows(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;

	begin();
	make();
	scene.swallows = true;
	spec = spec_of(1);
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.key, spec.key);
	CU_ASSERT_TRUE(status.owned);
	CU_ASSERT_EQUAL(status.paths_up, 1);
	CU_ASSERT_EQUAL(status.faults, VOLUME_DEGRADED);
	CU_ASSERT_TRUE(said_is(scene.why, MSG_LUN_SOME_PATHS, "up=1 paths=2"));
	CU_ASSERT_EQUAL(block_own(&spec, scene.why), 0);
	CU_ASSERT_EQUAL(block_cut(&spec, reservation_key_make(CLUSTER, 2, 1), scene.why), 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(2, 0)].key, 0);
	/* One that is admitted now has no key by the path that may come back. */
	spec = spec_of(3);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	scene.swallows = false;
	status = (struct volume_status){ .mounted = false };
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.key, 0);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(3, 0)].key, spec.key);
	end();
}

/*
 * Guests keep the path busy on which the volume stands, and the other one is idle and answers at
 * once: nothing is lost. It is when one read has had no answer for long.
 */
static void test_busy(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;

	begin();
	make();
	place.run_dir = scene.root;
	scene.swallows = scene.stands_on_first = true;
	spec = spec_of(1);
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
		CU_ASSERT_EQUAL(status.faults, 0);
		CU_ASSERT_EQUAL(status.paths_up, PATHS);
		CU_ASSERT_EQUAL(status.key, spec.key);
	}
	/* Since this machine was started. */
	fake_root_put(scene.root, "path-sdb", "00000000000000000001\n");
	*scene.why = '\0';
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.faults, VOLUME_DEGRADED | VOLUME_NO_PATH);
	CU_ASSERT_EQUAL(status.paths_up, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "has lost the path"));
	end();
}

/* dm-multipath makes one device of both, by a name that no machine has. */
static void put_map(void)
{
	for (size_t i = 0; i < PATHS; i++)
		put(disks[i], "holders/dm-none", "");
	put("dm-none", "dm/uuid", "mpath-360000000000000000e00000000010001");
	put("dm-none", "size", "65536");
}

/* A node with the volume mounted gives multipathd the key until it takes it, whatever failed. */
static void test_key_resent(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;
	char text[32];

	begin();
	make();
	put_map();
	put("dm-none", "holders/dm-9", "");
	put("dm-9", "dm/name", "clusterd-data1");
	place.run_dir = scene.root;
	spec = spec_of(1);
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.key, spec.key);
	CU_ASSERT_TRUE(status.lacks_path);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(scene.why), "multipathd does not know this node's key"));
	CU_ASSERT(block_attach(&spec, scene.why) < 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "multipathd does not take the key"));
	snprintf(text, sizeof(text), "%" PRIx64 "\n", spec.key);
	fake_root_put(scene.root, "told-7", text);
	*scene.why = '\0';
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_FALSE(status.lacks_path);
	CU_ASSERT_STRING_EQUAL(scene.why, "");
	CU_ASSERT_EQUAL(block_attach(&spec, scene.why), 0);
	end();
}

/*
 * dm-multipath uses a path that is slow, so the node's key has to be there, too; and it may use one
 * again that gives errors.
 */
static void test_slow(void)
{
	struct volume_spec spec;

	begin();
	make();
	put_map();
	spec = spec_of(3);
	scene.is_slow = true;
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	for (size_t i = 0; i < PATHS; i++)
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(3, i)].key, spec.key);
	scene.is_slow = false;
	spec = spec_of(4);
	scene.unit->nexus[nexus_of(4, 0)].down = true;
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -EAGAIN);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(scene.why), "by sdb, and multipathd has not given that"));
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(4, 1)].key, 0);
	end();
}

/* Some arrays never keep registrations without power: other sentences are not hidden by that. */
static void test_forgets(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;

	begin();
	make();
	scene.unit->persists = false;
	spec = spec_of(1);
	*scene.why = '\0';
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "forgets who may write"));
	put(disks[1], "device/state", "transport-offline");
	*scene.why = '\0';
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "1 of 2 paths"));
	end();
}

/* The array's other controller refuses until this one fails: a path by it is not lost. */
static void test_in_reserve(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;

	begin();
	make();
	spec = spec_of(1);
	scene.unit->nexus[nexus_of(1, 1)].down = true;
	put(disks[1], "device/access_state", "standby\n");
	*scene.why = '\0';
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.faults, 0);
	CU_ASSERT_EQUAL(status.paths_up, 2);
	CU_ASSERT_STRING_EQUAL(scene.why, "");
	put(disks[1], "device/access_state", "active/optimized\n");
	status = (struct volume_status){ .mounted = true };
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "1 of 2 paths"));
	end();
}

/* By another LUN, of which there are too many paths, nothing is said of this one. */
static void test_many_paths(void)
{
	struct volume_status status = { .mounted = true };
	struct volume_spec spec;
	char name[16];

	begin();
	make();
	spec = spec_of(1);
	for (int i = 0; i <= DEVICE_PATHS_MAX; i++) {
		snprintf(name, sizeof(name), "sdx%d", i);
		put(name, "device/wwid", other_wwid);
		put(name, "device/state", "running");
	}
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.faults, 0);
	CU_ASSERT_EQUAL(status.key, spec.key);
	/* Nor is it lost if it is the volume's; but no node gets a key by some of them only. */
	spec.wwid = other_wwid;
	status = (struct volume_status){ .mounted = true };
	CU_ASSERT_EQUAL(block_look(&spec, is_whole, stands_on, &status, scene.why), 0);
	CU_ASSERT_EQUAL(status.faults, 0);
	CU_ASSERT_EQUAL(block_cut(&spec, reservation_key_make(CLUSTER, 2, 1), scene.why), 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(2, 0)].key, 0);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -E2BIG);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "by more than 32 paths"));
	end();
}

static void come_up(void *context, uint32_t nexus)
{
	(void)context;
	if (scene.comes_up && scene.unit->nexus[nexus].key)
		put(disks[1], "device/state", "running");
}

/* A path that comes up while a node is admitted has a key, too, before anything is mounted. */
static void test_comes_up(void)
{
	struct volume_spec spec;

	begin();
	make();
	spec = spec_of(3);
	scene.comes_up = true;
	scene.unit->before = come_up;
	put(disks[1], "device/state", "transport-offline");
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -EAGAIN);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "another path"));
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	for (size_t i = 0; i < PATHS; i++)
		CU_ASSERT_EQUAL(scene.unit->nexus[nexus_of(3, i)].key, spec.key);
	end();
}

/* ---------------------------------------------------------------- the disk witness */

/* The node races with the records of that epoch. */
static enum witness_result race_of(uint32_t node, enum witness_mode mode, uint64_t epoch)
{
	struct witness_race race = { mode, 3 - node, epoch, epoch };
	struct volume_spec spec = spec_of(node);

	return block_witness_race(&spec, &race, scene.why) < 0 ? WITNESS_FAILED : race.result;
}

static bool can_write(uint32_t node)
{
	struct volume_spec spec = spec_of(node);

	return block_prove(&spec, scene.why) == 0;
}

static void forget_keys(void)
{
	scene.unit->no_persist = true;
	fake_lun_restart(scene.unit);
}

static void test_witness_has_one_winner(void)
{
	begin();
	make();
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_LOOK, 5), WITNESS_FREE);
	CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_TAKE, 5), WITNESS_WON);
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_FORCE, 5), WITNESS_BEATEN);
	CU_ASSERT(can_write(2) && !can_write(1));
	forget_keys();
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_TAKE, 5), WITNESS_BEATEN);
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_TAKE, 6), WITNESS_WON);
	CU_ASSERT(can_write(1) && !can_write(2));
	CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_TAKE, 7), WITNESS_KEYLESS);
	CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_CLAIM, 7), WITNESS_WON);
	CU_ASSERT(can_write(1));
	end();
}

static void test_witness_damage_counts(void)
{
	uint8_t *claims;

	begin();
	make();
	claims = scene.unit->data + lun_area_claim_offset(2);
	memset(claims, 1, AREA_BLOCK);
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_LOOK, 5), WITNESS_FREE);
	memset(claims, 1, (size_t)AREA_CLAIM_COPIES * AREA_BLOCK);
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_LOOK, 5), WITNESS_BEATEN);
	CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_TAKE, 5), WITNESS_WON);
	memset(claims, 0, (size_t)(AREA_CLAIM_COPIES - 1) * AREA_BLOCK);
	CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_LOOK, 5), WITNESS_BEATEN);
	end();
}

static void test_witness_refuses_cut_node(void)
{
	struct volume_spec spec;

	begin();
	make();
	spec = spec_of(1);
	CU_ASSERT_EQUAL(block_cut(&spec, reservation_key_make(CLUSTER, 2, 1), scene.why), 0);
	CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_FORCE, 5), WITNESS_CUT_OFF);
	CU_ASSERT(can_write(1) && !can_write(2));
	end();
}

struct rival_race {
	int after;
	bool forgets;
	enum witness_result result;
};

static void race_in_between(void *context, uint32_t nexus)
{
	struct rival_race *other = context;

	(void)nexus;
	if (getpid() != scene.self || other->after-- != 0)
		return;
	if (other->forgets)
		forget_keys();
	other->result = race_of(2, WITNESS_MODE_TAKE, 5);
	scene.node = 1;
}

/* n2 runs its whole race before each single command of n1's. */
static void test_witness_interleaved(void)
{
	struct rival_race other = { -1 };

	for (int turn = 0; other.after < 0; turn++) {
		bool has_won;

		begin();
		make();
		other = (struct rival_race){ turn / 2, turn % 2 };
		scene.unit->before = race_in_between;
		scene.unit->context = &other;
		has_won = race_of(1, WITNESS_MODE_TAKE, 5) == WITNESS_WON;
		scene.unit->before = NULL;
		CU_ASSERT_FALSE(has_won && other.result == WITNESS_WON);
		if (!other.forgets) {
			CU_ASSERT(has_won || other.result == WITNESS_WON);
			CU_ASSERT(can_write(1) == has_won && can_write(2) != has_won);
		}
		end();
	}
}

UNIT_MAIN("csv/driver/block", { "made", test_made }, { "renamed", test_renamed },
	  { "younger than backup", test_younger_than_backup },
	  { "opened", test_opened }, { "tried out", test_tried_out }, { "watched", test_watched },
	  { "on record", test_on_record }, { "made by another", test_made_by_another },
	  { "used before", test_used_before },
	  { "swallows", test_swallows }, { "busy", test_busy }, { "slow", test_slow },
	  { "key_resent", test_key_resent }, { "forgets", test_forgets },
	  { "comes up", test_comes_up }, { "in reserve", test_in_reserve },
	  { "many paths", test_many_paths },
	  { "witness-has-one-winner", test_witness_has_one_winner },
	  { "witness-damage-counts", test_witness_damage_counts },
	  { "witness-refuses-cut-node", test_witness_refuses_cut_node },
	  { "witness-interleaved", test_witness_interleaved })
