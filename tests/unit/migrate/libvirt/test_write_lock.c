/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests write locks with a real QEMU that is migrated away and resumed, as in a failed migration.
 */
#include "migrate/libvirt/write_lock.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static void test_line(void)
{
	CU_ASSERT_TRUE(write_lock_is_line("lock:\t1: OFDLCK ADVISORY READ -1 fe:0:2 100 101\n"));
	CU_ASSERT_TRUE(write_lock_is_line("lock:\t7: OFDLCK ADVISORY READ -1 fe:0:2 101 101\n"));
	/* May be read, as an image below another one; others may not write to it. */
	CU_ASSERT_FALSE(write_lock_is_line("lock:\t1: OFDLCK ADVISORY READ -1 fe:0:2 100 100\n"));
	CU_ASSERT_FALSE(write_lock_is_line("lock:\t1: OFDLCK ADVISORY READ -1 fe:0:2 201 201\n"));
	CU_ASSERT_FALSE(write_lock_is_line("lock:\t1: POSIX  ADVISORY WRITE 7 fe:0:2 0 EOF\n"));
	CU_ASSERT_FALSE(write_lock_is_line("pos:\t0\n"));
}

struct machine {
	FILE *to, *from;
	pid_t pid;
};

static void start(struct machine *machine, const char *qemu, const char *disk)
{
	_cleanup_(freep) char *drive = NULL;
	int in[2], out[2];

	CU_ASSERT_FATAL(asprintf(&drive, "file=%s,format=raw,if=virtio", disk) > 0);
	CU_ASSERT_FATAL(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0);
	machine->pid = fork();
	if (machine->pid == 0) {
		dup2(in[0], 0);
		dup2(out[1], 1);
		execl(qemu, qemu, "-machine", "pc,accel=tcg", "-m", "32", "-display", "none",
		      "-nodefaults", "-qmp", "stdio", "-drive", drive, NULL);
		_exit(127);
	}
	close(in[0]);
	close(out[1]);
	machine->to = fdopen(in[1], "w");
	machine->from = fdopen(out[0], "r");
	CU_ASSERT_FATAL(machine->to && machine->from);
}

/* Waits for a line that has this in it, after an order if there is one. */
static void talk(struct machine *machine, const char *order, const char *answer)
{
	_cleanup_(freep) char *line = NULL;
	size_t size = 0;

	if (order)
		fprintf(machine->to, "%s\n", order);
	fflush(machine->to);
	do {
		CU_ASSERT_FATAL(getline(&line, &size, machine->from) > 0);
		CU_ASSERT_FATAL(!strstr(line, "{\"error\""));
	} while (!strstr(line, answer));
}

/* QEMU reports the end of a migration a moment before it takes other orders. */
static void wait_until_migrated(struct machine *machine)
{
	_cleanup_(freep) char *line = NULL;
	size_t size = 0;

	do {
		fputs("{\"execute\":\"query-status\"}\n", machine->to);
		fflush(machine->to);
		do {
			CU_ASSERT_FATAL(getline(&line, &size, machine->from) > 0);
		} while (!strstr(line, "\"running\":"));
	} while (!strstr(line, "postmigrate"));
}

static void test_qemu(void)
{
	static const char qemu[] = "/usr/bin/qemu-system-x86_64";
	struct machine machine;
	char root[FAKE_ROOT_SIZE], disk[FAKE_ROOT_SIZE + 10];

	if (access(qemu, X_OK) < 0) {
		printf("no %s: ", qemu);
		return;
	}
	fake_root_make(root);
	snprintf(disk, sizeof(disk), "%s/disk", root);
	fake_root_put(root, "disk", "");
	CU_ASSERT_FATAL(truncate(disk, 1 << 20) == 0);
	start(&machine, qemu, disk);
	talk(&machine, NULL, "QMP");
	talk(&machine, "{\"execute\":\"qmp_capabilities\"}", "return");
	CU_ASSERT_EQUAL(write_lock_is_held(machine.pid), 1);
	talk(&machine, "{\"execute\":\"migrate-set-capabilities\",\"arguments\":{\"capabilities\":"
		       "[{\"capability\":\"events\",\"state\":true}]}}", "return");
	talk(&machine, "{\"execute\":\"migrate\",\"arguments\":{\"uri\":\"exec:cat >/dev/null\"}}",
	     "\"completed\"");
	wait_until_migrated(&machine);
	CU_ASSERT_EQUAL(write_lock_is_held(machine.pid), 0);
	talk(&machine, "{\"execute\":\"cont\"}", "return");
	CU_ASSERT_EQUAL(write_lock_is_held(machine.pid), 1);
	talk(&machine, "{\"execute\":\"stop\"}", "return");
	CU_ASSERT_EQUAL(write_lock_is_held(machine.pid), 1);
	fclose(machine.to);
	fclose(machine.from);
	kill(machine.pid, SIGKILL);
	waitpid(machine.pid, NULL, 0);
	CU_ASSERT(write_lock_is_held(machine.pid) < 0);
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/write_lock", { "line", test_line }, { "qemu", test_qemu })
