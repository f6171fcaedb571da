/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/guest_mount.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <mntent.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/disk_server.h"
#include "clusterctl/cli/subprocess.h"
#include "file/file.h"
#include "process/clock.h"
#include "process/run.h"

/* The source of our mounts is this and the process that keeps them. */
#define SOURCE "clusterd-backup:"
/* guestmount answers a file system that it cannot mount with a list of those that it sees. */
#define NO_FILESYSTEM "/dev/none"

enum {
	MOUNT_MINUTES = 20, /* libguestfs builds its VM at its first use */
	RELEASE_MS = 60000,
	LOOK_MS = 100,
	ERRORS_MAX = 16 * 1024,
};

/* 0 if the uppermost mount there is not ours. */
static pid_t keeper_of(const char *directory)
{
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	const struct mntent *entry;
	pid_t keeper = 0;

	while (mounts && (entry = getmntent(mounts)))
		if (strcmp(entry->mnt_dir, directory) == 0 &&
		    sscanf(entry->mnt_fsname, SOURCE "%d", &keeper) != 1)
			keeper = 0;
	if (mounts)
		endmntent(mounts);
	return keeper;
}

int guest_mount_check_directory(const char *typed, char **ret_directory, struct buf *why)
{
	_cleanup_(freep) char *path = realpath(typed, NULL);
	DIR *directory = path ? opendir(path) : NULL;
	int error = errno, entries = 0;

	if (!directory) {
		buf_printf(why, "%s must be an empty directory: %s", typed, strerror(error));
		return -error;
	}
	while (entries <= 2 && readdir(directory))
		entries++;
	closedir(directory);
	if (entries > 2 || keeper_of(path)) {
		buf_printf(why, "%s is not empty, and a mount would hide its contents", typed);
		return -ENOTEMPTY;
	}
	*ret_directory = steal_ptr(path);
	return 0;
}

/* ---------------------------------------------------------------- the keeper */

/* Returns when the mount has ended or failed. True: ended. */
static bool run_guestmount(const struct guest_mount *mount, const struct argv *disks,
			   const char *filesystem, struct buf *ret_errors)
{
	_cleanup_(argv_free) struct argv words = { 0 };
	/* Only SIGKILL ends a guestmount that hangs, but then it cannot unmount a directory. */
	const struct run run = { .argv = &words, .errors_max = ERRORS_MAX, .directory = "/",
				 .keeps_environment = true,
				 .death_signal = mount->is_held ? SIGKILL : SIGTERM };
	_cleanup_(run_result_free) struct run_result result = { 0 };

	argv_add_all(&words, "guestmount", "--ro", "--no-fork",
		     backup_point_is_encrypted(mount->point) ? "--format=raw" : "--format=qcow2",
		     NULL);
	for (size_t i = 0; i < disks->count; i++)
		argv_add_all(&words, "-a", disks->items[i], NULL);
	argv_add_all(&words, filesystem ? "-m" : "-i", filesystem, NULL);
	argv_add_all(&words, "-o", "ro", "-o", "noexec", "-o", NULL);
	argv_addf(&words, "fsname=" SOURCE "%d", (int)getpid());
	argv_add(&words, mount->directory);
	buf_reset(ret_errors);
	if (run_program(&run, NULL, 0, RUN_FOREVER, &result) < 0)
		return false;
	buf_append_str(ret_errors, buf_str(&result.errors));
	return result.exited && result.status == 0;
}

/* Its lines end with "\t/dev/sda1 (ext4)". */
static void read_filesystems(const char *errors, struct argv *ret)
{
	for (const char *at = errors; (at = strstr(at, "\t/dev/")); at++) {
		_cleanup_(freep) char *line = mem_strndup(at + 1, strcspn(at + 1, "\n"));

		if (!strstr(line, "(swap)") && !strstr(line, "(unknown)"))
			argv_add(ret, line);
	}
}

static void keep_mounted(const struct guest_mount *mount, const struct argv *disks, struct buf *why)
{
	_cleanup_(buf_free) struct buf errors = { 0 };
	_cleanup_(argv_free) struct argv found = { 0 };
	_cleanup_(freep) char *list = NULL;

	if (run_guestmount(mount, disks, mount->filesystem, &errors))
		return;
	/* Both "no operating system was found" and "multi-boot operating systems" have these. */
	if (!mount->filesystem && strstr(buf_str(&errors), "operating system"))
		run_guestmount(mount, disks, NO_FILESYSTEM, &errors);
	read_filesystems(buf_str(&errors), &found);
	if (!mount->filesystem && found.count == 1) {
		_cleanup_(freep) char *only = mem_strndup(found.items[0],
							  strcspn(found.items[0], " "));

		if (run_guestmount(mount, disks, only, &errors))
			return;
		argv_free(&found);
	}
	list = text_join((const char *const *)found.items, found.count, ", ");
	if (found.count && mount->filesystem)
		buf_printf(why,
			   "%s cannot be mounted; the disks contain %s", mount->filesystem, list);
	else if (found.count)
		buf_printf(why, "the disks contain no operating system, or more than one; choose a "
			   "file system with --filesystem: %s",
			   list);
	else if (strstr(buf_str(&errors), NO_FILESYSTEM))
		buf_append_str(why, "the disks contain no file system that libguestfs recognizes");
	else
		buf_printf(why, "guestmount failed (run libguestfs-test-tool for details): %.*s",
			   (int)strcspn(buf_str(&errors), "\n"), buf_str(&errors));
}

/* libguestfs cannot pass a key to QEMU, so it gets an encrypted disk from a server. */
static void serve_and_mount(const struct guest_mount *mount, struct buf *why)
{
	const struct backup_point *point = mount->point;
	_cleanup_(freep) struct disk_server *servers =
		mem_new_array(struct disk_server, point->n_disks);
	_cleanup_(argv_free) struct argv disks = { 0 };
	char directory[] = "/run/clusterd-mount.XXXXXX";
	bool serves = disk_server_is_needed(point);

	if (serves && !mkdtemp(directory))
		buf_printf(why, "%s cannot be created: %s", directory, strerror(errno));
	for (size_t i = 0; !why->len && i < point->n_disks; i++) {
		_cleanup_(freep) char *image =
			backup_point_image_path(point, point->disks[i].target);

		if (!serves)
			argv_add(&disks, image);
		else if (disk_server_start(&servers[i], point, i, directory, false, why) == 0)
			argv_addf(&disks, "nbd://?socket=%s", servers[i].socket);
	}
	if (!why->len)
		keep_mounted(mount, &disks, why);
	for (size_t i = 0; i < point->n_disks; i++)
		disk_server_stop(&servers[i]);
	if (serves)
		rmdir(directory);
}

struct holder {
	const char *directory;
	int report;
};

/*
 * Nobody would ever unmount a held mount whose holder was killed. guestmount ends by itself when
 * its mount goes, but may not have made that yet.
 */
static void *end_with_holder(void *context)
{
	const struct holder *holder = context;

	while (poll(&(struct pollfd){ .fd = holder->report }, 1, -1) < 1)
		continue;
	for (uint64_t end_ms = clock_ms() + RELEASE_MS; clock_ms() < end_ms; clock_sleep(LOOK_MS))
		umount2(holder->directory, MNT_DETACH | UMOUNT_NOFOLLOW);
	_exit(EXIT_FAILURE);
}

static _Noreturn void be_keeper(const struct guest_mount *mount, int report)
{
	struct holder holder = { mount->directory, report };
	pthread_t thread;
	_cleanup_(buf_free) struct buf why = { 0 };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	setsid();
	(void)!chdir("/");
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	/* With the other backend, libvirt would give the store's files to QEMU's user. */
	setenv("LIBGUESTFS_BACKEND", "direct", 1);
	setenv("LC_ALL", "C", 1);
	if (mount->is_held && pthread_create(&thread, NULL, end_with_holder, &holder) != 0)
		buf_append_str(&why, "cannot start a thread");
	else
		serve_and_mount(mount, &why);
	(void)!write(report, buf_str(&why), why.len);
	_exit(EXIT_SUCCESS);
}

/* ---------------------------------------------------------------- mounting, unmounting */

static int wait_for_mount(const char *directory, pid_t keeper, int report, struct buf *why)
{
	const uint64_t end_ms = clock_ms() + MOUNT_MINUTES * 60000;
	struct pollfd fd = { .fd = report, .events = POLLIN };

	while (keeper_of(directory) != keeper) {
		if (poll(&fd, 1, LOOK_MS) > 0) {
			char text[4096] = "";

			buf_append_str(why, read(report, text, sizeof(text) - 1) > 0
						    ? text : "guestmount exited");
			return -EIO;
		}
		if (subprocess_interrupted()) {
			buf_append_str(why, "the command was interrupted");
			return -EINTR;
		}
		if (clock_ms() > end_ms) {
			buf_printf(why, "guestmount is not ready after %d minutes", MOUNT_MINUTES);
			return -ETIMEDOUT;
		}
	}
	return 0;
}

int guest_mount_begin(const struct guest_mount *mount, struct buf *why)
{
	int report[2] = { -1, -1 }, r;
	pid_t keeper = pipe2(report, O_CLOEXEC) < 0 ? -1 : fork();

	if (keeper == 0) {
		close(report[0]);
		be_keeper(mount, report[1]);
	}
	r = keeper < 0 ? -errno : 0;
	close(report[1]);
	subprocess_hold_signals();
	if (r < 0)
		buf_printf(why, "cannot start a process: %s", strerror(-r));
	else
		r = wait_for_mount(mount->directory, keeper, report[0], why);
	if (r < 0 && keeper > 0) {
		kill(keeper, SIGKILL);
		waitpid(keeper, NULL, 0);
	}
	subprocess_let_signals();
	/* The keeper of a held mount ends when no process has this end of the pipe any more. */
	if (r < 0 || !mount->is_held)
		close(report[0]);
	return r;
}

int guest_mount_hold(const char *directory, pid_t *ret_keeper, struct buf *why)
{
	/* A link of the guest would lead to a file of this node. */
	const unsigned long flags = MS_RDONLY | MS_NODEV | MS_NOSUID | MS_NOEXEC | MS_NOSYMFOLLOW;
	pid_t keeper = keeper_of(directory);
	int top = mount(NULL, directory, NULL, MS_REMOUNT | MS_BIND | flags, NULL) < 0
			  ? -1
			  : open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int error = errno;

	umount2(directory, MNT_DETACH | UMOUNT_NOFOLLOW);
	if (top < 0 || !keeper) {
		buf_printf(why, "the guest's files cannot be opened: %s",
			   top < 0 ? strerror(error) : "guestmount exited");
		closep(&top);
		return -EIO;
	}
	*ret_keeper = keeper;
	return top;
}

/* A mount whose guestmount was killed answers nothing, so its parent is resolved then. */
static char *resolve(const char *typed)
{
	_cleanup_(freep) char *head = mem_strdup(typed), *tail = mem_strdup(typed), *parent = NULL;
	char *path = realpath(typed, NULL);

	if (path || !(parent = realpath(dirname(head), NULL)))
		return path;
	return mem_printf("%s/%s", strcmp(parent, "/") == 0 ? "" : parent, basename(tail));
}

int guest_mount_end(const char *typed, struct buf *why)
{
	_cleanup_(freep) char *directory = resolve(typed);
	pid_t keeper = directory ? keeper_of(directory) : 0;
	struct pollfd end = { .events = POLLIN };
	int r;

	if (!keeper) {
		buf_printf(why, "no backup is mounted at %s", typed);
		return -ENOENT;
	}
	end.fd = (int)syscall(SYS_pidfd_open, keeper, 0);
	r = umount2(directory, UMOUNT_NOFOLLOW) < 0 ? -errno : 0;
	if (r == -EBUSY)
		buf_printf(why, "%s is in use: leave the directory in every shell, and close the "
			   "programs that use it", typed);
	else if (r < 0)
		buf_printf(why, "%s cannot be unmounted: %s", typed, strerror(-r));
	else if (end.fd >= 0)
		poll(&end, 1, RELEASE_MS);
	if (end.fd >= 0)
		close(end.fd);
	return r;
}
