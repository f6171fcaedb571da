/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/qemu_process.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/pidfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "migrate/libvirt/known_processes.h"
#include "migrate/libvirt/process_origin.h"
#include "process/clock.h"

/* libvirt's command lines are some KiB long; the uuid stands near the beginning. */
enum { CMDLINE_MAX = 64 * 1024, PATH_SIZE = 64, STAT_SIZE = 1024 };

/* PF_EXITING and PF_KTHREAD; the numbers have been the same since Linux 2.6. */
enum { IS_EXITING = 0x4, IS_OF_KERNEL = 0x200000 };

/*
 * A thread of TCG rests while it is stopped, and sets itself up in less than a millisecond. On a
 * very slow node that can take this long: block_inactive.c asks for more proof.
 */
enum { TCG_RAN_NS = 10 * 1000 * 1000 };

DEFINE_CLEANUP(DIR *, closedir);

/* The uuid of the guest whose process this is, and its length; NULL: of none. */
static const char *guest_of_cmdline(const char *cmdline, size_t len, size_t *ret_len)
{
	const char *uuid = NULL;
	bool named = false, is_uuid = false;

	for (size_t at = 0; at < len;) {
		size_t n = strnlen(cmdline + at, len - at);

		if (is_uuid) {
			uuid = cmdline + at;
			*ret_len = n;
		}
		is_uuid = n == 5 && memcmp(cmdline + at, "-uuid", 5) == 0;
		named |= n == 5 && memcmp(cmdline + at, "-name", 5) == 0;
		if (uuid && named)
			return uuid;
		at += n + 1;
	}
	return NULL;
}

bool qemu_process_cmdline_matches(const char *cmdline, size_t len, const char *uuid)
{
	size_t n;
	const char *found = guest_of_cmdline(cmdline, len, &n);

	return found && n == strlen(uuid) && strncasecmp(found, uuid, n) == 0;
}

bool qemu_process_cmdline_waits(const char *cmdline, size_t len)
{
	static const char option[] = "-incoming";

	for (size_t at = 0; at < len;) {
		size_t n = strnlen(cmdline + at, len - at);

		if (n == sizeof(option) - 1 && memcmp(cmdline + at, option, n) == 0)
			return true;
		at += n + 1;
	}
	return false;
}

size_t qemu_process_read_file(const char *path, char *to, size_t size)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC);
	size_t len = 0;

	while (fd >= 0 && len < size) {
		ssize_t n = read(fd, to + len, size - len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			break;
		len += (size_t)n;
	}
	return len;
}

struct stat_line {
	char name[32];
	char state;
	unsigned flags; /* PF_... of linux/sched.h */
	long threads;
	unsigned long long memory; /* that it can reach; 0: it has given all up */
	unsigned long long guest; /* clock ticks in which KVM ran a guest */
};

/* The name, in parentheses, may hold anything. */
static bool read_stat(const char *path, struct stat_line *ret)
{
	char text[STAT_SIZE];
	size_t len = qemu_process_read_file(path, text, sizeof(text) - 1);
	const char *name = memchr(text, '(', len);
	char *end;

	text[len] = '\0';
	end = strrchr(text, ')');
	if (!name || !end || end < name)
		return false;
	*end = '\0';
	snprintf(ret->name, sizeof(ret->name), "%s", name + 1);
	return sscanf(end + 1,
		      " %c %*s %*s %*s %*s %*s %u %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %ld %*s"
		      " %*s %llu %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s"
		      " %*s %*s %*s %llu",
		      &ret->state, &ret->flags, &ret->threads, &ret->memory, &ret->guest) == 5;
}

static bool is_number(const char *name)
{
	return isdigit((unsigned char)name[0]);
}

/* A leader that ends has no command line any more, but its threads have. */
static bool thread_matches(const char *pid, const char *uuid, char *text)
{
	char path[PATH_SIZE];
	struct stat_line stat;
	struct dirent *entry;
	_cleanup_(closedirp) DIR *tasks = NULL;

	/* In any state: a process gives up its memory before it is a zombie. */
	snprintf(path, sizeof(path), "/proc/%.12s/stat", pid);
	if (!read_stat(path, &stat) || stat.threads < 2)
		return false;
	snprintf(path, sizeof(path), "/proc/%.12s/task", pid);
	tasks = opendir(path);
	while (tasks && (entry = readdir(tasks))) {
		if (!is_number(entry->d_name))
			continue;
		snprintf(path, sizeof(path), "/proc/%.12s/task/%.12s/cmdline", pid, entry->d_name);
		if (qemu_process_cmdline_matches(
			    text, qemu_process_read_file(path, text, CMDLINE_MAX), uuid))
			return true;
	}
	return false;
}

static bool pid_matches(const char *pid, const char *uuid, char *text)
{
	char path[PATH_SIZE];
	size_t len;

	snprintf(path, sizeof(path), "/proc/%.12s/cmdline", pid);
	len = qemu_process_read_file(path, text, CMDLINE_MAX);
	return (len ? qemu_process_cmdline_matches(text, len, uuid)
		    : thread_matches(pid, uuid, text)) &&
	       process_origin_may_be_libvirt("", (pid_t)strtol(pid, NULL, 10));
}

/* False: it is certainly not the guest's. */
static bool may_match(const struct dirent *entry, const char *uuid, char *text)
{
	char path[PATH_SIZE];
	struct stat_line stat;
	size_t len, found_len;
	const char *found;

	if (!is_number(entry->d_name) || known_process_is_other(entry, uuid))
		return false;
	snprintf(path, sizeof(path), "/proc/%.12s/cmdline", entry->d_name);
	len = qemu_process_read_file(path, text, CMDLINE_MAX);
	found = guest_of_cmdline(text, len, &found_len);
	snprintf(path, sizeof(path), "/proc/%.12s/stat", entry->d_name);
	if (found && found_len)
		known_process_note(entry, found, found_len);
	else if (!len && read_stat(path, &stat) && (stat.flags & IS_OF_KERNEL))
		known_process_note(entry, "", 0);
	return found || !len;
}

int qemu_process_find(const char *uuid, pid_t *ret_pid)
{
	_cleanup_(closedirp) DIR *proc = opendir("/proc");
	_cleanup_(freep) char *text = mem_array(1, CMDLINE_MAX);
	struct dirent *entry;

	if (!proc)
		return -errno;
	for (;;) {
		errno = 0;
		entry = readdir(proc);
		if (!entry)
			return errno ? -errno : -ESRCH;
		if (may_match(entry, uuid, text) && pid_matches(entry->d_name, uuid, text)) {
			*ret_pid = (pid_t)strtol(entry->d_name, NULL, 10);
			return 0;
		}
	}
}

bool qemu_process_each(void (*tell)(void *context, const char *uuid, pid_t pid), void *context)
{
	_cleanup_(closedirp) DIR *proc = opendir("/proc");
	_cleanup_(freep) char *text = mem_array(1, CMDLINE_MAX + 1);
	struct dirent *entry;

	while (proc && (errno = 0, entry = readdir(proc))) {
		char path[PATH_SIZE];
		const char *uuid;
		size_t len, uuid_len;
		pid_t pid;

		if (!is_number(entry->d_name))
			continue;
		snprintf(path, sizeof(path), "/proc/%.12s/cmdline", entry->d_name);
		len = qemu_process_read_file(path, text, CMDLINE_MAX);
		text[len] = '\0';
		uuid = guest_of_cmdline(text, len, &uuid_len);
		pid = (pid_t)strtol(entry->d_name, NULL, 10);
		if (uuid && process_origin_may_be_libvirt("", pid))
			tell(context, uuid, pid);
	}
	return proc && errno == 0;
}

int qemu_process_open(const char *uuid, int *ret_pidfd, pid_t *ret_pid)
{
	_cleanup_(freep) char *text = mem_array(1, CMDLINE_MAX);

	for (;;) {
		char number[16];
		pid_t pid;
		int fd, r = qemu_process_find(uuid, &pid);

		if (r < 0)
			return r;
		fd = pidfd_open(pid, 0);
		if (fd < 0 && errno != ESRCH)
			return -errno;
		snprintf(number, sizeof(number), "%d", (int)pid);
		/* Between the two looks the number may have become another's. */
		if (fd >= 0 && pid_matches(number, uuid, text)) {
			*ret_pidfd = fd;
			*ret_pid = pid;
			return 0;
		}
		if (fd >= 0)
			close(fd);
	}
}

int qemu_process_wait(int pidfd, uint64_t timeout_ms)
{
	uint64_t end = clock_ms() + timeout_ms, now;

	while ((now = clock_ms()) <= end) {
		struct pollfd p = { .fd = pidfd, .events = POLLIN };
		int n = poll(&p, 1, (int)(end - now));

		if (n > 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return -errno;
	}
	return -ETIMEDOUT;
}

/*
 * Whether all its threads are ending and have given up their memory, so that it is not found
 * (qemu_process_find()). A killed process gets no new ones (copy_process() of kernel/fork.c). But
 * the list of them breaks off, or leaves some out, where one goes while it is read (next_tid() of
 * fs/proc/base.c): so they are counted. A thread that cannot be read counts as not ended.
 */
static bool threads_ended(pid_t pid)
{
	_cleanup_(closedirp) DIR *tasks = NULL;
	struct dirent *entry;
	struct stat_line stat;
	char path[PATH_SIZE];
	long unseen;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	if (!read_stat(path, &stat))
		return false;
	unseen = stat.threads;
	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	while (tasks && (entry = readdir(tasks))) {
		if (!is_number(entry->d_name))
			continue;
		unseen--;
		snprintf(path, sizeof(path), "/proc/%d/task/%.12s/stat", (int)pid, entry->d_name);
		errno = 0;
		if (read_stat(path, &stat) ? !(stat.flags & IS_EXITING) || stat.memory
					   : errno != ENOENT && errno != ESRCH)
			return false;
	}
	return tasks && unseen <= 0;
}

bool qemu_process_frees_memory(pid_t pid)
{
	_cleanup_(closedirp) DIR *tasks = NULL;
	struct dirent *entry;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	while (tasks && (entry = readdir(tasks))) {
		struct stat_line stat;

		snprintf(path, sizeof(path), "/proc/%d/task/%.12s/stat", (int)pid, entry->d_name);
		if (is_number(entry->d_name) && read_stat(path, &stat) &&
		    (stat.flags & IS_EXITING) && !stat.memory && stat.state == 'R')
			return true;
	}
	return false;
}

int qemu_process_end(int pidfd, pid_t pid, uint64_t timeout_ms)
{
	uint64_t end = clock_ms() + timeout_ms;

	if (pidfd_send_signal(pidfd, SIGKILL, NULL, 0) < 0)
		return errno == ESRCH ? 0 : -errno;
	do {
		if (qemu_process_wait(pidfd, 0) == 0 || threads_ended(pid))
			return 0;
		qemu_process_wait(pidfd, 1);
	} while (clock_ms() <= end);
	return -ETIMEDOUT;
}

int qemu_process_kill(const char *uuid, uint64_t timeout_ms)
{
	uint64_t end = clock_ms() + timeout_ms, now;
	int r;

	do {
		int fd = -1;
		pid_t pid;

		r = qemu_process_open(uuid, &fd, &pid);
		if (r < 0)
			return r == -ESRCH ? 0 : r;
		if (pidfd_send_signal(fd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
			r = -errno;
		now = clock_ms();
		if (r == 0)
			r = qemu_process_wait(fd, end > now ? end - now : 0);
		close(fd);
	} while (r == 0);
	return r;
}

static bool is_vcpu(const char *comm)
{
	return strncmp(comm, "CPU ", 4) == 0 || strncmp(comm, "ALL CPUs", 8) == 0;
}

struct vcpu {
	uint64_t ns, waited_ns;
	bool ran, by_kvm, stopped, awake, ending;
};

/*
 * One thread's statistics; false if it is no virtual CPU. KVM has a stopped one read out its
 * registers and counters, on every request: only time within the guest proves anything.
 */
static bool read_vcpu(pid_t pid, const char *task, struct vcpu *ret)
{
	char path[PATH_SIZE], text[STAT_SIZE];
	struct stat_line stat;
	unsigned long long ns, waited_ns;
	size_t len;

	snprintf(path, sizeof(path), "/proc/%d/task/%.12s/stat", (int)pid, task);
	if (!read_stat(path, &stat) || !is_vcpu(stat.name))
		return false;
	snprintf(path, sizeof(path), "/proc/%d/task/%.12s/schedstat", (int)pid, task);
	len = qemu_process_read_file(path, text, sizeof(text) - 1);
	text[len] = '\0';
	if (sscanf(text, "%llu %llu", &ns, &waited_ns) != 2)
		return false;
	*ret = (struct vcpu){
		.ns = ns,
		.waited_ns = waited_ns,
		.ran = strstr(stat.name, "/KVM") ? stat.guest > 0 : ns >= TCG_RAN_NS,
		.by_kvm = strstr(stat.name, "/KVM") != NULL,
		.stopped = stat.state == 'T',
		.awake = stat.state == 'R',
		.ending = (stat.flags & IS_EXITING) != 0,
	};
	return true;
}

int qemu_process_vcpus_read(pid_t pid, struct qemu_process_vcpus *ret)
{
	struct qemu_process_vcpus sum = { .stopped = true };
	_cleanup_(closedirp) DIR *tasks = NULL;
	struct dirent *entry;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	if (!tasks)
		return errno == ENOENT ? -ESRCH : -errno;
	while ((entry = readdir(tasks))) {
		struct vcpu vcpu;

		errno = 0;
		if (!is_number(entry->d_name) || !read_vcpu(pid, entry->d_name, &vcpu)) {
			/* Only what is gone may be left out. */
			if (errno && errno != ENOENT && errno != ESRCH)
				return -errno;
			continue;
		}
		sum.count++;
		sum.total_ns += vcpu.ns;
		sum.waited_ns += vcpu.waited_ns;
		sum.most_ns = vcpu.ns > sum.most_ns ? vcpu.ns : sum.most_ns;
		sum.ran |= vcpu.ran;
		sum.by_kvm |= vcpu.by_kvm;
		sum.stopped &= vcpu.stopped;
		sum.awake |= vcpu.awake;
		sum.ending += vcpu.ending;
	}
	if (sum.count == 0)
		return -ESRCH;
	*ret = sum;
	return 0;
}

int qemu_process_vcpu_threads(pid_t pid, pid_t *ret, size_t max)
{
	_cleanup_(closedirp) DIR *tasks = NULL;
	struct dirent *entry;
	char path[PATH_SIZE];
	size_t n = 0;

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	if (!tasks)
		return -errno;
	while (n < max && (entry = readdir(tasks))) {
		struct stat_line stat;

		snprintf(path, sizeof(path), "/proc/%d/task/%.12s/stat", (int)pid, entry->d_name);
		if (is_number(entry->d_name) && read_stat(path, &stat) && is_vcpu(stat.name))
			ret[n++] = (pid_t)strtol(entry->d_name, NULL, 10);
	}
	return (int)n;
}

bool qemu_process_vcpus_stood(const struct qemu_process_vcpus *before,
			      const struct qemu_process_vcpus *now)
{
	return now->total_ns <= before->total_ns + (uint64_t)PROCESS_VCPU_SLACK_NS * now->count;
}

uint64_t qemu_process_huge_bytes(pid_t pid)
{
	static const char key[] = "\nHugetlbPages:";
	char path[PATH_SIZE], text[4096];
	const char *line;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	text[qemu_process_read_file(path, text, sizeof(text) - 1)] = '\0';
	line = strstr(text, key);
	return line ? strtoull(line + strlen(key), NULL, 10) * 1024 : 0;
}

bool qemu_process_is_arrival(pid_t pid)
{
	_cleanup_(freep) char *text = mem_array(1, CMDLINE_MAX);
	char path[PATH_SIZE];
	size_t len;

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	len = qemu_process_read_file(path, text, CMDLINE_MAX);
	/* It stands near the end, unlike the uuid. */
	return len == 0 || len == CMDLINE_MAX || qemu_process_cmdline_waits(text, len);
}

int qemu_process_freeze(int pidfd, pid_t pid, uint64_t timeout_ms)
{
	uint64_t end = clock_ms() + timeout_ms;
	struct qemu_process_vcpus vcpus;
	int r;

	if (pidfd_send_signal(pidfd, SIGSTOP, NULL, 0) < 0)
		return -errno;
	for (;;) {
		r = qemu_process_vcpus_read(pid, &vcpus);
		if (r == 0 && vcpus.stopped)
			return 0;
		if (r < 0 || clock_ms() > end)
			break;
		clock_sleep(1);
	}
	qemu_process_thaw(pidfd);
	return r < 0 ? r : -ETIMEDOUT;
}

int qemu_process_thaw(int pidfd)
{
	return pidfd_send_signal(pidfd, SIGCONT, NULL, 0) < 0 ? -errno : 0;
}
