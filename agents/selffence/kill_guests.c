/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/selffence/kill_guests.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/network_disk.h"
#include "migrate/libvirt/process_origin.h"
#include "migrate/libvirt/qemu_process.h"

enum { PATH_SIZE = 50, STAT_SIZE = 1024, CMDLINE_MAX = 128 * 1024, IS_EXITING = 0x4 };
enum { STATUS_MAX = 1024 * 1024 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(FILE *, fclose);

struct search {
	char *const *uuids;
	size_t n;
	bool kill;
	int found;
};

static bool guest_is_listed(const struct search *search, const char *uuid)
{
	for (size_t i = 0; i < search->n; i++)
		if (strcasecmp(search->uuids[i], uuid) == 0)
			return true;
	return false;
}

/* The pid may have been reused since the guest was seen, so it is checked again. */
static void guest_process_kill(const char *uuid, pid_t pid)
{
	_cleanup_(freep) char *text = mem_array(1, CMDLINE_MAX);
	char path[PATH_SIZE];
	int fd = pidfd_open(pid, 0);

	if (fd < 0)
		return;
	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	if (qemu_process_cmdline_matches(text, qemu_process_read_file(path, text, CMDLINE_MAX),
					 uuid) &&
	    pidfd_send_signal(fd, SIGKILL, NULL, 0) == 0)
		fprintf(stderr, "beat ended-guest=%s\n", uuid);
	close(fd);
}

static void guest_process_visit(void *context, const char *uuid, pid_t pid)
{
	struct search *search = context;

	if (!guest_is_listed(search, uuid))
		return;
	search->found++;
	if (!search->kill)
		return;
	late_write_note(uuid, pid);
	guest_process_kill(uuid, pid);
}

int kill_guests_count(char *const *uuids, size_t n)
{
	struct search search = { .uuids = uuids, .n = n };

	return qemu_process_each(guest_process_visit, &search) ? search.found : -EIO;
}

/*
 * Has given up its memory, and with it its command line, but may have a write under way: PF_EXITING
 * of linux/sched.h, until only its exit status is left.
 */
static bool is_ending(const char *pid)
{
	char path[PATH_SIZE], text[STAT_SIZE];
	const char *rest;
	unsigned flags;
	long threads;
	size_t len;
	char state;

	snprintf(path, sizeof(path), "/proc/%.12s/stat", pid);
	len = qemu_process_read_file(path, text, sizeof(text) - 1);
	text[len] = '\0';
	rest = strrchr(text, ')');
	if (!rest || sscanf(rest + 1,
			    " %c %*s %*s %*s %*s %*s %u %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s"
			    " %ld", &state, &flags, &threads) != 3)
		return false;
	return (flags & IS_EXITING) && (state != 'Z' || threads > 1);
}

static bool any_is_ending(void)
{
	_cleanup_(closedirp) DIR *proc = opendir("/proc");
	struct dirent *entry;

	while (proc && (errno = 0, entry = readdir(proc)))
		if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9' &&
		    is_ending(entry->d_name) &&
		    process_origin_may_be_libvirt("", (pid_t)strtol(entry->d_name, NULL, 10)))
			return true;
	return !proc || errno;
}

/*
 * Until it becomes QEMU the process is a copy of libvirt's daemon, by name too. That daemon's own
 * pid is in driver.pid.
 */
static bool is_starting(const char *dir, const char *file)
{
	char path[PATH_MAX], text[STAT_SIZE];
	const char *name;
	size_t len;
	long pid;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	len = qemu_process_read_file(path, text, sizeof(text) - 1);
	text[len] = '\0';
	pid = strtol(text, NULL, 10);
	if (pid <= 0)
		return false;
	snprintf(path, sizeof(path), "/proc/%ld/cmdline", pid);
	len = qemu_process_read_file(path, text, sizeof(text) - 1);
	text[len] = '\0';
	name = strrchr(text, '/');
	name = name ? name + 1 : text;
	return strcmp(name, "libvirtd") == 0 || strcmp(name, "virtqemud") == 0;
}

bool kill_guests_any_starts(const char *dir)
{
	_cleanup_(closedirp) DIR *files = opendir(dir);
	struct dirent *entry;

	/* libvirt has started no guest since the boot. */
	if (!files && errno == ENOENT)
		return false;
	while (files && (errno = 0, entry = readdir(files))) {
		const char *end = strrchr(entry->d_name, '.');

		if (end && strcmp(end, ".pid") == 0 && strcmp(entry->d_name, "driver.pid") != 0 &&
		    is_starting(dir, entry->d_name))
			return true;
	}
	return !files || errno;
}

bool kill_guests_end(char *const *uuids, size_t n)
{
	struct search search = { .uuids = uuids, .n = n, .kill = true };
	bool starts = kill_guests_any_starts(KILL_GUESTS_LIBVIRT_DIR);

	/*
	 * In this order: a process that is starting or ending in one pass is seen by the next one,
	 * or is gone.
	 */
	return qemu_process_each(guest_process_visit, &search) && !search.found && !starts &&
	       !any_is_ending() && !late_write_is_left(NULL);
}

struct disk_search {
	struct search guests;
	const char *dir;
};

/* libvirt writes that file before the process becomes QEMU, and after each change of a disk. */
static bool status_has_network_disk(const char *dir, const char *uuid)
{
	_cleanup_(closedirp) DIR *files = opendir(dir);
	_cleanup_(freep) char *text = mem_array(1, STATUS_MAX);
	_cleanup_(freep) char *element = mem_printf("<uuid>%s</uuid>", uuid);
	bool is_known = false;
	struct dirent *entry;

	while (files && (entry = readdir(files))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, entry->d_name);
		const char *end = strrchr(entry->d_name, '.');

		if (!end || strcmp(end, ".xml") != 0)
			continue;
		text[qemu_process_read_file(path, text, STATUS_MAX - 1)] = '\0';
		if (!strcasestr(text, element))
			continue;
		if (network_disk_is_in(text))
			return true;
		is_known = true;
	}
	return !is_known;
}

static void guest_disks_visit(void *context, const char *uuid, pid_t pid)
{
	struct disk_search *search = context;

	if (!search->guests.found && guest_is_listed(&search->guests, uuid))
		search->guests.found = status_has_network_disk(search->dir, uuid);
}

bool kill_guests_have_network_disk(const char *dir, char *const *uuids, size_t n)
{
	struct disk_search search = { { .uuids = uuids, .n = n }, dir };

	return !qemu_process_each(guest_disks_visit, &search) || search.guests.found;
}

static bool is_network(const char *type)
{
	static const char *const types[] = { "nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "lustre",
					     "beegfs", "fuse" };

	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (strcmp(type, types[i]) == 0)
			return true;
	/* Nothing more is known about file systems that a process serves. */
	return strncmp(type, "fuse.", 5) == 0 && strcmp(type, "fuse.lxcfs") != 0;
}

bool kill_guests_may_write_on(const char *mountinfo)
{
	_cleanup_(fclosep) FILE *file = fopen(mountinfo, "re");
	_cleanup_(freep) char *line = NULL;
	size_t size = 0;

	while (file && getline(&line, &size, file) > 0) {
		const char *rest = strstr(line, " - ");
		char type[PATH_SIZE];

		if (!rest || sscanf(rest, " - %49s", type) != 1 || is_network(type))
			return true;
	}
	return !file || ferror(file);
}
