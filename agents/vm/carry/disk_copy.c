/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/carry/disk_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "image/qcow2.h"
#include "image/qemu_img.h"
#include "process/run.h"

enum { CREATE_MS = 60000, CREATE_ERRORS_MAX = 300 };
enum { SPARE_BYTES = 64 << 20 };	/* a copy leaves this much free */

static int say_error(struct buf *why, const char *verb, const char *path, int error)
{
	buf_reset(why);
	buf_printf(why, "%s cannot be %s: %s", path, verb, strerror(-error));
	return error;
}

/* With its slash. */
static char *directory_of(const Wire__CarriedDisk *disk)
{
	const char *slash = strrchr(disk->file, '/');

	return mem_strndup(disk->file, slash ? (size_t)(slash - disk->file) + 1 : 0);
}

/* The two nodes have different tags, for they may share a directory after all. */
static char *tag_of(const struct disk_copy *copy, size_t at)
{
	_cleanup_(freep) char *directory = directory_of(copy->carry->disks[at]);

	return mem_printf("%s.clusterd-carry-%s-%" PRIu64 "-%zu.%s", directory, copy->uuid,
			  copy->carry->id, at, copy->is_source ? "from" : "to");
}

/* 1: both names are of one file; 0: they are not, or one is missing; -errno: unknown. */
static int is_tagged(const char *path, const char *tag)
{
	struct stat a, b;

	if (lstat(path, &a) < 0 || lstat(tag, &b) < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static int sync_directory(const Wire__CarriedDisk *disk, struct buf *why)
{
	_cleanup_(freep) char *directory = directory_of(disk);
	int r = file_sync(directory);

	return r < 0 ? say_error(why, "synced", directory, r) : 0;
}

/* ---------------------------------------------------------------- source */

/* QEMU copies what the guest sees, and nothing else that an image holds. NULL: nothing is lost. */
static const char *qcow2_obstacle(const char *path, uint64_t *ret_size)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	struct qcow2_header start;

	if (!qcow2_read(fd, QCOW2_NEED_FEATURES, &start))
		return "cannot be read as a qcow2 image";
	if (start.backing_at)
		return "has a backing file: flatten the image first (virsh blockpull)";
	if (start.snapshots)
		return "has internal snapshots, which would be lost: delete them first";
	if (start.encryption)
		return "is encrypted, and encrypted images cannot be copied";
	if (start.incompatible & QCOW2_HAS_DATA_FILE)
		return "has an external data file, and such images cannot be copied";
	*ret_size = start.size;
	return NULL;
}

int disk_copy_measure(Wire__CarriedDisk *disk, struct buf *why)
{
	const char *obstacle = NULL;
	struct stat st;

	if (lstat(disk->file, &st) < 0)
		return say_error(why, "read", disk->file, -errno);
	disk->used = (uint64_t)st.st_blocks * 512;
	disk->size = disk->room = ((uint64_t)st.st_size + 511) / 512 * 512;
	disk->uid = st.st_uid;
	disk->gid = st.st_gid;
	disk->mode = st.st_mode & 0666;
	if (!S_ISREG(st.st_mode)) {
		obstacle = "is a link or a device: only regular files named directly in the "
			   "definition can be copied";
	} else if (strcmp(disk->format, "qcow2") == 0) {
		obstacle = qcow2_obstacle(disk->file, &disk->size);
		/* The copy has tables for all clusters, and the guest goes on writing. */
		disk->room = disk->used + disk->used / 16 + disk->size / 4096;
	} else if (strcmp(disk->format, "raw") != 0) {
		obstacle = "is neither raw nor qcow2";
	}
	if (!obstacle)
		return 0;
	buf_printf(why, "disk %s (%s) %s", disk->target, disk->file, obstacle);
	return -EOPNOTSUPP;
}

int disk_copy_tag(const struct disk_copy *copy, struct buf *why)
{
	for (size_t i = 0; i < copy->carry->n_disks; i++) {
		const Wire__CarriedDisk *disk = copy->carry->disks[i];
		_cleanup_(freep) char *tag = tag_of(copy, i);
		int r;

		if (link(disk->file, tag) < 0 && errno != EEXIST)
			return say_error(why, "hard-linked", disk->file, -errno);
		r = sync_directory(disk, why);
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---------------------------------------------------------------- destination */

static int say_taken(const Wire__CarriedDisk *disk, struct buf *why)
{
	buf_printf(why, "%s already exists and will not be overwritten: choose another node, or "
		   "move that file away. Before you move it, check that it is not the VM's own "
		   "disk on a shared mount",
		   disk->file);
	return -EEXIST;
}

/* Disks on one file system need their room together. */
static uint64_t room_needed(const Wire__Carry *carry, dev_t device)
{
	uint64_t bytes = SPARE_BYTES;

	for (size_t i = 0; i < carry->n_disks; i++) {
		_cleanup_(freep) char *directory = directory_of(carry->disks[i]);
		struct stat st;

		if (stat(directory, &st) == 0 && st.st_dev == device)
			bytes += carry->disks[i]->room;
	}
	return bytes;
}

static int check_place(const struct disk_copy *copy, size_t at, struct buf *why)
{
	const Wire__CarriedDisk *disk = copy->carry->disks[at];
	_cleanup_(freep) char *directory = directory_of(disk), *tag = tag_of(copy, at);
	char needs[TEXT_QUANTITY_SIZE], has[TEXT_QUANTITY_SIZE];
	uint64_t needed, available;
	struct statvfs fs;
	struct stat st;

	if (lstat(disk->file, &st) == 0 && is_tagged(disk->file, tag) != 1)
		return say_taken(disk, why);
	if (stat(directory, &st) < 0 || statvfs(directory, &fs) < 0) {
		if (errno != ENOENT)
			return say_error(why, "read", directory, -errno);
		buf_printf(why, "the directory %s for disk %s does not exist: create it, or mount "
			   "its file system", directory, disk->target);
		return -ENOENT;
	}
	needed = room_needed(copy->carry, st.st_dev);
	available = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (needed <= available)
		return 0;
	buf_printf(why,
		   "%s has %s free, but the copy needs %s: free up space, or choose another node",
		   directory, text_format_bytes(has, available), text_format_bytes(needs, needed));
	return -ENOSPC;
}

int disk_copy_check(const struct disk_copy *copy, struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < copy->carry->n_disks; i++)
		r = check_place(copy, i, why);
	return r;
}

static int create_image(const Wire__CarriedDisk *disk, const char *tag, struct buf *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .errors_max = CREATE_ERRORS_MAX,
				 .is_private = true, .death_signal = SIGKILL };
	const char *format = strcmp(disk->format, "qcow2") == 0 ? "qcow2" : "raw";
	const struct qemu_img_new image = { tag, format, disk->size };
	int r;

	qemu_img_create(&argv, QEMU_IMG_OF_SYSTEM, &image);
	r = run_program(&run, NULL, 0, CREATE_MS, &result);
	if (r < 0)
		return say_error(why, "run", "qemu-img", r);
	if (result.exited && result.status == 0)
		return 0;
	buf_printf(why, "%s cannot be created: %s", disk->file,
		   result.timed_out ? "qemu-img did not finish within a minute"
				    : buf_str(&result.errors));
	return -EIO;
}

/* The file is made under its tag, and link() replaces nothing. */
static int make_file(const struct disk_copy *copy, size_t at, struct buf *why)
{
	const Wire__CarriedDisk *disk = copy->carry->disks[at];
	_cleanup_(freep) char *tag = tag_of(copy, at);
	int r;

	if (is_tagged(disk->file, tag) == 1)
		return sync_directory(disk, why);
	unlink(tag);
	r = create_image(disk, tag, why);
	if (r < 0)
		return r;
	if (lchown(tag, disk->uid, disk->gid) < 0 || chmod(tag, disk->mode & 0666) < 0)
		return say_error(why, "given its owner and mode", disk->file, -errno);
	r = file_sync(tag);
	if (r == 0 && link(tag, disk->file) < 0)
		r = -errno;
	if (r == -EEXIST)
		return say_taken(disk, why);
	return r < 0 ? say_error(why, "created", disk->file, r) : sync_directory(disk, why);
}

int disk_copy_make(const struct disk_copy *copy, struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < copy->carry->n_disks; i++)
		r = make_file(copy, i, why);
	return r;
}

/* ---------------------------------------------------------------- afterwards */

static int remove_name(const char *path, const Wire__CarriedDisk *disk, struct buf *why)
{
	if (unlink(path) == 0)
		return sync_directory(disk, why);
	return errno == ENOENT || errno == ENOTDIR ? 0 : say_error(why, "deleted", path, -errno);
}

int disk_copy_confirm(const struct disk_copy *copy, struct buf *why)
{
	for (size_t i = 0; i < copy->carry->n_disks; i++) {
		const Wire__CarriedDisk *disk = copy->carry->disks[i];
		_cleanup_(freep) char *tag = tag_of(copy, i);
		int r = file_sync(disk->file);

		/* A forced cluster may not know that this copy is gone, and deletes none. */
		if (r == -ENOENT && copy->carry->keeps_both)
			continue;
		/* Without the disk's name, the tag may be the last one of the good copy. */
		if (r < 0)
			return say_error(why, "confirmed as the good copy", disk->file, r);
		r = remove_name(tag, disk, why);
		if (r < 0)
			return r;
	}
	return 0;
}

/* QEMU and its tools lock bytes of each image that they have open. */
static bool is_locked(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static int drop_file(const struct disk_copy *copy, size_t at, struct buf *said)
{
	const Wire__CarriedDisk *disk = copy->carry->disks[at];
	_cleanup_(freep) char *tag = tag_of(copy, at);
	const char *done = NULL;
	int r = is_tagged(disk->file, tag);

	if (r < 0)
		return say_error(said, "read", disk->file, r);
	if (r == 1 && copy->carry->keeps_both) {
		done = "was kept, because it may have been used: delete it if it holds no data "
		       "that you need";
	} else if (r == 1) {
		r = is_locked(disk->file) ? say_error(said, "deleted", disk->file, -EBUSY)
					  : remove_name(disk->file, disk, said);
		if (r < 0)
			return r;
		done = "was deleted";
	} else if (copy->is_source) {
		done = access(disk->file, F_OK) == 0 ? "was kept, because it is now a different "
						       "file"
						     : "no longer exists";
	}
	if (done)
		buf_printf(said, "%s%s %s", said->len ? "; " : "", disk->file, done);
	return remove_name(tag, disk, said);
}

int disk_copy_drop(const struct disk_copy *copy, struct buf *said)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < copy->carry->n_disks; i++)
		r = drop_file(copy, i, said);
	return r;
}
