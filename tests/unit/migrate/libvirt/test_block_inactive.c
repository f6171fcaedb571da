/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which paused guests count as having inactive disks, on libvirt's test driver. */
#include "migrate/libvirt/block_inactive.h"

#include <sys/wait.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/migrate/libvirt/fake_qemu.h"
#include "tests/unit/unit.h"

#define DISK "<disk type='file'><source file='/srv/vda.raw'/><target dev='vda'/></disk>"
#define NETWORK_DISK \
	"<disk type='network'><source protocol='nbd'><host name='nas' port='10809'/></source>" \
	"<target dev='vda'/></disk>"

enum { PATIENCE_MS = 60000 };

struct judgment {
	bool is_inactive, never_ran;
};

static struct judgment judge_paused_guest(const char *devices, const char *how)
{
	virConnectPtr conn = virConnectOpen("test:///default");
	_cleanup_(freep) char *uuid =
		mem_printf("5c0ffee5-0000-4000-8003-%012x", (unsigned)getpid());
	_cleanup_(freep) char *xml =
		mem_printf("<domain type='test'><name>x</name><uuid>%s</uuid><memory>8192</memory>"
			   "<os><type>hvm</type></os><devices>%s</devices></domain>",
			   uuid, devices);
	virDomainPtr domain = virDomainCreateXML(conn, xml, 0);
	struct qemu_process_vcpus vcpus = { 0 };
	struct judgment judgment;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(virDomainSuspend(domain), 0);
	pid = start_guest(uuid, how, &vcpus);
	CU_ASSERT(vcpus.ran);
	judgment.is_inactive = inactive_is(conn, uuid);
	judgment.never_ran = inactive_never_ran(domain, uuid);
	CU_ASSERT_EQUAL(qemu_process_kill(uuid, PATIENCE_MS), 0);
	waitpid(pid, NULL, 0);
	virDomainDestroy(domain);
	virDomainFree(domain);
	virConnectClose(conn);
	return judgment;
}

/* On a slow machine, an emulated CPU seems to have run when its thread has only set itself up. */
static void test_slow_machine(void)
{
	CU_ASSERT(judge_paused_guest(DISK, "slow -incoming").is_inactive);
	CU_ASSERT(!judge_paused_guest(DISK, "slow -incoming disk").is_inactive);
	CU_ASSERT(!judge_paused_guest(DISK, "slow").is_inactive);
}

/* QEMU locks no network disk, so only the time can tell. For a file, the lock always does. */
static void test_without_lock(void)
{
	CU_ASSERT(judge_paused_guest(NETWORK_DISK, "slow -incoming").is_inactive);
	CU_ASSERT(!judge_paused_guest(NETWORK_DISK, "busy -incoming").is_inactive);
	CU_ASSERT(judge_paused_guest(DISK, "busy -incoming").is_inactive);
}

/* A complete copy that passed for one that has run would be ended if its source were gone. */
static void test_never_ran(void)
{
	CU_ASSERT(judge_paused_guest(DISK, "slow -incoming").never_ran);
	CU_ASSERT(!judge_paused_guest(DISK, "slow -incoming disk").never_ran);
	CU_ASSERT(!judge_paused_guest(DISK, "busy -incoming").never_ran);
	CU_ASSERT(!judge_paused_guest(NETWORK_DISK, "slow -incoming").never_ran);
}

UNIT_MAIN("migrate/libvirt/block_inactive", { "slow machine", test_slow_machine },
	  { "without lock", test_without_lock }, { "never ran", test_never_ran })
