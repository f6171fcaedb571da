/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests starting and stopping guests on libvirt's test driver, which keeps domains in this process.
 */
#include "migrate/libvirt/lifecycle.h"

#include <string.h>

#include <libvirt/virterror.h>

#include "base/buf.h"
#include "domain/metadata.h"
#include "migrate/libvirt/connection.h"
#include "tests/unit/unit.h"

#define UUID "5c0ffee5-0000-4000-8000-00000000beef"

static const char definition[] =
	"<domain type='test'><name>web1</name><uuid>" UUID "</uuid><memory unit='MiB'>96</memory>"
	"<vcpu>1</vcpu><os><type>hvm</type></os></domain>";

static void silent(void *context, virErrorPtr error)
{
}

static virConnectPtr open_libvirt(void)
{
	virConnectPtr conn;

	virSetErrorFunc(NULL, silent);
	conn = virConnectOpen("test:///default");
	CU_ASSERT_PTR_NOT_NULL_FATAL(conn);
	return conn;
}

static struct outcome start(virConnectPtr conn, uint64_t vm, uint64_t generation)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct outcome outcome;

	CU_ASSERT_EQUAL_FATAL(domain_for_start(definition, strlen(definition), vm, generation,
					       "web1", NULL, &xml), 0);
	lifecycle_on(conn, UUID, buf_str(&xml), vm, generation, false, &outcome);
	return outcome;
}

static bool runs(virConnectPtr conn)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	return connection_domain(conn, UUID, &domain) == 0 && virDomainIsActive(domain) == 1;
}

/*
 * The mark is that of the start for as long as the guest lives, wherever it is moved to. So an
 * order of a later right than that finds what it did not start, and an order that is sent twice
 * what it did.
 */
static void test_start_of_what_is_there(void)
{
	static const struct {
		const char *what;
		uint64_t vm, generation;
		enum outcome_code code;
		const char *text;
	} cases[] = {
		{ "the same order again", 12, 3, OUTCOME_OK, "was already running" },
		{ "a later right", 12, 4, OUTCOME_FAILED, "left untouched" },
		{ "an earlier right", 12, 2, OUTCOME_FAILED, "left untouched" },
		{ "another VM", 13, 3, OUTCOME_FAILED, "left untouched" },
	};
	virConnectPtr conn = open_libvirt();
	struct outcome outcome = start(conn, 12, 3);

	CU_ASSERT_EQUAL_FATAL(outcome.code, OUTCOME_OK);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		outcome = start(conn, cases[i].vm, cases[i].generation);
		if (outcome.code != cases[i].code || !strstr(outcome.text, cases[i].text))
			CU_FAIL(cases[i].what);
		CU_ASSERT(runs(conn));
	}
	virConnectClose(conn);
}

/* One that bears no mark is a stranger, whatever its uuid. */
static void test_stranger(void)
{
	virConnectPtr conn = open_libvirt();
	virDomainPtr domain = virDomainCreateXML(conn, definition, 0);
	struct outcome outcome;

	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	virDomainFree(domain);
	outcome = start(conn, 12, 3);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(outcome.text, "left untouched"));
	CU_ASSERT(runs(conn));
	virConnectClose(conn);
}

/*
 * A definition that this libvirt cannot use is reported for this node alone: REFUSED would be a
 * verdict on the VM.
 */
static void test_unfit_here(void)
{
	static const char *const wrong[] = {
		"<domain type='test'><name>web1</name><uuid>" UUID "</uuid><memory>9</memory>"
		"</domain>",
		"<domain type='test'><name>web1</name><uuid>" UUID "</uuid><memory>9</memory>"
		"<os><type>hvm</type></os><devices><disk type='none'/></devices></domain>",
	};
	virConnectPtr conn = open_libvirt();

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		struct outcome outcome = { .code = OUTCOME_OK };

		lifecycle_on(conn, UUID, wrong[i], 12, 3, false, &outcome);
		CU_ASSERT_EQUAL(outcome.code, OUTCOME_UNFIT);
		CU_ASSERT_NOT_EQUAL(outcome.text[0], '\0');
	}
	virConnectClose(conn);
}

UNIT_MAIN("migrate/libvirt/lifecycle", { "start of what is there", test_start_of_what_is_there },
	  { "stranger", test_stranger }, { "unfit_here", test_unfit_here })
