/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/image_size.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/session.h"
#include "image/qcow2.h"
#include "image/qemu_img.h"
#include "process/clock.h"

enum { PIECE_BYTES = 256 << 20, QUIET_MS = 2000, SHOW_EVERY_MS = 1000 };

static int qcow2_read_size(int fd, uint64_t *ret)
{
	struct qcow2_header header;

	if (!qcow2_read(fd, QCOW2_NEED_SIZE, &header))
		return -EBADMSG;
	*ret = header.size;
	return 0;
}

static int image_size_of_file(int fd, bool is_qcow2, struct image_size *ret)
{
	struct statvfs volume;
	struct stat file;

	if (fstat(fd, &file) < 0 || fstatvfs(fd, &volume) < 0)
		return -errno;
	if (!S_ISREG(file.st_mode))
		return -ENOTSUP;
	*ret = (struct image_size){ (uint64_t)file.st_size, (uint64_t)file.st_blocks * 512,
				    (uint64_t)volume.f_bavail * volume.f_frsize };
	return is_qcow2 ? qcow2_read_size(fd, &ret->bytes) : 0;
}

int image_size_read(const char *path, const char *format, struct image_size *ret)
{
	bool is_qcow2 = strcmp(format, "qcow2") == 0;
	int fd, r;

	if (*path != '/' || (!is_qcow2 && strcmp(format, "raw") != 0))
		return -ENOTSUP;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return -errno;
	r = image_size_of_file(fd, is_qcow2, ret);
	close(fd);
	return r;
}

/* NFS and GFS2 show such a lock to all nodes. libvirt and QEMU lock only bytes below this one. */
int image_size_lock(const char *path, int *ret_fd)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = 1000, .l_len = 1 };
	struct stat file;
	int fd, r;

	if (*path != '/' || stat(path, &file) < 0 || !S_ISREG(file.st_mode))
		return -ENOTSUP;
	fd = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return -errno;
	if (fcntl(fd, F_OFD_SETLK, &lock) == 0) {
		*ret_fd = fd;
		return 0;
	}
	r = errno == EAGAIN || errno == EACCES ? -EBUSY : -errno;
	close(fd);
	return r;
}

bool image_size_is_reserved(const struct image_size *size)
{
	return size->used >= size->bytes;
}

/* A terminal shows the progress; a log gets one line. */
static void show_reserving(const char *path, uint64_t done, uint64_t total, uint64_t took_ms,
			   bool is_first)
{
	char size[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];
	uint64_t left_s = took_ms * ((total - done) >> 20) / (done >> 20) / 1000 + 1;

	text_format_ms(left, left_s * 1000);
	if (is_first)
		ctl_say("Reserving %s for %s will take about %s more, because this file system can "
			"reserve space only by writing to it. A thin disk avoids this wait.",
			text_format_bytes(size, total), strrchr(path, '/') + 1, left);
	if (isatty(STDERR_FILENO))
		fprintf(stderr, "\r\033[K%d %%, %s left", (int)(done / (total / 100)), left);
}

/*
 * In pieces, because GFS2 writes zeros over all of it, and keeps the file locked meanwhile. Not
 * posix_fallocate(): where the file system cannot, that writes beside the guest.
 */
static int reserve_range(const char *path, int mode, uint64_t from, uint64_t to)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), r = fd < 0 ? -errno : 0;
	uint64_t begun_ms = clock_ms(), show_ms = begun_ms + QUIET_MS;
	bool is_shown = false;

	for (uint64_t at = from; r == 0 && at < to; at += PIECE_BYTES) {
		if (at > from && clock_ms() >= show_ms) {
			show_reserving(path, at - from, to - from, clock_ms() - begun_ms,
				       !is_shown);
			show_ms = clock_ms() + SHOW_EVERY_MS;
			is_shown = true;
		}
		if (subprocess_interrupted())
			r = -EINTR;
		else if (fallocate(fd, mode, (off_t)at,
				   (off_t)(to - at < PIECE_BYTES ? to - at : PIECE_BYTES)) < 0)
			r = -errno;
	}
	if (is_shown && isatty(STDERR_FILENO))
		fprintf(stderr, "\r\033[K");
	if (fd >= 0)
		close(fd);
	return r;
}

int image_size_reserve(const char *path, const char *format, uint64_t from, uint64_t to)
{
	enum { DATA_PER_TABLE_BYTE = 4096, TABLES_MIN = 1 << 20 };

	if (strcmp(format, "qcow2") != 0)
		return reserve_range(path, 0, from, to);
	/* A qcow2 image grows at its end, by the guest's data and by 10 bytes for each 64 KiB. */
	return reserve_range(path, FALLOC_FL_KEEP_SIZE, 0,
			     to + to / DATA_PER_TABLE_BYTE + TABLES_MIN);
}

int image_size_reserve_file(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 ? -errno : reserve_range(path, 0, 0, (uint64_t)st.st_size);
}

/* QEMU resizes no image with a bitmap that a crash has broken. Those of backups are ours. */
static void drop_broken_bitmaps(const char *path)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	json_auto_t *info = NULL;
	json_t *bitmaps, *bitmap;
	size_t i;

	qemu_img_info(&tool.words, path, "qcow2");
	if (subprocess_run(&tool) == 0)
		info = json_loads(buf_str(&tool.out), 0, NULL);
	bitmaps = qemu_img_info_bitmaps(info);
	json_array_foreach(bitmaps, i, bitmap) {
		_cleanup_(subprocess_free) struct subprocess removal = { 0 };
		const char *name = field_text(bitmap, "name");

		if (strncmp(name, "clusterd-", strlen("clusterd-")) != 0 ||
		    !field_lists(json_object_get(bitmap, "flags"), "in-use"))
			continue;
		argv_add_all(&removal.words, "qemu-img", "bitmap", "--remove", "-f", "qcow2", path,
			     name, NULL);
		subprocess_run(&removal);
	}
}

int image_size_grow(const char *path, const char *format, uint64_t bytes, char **ret_why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	int r;

	if (strcmp(format, "qcow2") == 0)
		drop_broken_bitmaps(path);
	qemu_img_resize(&tool.words, path, format, bytes, QEMU_IMG_GROW_ONLY);
	r = subprocess_run(&tool);
	if (r < 0)
		*ret_why = subprocess_why(&tool, r);
	return r;
}
