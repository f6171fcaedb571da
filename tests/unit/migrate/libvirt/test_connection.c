/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the connection to libvirt: error texts and the event loop. */
#include <stdatomic.h>

#include "base/cleanup.h"
#include "migrate/libvirt/connection.h"
#include "tests/unit/unit.h"

static void test_sentence(void)
{
	static const struct {
		const char *message;
		bool of_hook;
		const char *sentence;
	} cases[] = {
		{ "no domain", false, "no domain" },
		{ "", false, "" },
		{ "monitor: 2026-11-21T15:04:05.123456Z qemu-system-x86_64: no disk", false,
		  "monitor: qemu-system-x86_64: no disk" },
		{ "2026-11-21T15:04:05.123456Z a 2026-11-21T15:04:06.000000Z b", false, "a b" },
		{ "until 2026-11-21T15:04:05Z", false, "until 2026-11-21T15:04:05Z" },
		{ "ends with 2026-11-21T15:04:05.123456Z ", false, "ends with " },
		{ "2026-", false, "2026-" },
		{ "Hook script execution failed: A=1 unexpected exit status 1: web1 is managed",
		  true, "web1 is managed" },
		{ "Hook script execution failed: internal error: Child process (LC_ALL=C PATH=/bin "
		  "/etc/libvirt/hooks/qemu.d/site web1 prepare begin -) unexpected exit status 1: ",
		  true,
		  "the hook /etc/libvirt/hooks/qemu.d/site refused without giving a reason" },
		{ "Hook script execution failed", true, "Hook script execution failed" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char sentence[200];

		connection_sentence(cases[i].message, cases[i].of_hook, sentence, sizeof(sentence));
		CU_ASSERT_STRING_EQUAL(sentence, cases[i].sentence);
	}
}

static void test_short(void)
{
	char sentence[6];

	connection_sentence("no domain", false, sentence, sizeof(sentence));
	CU_ASSERT_STRING_EQUAL(sentence, "no do");
}

static int count(virConnectPtr conn, virDomainPtr domain, int event, int detail, void *context)
{
	atomic_fetch_add((atomic_int *)context, 1);
	return 0;
}

/* Every event is delivered before the wait for it ends, however often. */
static void test_loop_wait(void)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	atomic_int events = 0;
	virConnectPtr conn;
	int id;

	CU_ASSERT_EQUAL_FATAL(connection_loop_start(), 0);
	conn = virConnectOpen("test:///default");
	CU_ASSERT_PTR_NOT_NULL_FATAL(conn);
	id = virConnectDomainEventRegisterAny(conn, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
					      VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))count),
					      &events, NULL);
	CU_ASSERT_FATAL(id >= 0);
	domain = virDomainLookupByName(conn, "test");
	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	for (int i = 1; i <= 200; i++) {
		int r = i % 2 ? virDomainSuspend(domain) : virDomainResume(domain);

		CU_ASSERT_EQUAL_FATAL(r, 0);
		CU_ASSERT_EQUAL_FATAL(connection_loop_wait(60000), 0);
		CU_ASSERT_EQUAL(atomic_load(&events), i);
	}
	virConnectDomainEventDeregisterAny(conn, id);
	virConnectClose(conn);
}

UNIT_MAIN("migrate/libvirt/connection", { "sentence", test_sentence }, { "short", test_short },
	  { "loop wait", test_loop_wait })
