/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a running guest's definition gains and loses the options of an arrival. */
#include "domain/arrival_options.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/running.h"
#include "tests/unit/unit.h"

#define VARIABLE                                                                                   \
	"    <qemu:env name='GNUTLS_SYSTEM_PRIORITY_FILE' "                                        \
	"value='/etc/pki/qemu/clusterd-gnutls.conf'/>\n"
#define OPTIONS(lines) "  <qemu:commandline>\n" lines "  </qemu:commandline>\n"
#define OTHER "    <qemu:arg value='-S'/>\n"
#define UUID "6a1b0000-0000-4000-8000-000000000001"
#define MONITOR                                                                                    \
	"    <qemu:arg value='-qmp'/>\n    <qemu:arg value='unix:/run/libvirt/clusterd-" UUID      \
	"/postcopy.sock,server=on,wait=off'/>\n"
#define USERS_MONITOR "    <qemu:arg value='-qmp'/>\n    <qemu:arg value='tcp::4444'/>\n"
#define GUEST(metadata, behind)                                                                    \
	"<domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>\n"            \
	"  <uuid>" UUID "</uuid>\n"                                                                \
	"  <metadata>" metadata "</metadata>\n  <devices>\n  </devices>\n" behind "</domain>\n"

static void test_added_once(void)
{
	_cleanup_(freep) char *once = domain_tls_policy_add(GUEST("", ""));
	_cleanup_(freep) char *twice = domain_tls_policy_add(once);

	CU_ASSERT_FALSE(domain_tls_policy_is_in(GUEST("", "")));
	CU_ASSERT_TRUE(domain_tls_policy_is_in(once));
	CU_ASSERT_PTR_NOT_NULL(strstr(once, "</qemu:commandline></domain>\n"));
	CU_ASSERT_STRING_EQUAL(twice, once);
	CU_ASSERT_PTR_NULL(domain_tls_policy_add("<domain><devices>"));
}

static void test_metadata_do_not_count(void)
{
	static const char xml[] = GUEST("<devices></devices>" OPTIONS(VARIABLE) "</domain>", "");
	_cleanup_(freep) char *added = domain_tls_policy_add(xml);
	_cleanup_(freep) char *dropped = domain_arrival_options_drop(xml);

	CU_ASSERT_FALSE(domain_tls_policy_is_in(xml));
	CU_ASSERT_TRUE(domain_tls_policy_is_in(added));
	CU_ASSERT_STRING_EQUAL(dropped, xml);
}

static void test_dropped_alone(void)
{
	_cleanup_(freep) char *alone = domain_arrival_options_drop(GUEST("", OPTIONS(VARIABLE)));
	_cleanup_(freep) char *beside =
		domain_arrival_options_drop(GUEST("", OPTIONS(OTHER VARIABLE)));
	_cleanup_(freep) char *for_record = domain_running_definition(GUEST("", OPTIONS(VARIABLE)),
								      GUEST("", OPTIONS(VARIABLE)));

	CU_ASSERT_STRING_EQUAL(alone, GUEST("", ""));
	CU_ASSERT_STRING_EQUAL(beside, GUEST("", OPTIONS(OTHER)));
	CU_ASSERT_STRING_EQUAL(for_record, GUEST("", ""));
}

static void test_monitor(void)
{
	_cleanup_(freep) char *added = domain_monitor_add(GUEST("", OPTIONS(USERS_MONITOR)));
	_cleanup_(freep) char *both =
		domain_arrival_options_drop(GUEST("", OPTIONS(MONITOR VARIABLE)));
	_cleanup_(freep) char *beside =
		domain_arrival_options_drop(GUEST("", OPTIONS(USERS_MONITOR MONITOR)));

	CU_ASSERT_FALSE(domain_monitor_is_in(GUEST("", OPTIONS(USERS_MONITOR))));
	CU_ASSERT_TRUE(domain_monitor_is_in(added));
	CU_ASSERT_STRING_EQUAL(both, GUEST("", ""));
	CU_ASSERT_STRING_EQUAL(beside, GUEST("", OPTIONS(USERS_MONITOR)));
}

UNIT_MAIN("domain/arrival_options", { "added once", test_added_once },
	  { "metadata do not count", test_metadata_do_not_count },
	  { "dropped alone", test_dropped_alone }, { "the second monitor", test_monitor })
