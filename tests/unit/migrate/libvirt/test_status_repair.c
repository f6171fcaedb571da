/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of libvirt's status files are repaired or removed, and which are left alone. */
#include "migrate/libvirt/status_repair.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/metadata.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/status_cpu.h"
#include "process/clock.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "5c0ffee5-0000-4000-8000-0000000000de"
#define MARK "<c:vm xmlns:c='" DOMAIN_METADATA_NAMESPACE "' id='1' generation='1'/>"
#define JOB(target, more) "<blockjob " more "><disk dst='" target "'/></blockjob>"
#define PIVOTED "state='pivoting' newstate='completed'"
#define STARTING "state='paused' reason='starting up'"

static char root[FAKE_ROOT_SIZE], written[1000], left[1000];

static void put_status(const char *state, pid_t pid, const char *jobs, const char *mark)
{
	snprintf(written, sizeof(written),
		 "<domstatus %s pid='%d'><blockjobs>%s</blockjobs><domain><uuid>" UUID "</uuid>"
		 "<metadata>%s</metadata><devices><disk><mirror type='file' job=''/>"
		 "<target dev='vda'/></disk></devices></domain></domstatus>",
		 state, (int)pid, jobs, mark);
	fake_root_put(root, "a.xml", written);
}

/* Returns the file afterwards; "": it is gone. */
static const char *repair(int result)
{
	_cleanup_(freep) char *path = mem_printf("%s/a.xml", root);

	CU_ASSERT_EQUAL(status_repair(root), result);
	left[qemu_process_read_file(path, left, sizeof(left) - 1)] = '\0';
	return left;
}

/* A process with the arguments of the guest's QEMU, which lives until its input is closed. */
static pid_t start_guest(int *ret_input)
{
	int ends[2];
	pid_t pid, found;

	CU_ASSERT_EQUAL_FATAL(pipe2(ends, O_CLOEXEC), 0);
	pid = fork();
	if (pid == 0) {
		dup2(ends[0], STDIN_FILENO);
		execl("/bin/sh", "qemu-system-x86_64", "-c", "read a", "sh", "-name", "a", "-uuid",
		      UUID, (char *)NULL);
		_exit(127);
	}
	close(ends[0]);
	*ret_input = ends[1];
	while (qemu_process_find(UUID, &found) < 0 && waitpid(pid, NULL, WNOHANG) == 0)
		clock_sleep(5);
	return pid;
}

static void test_mirrors(void)
{
	static const struct {
		const char *jobs, *mirror; /* afterwards; "": none; NULL: the file is the same */
	} cases[] = {
		{ JOB("vda", "type='active-commit' " PIVOTED), "job=\"active-commit\"" },
		{ JOB("vdb", "type='active-commit'") JOB("vda", "type='copy' " PIVOTED),
		  "job=\"copy\"" },
		{ JOB("vda", "type='copy' state='pivoting' newstate='failed'"), "job=\"copy\"" },
		{ JOB("vda", "type='copy' state='aborting' newstate='concluded'"), "job=\"copy\"" },
		{ JOB("vda", "type='copy' state='aborting' newstate='cancelled'"), "" },
		{ JOB("vda", "type='active-commit' state='running' newstate='failed'"), "" },
		{ "", NULL },
		{ JOB("vdb", "type='copy' " PIVOTED), NULL },
		{ JOB("vda", "type='pull'"), NULL },
		{ JOB("vda", "type='copy'") JOB("vda", "type='active-commit'"), NULL },
	};
	int input;
	pid_t pid = start_guest(&input);

	fake_root_make(root);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		put_status("state='paused'", pid, cases[i].jobs, MARK);
		repair(0);
		if (!cases[i].mirror) {
			CU_ASSERT(strcmp(left, written) == 0);
		} else if (*cases[i].mirror) {
			CU_ASSERT(strstr(left, cases[i].mirror) && strstr(left, "<blockjob "));
		} else {
			CU_ASSERT(strstr(left, UUID) && !strstr(left, "<mirror") &&
				  !strstr(left, "<blockjob "));
		}
	}
	put_status("state='paused'", pid, cases[0].jobs, "");
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	put_status("state='paused'", getpid(), cases[0].jobs, MARK);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	put_status(STARTING, 0, "", MARK);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	close(input);
	waitpid(pid, NULL, 0);
	put_status("state='paused'", pid, cases[0].jobs, MARK);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	fake_root_remove(root);
}

static void test_unstarted(void)
{
	struct flock lock = { .l_type = F_WRLCK, .l_len = 1 };
	char path[FAKE_ROOT_SIZE + 20];
	int fd;

	fake_root_make(root);
	put_status(STARTING, 0, "", "");
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	put_status(STARTING, 4711, "", MARK);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	fake_root_put(root, "a.xml", "<domstatus");
	CU_ASSERT_STRING_EQUAL(repair(-EBADMSG), "<domstatus");

	put_status(STARTING, 0, "", MARK);
	snprintf(path, sizeof(path), "%s/driver.pid", root);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	CU_ASSERT_EQUAL_FATAL(fcntl(fd, F_OFD_SETLK, &lock), 0);
	CU_ASSERT_STRING_EQUAL(repair(-EBUSY), written);
	close(fd);
	CU_ASSERT_STRING_EQUAL(repair(0), "");
	fake_root_remove(root);
	CU_ASSERT_EQUAL(status_repair(root), 0);
}

static void put_cores(const char *mark, const char *emulator)
{
	snprintf(written, sizeof(written),
		 "<domstatus state='running' pid='1'><cpu check='partial'/><domain type='kvm'>"
		 "<uuid>" UUID "</uuid><metadata>%s</metadata><cpu check='full'><model>EPYC</model>"
		 "<topology cores='2'/></cpu><devices><emulator>%s</emulator></devices></domain>"
		 "</domstatus>", mark, emulator);
	fake_root_put(root, "a.xml", written);
}

static void test_cpu_order(void)
{
	const struct topology_target target = { .reports = true, .is_intel = true };

	fake_root_make(root);
	put_cores("", "/bin/a qemu");
	CU_ASSERT_EQUAL(status_cpu_order_leave(root, target, "/bin/a qemu"), 0);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	put_cores(MARK, "/bin/other");
	CU_ASSERT_EQUAL(status_cpu_order_leave(root, target, "/bin/a qemu"), 0);
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	/* An order serves one start of libvirtd. */
	put_cores(MARK, "/bin/a qemu");
	CU_ASSERT_STRING_EQUAL(repair(0), written);
	CU_ASSERT_EQUAL(status_cpu_order_leave(root, target, "/bin/a qemu"), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(repair(0), "<feature policy=\"require\" name=\"ht\"/>"));
	CU_ASSERT(!strstr(left, "cmp_legacy") && strstr(left, "<cpu check=\"partial\"/>"));
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/status_repair", { "mirrors", test_mirrors },
	  { "unstarted", test_unstarted },
	  { "cpu_order", test_cpu_order })
