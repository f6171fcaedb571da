/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the handover with a fake libvirt; the process that it is asked about is a real one. */
#include "migrate/libvirt/handover.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "tests/unit/migrate/libvirt/fake_qemu.h"
#include "tests/unit/unit.h"

enum { PATIENCE_MS = 60000 };

static virError said;

virDomainPtr virDomainLookupByUUIDString(virConnectPtr conn, const char *uuid)
{
	return NULL;
}

virErrorPtr virGetLastError(void)
{
	return &said;
}

static bool never_resumed(void *context, bool has_stood)
{
	return false;
}

/*
 * libvirtd has closed the connection: it ends, and may end the source for good after that. To say
 * that the source ran on would throw away its copy.
 */
static void test_lost(void)
{
	char uuid[37];
	struct handover h = { .uuid = uuid, .guard_ms = 600000, .ran_on = never_resumed };
	virConnectPtr conn = virConnectOpen("test:///default");
	struct outcome outcome = { .code = OUTCOME_TIMEOUT };
	pid_t pid;

	snprintf(uuid, sizeof(uuid), "5c0ffee5-0000-4000-8001-%012x", (unsigned)getpid());
	CU_ASSERT_PTR_NOT_NULL_FATAL(conn);
	pid = start_guest(uuid, "", &h.vcpus);
	h.pid = pid;
	h.suspended_ms = h.asked_ms = clock_ms();
	said = (virError){ .code = VIR_ERR_INTERNAL_ERROR, .domain = VIR_FROM_RPC };
	for (int i = 0; i < 20; i++) {
		/* Its stop is an event, which may have been lost as well. */
		h.suspended = i % 2;
		handover_run(conn, &h, &outcome);
		CU_ASSERT_EQUAL(outcome.code, OUTCOME_TIMEOUT);
	}
	/* One that answers is believed, once it was heard in time. */
	said = (virError){ .code = VIR_ERR_NO_DOMAIN, .domain = VIR_FROM_QEMU };
	for (int i = 0; i < 1000 && outcome.code == OUTCOME_TIMEOUT; i++)
		handover_run(conn, &h, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_RAN_ON);
	CU_ASSERT_EQUAL(qemu_process_kill(uuid, PATIENCE_MS), 0);
	waitpid(pid, NULL, 0);
	virConnectClose(conn);
}

/* No event said that the migration stopped it, and libvirtd is away: its disk locks show it. */
static void test_locks(void)
{
	char uuid[37];
	struct handover h = { .uuid = uuid, .timeout_ms = PATIENCE_MS, .ran_on = never_resumed };
	struct outcome outcome;

	snprintf(uuid, sizeof(uuid), "5c0ffee5-0000-4000-8002-%012x", (unsigned)getpid());
	h.pid = start_guest(uuid, "disk", &h.vcpus);
	h.could_write = true;
	handover_run(NULL, &h, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_TIMEOUT);
	CU_ASSERT_EQUAL(qemu_process_kill(uuid, PATIENCE_MS), 0);
	waitpid(h.pid, NULL, 0);
	/* It has none: because of the move, or it never had any. */
	h.pid = start_guest(uuid, "", &h.vcpus);
	h.could_write = false;
	handover_run(NULL, &h, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_TIMEOUT);
	h.could_write = true;
	handover_run(NULL, &h, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_OK);
	waitpid(h.pid, NULL, 0);
}

UNIT_MAIN("migrate/libvirt/handover", { "lost", test_lost }, { "locks", test_locks })
