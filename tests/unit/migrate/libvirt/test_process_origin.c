/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests recognising a process as a QEMU that libvirt started. */
#include "migrate/libvirt/process_origin.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

enum { PID = 4711 };

static char root[] = "/tmp/test-origin-XXXXXX";

static void write_file(const char *name, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", root, name);
	FILE *file = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

static void drop(const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", root, name);

	CU_ASSERT_EQUAL(remove(path), 0);
}

static void make(const char *const *names)
{
	for (; *names; names++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", root, *names);

		CU_ASSERT_EQUAL_FATAL(mkdir(path, 0755), 0);
	}
}

static void test_origin(void)
{
	static const char *const places[] = { "proc", "proc/4711", "run", "run/libvirt",
					      "run/libvirt/qemu", "var", "var/lib",
					      "var/lib/libvirt", "var/lib/libvirt/qemu", NULL };
	static const struct {
		const char *what, *status, *cgroup, *note;
		bool may;
	} cases[] = {
		{ "root's", "Name:\tsh\nUid:\t0\t0\t0\t0\n", "0::/\n", "1\n", true },
		{ "a stranger's", "Name:\tsh\nUid:\t64999\t64999\t64999\t64999\n", "0::/\n", "1\n",
		  false },
		{ "a stranger's program with the set-uid bit",
		  "Name:\tsh\nUid:\t64999\t0\t0\t0\n", "0::/\n", "1\n", false },
		{ "a name that looks like the line", "Name:\tUid:\\nUid: 0\nUid:\t64999\t0\t0\t0\n",
		  "0::/\n", "1\n", false },
		{ "named by a guest's definition", "Name:\tq\nUid:\t64999\t64999\t64999\t64999\n",
		  "0::/machine.slice/machine-qemu\\x2d1\\x2da.scope/libvirt/emulator\n", "1\n",
		  true },
		{ "without systemd", "Name:\tq\nUid:\t64999\t64999\t64999\t64999\n",
		  "1:name=x:/\n2:cpu:/machine/qemu-1-a.libvirt-qemu/emulator\n", "1\n", true },
		{ "without control groups of its own",
		  "Name:\tq\nUid:\t64999\t64999\t64999\t64999\n",
		  "0::/system.slice/virtqemud.service\n", "1\n", true },
		{ "a user's own libvirt", "Name:\tq\nUid:\t64999\t64999\t64999\t64999\n",
		  "0::/user.slice/user-1000.slice/machine-qemu\\x2d1\\x2da.scope\n", "1\n", false },
		{ "noted", "Name:\tq\nUid:\t64999\t64999\t64999\t64999\n", "0::/\n", "4711\n",
		  true },
		{ "cannot be read", "", "", "", true },
	};
	_cleanup_(freep) char *directory = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(root));
	make(places);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		write_file("proc/4711/status", cases[i].status);
		write_file("proc/4711/cgroup", cases[i].cgroup);
		write_file("run/libvirt/qemu/a.pid", cases[i].note);
		if (process_origin_may_be_libvirt(root, PID) != cases[i].may)
			CU_FAIL(cases[i].what);
	}
	/* The user of qemu.conf owns this directory; without it the user is unknown. */
	write_file("proc/4711/status", cases[1].status);
	write_file("run/libvirt/qemu/a.pid", "1\n");
	directory = mem_printf("%s/var/lib/libvirt/qemu", root);
	if (getuid() == 0) {
		CU_ASSERT_EQUAL(chown(directory, 64999, 0), 0);
		CU_ASSERT_TRUE(process_origin_may_be_libvirt(root, PID));
	}
	CU_ASSERT_EQUAL(rmdir(directory), 0);
	CU_ASSERT_TRUE(process_origin_may_be_libvirt(root, PID));
	drop("proc/4711/status");
	drop("proc/4711/cgroup");
	drop("run/libvirt/qemu/a.pid");
	for (size_t i = ARRAY_SIZE(places) - 2; i-- > 0;)
		drop(places[i]);
	CU_ASSERT_EQUAL(rmdir(root), 0);
}

UNIT_MAIN("migrate/libvirt/process_origin", { "origin", test_origin })
