/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/copy_file.h"

#include "backup/qcow2.h"
#include "base/mem.h"
#include "file/file.h"
#include "image/qemu_img.h"
#include "process/run.h"

#include <errno.h>
#include <fcntl.h>
#include <libnbd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A pass that is cut off loses what qemu-nbd has not flushed. */
enum { FLUSH_BYTES = 1 << 30, SECTOR = 512, ERRORS_MAX = 4096 };

static bool file_fail(const struct copy_file *file)
{
	buf_printf(file->why, "%s: %s", file->path, strerror(errno));
	return false;
}

/* r: of a call of libnbd. */
static bool image_check(const struct copy_file *file, int r)
{
	if (r >= 0)
		return true;
	errno = nbd_get_errno() ?: EIO;
	return file_fail(file);
}

/* After a failed write the cache may hold what the disk does not, so it is dropped. */
static bool sync_uncached(const struct copy_file *file)
{
	if (fsync(file->fd) < 0)
		return file_fail(file);
	posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED);
	return true;
}

static bool file_reopen(struct copy_file *file)
{
	closep(&file->fd);
	file->fd = open(file->path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	return file->fd < 0 ? file_fail(file) : sync_uncached(file);
}

/* A damaged image counts as none, and so does one that would lead QEMU to other files. */
static bool image_read_size(struct copy_file *file)
{
	struct backup_qcow2 header;
	int r = backup_qcow2_read(file->path, &header);

	if (r == 0 && header.is_plain && !*header.backing)
		file->size = header.size;
	errno = -r;
	return r == 0 || r == -EBADMSG || file_fail(file);
}

bool copy_file_open(struct copy_file *file, const char *path, const char *format, struct buf *why)
{
	struct stat st;

	*file = (struct copy_file){ .path = path, .why = why, .fd = -1,
				    .is_qcow2 = strcmp(format, "qcow2") == 0 };
	if (!file_reopen(file))
		return false;
	if (file->is_qcow2)
		return image_read_size(file);
	if (fstat(file->fd, &st) < 0)
		return file_fail(file);
	file->size = (uint64_t)st.st_size;
	return true;
}

void copy_file_close(struct copy_file *file)
{
	/* The data of a failed pass need not cross the network again. */
	if (file->image)
		nbd_flush(file->image->nbd, 0);
	backup_image_free(file->image);
	free(file->data);
	closep(&file->fd);
}

json_t *copy_file_stamp(const struct copy_file *file)
{
	struct stat st;

	if (fstat(file->fd, &st) < 0)
		return NULL;
	return json_sprintf("%ju %jd %jd.%09ld", (uintmax_t)st.st_ino, (intmax_t)st.st_size,
			    (intmax_t)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

/* ---- its size ---- */

/* qcow2 has whole sectors, as a guest sees them of a raw file. */
static uint64_t file_round(const struct copy_file *file, uint64_t size)
{
	return file->is_qcow2 ? (size + SECTOR - 1) / SECTOR * SECTOR : size;
}

bool copy_file_has_size(const struct copy_file *file, uint64_t size)
{
	return file->size == file_round(file, size);
}

/* Under another name first: QEMU may not open a half-made one. */
static bool image_make(struct copy_file *file, uint64_t size)
{
	_cleanup_(freep) char *draft = mem_printf("%s.new", file->path);
	_cleanup_(backup_image_freep) struct backup_image *image = NULL;

	unlink(draft);
	if (backup_image_create(draft, "", size, &image, file->why) < 0 ||
	    backup_image_finish(image, file->why) < 0)
		return false;
	closep(&file->fd);
	return rename(draft, file->path) < 0 ? file_fail(file) : file_reopen(file);
}

static bool image_resize(const struct copy_file *file, uint64_t size)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = ERRORS_MAX,
				 .death_signal = SIGKILL };
	const char *said;
	int r;

	qemu_img_resize(&words, file->path, "qcow2", size, QEMU_IMG_MAY_SHRINK);
	r = run_program(&run, NULL, 0, RUN_FOREVER, &result);
	if (r == 0 && result.exited && result.status == 0)
		return true;
	said = r < 0 ? strerror(-r) : buf_str(&result.errors);
	buf_printf(file->why, "%s cannot be resized: %.*s", file->path, (int)strcspn(said, "\n"),
		   said);
	return false;
}

static bool file_resize(struct copy_file *file, uint64_t size)
{
	if (!file->is_qcow2)
		return ftruncate(file->fd, (off_t)size) == 0 || file_fail(file);
	return file->size ? image_resize(file, size) : image_make(file, size);
}

/* ---- its data ---- */

bool copy_file_begin(struct copy_file *file, uint64_t size, bool reads_all)
{
	if (!copy_file_has_size(file, size) && !file_resize(file, file_round(file, size)))
		return false;
	file->size = file_round(file, size);
	if (!file->is_qcow2)
		return true;
	if (backup_image_reopen_cached(file->path, &file->image, file->why) < 0)
		return false;
	if (!reads_all)
		return true;
	file->data = backup_clusters_new(file->image->size);
	return backup_image_mark(file->image, BACKUP_EXTENTS_DATA, file->data, NULL,
				 file->why) == 0;
}

static bool image_is_hole(const struct copy_file *file, uint64_t at, size_t length)
{
	for (uint64_t k = at / BACKUP_CLUSTER; k * BACKUP_CLUSTER < at + length; k++)
		if (!file->data || backup_clusters_has(file->data, k))
			return false;
	return true;
}

bool copy_file_is_hole(const struct copy_file *file, uint64_t at, size_t length)
{
	off_t data;

	if (file->is_qcow2)
		return image_is_hole(file, at, length);
	data = lseek(file->fd, (off_t)at, SEEK_DATA);
	return data < 0 ? errno == ENXIO : (uint64_t)data >= at + length;
}

bool copy_file_read(const struct copy_file *file, uint64_t at, size_t length, uint8_t *ret)
{
	if (file->is_qcow2)
		return image_check(file, nbd_pread(file->image->nbd, ret, length, at, 0));
	errno = EIO;
	return pread(file->fd, ret, length, (off_t)at) == (ssize_t)length || file_fail(file);
}

static bool image_write(struct copy_file *file, uint64_t at, size_t length, const uint8_t *data)
{
	if (!image_check(file, nbd_pwrite(file->image->nbd, data, length, at, 0)))
		return false;
	file->unflushed_bytes += length;
	if (file->unflushed_bytes < FLUSH_BYTES)
		return true;
	file->unflushed_bytes = 0;
	return image_check(file, nbd_flush(file->image->nbd, 0));
}

bool copy_file_write(struct copy_file *file, uint64_t at, size_t length, const uint8_t *data)
{
	if (file->is_qcow2)
		return image_write(file, at, length, data);
	for (size_t done = 0; done < length;) {
		ssize_t n = pwrite(file->fd, data + done, length - done, (off_t)(at + done));

		if (n < 0)
			return file_fail(file);
		done += (size_t)n;
	}
	return true;
}

bool copy_file_zero(struct copy_file *file, uint64_t at, size_t length)
{
	_cleanup_(freep) uint8_t *zeros = NULL;

	if (file->is_qcow2)
		return image_check(file, nbd_zero(file->image->nbd, length, at, 0));
	if (fallocate(file->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at,
		      (off_t)length) == 0)
		return true;
	zeros = mem_new_array(uint8_t, length);
	return copy_file_write(file, at, length, zeros);
}

bool copy_file_finish(struct copy_file *file)
{
	_cleanup_(backup_image_freep) struct backup_image *image = steal_ptr(file->image);

	return (!image || backup_image_finish(image, file->why) == 0) && sync_uncached(file);
}
