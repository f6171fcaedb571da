/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what else a self-fencing node must check before it reports its guests gone. */
#include "agents/selffence/kill_guests.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/unit.h"

enum { PATH_SIZE = 100 };

static void write_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* A process of that name, which has begun once the pipe that it was given is closed. */
static pid_t run_as(const char *name)
{
	int ends[2];
	char byte;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe2(ends, O_CLOEXEC), 0);
	pid = fork();
	if (pid == 0) {
		execl("/bin/sleep", name, "1000", (char *)NULL);
		_exit(127);
	}
	close(ends[1]);
	CU_ASSERT_EQUAL(read(ends[0], &byte, 1), 0);
	close(ends[0]);
	return pid;
}

static void test_starts(void)
{
	char dir[] = "/tmp/test-beat-guests-XXXXXX", path[PATH_SIZE], own[PATH_SIZE], text[20];
	pid_t pid;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	CU_ASSERT_FALSE(kill_guests_any_starts(dir));
	snprintf(path, sizeof(path), "%s/vm.pid", dir);
	snprintf(own, sizeof(own), "%s/driver.pid", dir);
	for (int i = 0; i < 2; i++) {
		pid = run_as(i ? "/usr/sbin/libvirtd" : "/usr/bin/qemu-system-x86_64");
		snprintf(text, sizeof(text), "%d\n", (int)pid);
		write_file(own, text);
		CU_ASSERT_FALSE(kill_guests_any_starts(dir));
		write_file(path, text);
		CU_ASSERT_EQUAL(kill_guests_any_starts(dir), i == 1);
		kill(pid, SIGKILL);
		waitpid(pid, NULL, 0);
		CU_ASSERT_FALSE(kill_guests_any_starts(dir));
	}
	unlink(path);
	unlink(own);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
	CU_ASSERT_FALSE(kill_guests_any_starts(dir));
}

static void test_network(void)
{
	static const struct {
		const char *line;
		bool yes;
	} cases[] = {
		{ "29 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n", false },
		{ "30 29 0:26 / /sys/fs/fuse/connections rw - fusectl fusectl rw\n", false },
		{ "31 29 0:27 / /var/lib/lxcfs rw - fuse.lxcfs lxcfs rw\n", false },
		{ "40 29 0:40 / /srv/vms rw shared:9 - nfs4 nas:/vms rw,vers=4.2\n", true },
		{ "41 29 0:41 / /srv/vms rw - fuse.glusterfs nas:/vms rw\n", true },
	};
	char path[] = "/tmp/test-beat-guests-XXXXXX";
	int fd = mkstemp(path);

	CU_ASSERT_FATAL(fd >= 0);
	close(fd);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		write_file(path, cases[i].line);
		CU_ASSERT_EQUAL(kill_guests_may_write_on(path), cases[i].yes);
	}
	unlink(path);
	CU_ASSERT_TRUE(kill_guests_may_write_on(path));
}

UNIT_MAIN("agents/selffence/kill_guests", { "starts", test_starts }, { "network", test_network })
