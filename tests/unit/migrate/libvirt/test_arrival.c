/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the drop of an arrival with a real process, and a libvirt whose answers follow a script. */
#include "migrate/libvirt/arrival.h"

#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

#include "tests/unit/migrate/libvirt/fake_qemu.h"

enum { DEBIAN_12 = 9000000, DEBIAN_13 = 11003000, PATIENCE_MS = 60000 };

/* A letter for each look: i is incoming, m the same with a pending command, a accepted, e fails. */
static const char *script;
static char look;
static unsigned long version;

virDomainPtr virDomainLookupByUUIDString(virConnectPtr conn, const char *uuid)
{
	return virDomainLookupByName(conn, "test");
}

int virConnectGetLibVersion(virConnectPtr conn, unsigned long *libVer)
{
	*libVer = version;
	return 0;
}

int virDomainGetState(virDomainPtr domain, int *state, int *reason, unsigned flags)
{
	CU_ASSERT_FATAL(*script);
	look = *script++;
	*state = VIR_DOMAIN_PAUSED;
	*reason = look == 'a' ? VIR_DOMAIN_PAUSED_USER : VIR_DOMAIN_PAUSED_MIGRATION;
	return look == 'e' ? -1 : 0;
}

int virDomainGetControlInfo(virDomainPtr domain, virDomainControlInfoPtr info, unsigned flags)
{
	info->state = look == 'm' ? VIR_DOMAIN_CONTROL_JOB : VIR_DOMAIN_CONTROL_OK;
	return 0;
}

/* The process begins as an agent that has died would leave it. */
static void expect(unsigned long libvirt, const char *looks, enum outcome_code code)
{
	virConnectPtr conn = virConnectOpen("test:///default");
	struct qemu_process_vcpus vcpus;
	struct outcome outcome;
	char uuid[37];
	pid_t pid, found;

	snprintf(uuid, sizeof(uuid), "5c0ffee5-0000-4000-80a1-%012x", (unsigned)getpid());
	pid = start_guest(uuid, "-incoming", &vcpus);
	kill(pid, SIGSTOP);
	waitpid(pid, NULL, WUNTRACED);
	version = libvirt;
	script = looks;
	arrival_drop(conn, uuid, &outcome);
	CU_ASSERT_EQUAL(outcome.code, code);
	CU_ASSERT_STRING_EQUAL(script, "");
	CU_ASSERT_EQUAL(qemu_process_find(uuid, &found) < 0, code == OUTCOME_OK);
	if (code != OUTCOME_OK)
		CU_ASSERT(qemu_process_vcpus_read(pid, &vcpus) == 0 && !vcpus.stopped);
	CU_ASSERT_EQUAL(qemu_process_kill(uuid, PATIENCE_MS), 0);
	waitpid(pid, NULL, 0);
	virConnectClose(conn);
}

static void test_unfinished(void)
{
	expect(DEBIAN_13, "iii", OUTCOME_OK);
	expect(DEBIAN_12, "imm", OUTCOME_OK);
}

static void test_accepted(void)
{
	expect(DEBIAN_12, "a", OUTCOME_GOES_ON);
	expect(DEBIAN_12, "iia", OUTCOME_GOES_ON);
}

static void test_unknown(void)
{
	expect(DEBIAN_12, "ie", OUTCOME_TIMEOUT);
	expect(DEBIAN_13, "iim", OUTCOME_TIMEOUT);
}

UNIT_MAIN("migrate/libvirt/arrival", { "unfinished", test_unfinished },
	  { "accepted", test_accepted }, { "unknown", test_unknown })
