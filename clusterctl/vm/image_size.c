/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/image_size.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterctl/cli/subprocess.h"

enum { QCOW2_SIZE_AT = 24 };	/* QEMU's docs/interop/qcow2 */

static int qcow2_read_size(int fd, uint64_t *ret)
{
	char header[QCOW2_SIZE_AT + sizeof(uint64_t)];
	uint64_t size;

	if (pread(fd, header, sizeof(header), 0) != (ssize_t)sizeof(header) ||
	    memcmp(header, "QFI\xfb", 4) != 0)
		return -EBADMSG;
	memcpy(&size, header + QCOW2_SIZE_AT, sizeof(size));
	*ret = be64toh(size);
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

bool image_size_is_reserved(const struct image_size *size)
{
	return size->used >= size->bytes;
}

/* A qcow2 image grows at its end, by the guest's data and by 10 bytes for each 64 KiB of them. */
static int reserve_for_qcow2(int fd, uint64_t bytes)
{
	enum { DATA_PER_TABLE_BYTE = 4096, TABLES_MIN = 1 << 20 };

	return fallocate(fd, FALLOC_FL_KEEP_SIZE, 0,
			 (off_t)(bytes + bytes / DATA_PER_TABLE_BYTE + TABLES_MIN));
}

int image_size_reserve(const char *path, const char *format, uint64_t from, uint64_t to)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), r = 0;

	if (fd < 0)
		return -errno;
	/* Not posix_fallocate(): where the file system cannot, that writes beside the guest. */
	if ((strcmp(format, "qcow2") == 0 ? reserve_for_qcow2(fd, to)
					  : fallocate(fd, 0, (off_t)from, (off_t)(to - from))) < 0)
		r = -errno;
	close(fd);
	return r;
}

/* QEMU resizes no image with a bitmap that a crash has broken. Those of backups are ours. */
static void drop_broken_bitmaps(const char *path)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	json_auto_t *info = NULL;
	json_t *bitmaps = NULL, *bitmap;
	size_t i;

	argv_add_all(&tool.words, "qemu-img", "info", "--output=json", "-f", "qcow2", path, NULL);
	if (subprocess_run(&tool) == 0)
		info = json_loads(buf_str(&tool.out), 0, NULL);
	json_unpack(info, "{s{s{so}}}", "format-specific", "data", "bitmaps", &bitmaps);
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
	argv_add_all(&tool.words, "qemu-img", "resize", "-q", "-f", format, path, NULL);
	argv_addf(&tool.words, "%" PRIu64, bytes);
	r = subprocess_run(&tool);
	if (r < 0)
		*ret_why = subprocess_why(&tool, r);
	return r;
}
