/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the daemon's loop when its store fails, at any write: a daemon of a cluster of one, with
 * its core, its sockets and its store, whose thread writes to a disk in memory that fails when it
 * is asked to. Only Corosync is replaced, by a group of one that hears itself.
 */
#include "clusterd/loop.h"
#include "tests/unit/unit.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterd/bootstrap.h"
#include "clusterd/cpg.h"
#include "tests/fault/crashfs.h"
#include "tests/fault/store_workload.h"

enum { HANG_S = 60, BATCHES_MAX = 64, BATCHES_WANTED = 6, FRAMES_MAX = 256 };

static struct {
	struct crashfs *fs;
	char dir[64];
	struct conf conf;

	/* The group. */
	const struct runtime *runtime;
	struct runtime_timer timer;
	bool begun;
	struct buf frames[FRAMES_MAX];
	size_t frames_n;

	/* The submitted batches: digests of the content after each of them. */
	struct disk model;
	uint64_t digests[BATCHES_MAX];
	size_t submitted, refuse;	/* the batch that finds the queue full; 0: none */
	uint64_t told;			/* durable, as the core knows */
	bool left, closed_first;
} test;

/* ---------------------------------------------------------------- a group of one */

struct process_group {
	bool there;
};

struct process_group *__wrap_process_group_new(const struct runtime *runtime,
			       void (*node_known)(void *context, uint32_t node), void *context);
void __wrap_process_group_free(struct process_group *group);
void __wrap_process_group_send(struct process_group *group, struct buf *frames, size_t n);
int __wrap_store_submit(struct store *store, struct persist *persists, size_t n, uint64_t seq);
int __real_store_submit(struct store *store, struct persist *persists, size_t n, uint64_t seq);
int __wrap_store_poll(struct store *store, uint64_t *ret_durable, char *ret_why, size_t size);
int __real_store_poll(struct store *store, uint64_t *ret_durable, char *ret_why, size_t size);
_Noreturn void __wrap__exit(int status);
void __wrap_store_close(struct store *store);
void __real_store_close(struct store *store);

static void deliver(struct buf *frame)
{
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	struct event event = { .kind = EVENT_FRAME };

	CU_ASSERT_EQUAL_FATAL(frame_decode(frame->data, frame->len, &header, &body), 0);
	event.frame = (struct event_frame){ 1, &header, body };
	test.runtime->event(test.runtime->context, &event);
	frame_body_free(body);
	buf_free(frame);
}

static void on_timer(void *context)
{
	static const uint32_t self = 1;
	struct event view = { .kind = EVENT_VIEW, .view = { &self, 1, &self, 1, false } };
	size_t n = test.frames_n;
	struct buf frames[FRAMES_MAX];

	runtime_timer_fired(&test.timer);
	runtime_timer_arm(test.runtime, &test.timer, 1, on_timer, NULL);
	memcpy(frames, test.frames, sizeof(frames));
	test.frames_n = 0;
	if (!test.begun)
		test.runtime->event(test.runtime->context, &view);
	test.begun = true;
	for (size_t i = 0; i < n; i++)
		deliver(&frames[i]);
	/* It has written for long enough. */
	if (test.submitted >= BATCHES_WANTED && !test.left) {
		test.left = true;
		raise(SIGTERM);
	}
}

struct process_group *__wrap_process_group_new(const struct runtime *runtime,
			       void (*node_known)(void *context, uint32_t node), void *context)
{
	test.runtime = runtime;
	test.timer = (struct runtime_timer){ 0 };
	runtime_timer_arm(runtime, &test.timer, 1, on_timer, NULL);
	return mem_new(struct process_group);
}

void __wrap_process_group_free(struct process_group *group)
{
	runtime_timer_stop(test.runtime, &test.timer);
	for (size_t i = 0; i < test.frames_n; i++)
		buf_free(&test.frames[i]);
	test.frames_n = 0;
	test.runtime = NULL;
	free(group);
}

void __wrap_process_group_send(struct process_group *group, struct buf *frames, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		CU_ASSERT_FATAL(test.frames_n < FRAMES_MAX);
		test.frames[test.frames_n++] = frames[i];
		frames[i] = (struct buf){ 0 };
	}
}

/* ---------------------------------------------------------------- what is written */

int __wrap_store_submit(struct store *store, struct persist *persists, size_t n, uint64_t seq)
{
	CU_ASSERT_FATAL(test.submitted + 1 < BATCHES_MAX);
	if (test.refuse && test.submitted + 1 == test.refuse) {
		store_workload_free(persists, n);
		return -ENOSPC;
	}
	for (size_t i = 0; i < n; i++)
		disk_write(&test.model, &persists[i]);
	test.digests[++test.submitted] = store_workload_digest(&test.model);
	CU_ASSERT_EQUAL(seq, test.submitted);
	return __real_store_submit(store, persists, n, seq);
}

int __wrap_store_poll(struct store *store, uint64_t *ret_durable, char *ret_why, size_t size)
{
	int error = __real_store_poll(store, ret_durable, ret_why, size);

	if (!error)
		test.told = *ret_durable;
	return error;
}

/* The others are not to wait for our disk. */
void __wrap_store_close(struct store *store)
{
	test.closed_first |= test.runtime != NULL;
	__real_store_close(store);
}

/* A daemon that leaves may end so when its disk hangs; none does here. */
_Noreturn void __wrap__exit(int status)
{
	abort();
}

/* ---------------------------------------------------------------- a daemon */

static void begin(void)
{
	struct bootstrap genesis = { .name = "one" };
	struct store *store;
	char why[300] = "";

	memset(&test, 0, sizeof(test));
	test.fs = crashfs_new(1);
	snprintf(test.dir, sizeof(test.dir), "/tmp/clusterd-loop-store-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(test.dir));
	conf_init(&test.conf);
	free(test.conf.state_dir);
	free(test.conf.run_dir);
	free(test.conf.agent_dir);
	test.conf.state_dir = mem_strdup(crashfs_dir(test.fs));
	test.conf.run_dir = mem_strdup(test.dir);
	test.conf.agent_dir = mem_strdup("/nonexistent");
	CU_ASSERT_EQUAL_FATAL(bootstrap_add_node(&genesis, "1=n1,192.0.2.1", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(store_open(test.conf.state_dir, &store, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(bootstrap_write(&genesis, store, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(store_set_node(store, 1), 0);
	__real_store_close(store);
}

static void end(void)
{
	DIR *dir = opendir(test.dir);
	struct dirent *entry;
	char path[400];

	while (dir && (entry = readdir(dir))) {
		snprintf(path, sizeof(path), "%s/%s", test.dir, entry->d_name);
		unlink(path);
	}
	closedir(dir);
	CU_ASSERT_EQUAL(rmdir(test.dir), 0);
	conf_free(&test.conf);
	disk_wipe(&test.model);
	crashfs_free(test.fs);
}

static struct store *open_store(void)
{
	struct store *store = NULL;
	char why[300] = "";

	CU_ASSERT_EQUAL_FATAL(loop_open_store(test.conf.state_dir, &store, why, sizeof(why)), 0);
	return store;
}

/*
 * One run of the daemon, from what is on the disk. fault: at the nth of its kind, so many times;
 * nth 0: none.
 */
static int live(enum crashfs_fault fault, unsigned nth, unsigned times)
{
	struct store *store = open_store();
	int exit;

	disk_wipe(&test.model);
	CU_ASSERT_EQUAL_FATAL(store_workload_read(store, &test.model), 0);
	test.digests[0] = store_workload_digest(&test.model);
	test.submitted = test.told = 0;
	test.begun = test.left = test.closed_first = false;
	if (nth)
		crashfs_plan(test.fs, fault, nth, times);
	alarm(HANG_S);
	exit = loop_run(&test.conf, store);
	alarm(0);
	signal(SIGALRM, SIG_DFL);
	return exit;
}

/* All batches reported to the core are there, in order, and each as a whole. */
static void check_disk(bool all)
{
	struct store *store = open_store();
	struct disk disk;
	size_t i;

	CU_ASSERT_EQUAL_FATAL(store_workload_read(store, &disk), 0);
	for (i = test.told; i < test.submitted; i++)
		if (store_workload_digest(&disk) == test.digests[i])
			break;
	CU_ASSERT_EQUAL(store_workload_digest(&disk), test.digests[i]);
	CU_ASSERT(!all || i == test.submitted);
	disk_wipe(&disk);
	__real_store_close(store);
}

/* ---------------------------------------------------------------- tests */

static void test_leaves_cleanly(void)
{
	begin();
	CU_ASSERT_EQUAL(live(CRASHFS_POWER, 0, 0), LOOP_EXIT_CLEAN);
	CU_ASSERT(test.submitted >= BATCHES_WANTED);
	CU_ASSERT(!test.closed_first);
	check_disk(true);
	end();
}

/* After any failure at any time the daemon ends, and the next one finds all that was durable. */
static void test_disk_fails(void)
{
	static const enum crashfs_fault faults[] = { CRASHFS_WRITE, CRASHFS_FULL, CRASHFS_SYNC };

	for (size_t i = 0; i < ARRAY_SIZE(faults); i++)
		for (unsigned nth = 1; nth <= 4; nth++) {
			begin();
			CU_ASSERT_EQUAL(live(faults[i], nth, 1000), LOOP_EXIT_STORE);
			CU_ASSERT(!test.closed_first);
			CU_ASSERT(test.told < test.submitted);
			CU_ASSERT(crashfs_calm(test.fs));
			check_disk(false);
			/* As systemd starts it again. */
			if (nth == 2) {
				CU_ASSERT_EQUAL(live(CRASHFS_POWER, 0, 0), LOOP_EXIT_CLEAN);
				check_disk(true);
			}
			end();
		}
}

/* It is never tried again, not even if the disk is well a moment later. */
static void test_disk_fails_once(void)
{
	begin();
	CU_ASSERT_EQUAL(live(CRASHFS_SYNC, 3, 1), LOOP_EXIT_STORE);
	CU_ASSERT(test.told < test.submitted);
	check_disk(false);
	end();
}

static void test_queue_is_full(void)
{
	begin();
	test.refuse = 3;
	CU_ASSERT_EQUAL(live(CRASHFS_POWER, 0, 0), LOOP_EXIT_STORE);
	CU_ASSERT_EQUAL(test.submitted, 2);
	/* The accepted batches are written all the same. */
	check_disk(true);
	end();
}

/* Without room a daemon does not begin: it would end at its first write, and join again. */
static void test_no_room(void)
{
	struct store *store = NULL;
	char why[300] = "";

	begin();
	crashfs_plan(test.fs, CRASHFS_FULL, 1, 1);
	CU_ASSERT_EQUAL(loop_open_store(test.conf.state_dir, &store, why, sizeof(why)), -ENOSPC);
	CU_ASSERT_PTR_NULL(store);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "free up some space"));
	end();
}

UNIT_MAIN("clusterd/loop_store",
	  { "leaves-cleanly", test_leaves_cleanly },
	  { "disk-fails", test_disk_fails },
	  { "disk-fails-once", test_disk_fails_once },
	  { "queue-is-full", test_queue_is_full },
	  { "no-room", test_no_room })
