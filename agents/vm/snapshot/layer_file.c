/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/layer_file.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/vm/snapshot/bitmaps.h"
#include "agents/vm/snapshot_overlay.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/device/changes_file.h"
#include "file/file.h"
#include "image/image_tool.h"
#include "image/qemu_img.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/run.h"

enum { TOOL_ERRORS_MAX = 400 };
enum { COPY_MAX = 600 << 20 };	/* the file of changes of a device of 256 TiB */

struct mark {
	char word[4];
	uint32_t generation;
};

DEFINE_CLEANUP(DIR *, closedir);

static int sync_directory_of(const char *path)
{
	return strchr(path, '/') ? file_sync_above(path) : -EINVAL;
}

/* Hidden, so that nothing takes a half-made file for an image (image/overlay.h). */
static char *draft_path(const char *path)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;

	return mem_printf("%.*s.%s.new", (int)(name - path), path, name);
}

static int run_qemu_img(struct argv *argv, struct image_tool_limits limits, char *ret_why,
			size_t size)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const struct run run = { .argv = argv, .errors_max = TOOL_ERRORS_MAX,
				 .memory_bytes = limits.memory_bytes, .cpu_s = limits.cpu_s,
				 .is_private = true, .death_signal = SIGKILL };
	int r = run_program(&run, NULL, 0, limits.time_ms, &result);
	char time[TEXT_QUANTITY_SIZE];

	if (r == 0 && result.exited && result.status == 0)
		return 0;
	if (r == 0 && result.timed_out)
		snprintf(ret_why, size, "qemu-img did not end within %s",
			 text_format_ms(time, limits.time_ms));
	else
		snprintf(ret_why, size, "%s", r < 0 ? strerror(-r) : buf_str(&result.errors));
	return r < 0 ? r : result.timed_out ? -ETIME : -EIO;
}

/* As in libvirt, a refusal is no error: that file system may not need the change. */
static void take_owner(const char *path, const struct stat *of)
{
	if (chown(path, of->st_uid, of->st_gid) < 0 || chmod(path, (of->st_mode & 0660) | 0600) < 0)
		fprintf(stderr, "owner of=%s failed: %m\n", path);
}

/*
 * link() replaces nothing, however late it comes. The image is no younger than the one below, so it
 * is not taken for one that a guest has written.
 */
static int publish_image(const char *draft, const char *top, const struct stat *below)
{
	const struct timespec times[] = { below->st_mtim, below->st_mtim };
	int r;

	take_owner(draft, below);
	utimensat(AT_FDCWD, draft, times, 0);
	r = file_sync(draft);
	if (r == 0 && link(draft, top) < 0 && errno != EEXIST)
		r = -errno;
	unlink(draft);
	return r < 0 ? r : sync_directory_of(top);
}

static int add_bitmap(const char *image, uint64_t backup, char *ret_why, size_t size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };

	argv_add_all(&argv, QEMU_IMG_PATH, "bitmap", "--add", "-f", "qcow2", "--", image,
		     NULL);
	argv_addf(&argv, BITMAP_PREFIX "%" PRIu64, backup);
	return run_qemu_img(&argv, image_tool_limits_of(image, "qcow2"), ret_why, size);
}

int layer_file_make(const Wire__SnapshotLayer *layer, uint64_t backup, char *ret_why, size_t size)
{
	_cleanup_(freep) char *draft = draft_path(layer->top);
	_cleanup_(argv_free) struct argv argv = { 0 };
	char why[TOOL_ERRORS_MAX + 1] = "";
	struct stat below;
	int r;

	if (access(layer->top, F_OK) == 0) {
		r = sync_directory_of(layer->top);
	} else if (errno != ENOENT || stat(layer->below, &below) < 0) {
		r = -errno;
	} else {
		/* A draft that is left may be a second name of an image by now. */
		unlink(draft);
		qemu_img_create_overlay(&argv, QEMU_IMG_OF_SYSTEM, draft, layer->below,
					layer->format);
		r = run_qemu_img(&argv, image_tool_limits_of(layer->below, layer->format), why,
				 sizeof(why));
		/* A raw image loses the bitmap in the merge. */
		if (r == 0 && backup && strcmp(layer->format, "qcow2") == 0)
			r = add_bitmap(draft, backup, why, sizeof(why));
		if (r == 0)
			r = publish_image(draft, layer->top, &below);
	}
	if (r < 0)
		snprintf(ret_why, size, "cannot create an overlay on %.200s: %.300s", layer->below,
			 *why ? why : strerror(-r));
	return r;
}

/*
 * Where the file system cannot, as NFS 4.1, qemu-img would write every block instead. GFS2 does
 * that itself, because it has no unwritten extents.
 */
static bool reserves_quickly(const char *draft)
{
	enum { MAGIC_OF_GFS2 = 0x01161970 };
	_cleanup_(closep) int fd =
		open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	struct statfs fs;

	return fd >= 0 && fstatfs(fd, &fs) == 0 && fs.f_type != MAGIC_OF_GFS2 &&
	       fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 1) == 0;
}

static int create_empty(const char *draft, const char *format, uint64_t bytes,
			uint32_t cluster_bytes, bool reserves, char *ret_why, size_t size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct qemu_img_new image = { draft, format, bytes, "preallocation=off", cluster_bytes };

	unlink(draft);
	if (reserves && reserves_quickly(draft))
		image.options = "preallocation=falloc";
	qemu_img_create(&argv, QEMU_IMG_OF_SYSTEM, &image);
	/* No image is read, and a reservation that takes long is given up. */
	return run_qemu_img(&argv, image_tool_limits_for(0), ret_why, size);
}

int layer_file_make_empty(const char *path, const char *format, uint64_t bytes,
			  uint32_t cluster_bytes, bool reserves, const char *like, char *ret_why,
			  size_t size)
{
	_cleanup_(freep) char *draft = draft_path(path);
	char why[TOOL_ERRORS_MAX + 1] = "";
	struct stat st;
	int r;

	if (access(path, F_OK) == 0) {
		r = sync_directory_of(path);
	} else if (errno != ENOENT || stat(like, &st) < 0) {
		r = -errno;
	} else {
		r = create_empty(draft, format, bytes, cluster_bytes, reserves, why, sizeof(why));
		/* Other file systems may write zeros, too. */
		if (r == -ETIME && reserves) {
			*why = '\0';
			r = create_empty(draft, format, bytes, cluster_bytes, false, why,
					 sizeof(why));
		}
		if (r == 0)
			r = publish_image(draft, path, &st);
	}
	if (r < 0)
		snprintf(ret_why, size, "%.200s cannot be created: %.300s", path,
			 *why ? why : strerror(-r));
	return r;
}

int layer_file_relink(const char *image, const char *below, char *ret_why, size_t size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };

	if (overlay_names(image, below))
		return 0;
	argv_add_all(&argv, QEMU_IMG_PATH, "rebase", "-u", "-t", "writeback", "-f", "qcow2",
		     "-F", "qcow2", "-b", below, "--", image, NULL);
	return run_qemu_img(&argv, image_tool_limits_of(image, "qcow2"), ret_why, size);
}

static int replace_file(const char *path, const void *data, size_t len, const struct stat *like)
{
	_cleanup_(freep) char *draft = draft_path(path);
	_cleanup_(closep) int fd = -1;
	ssize_t n;

	unlink(draft);
	fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	n = write(fd, data, len);
	if (n >= 0 && (size_t)n != len)
		return -ENOSPC;
	if (n >= 0 && like)
		take_owner(draft, like);
	return n < 0 || fsync(fd) < 0 || rename(draft, path) < 0 ? -errno : sync_directory_of(path);
}

int layer_file_write(const char *path, const char *text)
{
	return replace_file(path, text, strlen(text), NULL);
}

int layer_file_copy(const char *from, const char *to)
{
	_cleanup_(closep) int fd = open(from, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	_cleanup_(freep) char *data = NULL;
	struct stat st;
	ssize_t n;

	if (fd < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode) || st.st_size > COPY_MAX)
		return -EFBIG;
	data = mem_array(1, (size_t)st.st_size + 1);
	n = read(fd, data, (size_t)st.st_size);
	if (n != st.st_size)
		return n < 0 ? -errno : -EIO;
	return replace_file(to, data, (size_t)n, &st);
}

static int delete_with_draft(const char *path)
{
	_cleanup_(freep) char *draft = draft_path(path);

	unlink(draft);
	if (unlink(path) < 0)
		return errno == ENOENT ? 0 : -errno;
	return sync_directory_of(path);
}

int layer_file_delete(const char *path)
{
	_cleanup_(freep) char *changes = mem_printf("%s" CHANGES_FILE_ENDING, path);

	delete_with_draft(changes);
	return delete_with_draft(path);
}

/* ---------------------------------------------------------------- marks */

int layer_file_mark(const char *top, uint64_t generation)
{
	const struct mark mark = { { 'G', 'O', 'N', 'E' }, htobe32((uint32_t)generation) };
	_cleanup_(closep) int fd = open(top, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

	if (fd < 0)
		return -errno;
	errno = EIO;
	return pwrite(fd, &mark, sizeof(mark), 0) != sizeof(mark) || fdatasync(fd) < 0 ? -errno : 0;
}

int layer_file_read_mark(const char *top, uint64_t generation, enum layer_mark *ret)
{
	_cleanup_(closep) int fd = open(top, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct mark mark = { 0 };

	if (fd < 0)
		return -errno;
	/* This node may remember the header from before another one wrote it. */
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	if (pread(fd, &mark, sizeof(mark), 0) < 0)
		return -errno;
	if (memcmp(mark.word, "GONE", sizeof(mark.word)) != 0)
		*ret = LAYER_UNMARKED;
	else if (be32toh(mark.generation) == (uint32_t)generation)
		*ret = LAYER_MARKED;
	else
		*ret = LAYER_MARKED_BY_OTHER;
	return 0;
}

/* ---------------------------------------------------------------- looking */

int layer_file_room(const char *path, struct layer_room *ret)
{
	struct statvfs fs;
	struct stat st;

	if (stat(path, &st) < 0 || statvfs(path, &fs) < 0)
		return -errno;
	*ret = (struct layer_room){
		.length = (uint64_t)st.st_size,
		.used = (uint64_t)st.st_blocks * 512,
		.free = (uint64_t)fs.f_bavail * fs.f_frsize,
		.total = (uint64_t)(fs.f_blocks - fs.f_bfree + fs.f_bavail) * fs.f_frsize,
	};
	return 0;
}

/* By the names: stat() would wait for each of its other disks, too. */
int layer_file_is_open(const char *uuid, const char *path)
{
	_cleanup_(freep) char *real = realpath(path, NULL), *fds = NULL;
	_cleanup_(closedirp) DIR *directory = NULL;
	const struct dirent *entry;
	pid_t pid;
	int r;

	if (!real)
		return errno == ENOENT ? 0 : -errno;
	r = qemu_process_find(uuid, &pid);
	if (r < 0)
		return r;
	fds = mem_printf("/proc/%d/fd", (int)pid);
	directory = opendir(fds);
	if (!directory)
		return -errno;
	while (errno = 0, entry = readdir(directory)) {
		char name[PATH_MAX];
		ssize_t n = readlinkat(dirfd(directory), entry->d_name, name, sizeof(name));

		if (n > 0 && (size_t)n == strlen(real) && memcmp(name, real, (size_t)n) == 0)
			return 1;
	}
	return -errno;
}
