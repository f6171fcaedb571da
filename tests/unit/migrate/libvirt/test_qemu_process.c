/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding, watching and killing QEMU processes. */
#include "migrate/libvirt/qemu_process.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "migrate/libvirt/source_stopped.h"
#include "migrate/libvirt/vcpu_time.h"
#include "tests/unit/unit.h"

#define UUID "5c0ffee5-0000-4000-8000-00000000beef"

enum { PATIENCE_MS = 60000, NO_NAMESPACE = 77 };

#define LINE(text) text, sizeof(text) - 1

static void test_cmdline(void)
{
	static const struct {
		const char *what, *cmdline;
		size_t len;
		bool matches;
	} cases[] = {
		{ "as libvirt writes it",
		  LINE("/usr/bin/qemu\0-name\0guest=a\0-S\0-uuid\0" UUID "\0-x\0"), true },
		{ "any order", LINE("q\0-uuid\0" UUID "\0-name\0a\0"), true },
		{ "no last zero", LINE("q\0-name\0a\0-uuid\0" UUID), true },
		{ "capitals",
		  LINE("q\0-name\0a\0-uuid\0"
		       "5C0FFEE5-0000-4000-8000-00000000BEEF\0"),
		  true },
		{ "another's",
		  LINE("q\0-name\0a\0-uuid\0"
		       "5c0ffee5-0000-4000-8000-00000000beee\0"),
		  false },
		{ "longer", LINE("q\0-name\0a\0-uuid\0" UUID "0\0"), false },
		{ "no option", LINE("q\0-name\0a\0" UUID "\0"), false },
		{ "in a text", LINE("sh\0-c\0-name -uuid " UUID "\0"), false },
		{ "no name", LINE("grep\0-uuid\0" UUID "\0"), false },
		{ "cut off", LINE("q\0-name\0a\0-uuid\0"), false },
		{ "empty", "", 0, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		if (qemu_process_cmdline_matches(cases[i].cmdline, cases[i].len, UUID) !=
		    cases[i].matches)
			CU_FAIL(cases[i].what);
	}
}

static void test_waiting(void)
{
	CU_ASSERT(qemu_process_cmdline_waits(LINE("q\0-name\0a\0-incoming\0defer\0-S\0")));
	CU_ASSERT(qemu_process_cmdline_waits(LINE("q\0-incoming")));
	CU_ASSERT(
		!qemu_process_cmdline_waits(LINE("q\0-name\0a -incoming\0-incomings\0-incomin\0")));
	CU_ASSERT(!qemu_process_cmdline_waits("", 0));
}

/* A uuid for this run alone: another run on this machine must not find and kill our processes. */
static const char *own_uuid(void)
{
	static char uuid[37];

	if (!*uuid)
		snprintf(uuid, sizeof(uuid), "5c0ffee5-0000-4000-8000-%012x", (unsigned)getpid());
	return uuid;
}

/*
 * A process that bears the uuid and runs the Python text; what python3 names may be a script that
 * executes others in turn, and in between such a process has no command line.
 */
static pid_t start_as(uid_t user, const char *text)
{
	_cleanup_(freep) char *all = mem_printf("import os; os.write(1, b'!')\n%s", text);
	const char *uuid = own_uuid();
	int begun[2];
	char byte;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(begun), 0);
	pid = fork();
	if (pid == 0) {
		dup2(begun[1], STDOUT_FILENO);
		if (user != getuid() && setuid(user) < 0)
			_exit(1);
		execlp("python3", "python3", "-c", all, "-name", "guest=x", "-uuid", uuid, NULL);
		_exit(127);
	}
	close(begun[1]);
	CU_ASSERT_EQUAL_FATAL(read(begun[0], &byte, 1), 1);
	close(begun[0]);
	return pid;
}

static pid_t start(const char *text)
{
	return start_as(getuid(), text);
}

static void count(void *context, const char *uuid, pid_t pid)
{
	*(int *)context += strcasecmp(uuid, own_uuid()) == 0;
}

/* Only root can be another user for a while. */
static void test_strangers(void)
{
	enum { NOBODY = 65534 };
	int seen = 0, pidfd;
	pid_t found = 0, pid;

	if (getuid() != 0)
		return;
	pid = start_as(NOBODY, "import time; time.sleep(60)");
	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), -ESRCH);
	CU_ASSERT_EQUAL(qemu_process_open(own_uuid(), &pidfd, &found), -ESRCH);
	CU_ASSERT_TRUE(qemu_process_each(count, &seen));
	CU_ASSERT_EQUAL(seen, 0);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(waitpid(pid, NULL, WNOHANG), 0);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

static void test_finds_and_kills(void)
{
	pid_t found = 0, pid;

	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), -ESRCH);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), 100), 0);
	pid = start("import time; time.sleep(60)");
	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &found), 0);
	CU_ASSERT_EQUAL(found, pid);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	/* Dead, though not yet reaped. */
	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), -ESRCH);
	waitpid(pid, NULL, 0);
}

/* The first thread is gone and a zombie without a command line; another one lives. */
static void test_headless(void)
{
	char path[64], state = 0;
	pid_t found = 0, pid = start("import threading, time, ctypes\n"
				     "threading.Thread(target=time.sleep, args=(60,)).start()\n"
				     "time.sleep(0.3)\n"
				     "ctypes.CDLL(None).syscall(60, 0)\n");

	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &found), 0);
	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	for (int i = 0; i < 6000 && state != 'Z'; i++) {
		FILE *file = fopen(path, "re");

		usleep(10000);
		if (file) {
			CU_ASSERT_EQUAL(fscanf(file, "%*d (%*[^)]) %c", &state), 1);
			fclose(file);
		}
	}
	CU_ASSERT_EQUAL(state, 'Z');
	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), 0);
	CU_ASSERT_EQUAL(found, pid);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), -ESRCH);
	waitpid(pid, NULL, 0);
}

/* Threads are recognised by their names; a stopped one uses nothing. */
static void test_virtual_cpus(void)
{
	struct qemu_process_vcpus before, after;
	int pidfd = -1;
	pid_t pid = 0, child = start("import threading\n"
				     "def spin():\n"
				     "    open('/proc/thread-self/comm', 'w').write('CPU 0/TCG')\n"
				     "    while True: pass\n"
				     "threading.Thread(target=spin).start()\n"
				     "spin\n");

	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &pid), 0);
	CU_ASSERT_EQUAL_FATAL(qemu_process_open(own_uuid(), &pidfd, &pid), 0);
	/* It has to get a processor for long enough first. */
	for (int i = 0; i < 6000 && (qemu_process_vcpus_read(pid, &before) < 0 || !before.ran); i++)
		usleep(10000);
	CU_ASSERT_EQUAL(qemu_process_vcpus_read(pid, &before), 0);
	CU_ASSERT_EQUAL(before.count, 1);
	CU_ASSERT_FALSE(before.stopped);
	CU_ASSERT_TRUE(before.ran);
	CU_ASSERT_FALSE(qemu_process_is_arrival(pid));
	CU_ASSERT(before.total_ns > 0 && before.most_ns == before.total_ns);
	CU_ASSERT_EQUAL(qemu_process_freeze(pidfd, pid, 2000), 0);
	CU_ASSERT_EQUAL(qemu_process_vcpus_read(pid, &before), 0);
	CU_ASSERT_TRUE(before.stopped);
	usleep(50000);
	CU_ASSERT_EQUAL(qemu_process_vcpus_read(pid, &after), 0);
	CU_ASSERT_EQUAL(before.total_ns, after.total_ns);
	CU_ASSERT_EQUAL(qemu_process_thaw(pidfd), 0);
	for (int i = 0; i < 6000 && after.total_ns == before.total_ns; i++) {
		usleep(10000);
		CU_ASSERT_EQUAL(qemu_process_vcpus_read(pid, &after), 0);
	}
	CU_ASSERT(after.total_ns > before.total_ns);
	CU_ASSERT_EQUAL(qemu_process_wait(pidfd, 10), -ETIMEDOUT);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(qemu_process_wait(pidfd, 0), 0);
	CU_ASSERT_EQUAL(qemu_process_vcpus_read(pid, &after), -ESRCH);
	close(pidfd);
	waitpid(child, NULL, 0);
}

/* It has much to free, which is not waited for; but none of its threads does anything any more. */
static void test_ends(void)
{
	struct qemu_process_vcpus vcpus;
	pid_t found, pid, child = start("import threading\n"
				 "memory = bytearray(b'x') * (256 << 20)\n"
				 "def spin():\n"
				 "    open('/proc/thread-self/comm', 'w').write('CPU 0/TCG')\n"
				 "    while True: pass\n"
				 "for _ in range(4): threading.Thread(target=spin).start()\n");
	int pidfd, r;

	CU_ASSERT_EQUAL_FATAL(qemu_process_open(own_uuid(), &pidfd, &pid), 0);
	for (int i = 0; i < 6000 && (qemu_process_vcpus_read(pid, &vcpus) < 0 || vcpus.count < 4);
	     i++)
		usleep(10000);
	CU_ASSERT_EQUAL(qemu_process_end(pidfd, pid, PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(qemu_process_find(own_uuid(), &found), -ESRCH);
	r = qemu_process_vcpus_read(pid, &vcpus);
	CU_ASSERT(r == -ESRCH || (r == 0 && vcpus.ending == vcpus.count));
	CU_ASSERT_EQUAL(qemu_process_wait(pidfd, PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(qemu_process_end(pidfd, pid, 0), 0);
	waitpid(child, NULL, 0);
	CU_ASSERT_EQUAL(qemu_process_end(pidfd, pid, 0), 0);
	close(pidfd);
}

/* Once it is killed it must not count as running, whatever cannot be read by then. */
static void test_ends_unseen(void)
{
	pid_t pid, child = start("memory = bytearray(b'x') * (64 << 20)\n"
				 "import time; time.sleep(1000)\n");
	struct rlimit before, none = { 0 };
	int pidfd;

	CU_ASSERT_EQUAL_FATAL(qemu_process_open(own_uuid(), &pidfd, &pid), 0);
	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_NOFILE, &before), 0);
	/* No file can be opened any more; those that are open can be waited for. */
	none.rlim_cur = 1;
	none.rlim_max = before.rlim_max;
	CU_ASSERT_EQUAL_FATAL(setrlimit(RLIMIT_NOFILE, &none), 0);
	CU_ASSERT_EQUAL(qemu_process_end(pidfd, pid, PATIENCE_MS), 0);
	CU_ASSERT_EQUAL(qemu_process_wait(pidfd, 0), 0);
	setrlimit(RLIMIT_NOFILE, &before);
	waitpid(child, NULL, 0);
	close(pidfd);
}

/* Work of a KVM thread outside the guest proves nothing. */
static void test_never_in_the_guest(void)
{
	struct qemu_process_vcpus vcpus = { 0 };
	pid_t pid = 0, child = start("import threading\n"
				     "def spin():\n"
				     "    open('/proc/thread-self/comm', 'w').write('CPU 0/KVM')\n"
				     "    while True: pass\n"
				     "threading.Thread(target=spin).start()\n"
				     "spin\n");

	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &pid), 0);
	for (int i = 0; i < 6000 && vcpus.most_ns < 50 * 1000 * 1000; i++) {
		usleep(10000);
		qemu_process_vcpus_read(pid, &vcpus);
	}
	CU_ASSERT(vcpus.most_ns >= 50 * 1000 * 1000);
	CU_ASSERT_FALSE(vcpus.ran);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	/* A process that cannot be read may be one. */
	waitpid(child, NULL, 0);
	CU_ASSERT_TRUE(qemu_process_is_arrival(pid));
}

/* A guest that is watched, after how many looks it is killed, and how late the next one is then. */
struct watched {
	pid_t pid;
	int looks, killed_at;
	unsigned late_ms;
};

static bool look(void *context)
{
	struct watched *w = context;

	if (++w->looks == w->killed_at) {
		kill(w->pid, SIGKILL);
		usleep(w->late_ms * 1000);
	}
	return w->looks < 100;
}

/* One process, killed after so many looks. Does it count as having stood still to its end? */
static bool stood_to_end(const char *what_it_does, int killed_at, unsigned late_ms)
{
	char script[300];
	struct qemu_process_vcpus since;
	struct watched w = { .killed_at = killed_at, .late_ms = late_ms };
	bool stood;
	pid_t child;

	snprintf(script, sizeof(script),
		 "import threading, time\n"
		 "def guest():\n"
		 "    open('/proc/thread-self/comm', 'w').write('CPU 0/TCG')\n"
		 "    %s\n"
		 "threading.Thread(target=guest).start()\n",
		 what_it_does);
	child = start(script);
	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &w.pid), 0);
	for (int i = 0; i < 6000 && qemu_process_vcpus_read(w.pid, &since) < 0; i++)
		usleep(10000);
	usleep(20000);
	CU_ASSERT_EQUAL_FATAL(qemu_process_vcpus_read(w.pid, &since), 0);
	CU_ASSERT_EQUAL(since.ending, 0);
	stood = source_stopped_to_end(w.pid, &since, look, &w);
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	waitpid(child, NULL, 0);
	return stood;
}

/* Without the kernel's counters a busy machine may look too late to tell, but not every time. */
static void test_stands_still_to_its_end(void)
{
	bool stood = false;

	for (int i = 0; i < 100 && !stood; i++)
		stood = stood_to_end("time.sleep(60)", 10, 0);
	CU_ASSERT_TRUE(stood);
	for (int i = 0; i < 3; i++) {
		CU_ASSERT_FALSE(stood_to_end("while True: pass", 2 + 5 * i, 0));
		CU_ASSERT_FALSE(stood_to_end("time.sleep(60)", 0, 0));
		/* Not seen at all before it went. */
		CU_ASSERT_FALSE(stood_to_end("time.sleep(60)", 1, 0));
	}
}

/* The time that its virtual CPUs used can be read after their end. */
static void test_meter(void)
{
	struct vcpu_clock meter;
	uint64_t ns = 0, last_ns = 0;
	pid_t pid = 0, child;
	bool stood = false;
	int r = -ESRCH;

	CU_ASSERT_EQUAL(vcpu_time_open(getpid(), &meter), -ESRCH);
	child = start("import threading\n"
		      "def spin():\n"
		      "    open('/proc/thread-self/comm', 'w').write('CPU 0/TCG')\n"
		      "    while True: pass\n"
		      "threading.Thread(target=spin).start()\n");
	CU_ASSERT_EQUAL_FATAL(qemu_process_find(own_uuid(), &pid), 0);
	for (int i = 0; i < 6000 && r == -ESRCH; i++) {
		usleep(10000);
		r = vcpu_time_open(pid, &meter);
	}
	if (r == 0) {
		CU_ASSERT_EQUAL(meter.n, 1);
		for (int i = 0; i < 6000 && ns < 20 * 1000 * 1000; i++) {
			usleep(10000);
			CU_ASSERT_EQUAL(vcpu_time_read(&meter, &ns), 0);
		}
	}
	CU_ASSERT_EQUAL(qemu_process_kill(own_uuid(), PATIENCE_MS), 0);
	waitpid(child, NULL, 0);
	if (r < 0) {
		printf("no counters: %s\n", strerror(-r)); /* as in some containers */
		return;
	}
	CU_ASSERT_EQUAL(vcpu_time_read(&meter, &last_ns), 0);
	CU_ASSERT(ns >= 20 * 1000 * 1000 && last_ns >= ns);
	vcpu_time_close(&meter);
	/* A look that comes too late tells as much now, but if its own end took it long. */
	for (int i = 0; i < 100 && !stood; i++)
		stood = stood_to_end("time.sleep(60)", 10, 30);
	CU_ASSERT_TRUE(stood);
	CU_ASSERT_FALSE(stood_to_end("while True: pass", 2, 30));
}

/* In a pid namespace of its own, the test can choose the next pid. */
static bool finds_guest_with_used_pid(void)
{
	pid_t found = 0, pid = start("import time; time.sleep(60)");
	char *uuid = (char *)own_uuid();
	FILE *last;

	if (qemu_process_find(uuid, &found) < 0)
		return false;
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	last = fopen("/proc/sys/kernel/ns_last_pid", "we");
	if (!last || fprintf(last, "%d", (int)pid - 1) < 0 || fclose(last) != 0)
		_exit(NO_NAMESPACE);
	uuid[0]++;
	return start("import time; time.sleep(60)") == pid && qemu_process_find(uuid, &found) == 0;
}

static int exit_status_of(pid_t pid)
{
	int status = 0;

	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

static void test_pid_used_again(void)
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		if (unshare(CLONE_NEWPID | CLONE_NEWNS) < 0 ||
		    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
			_exit(NO_NAMESPACE);
		pid = fork();
		if (pid != 0)
			_exit(exit_status_of(pid));
		if (mount("proc", "/proc", "proc", 0, NULL) < 0)
			_exit(NO_NAMESPACE);
		_exit(finds_guest_with_used_pid() ? 0 : 1);
	}
	status = exit_status_of(pid);
	if (status == NO_NAMESPACE)
		printf("# the next pid cannot be chosen here\n");
	else
		CU_ASSERT_EQUAL(status, 0);
}

UNIT_MAIN("migrate/libvirt/qemu_process", { "cmdline", test_cmdline }, { "waiting", test_waiting },
	  { "strangers", test_strangers }, { "pid-used-again", test_pid_used_again },
	  { "finds-and-kills", test_finds_and_kills }, { "headless", test_headless },
	  { "virtual-cpus", test_virtual_cpus }, { "ends", test_ends },
	  { "ends-unseen", test_ends_unseen },
	  { "never-in-the-guest", test_never_in_the_guest },
	  { "stands-still-to-its-end", test_stands_still_to_its_end },
	  { "meter", test_meter })
