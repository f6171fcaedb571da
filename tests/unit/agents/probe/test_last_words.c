/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reading of pstore and of a journal, with texts in the forms that Linux writes. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agents/probe/last_words.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "validate/probe/probe.h"
#include "wire/limits.h"
#include "wire/message.h"

/* The node failed at 2027-01-08 22:10:00 UTC, an hour after it had booted. */
enum : int64_t { FAILED_S = 1799446200, BOOTED_S = FAILED_S - 3600 + 40 };

#define SIGN(name) WIRE__LAST_WORDS__SIGN__##name
#define PANIC "Kernel panic - not syncing: "
#define LIVE "sys/fs/pstore/"
#define MOVED "var/lib/systemd/pstore/"
#define AT(time) "2027-01-08T" time ".123456+0000 n3 "

static char root[FAKE_ROOT_SIZE];

static void put_record(const char *path, int64_t saved_s, const char *text)
{
	_cleanup_(freep) char *whole = mem_printf("%s/%s", root, path);
	const struct timespec times[] = { { .tv_sec = saved_s }, { .tv_sec = saved_s } };

	fake_root_put(root, path, text);
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, whole, times, 0), 0);
}

/* The lines are given newest first, as with --reverse. */
static void put_journal(const char *lines)
{
	_cleanup_(freep) char *path = mem_printf("%s/usr/local/sbin/journalctl", root);
	_cleanup_(freep) char *script = mem_printf(
		"#!/bin/sh\ncase $* in *' _BOOT_ID=0a1b2c') cat %s/journal ;; esac\n", root);

	fake_root_put(root, "journal", lines);
	fake_root_put(root, "usr/local/sbin/journalctl", script);
	CU_ASSERT_EQUAL(chmod(path, 0755), 0);
}

static void begin(void)
{
	fake_root_make(root);
	fake_root_put(root, "sys/module/pstore/parameters/backend", "erst\n");
	fake_root_put(root, "proc/mounts", "pstore /sys/fs/pstore pstore rw,nosuid 0 0\n");
	put_journal(AT("22:05:01") "CRON[811]: (root) CMD (true)\n");
}

static Wire__LastWords *finish(void)
{
	Wire__Inquiry inquiry = WIRE__INQUIRY__INIT;
	Wire__LastWords *words;

	inquiry.boot = (char *)"0a-1b-2c";
	inquiry.booted_ms = BOOTED_S * 1000;
	inquiry.failed_ms = FAILED_S * 1000;
	inquiry.lost_ms = inquiry.failed_ms + 7000;
	words = last_words_read(root, &inquiry);
	CU_ASSERT_EQUAL(wire_check(&words->base, NULL), 0);
	fake_root_remove(root);
	return words;
}

static void test_panics(void)
{
	static const struct {
		const char *before, *reason;
		Wire__LastWords__Sign sign;
	} cases[] = {
		{ "sysrq: Trigger a crash", "sysrq triggered crash", SIGN(NONE) },
		{ "BUG: kernel NULL pointer dereference, address: 0000000000000008",
		  "Fatal exception in interrupt", SIGN(NONE) },
		{ "mce: [Hardware Error]: CPU 12: Machine Check Exception: 5 Bank 4: "
		  "b200000000070f0f",
		  "Fatal machine check", SIGN(MACHINE_CHECK) },
		{ "{1}[Hardware Error]: event severity: fatal", "Fatal hardware error!",
		  SIGN(MACHINE_CHECK) },
		{ "NMI watchdog: Watchdog detected hard LOCKUP on cpu 7", "Hard LOCKUP",
		  SIGN(WATCHDOG) },
		{ "softdog: Initiating panic", "Software Watchdog Timer expired", SIGN(WATCHDOG) },
		{ "Out of memory and no killable processes...", "System is deadlocked on memory",
		  SIGN(OUT_OF_MEMORY) },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__LastWords *words = NULL;
		_cleanup_(freep) char *text = mem_printf(
			"Panic#1 Part1\n<0>[ 3599.100000] %s\n<0>[ 3599.200000] " PANIC "%s\n"
			"<4>[ 3599.300000] RAX: ffffffffffffffda RBX: 0000000000000002\n",
			cases[i].before, cases[i].reason);

		begin();
		put_record(i % 2 ? LIVE "dmesg-erst-7728559001"
				 : MOVED "7728559/dmesg-erst-7728559001",
			   FAILED_S, text);
		words = finish();
		CU_ASSERT_FATAL(words->panicked);
		CU_ASSERT_EQUAL(words->sign, cases[i].sign);
		CU_ASSERT_STRING_EQUAL(words->quote + strlen(PANIC), cases[i].reason);
		CU_ASSERT_EQUAL(words->pstore->n_lines, 2);
	}
}

/* EFI has small parts, and the oops before the panic has parts of its own. */
static void test_parts(void)
{
	_cleanup_(wire_freep) Wire__LastWords *words = NULL;

	begin();
	put_record(MOVED "1799446200/001/dmesg-efi_pstore-179944620001001", FAILED_S,
		   "Oops#1 Part1\n<4>[ 3599.1] Oops: 0002 [#1] PREEMPT SMP NOPTI\n");
	put_record(MOVED "1799446200/001/dmesg-efi_pstore-179944620002001", FAILED_S,
		   "Oops#1 Part2\n<4>[ 3599.0] of the oops\n");
	put_record(MOVED "1799446200/002/dmesg-efi_pstore-179944620001002", FAILED_S,
		   "Panic#2 Part1\n<0>[ 3599.9] Kernel Offset: disabled\n");
	put_record(MOVED "1799446201/002/dmesg-efi_pstore-179944620102002", FAILED_S + 1,
		   "Panic#2 Part2\n<0>[ 3599.8] " PANIC "Fatal exception\n");
	words = finish();
	CU_ASSERT_EQUAL_FATAL(words->pstore->n_lines, 2);
	CU_ASSERT_STRING_EQUAL(words->pstore->lines[0], "[ 3599.8] " PANIC "Fatal exception");
	CU_ASSERT_STRING_EQUAL(words->pstore->lines[1], "[ 3599.9] Kernel Offset: disabled");
}

static void test_other_records(void)
{
	static const struct {
		const char *name, *text;
		int64_t saved_s;
		bool is_quoted, is_unknown;
	} cases[] = {
		/* The boot before, a later boot, and an oops that this one has outlived. */
		{ "1", "Panic#1 Part1\n<0>[ 9000.0] " PANIC "old\n", BOOTED_S - 100 },
		{ "1", "Panic#1 Part1\n<0>[    2.0] " PANIC "VFS\n", FAILED_S + 90, false, true },
		{ "1", "Oops#1 Part1\n<4>[ 1800.0] Oops: 0000 [#1] SMP\n", FAILED_S - 1800 },
		{ "1", "Oops#1 Part1\n<4>[ 3599.0] Oops: 0000 [#1] SMP\n", FAILED_S, true },
		{ "1", "Panic#1 Part1\n<4>[ 3599.0] of no known form\n", FAILED_S, true },
		{ "1.enc.z", "\x8b\x1f", FAILED_S, false, true },
		{ "1", "Panic#", FAILED_S },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *path = mem_printf(MOVED "dmesg-ramoops-%s", cases[i].name);
		_cleanup_(wire_freep) Wire__LastWords *words = NULL;

		begin();
		put_record(path, cases[i].saved_s, cases[i].text);
		words = finish();
		CU_ASSERT_FALSE(words->panicked);
		CU_ASSERT_EQUAL(words->quote[0] != 0, cases[i].is_quoted);
		CU_ASSERT_EQUAL(words->pstore->n_lines != 0, cases[i].is_quoted);
		CU_ASSERT_EQUAL(words->pstore->why[0] != 0, cases[i].is_unknown);
	}
}

static void test_panic_after_the_loss(void)
{
	_cleanup_(wire_freep) Wire__LastWords *words = NULL;

	begin();
	put_record(LIVE "dmesg-erst-1", FAILED_S + 600,
		   "Panic#1 Part1\n<0>[ 4199.2] " PANIC "sysrq triggered crash\n");
	words = finish();
	CU_ASSERT(words->saved_late && words->pstore->n_lines == 1);
	CU_ASSERT(!words->panicked && !words->quote[0]);
}

#define KILLED "Out of memory: Killed process 1187 (corosync) total-vm:561284kB, anon-rss:9kB\n"

static void test_journal(void)
{
	static const struct {
		const char *lines;
		Wire__LastWords__Sign sign;
	} cases[] = {
		{ AT("22:09:58") "kernel: " KILLED, SIGN(OUT_OF_MEMORY) },
		{ AT("21:30:00") "kernel: " KILLED, SIGN(NONE) },
		{ AT("22:09:58") "sshd[77]: kernel: " KILLED, SIGN(NONE) },
		{ AT("22:09:58") "kernel: " KILLED
		  AT("22:09:40") "kernel: mce: [Hardware Error]: Machine check events logged\n",
		  SIGN(MACHINE_CHECK) },
		{ "2027-01-08T22:09:58.123456+00:00 n3 kernel: watchdog: BUG: soft lockup - CPU#3 "
		  "stuck for 26s! [kworker/3:1:412]\n", SIGN(WATCHDOG) },
		{ AT("21:50:00") "systemd-logind[612]: System is rebooting.\n", SIGN(SHUTDOWN) },
		{ AT("22:09:58") "systemd-logind[612]: System is rebooting.\n"
		  AT("22:09:40") "kernel: mce: [Hardware Error]: Machine check events logged\n",
		  SIGN(SHUTDOWN) },
		{ AT("22:09:50") "systemd-logind[612]: System is docked.\n", SIGN(NONE) },
		{ AT("22:10:09") "systemd-logind[612]: System is powering down.\n", SIGN(NONE) },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__LastWords *words = NULL;

		begin();
		put_journal(cases[i].lines);
		words = finish();
		CU_ASSERT_EQUAL(words->sign, cases[i].sign);
		CU_ASSERT_EQUAL(words->quote[0] != 0, cases[i].sign != SIGN(NONE));
		CU_ASSERT(words->journal->n_lines && !words->journal->why[0]);
	}
}

static void test_bounds(void)
{
	_cleanup_(wire_freep) Wire__LastWords *words = NULL, *none = NULL;
	_cleanup_(buf_free) struct buf lines = { 0 };
	const char *last;

	buf_append_str(&lines, AT("22:09:59") "x[1]: \033]0;title\a \xe2\x80\xae\xef\xb7\x90 "
			       "password=hunter2\n");
	for (int i = 0; i < 500; i++)
		buf_printf(&lines, AT("22:09:00") "x[1]: %*s.\n", 3000, "");
	begin();
	put_journal(buf_str(&lines));
	words = finish();
	CU_ASSERT_EQUAL_FATAL(words->journal->n_lines, 20);
	last = words->journal->lines[19];
	CU_ASSERT_PTR_NOT_NULL(strstr(last, "x[1]: ?]0;title? ?????? "));
	CU_ASSERT_PTR_NULL(strstr(last, "hunter2"));
	CU_ASSERT_EQUAL(words->journal_end_ms, FAILED_S * 1000 - 1000 + 123);
	begin();
	put_journal("");
	none = finish();
	CU_ASSERT_STRING_EQUAL(none->journal->why, "the journal has nothing of that boot");
}

static void check_kept(const char *path, const char *text, const char *pstore, const char *journal)
{
	_cleanup_(findings_free) struct findings findings = { 0 };

	begin();
	fake_root_put(root, "etc/machine-id", "77\n");
	fake_root_put(root, "var/log/journal/77/system.journal", "");
	fake_root_put(root, path, text);
	probe_crash_logs(&(struct probe_place){ .root = root }, &findings);
	CU_ASSERT_PTR_NOT_NULL(strstr(findings.items[0].value, pstore));
	CU_ASSERT_PTR_NOT_NULL(strstr(findings.items[1].value, journal));
	fake_root_remove(root);
}

static void test_kept(void)
{
	check_kept("etc/systemd/journald.conf", "[Journal]\n#Storage=none\n", "yes", "yes");
	check_kept("sys/module/pstore/parameters/backend", "(null)\n", "no backend", "yes");
	check_kept("proc/mounts", "", "not mounted", "yes");
	check_kept("sys/kernel/kexec_crash_loaded", "1\n", "kdump", "yes");
	check_kept("etc/systemd/pstore.conf.d/a.conf", "[PStore]\nStorage=journal\n", "Storage=",
		   "yes");
	check_kept("run/log/journal/77/system.journal", "", "yes", "memory only");
	check_kept("etc/machine-id", "78\n", "yes", "no journal");
	check_kept("etc/systemd/journald.conf", "[Journal]\nStorage=none\n", "yes", "no journal");
}

UNIT_MAIN("agents/probe/last_words", { "panics", test_panics }, { "parts", test_parts },
	  { "other records", test_other_records }, { "journal", test_journal },
	  { "a panic after the loss", test_panic_after_the_loss },
	  { "bounds", test_bounds }, { "what is kept", test_kept })
