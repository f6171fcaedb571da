/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the reservation test with two nodes in turn: on a faulty LUN in memory, and a real target.
 */
#include "csv/driver/reservation_test.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/disk_user.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/said.h"
#include "tests/unit/tgtd.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "validate/reservation_test.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define OTHER "0badcafe-0000-4000-8000-00000000f00d"
#define WWID "naa.6000000000000001"

enum { SIZE = 16 << 20, PATHS = 2, NODES = 2, FOR_EVER = 1000, RUN = 0xFFFF };

/* A node's paths are sda and sdb; of the real target, which is one session each, sda alone. */
static struct stage {
	char root[FAKE_ROOT_SIZE];
	struct lun_place place;
	unsigned node;			/* the acting node: 0, 1 */
	struct fake_lun *lun;		/* NULL: the real one */
	struct tgtd array;
	struct scsi *sessions[NODES];
	int left;			/* turns until their caller dies */
	int late;			/* looks that are not answered in time */
} stage;

/* ---------------------------------------------------------------- the nodes */

/* The kernel's session outlives its user. */
static int session_run(void *context, const struct scsi_command *command, struct scsi_sense *ret)
{
	return scsi_run(context, command, ret);
}

static int session_reset(void *context)
{
	return scsi_reset(context);
}

static void session_close(void *context)
{
	(void)context;
}

static int open_path(const char *file, bool to_read, struct lun **ret)
{
	static const struct scsi_transport session = { session_run, session_reset, session_close };
	uint32_t path = strcmp(strrchr(file, '/'), "/sdb") == 0;

	(void)to_read;
	return lun_open_scsi(stage.lun ? fake_lun_open(stage.lun, stage.node * PATHS + path)
				       : scsi_new(&session, stage.sessions[stage.node]), ret);
}

static void put_disk(const char *disk)
{
	static const char *const files[][2] = {
		{ "device/wwid", WWID "\n" },
		{ "device/state", "running\n" },
		{ "size", "32768\n" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("sys/block/%s/%s", disk, files[i][0]);

		fake_root_put(stage.root, path, files[i][1]);
	}
}

static void begin(struct fake_lun *lun)
{
	stage = (struct stage){ .lun = lun, .left = FOR_EVER };
	fake_root_make(stage.root);
	stage.place = (struct lun_place){ .root = stage.root, .open = open_path };
	put_disk("sda");
	if (lun)
		put_disk("sdb");
}

static void end(void)
{
	fake_root_remove(stage.root);
	if (stage.lun)
		fake_lun_free(stage.lun);
}

/* ---------------------------------------------------------------- the exercise */

static void act(void *context, const char *what, unsigned who, struct reservation_answer ret[2])
{
	(void)context;
	if (stage.left-- <= 0 || (strcmp(what, "look") == 0 && stage.late-- > 0))
		return;
	for (stage.node = 0; stage.node < NODES; stage.node++) {
		const struct reservation_test drill = {
			&stage.place, CLUSTER, WWID, stage.node + 1, NODES - stage.node, RUN
		};
		struct reservation_answer *answer = &ret[stage.node];
		char why[VOLUME_WHY_SIZE] = "";

		if (!(who >> stage.node & 1))
			continue;
		answer->result = reservation_script_result_named(reservation_test_word(
			reservation_test_do(&drill, what, &answer->no_abort, why)));
		snprintf(answer->why, sizeof(answer->why), "%.*s", SCRIPT_WHY_SIZE - 1, why);
	}
}

/* Returns whether the array has shown that it has no PREEMPT AND ABORT. */
static bool check(enum reservation_result result, const char *why)
{
	const struct reservation_script exercise = { .names = { "n1", "n2" }, .act = act };
	struct reservation_script_end end;

	reservation_script_run(&exercise, &end);
	CU_ASSERT_EQUAL(end.result, result);
	if (!strstr(said_words(end.why), why) || (!*why && *end.why)) {
		printf("wanted '%s', got '%s'\n", why, end.why);
		CU_FAIL("why");
	}
	return end.no_abort;
}

static size_t count_keys(const struct fake_lun *lun)
{
	size_t n = 0;

	for (size_t i = 0; i < FAKE_NEXUSES; i++)
		n += lun->nexus[i].key != 0;
	return n;
}

static void check_untouched(const struct fake_lun *lun)
{
	size_t at = 0;

	while (at < lun->size && !lun->data[at])
		at++;
	CU_ASSERT_EQUAL(at, lun->size);
	CU_ASSERT_EQUAL(count_keys(lun), 0);
	CU_ASSERT_EQUAL(lun->type, 0);
}

/* ---------------------------------------------------------------- tests */

static void test_good(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE);

	begin(lun);
	CU_ASSERT_FALSE(check(SCRIPT_DONE, ""));
	lun->no_abort = true;
	CU_ASSERT_TRUE(check(SCRIPT_DONE, ""));
	check_untouched(lun);
	end();
}

static void test_no_cut_off(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE);

	begin(lun);
	lun->wrong_cut = true;
	check(SCRIPT_FAILED, "n1 cannot cut off the other node");
	check_untouched(lun);
	lun->wrong_cut = false;
	lun->lets_all_write = true;
	check(SCRIPT_FAILED, "n2 can write without being registered");
	check_untouched(lun);
	end();
}

static void test_late(void)
{
	begin(fake_lun_new(SIZE));
	stage.late = 2;
	check(SCRIPT_DONE, "");
	stage.late = 3;
	check(SCRIPT_SILENT, "did not answer in time");
	end();
}

/* An interrupted test may leave any keys and reservation; the next is as good as the first. */
static void test_dies(void)
{
	static const int turns[] = { 4, 10, 19 };
	struct fake_lun *lun = fake_lun_new(SIZE);

	begin(lun);
	for (size_t i = 0; i < ARRAY_SIZE(turns); i++) {
		stage.left = turns[i];
		check(SCRIPT_SILENT, "did not answer in time");
		CU_ASSERT_TRUE(count_keys(lun) > 0);
		CU_ASSERT_EQUAL(lun->type, 5);
		stage.left = FOR_EVER;
		check(SCRIPT_DONE, "");
		check_untouched(lun);
	}
	end();
}

/* It would be carried out when the LUN is in use: until that is over the array refuses it. */
static void test_write_hangs(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE);
	struct fake_nexus *second = &lun->nexus[PATHS];

	begin(lun);
	second->hold = true;
	check(SCRIPT_UNKNOWN, "n1 blocks the pending write with a reservation");
	fake_lun_settle(lun);
	CU_ASSERT_EQUAL(second->writes, 0);
	CU_ASSERT_EQUAL(lun->type, 5);
	CU_ASSERT_EQUAL(count_keys(lun), PATHS);
	CU_ASSERT_EQUAL(second->key, 0);
	second->hold = false;
	check(SCRIPT_DONE, "");
	check_untouched(lun);
	end();
}

/* The array is not to blame for that. */
static void test_inconclusive(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE / 2);

	begin(lun);
	check(SCRIPT_UNFIT, "the LUN is too small for a volume");
	end();
	lun = fake_lun_new(SIZE);
	begin(lun);
	lun->nexus[0].down = true;
	check(SCRIPT_UNKNOWN, "the test of the array is inconclusive");
	lun->nexus[0].down = false;
	check_untouched(lun);
	end();
}

/* A guest of this node has all of it as its disk: nothing is mounted, and it is in use. */
static void test_opened(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE);
	char number[DISK_NUMBER_SIZE];
	pid_t pid = disk_user_start(O_PATH, number);

	begin(lun);
	if (pid > 0) {
		disk_user_show(pid, stage.root);
		fake_root_put(stage.root, "sys/block/sdb/dev", number);
		check(SCRIPT_UNFIT, "has it open");
		disk_user_end(pid);
	}
	check_untouched(lun);
	end();
}

/* A LUN that we may not test is unchanged afterwards. */
static void test_unfit(void)
{
	static const struct lun_header header = { OTHER, 7, "data1" };
	_cleanup_(freep) uint8_t *before = NULL;
	struct fake_lun *lun = fake_lun_new(SIZE);
	struct lun *as_lun = NULL;

	begin(lun);
	lun->nexus[7].key = reservation_key_make_test(OTHER, 1, RUN);
	check(SCRIPT_UNFIT, "something else has registered the key 0xc6");
	CU_ASSERT_EQUAL(lun->nexus[7].key, reservation_key_make_test(OTHER, 1, RUN));
	CU_ASSERT_EQUAL(count_keys(lun), 1);
	lun->nexus[7].key = 0;

	CU_ASSERT_EQUAL_FATAL(lun_open_scsi(fake_lun_open(lun, 7), &as_lun), 0);
	CU_ASSERT_EQUAL(lun_format(as_lun, &header), 0);
	lun_close(as_lun);
	before = mem_dup(lun->data, SIZE);
	check(SCRIPT_UNFIT,
	      "is not empty and was left untouched: it contains volume data1 of cluster");
	CU_ASSERT_EQUAL(memcmp(before, lun->data, SIZE), 0);
	CU_ASSERT_EQUAL(count_keys(lun), 0);
	memset(lun->data, 0, SIZE);

	fake_root_put(stage.root, "proc/swaps", "Filename\n/dev/sda partition\n");
	check(SCRIPT_UNFIT, "is in use on this node and was left untouched: swap");
	check_untouched(lun);
	end();
}

/* A volume was made of it while an exercise was cut off: the node's right to that one stays. */
static void test_leaves_others_alone(void)
{
	struct fake_lun *lun = fake_lun_new(SIZE);
	const struct reservation_test drill = { &stage.place, CLUSTER, WWID, 1, 2, RUN };
	const struct reservation_test other = { &stage.place, CLUSTER, WWID, 2, 1, RUN + 1 };
	char why[VOLUME_WHY_SIZE] = "";
	bool no_abort = false;

	begin(lun);
	CU_ASSERT_EQUAL(reservation_test_do(&drill, "join", &no_abort, why), 0);
	CU_ASSERT_EQUAL(count_keys(lun), PATHS);
	/* Nor is there a second test beside one that has begun. */
	CU_ASSERT_EQUAL(reservation_test_do(&other, "join", &no_abort, why), -EEXIST);
	CU_ASSERT_EQUAL(reservation_test_do(&other, "check", &no_abort, why), 0);
	CU_ASSERT_EQUAL(count_keys(lun), PATHS);
	lun->nexus[0].key = reservation_key_make(CLUSTER, 1, 5);
	CU_ASSERT_EQUAL(reservation_test_do(&drill, "leave", &no_abort, why), 0);
	CU_ASSERT_EQUAL(lun->nexus[0].key, reservation_key_make(CLUSTER, 1, 5));
	CU_ASSERT_EQUAL(count_keys(lun), 1);
	CU_ASSERT_EQUAL(reservation_test_do(&drill, "tidy", &no_abort, why), -EEXIST);
	CU_ASSERT_EQUAL(reservation_test_do(&drill, "nonsense", &no_abort, why), -EINVAL);
	end();
}

static void test_target(void)
{
	static const char *const initiators[] = { "iqn.2026-01.test.clusterd:a",
						  "iqn.2026-01.test.clusterd:b" };

	if (!tgtd_installed())
		return;
	begin(NULL);
	tgtd_start(&stage.array, SIZE, NULL, NULL);
	for (size_t i = 0; i < NODES; i++)
		CU_ASSERT_EQUAL_FATAL(tgtd_open(&stage.array, initiators[i], 0,
						&stage.sessions[i]), 0);
	CU_ASSERT_TRUE(check(SCRIPT_DONE, ""));
	/* Its node has logged in again meanwhile, and tgt keeps the key of the session before. */
	stage.left = 4;
	check(SCRIPT_SILENT, "did not answer in time");
	stage.left = FOR_EVER;
	for (size_t i = 0; i < NODES; i++) {
		scsi_close(stage.sessions[i]);
		CU_ASSERT_EQUAL_FATAL(tgtd_open(&stage.array, initiators[i], 0,
						&stage.sessions[i]), 0);
	}
	check(SCRIPT_DONE, "");
	for (size_t i = 0; i < NODES; i++)
		scsi_close(stage.sessions[i]);
	tgtd_end(&stage.array);
	end();
}

UNIT_MAIN("csv/driver/reservation_test", { "good", test_good },
	  { "no cut off", test_no_cut_off }, { "late", test_late },
	  { "dies", test_dies },
	  { "write hangs", test_write_hangs }, { "inconclusive", test_inconclusive },
	  { "opened", test_opened }, { "unfit", test_unfit },
	  { "leaves others alone", test_leaves_others_alone },
	  { "target", test_target })
