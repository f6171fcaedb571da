/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the pool of threads for calls that may block. */
#include "agents/common/worker_pool.h"

#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "tests/unit/unit.h"

static atomic_int ran, late, freed;
static sem_t go;

struct work {
	struct job job;
	bool waits;
};

static void run_work(struct job *job, struct libvirt_connection *link)
{
	if (((struct work *)job)->waits)
		sem_wait(&go);
	atomic_fetch_add(&ran, 1);
}

static void work_is_late(struct job *job)
{
	atomic_fetch_add(&late, 1);
}

static void free_work(struct job *job)
{
	atomic_fetch_add(&freed, 1);
	free(job);
}

static struct work *new_work(uint64_t due_ms, bool waits)
{
	struct work *work = mem_new(struct work);

	work->job = (struct job){
		.due_ms = due_ms, .run = run_work, .late = work_is_late, .free = free_work
	};
	work->waits = waits;
	return work;
}

static void submit(struct pool *pool, enum pool_lane lane, uint64_t due_ms, bool waits)
{
	CU_ASSERT_EQUAL_FATAL(pool_submit(pool, lane, &new_work(due_ms, waits)->job), 0);
}

static bool becomes(atomic_int *count, int wanted)
{
	for (int i = 0; i < 1000 && atomic_load(count) < wanted; i++)
		usleep(5000);
	return atomic_load(count) == wanted;
}

static void begin(void)
{
	ran = late = freed = 0;
	sem_init(&go, 0, 0);
}

static void let_go(int n)
{
	while (n-- > 0)
		sem_post(&go);
}

static void test_runs_all(void)
{
	struct pool *pool = pool_new("test:///default");

	begin();
	for (int i = 0; i < 200; i++)
		submit(pool, (enum pool_lane)(i % POOL_LANES), 0, false);
	CU_ASSERT_TRUE(becomes(&freed, 200));
	CU_ASSERT_EQUAL(ran, 200);
	CU_ASSERT_EQUAL(pool_check(pool, clock_ms()), UINT64_MAX);
}

/* A lane that is full holds up no other. */
static void test_lanes(void)
{
	struct pool *pool = pool_new("test:///default");

	begin();
	for (int i = 0; i < POOL_SHORT_MAX + 5; i++)
		submit(pool, POOL_SHORT, 0, true);
	submit(pool, POOL_LONG, 0, false);
	submit(pool, POOL_START, 0, false);
	CU_ASSERT_TRUE(becomes(&ran, 2));
	let_go(POOL_SHORT_MAX + 5);
	CU_ASSERT_TRUE(becomes(&freed, POOL_SHORT_MAX + 7));
}

/* A hanging job is reported once, and the jobs behind it go on. */
static void test_stuck(void)
{
	struct pool *pool = pool_new("test:///default");
	uint64_t now_ms = clock_ms();

	begin();
	for (int i = 0; i < POOL_SHORT_MAX; i++)
		submit(pool, POOL_SHORT, now_ms + 100000 + (uint64_t)i, true);
	submit(pool, POOL_SHORT, 0, false);
	usleep(100000);
	CU_ASSERT_EQUAL(ran, 0);
	CU_ASSERT_EQUAL(pool_check(pool, now_ms), now_ms + 100000);
	CU_ASSERT_EQUAL(late, 0);
	CU_ASSERT_EQUAL(pool_check(pool, now_ms + 100000), now_ms + 100001);
	CU_ASSERT_EQUAL(late, 1);
	CU_ASSERT_EQUAL(pool_stuck(pool), 1);
	CU_ASSERT_TRUE(becomes(&ran, 1));
	pool_check(pool, now_ms + 200000);
	CU_ASSERT_EQUAL(late, POOL_SHORT_MAX);
	CU_ASSERT_EQUAL(pool_stuck(pool), POOL_SHORT_MAX);
	/* Now nothing new is taken, except what must be. */
	{
		struct work *work = new_work(0, false);

		CU_ASSERT_EQUAL(pool_submit(pool, POOL_LONG, &work->job), -EBUSY);
		CU_ASSERT_EQUAL(pool_submit_anyway(pool, POOL_SHORT, &work->job), 0);
	}
	CU_ASSERT_TRUE(becomes(&ran, 2));
	let_go(POOL_SHORT_MAX);
	CU_ASSERT_TRUE(becomes(&freed, POOL_SHORT_MAX + 2));
	CU_ASSERT_EQUAL(pool_stuck(pool), 0);
	submit(pool, POOL_SHORT, 0, false);
	CU_ASSERT_TRUE(becomes(&ran, POOL_SHORT_MAX + 3));
	CU_ASSERT_EQUAL(late, POOL_SHORT_MAX);
}

/* A migration may take a day, but not if libvirt has stopped answering altogether. */
static void test_hangs_along(void)
{
	struct pool *pool = pool_new("test:///default");
	uint64_t now_ms = clock_ms();
	struct work *work = new_work(now_ms + 86400000, true);

	begin();
	work->job.hangs_along = true;
	CU_ASSERT_EQUAL_FATAL(pool_submit(pool, POOL_LONG, &work->job), 0);
	for (int i = 1; i < POOL_STUCK_MAX; i++)
		submit(pool, POOL_SHORT, now_ms + 1000, true);
	submit(pool, POOL_SHORT, now_ms + 1001, true);
	submit(pool, POOL_LONG, 0, true);
	usleep(50000);
	pool_check(pool, now_ms + 1000);
	pool_check(pool, now_ms + 1000);
	CU_ASSERT_EQUAL(late, POOL_STUCK_MAX - 1);
	pool_check(pool, now_ms + 1001);
	pool_check(pool, now_ms + 1001);
	CU_ASSERT_EQUAL(late, POOL_STUCK_MAX + 1);
	let_go(POOL_STUCK_MAX + 2);
	CU_ASSERT_TRUE(becomes(&freed, POOL_STUCK_MAX + 2));
	CU_ASSERT_EQUAL(pool_stuck(pool), 0);
}

/* A job that has not begun by its deadline never begins. */
static void test_never_begun(void)
{
	struct pool *pool = pool_new("test:///default");
	uint64_t now_ms = clock_ms();

	begin();
	for (int i = 0; i < POOL_START_MAX; i++)
		submit(pool, POOL_START, 0, true);
	submit(pool, POOL_START, now_ms + 100000, false);
	submit(pool, POOL_START, 0, false);
	pool_check(pool, now_ms + 100000);
	CU_ASSERT(late == 1 && freed == 1 && ran == 0);
	CU_ASSERT_EQUAL(pool_stuck(pool), 0);
	let_go(POOL_START_MAX);
	CU_ASSERT_TRUE(becomes(&freed, POOL_START_MAX + 2));
	CU_ASSERT_EQUAL(ran, POOL_START_MAX + 1);
}

UNIT_MAIN("agents/common/worker_pool", { "runs-all", test_runs_all }, { "lanes", test_lanes },
	  { "stuck", test_stuck }, { "hangs-along", test_hangs_along },
	  { "never-begun", test_never_begun })
