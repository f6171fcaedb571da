/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading QEMU's version. */
#include "agents/vm/qemu_version.h"

#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/vm/snapshot/mirror_fault.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define QEMU "/usr/bin/qemu-system-x86_64"

static void test_read(void)
{
	static const struct {
		const char *said;
		unsigned version;
	} cases[] = {
		{ "QEMU emulator version 7.2.19 (Debian 1:7.2+dfsg-7)\nCopyright", 7002019 },
		{ "QEMU emulator version 10.0.2\n", 10000002 },
		{ "QEMU emulator version\n", 0 },
		{ "sleep (GNU coreutils) 9.1\n", 0 },
		{ "", 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(qemu_version_read(cases[i].said), cases[i].version);
}

static void test_mirror_fault(void)
{
	static const unsigned long with[] = { 8002000, 9002004, 10000008, 10001004, 10002001 };
	static const unsigned long without[] = { 0, 7002019, 8001005, 10000009, 10001005, 10002002,
						 11000000 };

	for (size_t i = 0; i < ARRAY_SIZE(with); i++)
		CU_ASSERT(mirror_fault_is_in(with[i]));
	for (size_t i = 0; i < ARRAY_SIZE(without); i++)
		CU_ASSERT(!mirror_fault_is_in(without[i]));
}

static pid_t begin(char *const *argv)
{
	pid_t pid = -1;

	CU_ASSERT_EQUAL_FATAL(posix_spawn(&pid, argv[0], NULL, NULL, argv, environ), 0);
	/* Until it is that program. */
	usleep(300000);
	return pid;
}

static void end(pid_t pid)
{
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

static void test_of_process(void)
{
	char *const sleep[] = { (char *)"/bin/sleep", (char *)"60", NULL };
	char *const qemu[] = { (char *)QEMU, (char *)"-machine", (char *)"none",
			       (char *)"-nodefaults", (char *)"-display", (char *)"none", NULL };
	pid_t pid = begin(sleep);

	CU_ASSERT_EQUAL(qemu_version_of(pid), 0);
	end(pid);
	CU_ASSERT_EQUAL(qemu_version_of(pid), 0);
	if (access(QEMU, X_OK) < 0)
		return;
	pid = begin(qemu);
	CU_ASSERT(qemu_version_of(pid) >= QEMU_VERSION(7, 0, 0));
	end(pid);
}

/* A program that says the same, and that others than root may have written. */
static void test_of_stranger(void)
{
	char root[FAKE_ROOT_SIZE], path[FAKE_ROOT_SIZE + 10], pipe[FAKE_ROOT_SIZE + 10];
	char *const copy[] = { (char *)"/bin/cp", (char *)QEMU, path, NULL };
	/* It waits there for its configuration: without its modules it gets no further. */
	char *const qemu[] = { path, (char *)"-readconfig", pipe, NULL };
	pid_t pid;

	if (access(QEMU, X_OK) < 0)
		return;
	fake_root_make(root);
	snprintf(path, sizeof(path), "%s/qemu", root);
	snprintf(pipe, sizeof(pipe), "%s/pipe", root);
	CU_ASSERT_EQUAL_FATAL(mkfifo(pipe, 0600), 0);
	CU_ASSERT_EQUAL_FATAL(posix_spawn(&pid, copy[0], NULL, NULL, copy, environ), 0);
	waitpid(pid, NULL, 0);
	CU_ASSERT_EQUAL(chmod(path, 0755), 0);
	pid = begin(qemu);
	CU_ASSERT(qemu_version_of(pid) >= QEMU_VERSION(7, 0, 0));
	CU_ASSERT_EQUAL(chmod(path, 0775), 0);
	CU_ASSERT_EQUAL(qemu_version_of(pid), 0);
	end(pid);
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/qemu_version", { "read", test_read },
	  { "mirror fault", test_mirror_fault },
	  { "of_process", test_of_process },
	  { "of_stranger", test_of_stranger })
