/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when the vm agent gathers its node's facts. The test is the pool, the clock and libvirt. */
#include <errno.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "process/clock.h"
#include "tests/unit/unit.h"

static struct agent agent;
static struct job *jobs[8];
static size_t submitted;
static uint64_t now_ms = 1000, call_ms;

int __wrap_pool_submit(struct pool *pool, enum pool_lane lane, struct job *job);
int __wrap_connection_get(struct libvirt_connection *link, virConnectPtr *ret);

int __wrap_pool_submit(struct pool *pool, enum pool_lane lane, struct job *job)
{
	if (lane != POOL_SHORT)
		return -EBUSY;
	CU_ASSERT_FATAL(submitted < ARRAY_SIZE(jobs));
	jobs[submitted++] = job;
	return 0;
}

uint64_t clock_ms(void)
{
	return now_ms;
}

/* The call takes call_ms, and each second something asks for new facts. */
int __wrap_connection_get(struct libvirt_connection *link, virConnectPtr *ret)
{
	size_t before = submitted;

	for (uint64_t ms = 1000; ms <= call_ms; ms += 1000) {
		now_ms += 1000;
		vm_facts_queue(&agent, false);
		CU_ASSERT_EQUAL(submitted, before + (ms >= 10000));
	}
	return -ENOTCONN;
}

static void run_last(uint64_t takes_ms)
{
	struct job *job = jobs[submitted - 1];

	call_ms = takes_ms;
	job->run(job, NULL);
	job->free(job);
}

static void test_slow_libvirt(void)
{
	agent = (struct agent){ .uri = "test:///default", .connected = true };
	pthread_mutex_init(&agent.lock, NULL);
	CU_ASSERT_EQUAL_FATAL(virInitialize(), 0); /* its last error is asked for */
	agent.pool = pool_new(agent.uri);
	agent.facts = vm_facts_new();
	agent.local = vm_local_new();
	vm_facts_queue(&agent, true);
	run_last(9000);
	CU_ASSERT_EQUAL_FATAL(submitted, 2);
	/* Calls that hang must add up, or a hung libvirt would go unnoticed. */
	run_last(12000);
	CU_ASSERT_EQUAL_FATAL(submitted, 3);
	run_last(0);
	CU_ASSERT_EQUAL(submitted, 3);
}

UNIT_MAIN("agents/vm/node_facts", { "slow libvirt", test_slow_libvirt })
