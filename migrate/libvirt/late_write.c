/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/late_write.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/network_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

enum {
	LOOK_MS = 20,
	PATH_SIZE = 300,
	FDINFO_SIZE = 4096,
	LOCKS_SIZE = 1024 * 1024,
	WRITE_BYTE = 101, /* which QEMU locks of an image that it writes (RAW_LOCK_PERM_BASE) */
};

struct noted {
	char uuid[40];
	pid_t pid;
	char (*inodes)[LATE_WRITE_INODE_SIZE];
	size_t n;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct noted *noted; /* under lock */
static size_t noted_n;

/* ---------------------------------------------------------------- locks */

/* "3: OFDLCK ADVISORY  READ -1 fe:00:1234 100 101"; the end may be "EOF". */
static bool is_about_writing(const char *line, char ret_inode[LATE_WRITE_INODE_SIZE])
{
	unsigned long long first, last;
	const char *kind = strstr(line, "OFDLCK"), *end = strchr(line, '\n');
	char to[24];

	if (!kind || (end && kind > end) ||
	    sscanf(kind, "OFDLCK %*s %*s %*s %39s %llu %23s", ret_inode, &first, to) != 3)
		return false;
	last = strcmp(to, "EOF") == 0 ? WRITE_BYTE : strtoull(to, NULL, 10);
	return first <= WRITE_BYTE && last >= WRITE_BYTE;
}

bool late_write_next(const char **lines, char ret_inode[LATE_WRITE_INODE_SIZE])
{
	while (**lines) {
		const char *line = *lines, *end = strchr(line, '\n');

		*lines = end ? end + 1 : line + strlen(line);
		if (is_about_writing(line, ret_inode))
			return true;
	}
	return false;
}

size_t late_write_count(const char *lines, const char *inode)
{
	char found[LATE_WRITE_INODE_SIZE];
	size_t n = 0;

	while (late_write_next(&lines, found))
		n += strcmp(found, inode) == 0;
	return n;
}

/* Calls with the fdinfo of each open file of the process. */
static void each_file(pid_t pid, void (*see)(void *context, const char *text), void *context)
{
	char path[PATH_SIZE], text[FDINFO_SIZE];
	struct dirent *entry;
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/fdinfo", (int)pid);
	dir = opendir(path);
	while (dir && (entry = readdir(dir))) {
		snprintf(path, sizeof(path), "/proc/%d/fdinfo/%s", (int)pid, entry->d_name);
		text[qemu_process_read_file(path, text, sizeof(text) - 1)] = '\0';
		see(context, text);
	}
	if (dir)
		closedir(dir);
}

/* ---------------------------------------------------------------- before */

static void add_inodes(void *context, const char *text)
{
	struct noted *note = context;
	char inode[LATE_WRITE_INODE_SIZE];

	while (late_write_next(&text, inode)) {
		note->inodes = mem_resize(note->inodes, note->n + 1, sizeof(*note->inodes));
		snprintf(note->inodes[note->n++], sizeof(*note->inodes), "%s", inode);
	}
}

static void forget_locked(size_t i)
{
	free(noted[i].inodes);
	noted[i] = noted[--noted_n];
}

void late_write_note(const char *uuid, pid_t pid)
{
	struct noted note = { .pid = pid };

	snprintf(note.uuid, sizeof(note.uuid), "%s", uuid);
	each_file(pid, add_inodes, &note);
	/* A process that is ending shows no files any more: the earlier note holds. */
	if (!note.n)
		return;
	pthread_mutex_lock(&lock);
	for (size_t i = noted_n; i-- > 0;)
		if (strcasecmp(noted[i].uuid, uuid) == 0)
			forget_locked(i);
	noted = mem_resize(noted, noted_n + 1, sizeof(*noted));
	noted[noted_n++] = note;
	pthread_mutex_unlock(&lock);
}

/* ---------------------------------------------------------------- after */

struct count {
	const char *inode;
	size_t n;
};

static void count_file(void *context, const char *text)
{
	struct count *count = context;

	count->n += late_write_count(text, count->inode);
}

static void count_guest(void *context, const char *uuid, pid_t pid)
{
	each_file(pid, count_file, context);
}

/* Guests that share a disk lock it, too: each lock that they hold is one fewer to explain. */
static bool is_written(const char *locks, const char *inode)
{
	struct count held = { .inode = inode };
	size_t all = late_write_count(locks, inode);

	return all && (!qemu_process_each(count_guest, &held) || all > held.n);
}

static bool any_is_written(const char *locks, const struct noted *note)
{
	for (size_t i = 0; i < note->n; i++)
		if (is_written(locks, note->inodes[i]))
			return true;
	return false;
}

/* For free(). */
static char *read_locks(void)
{
	char *locks = mem_array(1, LOCKS_SIZE);

	locks[qemu_process_read_file("/proc/locks", locks, LOCKS_SIZE - 1)] = '\0';
	return locks;
}

/* A finished write is forgotten: a later lock on the image belongs to another process. */
bool late_write_is_left(const char *uuid)
{
	_cleanup_(freep) char *locks = NULL;
	bool left = false;

	pthread_mutex_lock(&lock);
	for (size_t i = noted_n; i-- > 0;) {
		if (uuid && strcasecmp(noted[i].uuid, uuid) != 0)
			continue;
		if (!locks)
			locks = read_locks();
		if (any_is_written(locks, &noted[i]))
			left = true;
		else
			forget_locked(i);
	}
	pthread_mutex_unlock(&lock);
	return left || network_disk_write_is_left(uuid);
}

bool late_write_waits_for_memory(const char *uuid)
{
	pid_t pid = 0;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < noted_n; i++)
		if (strcasecmp(noted[i].uuid, uuid) == 0)
			pid = noted[i].pid;
	pthread_mutex_unlock(&lock);
	return pid && qemu_process_frees_memory(pid);
}

const char *late_write_text(const char *uuid)
{
	if (late_write_waits_for_memory(uuid))
		return "its QEMU process has exited, but the disks stay locked until the kernel "
		       "has freed its memory";
	return "its QEMU process is gone, but one of its writes is still in flight (io_uring or a "
	       "network disk), probably waiting for storage";
}

int late_write_wait(const char *uuid, uint64_t timeout_ms)
{
	uint64_t end_ms = clock_ms() + timeout_ms;

	while (late_write_is_left(uuid)) {
		if (clock_ms() >= end_ms)
			return -ETIMEDOUT;
		clock_sleep(LOOK_MS);
	}
	return 0;
}
