/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests when a live migration counts as stalled. libvirt's test driver cannot migrate, so this
 * program has its own versions of the calls that concern the job.
 */
#include "migrate/libvirt/migrate.h"

#include <string.h>

#include "process/clock.h"
#include "tests/unit/unit.h"

enum { STALL_MS = 1000, LOOKS_AFTER_PAUSE = 3, PATIENCE_MS = 120000 };

static bool has_progress;
static atomic_uint looks, looks_after_pause;
static atomic_bool has_paused, is_aborted;

int virConnectSetKeepAlive(virConnectPtr conn, int interval, unsigned count)
{
	return 0;
}

int virDomainMigrateToURI3(virDomainPtr domain, const char *uri, virTypedParameterPtr params,
			   unsigned n, unsigned flags)
{
	uint64_t end_ms = clock_ms() + PATIENCE_MS;

	while (!is_aborted && looks_after_pause < LOOKS_AFTER_PAUSE && clock_ms() < end_ms)
		clock_sleep(10);
	return is_aborted ? -1 : virDomainDestroy(domain);
}

/* Each look finds a new pass that has as much left as the one before. */
int virDomainGetJobStats(virDomainPtr domain, int *ret_type, virTypedParameterPtr *ret_params,
			 int *ret_n, unsigned flags)
{
	unsigned pass = has_progress ? ++looks : 1;
	const struct {
		const char *name;
		unsigned long long value;
	} figures[] = {
		{ VIR_DOMAIN_JOB_MEMORY_TOTAL, 400 << 20 },
		{ VIR_DOMAIN_JOB_MEMORY_REMAINING, 200 << 20 },
		{ VIR_DOMAIN_JOB_MEMORY_BPS, 40 << 20 },
		{ VIR_DOMAIN_JOB_MEMORY_ITERATION, pass },
		{ VIR_DOMAIN_JOB_MEMORY_PROCESSED, pass * (200ULL << 20) },
	};
	int most = 0;

	for (size_t i = 0; i < ARRAY_SIZE(figures); i++)
		virTypedParamsAddULLong(ret_params, ret_n, &most, figures[i].name,
					figures[i].value);
	*ret_type = VIR_DOMAIN_JOB_UNBOUNDED;
	looks_after_pause += has_paused;
	return 0;
}

/* QEMU has just begun its last copy, and answers only after that. */
int virDomainMigrateSetMaxDowntime(virDomainPtr domain, unsigned long long ms, unsigned flags)
{
	if (!has_paused)
		clock_sleep(STALL_MS * 3 / 2);
	has_paused = true;
	return 0;
}

int virDomainAbortJob(virDomainPtr domain)
{
	is_aborted = true;
	return 0;
}

static struct outcome migrate(bool with_progress)
{
	static const char xml[] =
		"<domain type='test'><name>web1</name>"
		"<uuid>5c0ffee5-0000-4000-8000-0000000057a1</uuid>"
		"<memory unit='MiB'>400</memory><os><type>hvm</type></os></domain>";
	virConnectPtr conn = virConnectOpen("test:///default");
	virDomainPtr domain = conn ? virDomainCreateXML(conn, xml, 0) : NULL;
	atomic_bool cancel = false;
	struct outcome outcome = { 0 };
	struct migration move = {
		.libvirt_uri = "test:///default",
		.uuid = "5c0ffee5-0000-4000-8000-0000000057a1",
		.connect_uri = "",
		.data_uri = "",
		.target = "",
		.host = "",
		.max_blackout_ms = 60000,
		.stall_ms = STALL_MS,
		.cancel = &cancel,
	};

	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	has_progress = with_progress;
	looks = looks_after_pause = 0;
	has_paused = is_aborted = false;
	migrate_run(conn, &move, &outcome);
	if (virDomainIsActive(domain) == 1)
		virDomainDestroy(domain);
	virDomainFree(domain);
	virConnectClose(conn);
	return outcome;
}

static void test_last_copy(void)
{
	CU_ASSERT_EQUAL(migrate(true).code, OUTCOME_OK);
	CU_ASSERT(has_paused && !is_aborted);
}

static void test_no_progress(void)
{
	struct outcome outcome = migrate(false);

	CU_ASSERT(is_aborted);
	CU_ASSERT_PTR_NOT_NULL(strstr(outcome.text, "nothing was transferred"));
}

UNIT_MAIN("migrate/libvirt/stall", { "last copy", test_last_copy },
	  { "no progress", test_no_progress })
