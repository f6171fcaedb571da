/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the code that speaks to a LUN against a real target. tgt knows no PREEMPT AND ABORT,
 * persists nothing, and forgets a registration when its session ends: all that must be lived with.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "csv/driver/lun.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "process/clock.h"
#include "tests/unit/tgtd.h"
#include "tests/unit/unit.h"

enum { SIZE = 32 << 20, BLOCK = 512, KEYS = 16 };
#define KEY_A UINT64_C(0xC5000000000000A1)
#define KEY_B UINT64_C(0xC5000000000000B1)
#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define SUCCESSOR "5c0ffee5-0000-4000-8000-00000000beed"
#define VM "0badcafe-1111-4222-8333-00000000f00d"
#define A "iqn.2026-01.test.clusterd:a"
#define B "iqn.2026-01.test.clusterd:b"

static struct tgtd array;

static struct scsi *open_as(const char *initiator, uint32_t isid)
{
	struct scsi *scsi = NULL;

	CU_ASSERT_EQUAL_FATAL(tgtd_open(&array, initiator, isid, &scsi), 0);
	return scsi;
}

/* Block 100, and what is there afterwards. */
static int try_write(struct scsi *scsi, const char *text)
{
	char block[BLOCK] = "";
	const struct scsi_command command = {
		.cdb = { 0x8A, [9] = 100, [13] = 1 },
		.cdb_size = 16,
		.out = block,
		.out_size = sizeof(block),
		.timeout_ms = 30000,
	};

	snprintf(block, sizeof(block), "%s", text);
	return scsi_run(scsi, &command, NULL);
}

static void check_read(struct scsi *scsi, const char *text)
{
	char block[BLOCK] = "";
	const struct scsi_command command = {
		.cdb = { 0x88, [9] = 100, [13] = 1 },
		.cdb_size = 16,
		.in = block,
		.in_size = sizeof(block),
		.timeout_ms = 30000,
	};

	CU_ASSERT_EQUAL(scsi_run(scsi, &command, NULL), 0);
	CU_ASSERT_STRING_EQUAL(block, text);
}

static size_t count_key(struct scsi *scsi, uint64_t key)
{
	uint64_t keys[KEYS];
	size_t n = 0, found = 0;

	CU_ASSERT_EQUAL(pr_read_keys(scsi, keys, KEYS, &n, NULL), 0);
	CU_ASSERT_TRUE_FATAL(n <= KEYS);
	for (size_t i = 0; i < n; i++)
		found += keys[i] == key;
	return found;
}

/* Both registered, and the reservation A's. */
static void begin(struct scsi **ret_a, struct scsi **ret_b)
{
	tgtd_start(&array, SIZE, NULL, NULL);
	*ret_a = open_as(A, 0);
	*ret_b = open_as(B, 0);
	CU_ASSERT_EQUAL(pr_register(*ret_a, KEY_A), 0);
	CU_ASSERT_EQUAL(pr_register(*ret_b, KEY_B), 0);
	CU_ASSERT_EQUAL(pr_reserve(*ret_a, KEY_A), 0);
	CU_ASSERT_EQUAL(pr_reserve(*ret_b, KEY_B), 0);
}

static void end(struct scsi *a, struct scsi *b)
{
	scsi_close(a);
	scsi_close(b);
	tgtd_end(&array);
}

/* ---------------------------------------------------------------- tests */

static void test_reserve(void)
{
	struct scsi *a, *b, *stranger;
	struct pr_holder holder;

	begin(&a, &b);
	stranger = open_as("iqn.2026-01.test.clusterd:c", 0);
	CU_ASSERT_EQUAL(try_write(a, "a"), 0);
	CU_ASSERT_EQUAL(try_write(b, "b"), 0);
	CU_ASSERT_EQUAL(try_write(stranger, "c"), -EBADE);
	check_read(stranger, "b");
	CU_ASSERT_EQUAL(pr_read_holder(stranger, &holder), 0);
	CU_ASSERT_EQUAL(holder.key, KEY_A);
	CU_ASSERT_EQUAL(holder.type, 5);
	CU_ASSERT_EQUAL(count_key(stranger, KEY_A), 1);
	CU_ASSERT_EQUAL(count_key(stranger, KEY_B), 1);
	CU_ASSERT_EQUAL(pr_clear(a, KEY_A), 0);
	CU_ASSERT_EQUAL(pr_clear(a, KEY_A), 0);
	CU_ASSERT_EQUAL(try_write(stranger, "c"), 0);
	scsi_close(stranger);
	end(a, b);
}

static void test_cut(void)
{
	bool no_abort = false, aborts = true;
	struct scsi *a, *b;

	begin(&a, &b);
	CU_ASSERT_EQUAL(try_write(b, "b"), 0);
	CU_ASSERT_EQUAL(pr_cut(a, KEY_A, KEY_B, &no_abort), 0);
	CU_ASSERT_TRUE(no_abort);
	/* It says so itself. */
	CU_ASSERT_EQUAL(pr_read_aborts(b, &aborts), 0);
	CU_ASSERT_FALSE(aborts);
	CU_ASSERT_EQUAL(try_write(b, "late"), -EBADE);
	check_read(b, "b");
	CU_ASSERT_EQUAL(pr_cut(a, KEY_A, KEY_B, NULL), 0);
	CU_ASSERT_EQUAL(pr_cut(b, KEY_B, KEY_A, NULL), -EBADE);
	CU_ASSERT_EQUAL(try_write(a, "a"), 0);

	/* The holder is cut off as well, once the other one is back. */
	CU_ASSERT_EQUAL(pr_register(b, KEY_B), 0);
	CU_ASSERT_EQUAL(pr_cut(b, KEY_B, KEY_A, NULL), 0);
	CU_ASSERT_EQUAL(try_write(a, "late"), -EBADE);
	check_read(a, "a");
	end(a, b);
}

/*
 * In its own process: registers, reports that, waits for the signal, cuts. The exit status is the
 * result.
 */
static pid_t fork_duellist(const char *initiator, uint64_t own, uint64_t other, int ready, int go)
{
	pid_t pid = fork();
	struct scsi *scsi;
	char byte = 0;
	int r;

	if (pid != 0)
		return pid;
	if (tgtd_open(&array, initiator, 0, &scsi) < 0 || pr_register(scsi, own) < 0 ||
	    write(ready, &byte, 1) != 1 || read(go, &byte, 1) != 1)
		_exit(3);
	r = pr_cut(scsi, own, other, NULL);
	r = r == 0 ? try_write(scsi, "winner") : r;
	_exit(r == 0 ? 0 : r == -EBADE ? 1 : 2);
}

static void test_race(void)
{
	tgtd_start(&array, SIZE, NULL, NULL);
	for (int round = 0; round < 10; round++) {
		int ready[2], go[2], status[2];
		pid_t pid[2];
		char bytes[2];

		CU_ASSERT_EQUAL_FATAL(pipe(ready), 0);
		CU_ASSERT_EQUAL_FATAL(pipe(go), 0);
		pid[0] = fork_duellist(A, KEY_A, KEY_B, ready[1], go[0]);
		pid[1] = fork_duellist(B, KEY_B, KEY_A, ready[1], go[0]);
		close(ready[1]);
		for (int i = 0; i < 2; i++)
			CU_ASSERT_EQUAL(read(ready[0], bytes, 1), 1);
		CU_ASSERT_EQUAL(write(go[1], bytes, 2), 2);
		for (int i = 0; i < 2; i++)
			CU_ASSERT_EQUAL(waitpid(pid[i], &status[i], 0), pid[i]);
		CU_ASSERT_TRUE(WIFEXITED(status[0]) && WIFEXITED(status[1]));
		CU_ASSERT_EQUAL(WEXITSTATUS(status[0]) + WEXITSTATUS(status[1]), 1);
		close(ready[0]);
		close(go[0]);
		close(go[1]);
	}
	tgtd_end(&array);
}

/* After a new login the same key is registered again, and can be cut off whole. */
static void test_login_again(void)
{
	struct scsi *a, *b;

	begin(&a, &b);
	scsi_close(b);
	b = open_as(B, 7);
	CU_ASSERT_EQUAL(pr_register(b, KEY_B), 0);
	CU_ASSERT_EQUAL(try_write(b, "first"), 0);
	scsi_close(b);
	b = open_as(B, 7);
	CU_ASSERT_EQUAL(pr_register(b, KEY_B), 0);
	CU_ASSERT_EQUAL(try_write(b, "second"), 0);
	CU_ASSERT_TRUE(count_key(a, KEY_B) >= 1);
	CU_ASSERT_EQUAL(pr_cut(a, KEY_A, KEY_B, NULL), 0);
	CU_ASSERT_EQUAL(count_key(a, KEY_B), 0);
	CU_ASSERT_EQUAL(try_write(b, "late"), -EBADE);
	check_read(b, "second");
	end(a, b);
}

static void test_restart(void)
{
	struct scsi *a, *b;

	begin(&a, &b);
	CU_ASSERT_EQUAL(try_write(a, "before"), 0);
	tgtd_restart(&array);
	CU_ASSERT_TRUE(try_write(a, "lost") < 0);
	CU_ASSERT_EQUAL(try_write(a, "lost"), -ENOTCONN);
	scsi_close(a);
	scsi_close(b);
	a = open_as(A, 0);
	b = open_as(B, 0);
	check_read(a, "before");
	CU_ASSERT_EQUAL(count_key(a, KEY_A), 0);
	CU_ASSERT_EQUAL(pr_register(a, KEY_A), 0);
	CU_ASSERT_EQUAL(pr_reserve(a, KEY_A), 0);
	CU_ASSERT_EQUAL(try_write(b, "stranger"), -EBADE);
	CU_ASSERT_EQUAL(pr_register(b, KEY_B), 0);
	CU_ASSERT_EQUAL(try_write(b, "again"), 0);
	end(a, b);
}

/* Our part of the LUN, and two nodes that want the same VM. */
static void test_lun(void)
{
	static const struct lun_header header = { CLUSTER, 7, "data1" };
	const struct lun_node node[2] = {
		{ .node = 1, .key = reservation_key_make(CLUSTER, 1, 1) },
		{ .node = 2, .key = reservation_key_make(CLUSTER, 2, 1) },
	};
	struct lun_heartbeat beat = { .node = 2 }, heartbeats[AREA_NODES];
	struct lun_content content;
	struct lun_vm_lease other;
	struct lun *lun[2];
	size_t n = 0;

	tgtd_start(&array, SIZE, NULL, NULL);
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL_FATAL(lun_open_scsi(open_as(i ? B : A, 0), &lun[i]), 0);
	CU_ASSERT_EQUAL(lun_size(lun[0]), SIZE);
	CU_ASSERT_EQUAL(lun_identify(lun[0], CLUSTER, 7, &content), 0);
	CU_ASSERT_EQUAL(content.owner, LUN_EMPTY);
	CU_ASSERT_EQUAL(lun_format(lun[0], &header), 0);
	CU_ASSERT_EQUAL(lun_identify(lun[1], CLUSTER, 7, &content), 0);
	CU_ASSERT_EQUAL(content.owner, LUN_OURS);
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(pr_register(lun_scsi(lun[i]), node[i].key), 0);
		CU_ASSERT_EQUAL(lun_check_key(lun[i], node[i].key), 0);
		CU_ASSERT_EQUAL(pr_reserve(lun_scsi(lun[i]), node[i].key), 0);
	}
	CU_ASSERT_EQUAL(lun_beat(lun[1], &beat, NULL), 0);
	CU_ASSERT_EQUAL(lun_read_beats(lun[0], heartbeats, &n), 0);
	CU_ASSERT_EQUAL(n, 1);
	CU_ASSERT_EQUAL(lun_take_lease(lun[1], &node[1], VM, 1, 0, &other), 0);
	CU_ASSERT_EQUAL(lun_take_lease(lun[0], &node[0], VM, 1, 0, &other), -EBUSY);
	CU_ASSERT_EQUAL(other.node, 2);
	CU_ASSERT_EQUAL(lun_cut(lun[0], 1, node[0].key, node[1].key, NULL), 0);
	CU_ASSERT_EQUAL(lun_take_lease(lun[0], &node[0], VM, 2, 0, &other), 0);
	CU_ASSERT_EQUAL(lun_beat(lun[1], &beat, NULL), -EBADE);
	CU_ASSERT_EQUAL(lun_take_lease(lun[1], &node[1], VM, 3, 0, &other), -EBADE);
	for (int i = 0; i < 2; i++)
		lun_close(lun[i]);
	tgtd_end(&array);
}

/* One of two nodes goes on as another cluster, and the other one can no longer write. */
static void test_take_over(void)
{
	static const char *const before[] = { CLUSTER };
	static const struct lun_header header = { CLUSTER, 7, "data1" };
	static const struct lun_header after = { SUCCESSOR, 7, "data1" };
	const struct lun_heartbeat beat = { .node = 2, .key = reservation_key_make(CLUSTER, 2, 1) };
	uint64_t key = reservation_key_make(SUCCESSOR, 1, 1);
	struct lun_content content;
	struct lun *lun[2];

	tgtd_start(&array, SIZE, NULL, NULL);
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL_FATAL(lun_open_scsi(open_as(i ? B : A, 0), &lun[i]), 0);
	CU_ASSERT_EQUAL(lun_format(lun[0], &header), 0);
	for (uint32_t i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(
			pr_register(lun_scsi(lun[i]), reservation_key_make(CLUSTER, i + 1, 1)), 0);
	CU_ASSERT_EQUAL(pr_reserve(lun_scsi(lun[1]), beat.key), 0);
	CU_ASSERT_EQUAL(lun_beat(lun[1], &beat, NULL), 0);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun[0]), key), 0);
	CU_ASSERT_EQUAL(lun_take_over(lun[0], 1, key, before, 1, &after), 0);
	CU_ASSERT_EQUAL(lun_identify(lun[0], SUCCESSOR, 7, &content), 0);
	CU_ASSERT_EQUAL(content.owner, LUN_OURS);
	CU_ASSERT_EQUAL(lun_beat(lun[0], &(struct lun_heartbeat){ .node = 1, .key = key }, NULL),
			0);
	CU_ASSERT_EQUAL(lun_beat(lun[1], &beat, NULL), -EBADE);
	CU_ASSERT_EQUAL(lun_has_written(lun[1], 2, SUCCESSOR), 0);
	for (int i = 0; i < 2; i++)
		lun_close(lun[i]);
	tgtd_end(&array);
}

/* ---------------------------------------------------------------- a path that is watched */

/* One look: a session is kept as long as it answers. */
static int look(struct scsi **session, uint32_t timeout_ms)
{
	const struct scsi_portal portal = {
		.address = array.address,
		.target = TGTD_TARGET,
		.lun = 1,
		.initiator = A,
		.timeout_ms = timeout_ms,
	};
	const struct scsi_command test_unit_ready = { .cdb_size = 6, .timeout_ms = timeout_ms };
	int r = *session ? 0 : scsi_open_iscsi(&portal, session);

	if (r == 0)
		r = scsi_run(*session, &test_unit_ready, NULL);
	if (r < 0 && *session)
		scsi_close(steal_ptr(*session));
	return r;
}

static void wait_until_seen(struct scsi **session)
{
	uint64_t begun_ms = clock_ms();

	while (look(session, 500) < 0 && clock_ms() - begun_ms < 60000)
		usleep(20000);
	CU_ASSERT_PTR_NOT_NULL_FATAL(*session);
}

static void test_watch(void)
{
	struct scsi *session = NULL;
	uint64_t begun_ms;

	tgtd_start(&array, SIZE, NULL, NULL);
	wait_until_seen(&session);

	tgtd_stall(&array, true);
	begun_ms = clock_ms();
	CU_ASSERT_EQUAL(look(&session, 500), -ETIMEDOUT);
	/* It accepts connections still: the kernel does that for it. */
	CU_ASSERT_EQUAL(look(&session, 500), -ETIMEDOUT);
	CU_ASSERT_TRUE(clock_ms() - begun_ms >= 1000);
	CU_ASSERT_TRUE(clock_ms() - begun_ms < 10000);
	tgtd_stall(&array, false);
	wait_until_seen(&session);

	tgtd_restart(&array);
	CU_ASSERT_TRUE(look(&session, 500) < 0);
	wait_until_seen(&session);
	scsi_close(session);
	tgtd_end(&array);
}

static void test_login_refused(void)
{
	struct scsi_portal portal = {
		.target = TGTD_TARGET,
		.lun = 1,
		.initiator = A,
		.user = "clusterd",
		.password = "not-the-password",
		.timeout_ms = 30000,
	};
	struct scsi *scsi = NULL;

	tgtd_start(&array, SIZE, "clusterd", "correct-password");
	portal.address = array.address;
	CU_ASSERT_EQUAL(scsi_open_iscsi(&portal, &scsi), -EACCES);
	portal.password = "correct-password";
	CU_ASSERT_EQUAL_FATAL(scsi_open_iscsi(&portal, &scsi), 0);
	CU_ASSERT_EQUAL(try_write(scsi, "known"), 0);
	scsi_close(steal_ptr(scsi));
	portal.lun = 2;
	CU_ASSERT_EQUAL(scsi_open_iscsi(&portal, &scsi), -ENXIO);
	portal.lun = 1;
	portal.user = NULL;
	CU_ASSERT_EQUAL(scsi_open_iscsi(&portal, &scsi), -EACCES);
	portal.target = "iqn.2026-01.test.clusterd:other";
	CU_ASSERT_EQUAL(scsi_open_iscsi(&portal, &scsi), -ENOENT);
	tgtd_end(&array);
	CU_ASSERT_EQUAL(scsi_open_iscsi(&portal, &scsi), -EIO);
	CU_ASSERT_PTR_NULL(scsi);
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
		{ "reserve", test_reserve }, { "cut", test_cut },
		{ "race", test_race },       { "login again", test_login_again },
		{ "restart", test_restart }, { "lun", test_lun }, { "take over", test_take_over },
		{ "watch", test_watch },     { "login refused", test_login_refused },
	};

	int r;

	if (!tgtd_installed()) {
		printf("unit: csv/tgtd: skipped, there is no tgtd here: tools/setup tests\n");
		return 77;
	}
	r = unit_run("csv/tgtd", tests, ARRAY_SIZE(tests), argc, argv);
	tgtd_end(&array);
	return r;
}
