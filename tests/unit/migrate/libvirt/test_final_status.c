/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading how a migration ended from libvirt's files. */
#include "migrate/libvirt/final_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/unit/unit.h"

/* As libvirt 9.0 writes it. */
#define AT "2026-01-31 10:20:30.123+0000: "
#define MIGRATED AT "shutting down, reason=migrated\n"
#define SIGNAL "2026-01-31T10:20:30.123456Z qemu-system-x86_64: terminating on signal 15\n"

static void test_judged(void)
{
	static const struct {
		const char *log;
		bool migrated;
	} cases[] = {
		{ "", false },
		{ MIGRATED, true },
		{ MIGRATED SIGNAL, true },
		{ SIGNAL MIGRATED SIGNAL, true },
		/* libvirtd was killed as it ended it; the next one finds no process any more. */
		{ MIGRATED AT "shutting down, reason=crashed\n", true },
		{ MIGRATED AT "shutting down, reason=daemon\n", true },
		{ AT "shutting down, reason=destroyed\n", false },
		{ AT "shutting down, reason=daemon\n", false },
		/* From the previous run. */
		{ MIGRATED AT "starting up libvirt version: 9.0.0\n", false },
		{ MIGRATED AT "starting up libvirt version: 9.0.0\n" MIGRATED, true },
		/* Not written to the end, or not by libvirt. */
		{ AT "shutting down, reason=migrated", false },
		{ AT "shutting down, reason=migr", false },
		{ AT, false },
		{ "2026", false },
		{ "shutting down, reason=migrated\n", false },
		{ "qemu says: " MIGRATED, false },
		{ AT "shutting down, reason=migrated, or so\n", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		size_t len = strlen(cases[i].log);
		_cleanup_(freep) char *log = mem_dup(cases[i].log, len);

		CU_ASSERT_EQUAL(final_status_says_migrated(log, len), cases[i].migrated);
	}
}

/* As libvirt 9.0 keeps it of a guest that is here, as far as it matters. */
#define STATUS(pid, job) \
	"<!--\nWARNING: THIS IS AN AUTO-GENERATED FILE.\n-->\n" \
	"<domstatus state='paused' reason='migration' pid='" pid "'>\n" \
	"  <taint flag='custom-argv'/>\n  " job "\n" \
	"  <domain type='kvm' id='3'>\n    <name>web1</name>\n" \
	"    <metadata><job xmlns='urn:x' async='migration out' phase='confirm3'/></metadata>\n" \
	"  </domain>\n</domstatus>\n"
#define JOB(async, phase) \
	"<job type='none' async='" async "' phase='" phase "' flags='0x201'><disk dev='vda'/></job>"

/* The destination has it all, and no libvirtd lets the source go on. */
static void test_confirmed(void)
{
	static const struct {
		const char *record;
		bool confirmed;
	} cases[] = {
		{ STATUS("1234", JOB("migration out", "confirm3")), true },
		{ STATUS("1234", JOB("migration out", "confirm3_cancelled")), false },
		{ STATUS("1234", JOB("migration out", "perform3_done")), false },
		{ STATUS("1234", JOB("migration in", "confirm3")), false },
		{ STATUS("1234", "<job type='none' async='none'/>"), false },
		{ STATUS("1234", ""), false },
		/* From the previous run, or the next. */
		{ STATUS("12345", JOB("migration out", "confirm3")), false },
		{ "<domstatus pid='1234'><job async='migration out' phase='confirm3'/>", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		size_t len = strlen(cases[i].record);
		_cleanup_(freep) char *record = mem_dup(cases[i].record, len);

		CU_ASSERT_EQUAL(final_status_says_confirmed(record, len, 1234), cases[i].confirmed);
	}
}

static void write_log(const char *path, const char *how, const char *text)
{
	FILE *file = fopen(path, how);

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* Lines written before the migration began are about another one. */
static void test_marked(void)
{
	char path[] = "/tmp/last-word-XXXXXX";
	struct final_status mark = { 0 };

	close(mkstemp(path));
	write_log(path, "w", AT "starting up libvirt version: 9.0.0\n" MIGRATED);
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	mark.log = mem_strdup(path);
	CU_ASSERT_TRUE(final_status_is_migrated(&mark));
	mark.from = strlen(AT "starting up libvirt version: 9.0.0\n" MIGRATED);
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	write_log(path, "a", MIGRATED);
	CU_ASSERT_TRUE(final_status_is_migrated(&mark));
	/* It may have said much before it ended. */
	for (int i = 0; i < 3000; i++)
		write_log(path, "a", SIGNAL);
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	write_log(path, "a", MIGRATED SIGNAL);
	CU_ASSERT_TRUE(final_status_is_migrated(&mark));
	/* Rotated since. */
	write_log(path, "w", MIGRATED);
	CU_ASSERT_TRUE(final_status_is_migrated(&mark));
	unlink(path);
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	/* libvirt makes one that is not there. */
	final_status_mark(&mark, "no guest has this name", 1);
	CU_ASSERT_PTR_NOT_NULL(mark.log);
	CU_ASSERT_EQUAL(mark.from, 0);
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	final_status_forget(&mark);
}

/* The record is enough, and the other way round. */
static void test_either(void)
{
	char path[] = "/tmp/last-word-XXXXXX";
	struct final_status mark = { .pid = 1234 };

	close(mkstemp(path));
	write_log(path, "w", STATUS("1234", JOB("migration out", "confirm3")));
	mark.record = mem_strdup(path);
	CU_ASSERT_TRUE(final_status_is_migrated(&mark));
	mark.pid = 1235;
	CU_ASSERT_FALSE(final_status_is_migrated(&mark));
	unlink(path);
	final_status_forget(&mark);
}

UNIT_MAIN("migrate/libvirt/final_status", { "judged", test_judged },
	  { "confirmed", test_confirmed }, { "marked", test_marked }, { "either", test_either })
