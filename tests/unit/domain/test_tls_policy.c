/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a running guest's definition gains and loses QEMU's TLS policy. */
#include "domain/tls_policy.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/running.h"
#include "tests/unit/unit.h"

#define VARIABLE                                                                                   \
	"    <qemu:env name='GNUTLS_SYSTEM_PRIORITY_FILE' "                                        \
	"value='/etc/pki/qemu/clusterd-gnutls.conf'/>\n"
#define OPTIONS(lines) "  <qemu:commandline>\n" lines "  </qemu:commandline>\n"
#define OTHER "    <qemu:arg value='-S'/>\n"
#define GUEST(metadata, behind)                                                                    \
	"<domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>\n"            \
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
	_cleanup_(freep) char *dropped = domain_tls_policy_drop(xml);

	CU_ASSERT_FALSE(domain_tls_policy_is_in(xml));
	CU_ASSERT_TRUE(domain_tls_policy_is_in(added));
	CU_ASSERT_STRING_EQUAL(dropped, xml);
}

static void test_dropped_alone(void)
{
	_cleanup_(freep) char *alone = domain_tls_policy_drop(GUEST("", OPTIONS(VARIABLE)));
	_cleanup_(freep) char *beside = domain_tls_policy_drop(GUEST("", OPTIONS(OTHER VARIABLE)));
	_cleanup_(freep) char *for_record = domain_running_definition(GUEST("", OPTIONS(VARIABLE)),
								      GUEST("", OPTIONS(VARIABLE)));

	CU_ASSERT_STRING_EQUAL(alone, GUEST("", ""));
	CU_ASSERT_STRING_EQUAL(beside, GUEST("", OPTIONS(OTHER)));
	CU_ASSERT_STRING_EQUAL(for_record, GUEST("", ""));
}

UNIT_MAIN("domain/tls_policy", { "added once", test_added_once },
	  { "metadata do not count", test_metadata_do_not_count },
	  { "dropped alone", test_dropped_alone })
