/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/known_image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "domain/volume_path.h"
#include "image/qcow2.h"

enum { SECTOR_BYTES = 512, HEAD_BYTES = 4096 };

static bool resolves_below(const char *real, const char *directory)
{
	_cleanup_(freep) char *resolved = realpath(directory, NULL);
	const char *parent = resolved;

	return parent && domain_path_on_volume(real, &parent, 1, NULL);
}

static bool head_has(const char *head, size_t offset, const char *magic)
{
	return memcmp(head + offset, magic, strlen(magic)) == 0;
}

/* The first sector is empty on a new disk, and on one with LVM, ext4 or Btrfs and no partitions. */
static bool head_is_of_disk(const char *head)
{
	static const char empty[SECTOR_BYTES];
	static const struct {
		size_t offset;
		const char *magic;
	} marks[] = {
		{ 0, QCOW2_MAGIC }, { 0, "QED" }, { 0, "KDMV" }, { 0, "vhdxfile" },
		{ 0, "conectix" }, { 0, "XFSB" }, { 0, "LUKS\xba\xbe" },
		{ 40, "_FVH" },			/* variables of UEFI */
		{ 64, "\x7f\x10\xda\xbe" },	/* VDI */
		{ 510, "\x55\xaa" },		/* a partition table */
	};

	for (size_t i = 0; i < ARRAY_SIZE(marks); i++)
		if (head_has(head, marks[i].offset, marks[i].magic))
			return true;
	/* A swap file begins so, too, and holds memory of this machine. */
	return memcmp(head, empty, sizeof(empty)) == 0 && !head_has(head, 4086, "SWAPSPACE2");
}

static bool begins_like_disk(const char *path)
{
	char head[HEAD_BYTES];
	struct stat st;
	ssize_t n;
	int fd;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return false;
	n = read(fd, head, sizeof(head));
	close(fd);
	return n == (ssize_t)sizeof(head) && head_is_of_disk(head);
}

bool known_image(const char *path, const json_t *volumes)
{
	static const char *const of_images[] = {
		"/var/lib/libvirt/images", "/var/lib/libvirt/qemu/nvram", "/var/lib/vz/images",
	};
	static const char *const of_system[] = {
		"/boot", "/dev", "/etc", "/proc", "/sys", "/var/backups", "/var/cache",
		"/var/lib/clusterd", "/var/log", "/var/mail", "/var/spool",
	};
	_cleanup_(freep) char *real = realpath(path, NULL);
	const json_t *volume;
	size_t i;

	if (!real)
		return errno == ENOENT;
	/* A disk that is named by its path on a volume is not copied, so this path is a detour. */
	json_array_foreach(volumes, i, volume)
		if (resolves_below(real, field_text(volume, "target")))
			return false;
	for (i = 0; i < ARRAY_SIZE(of_images); i++)
		if (resolves_below(real, of_images[i]))
			return true;
	for (i = 0; i < ARRAY_SIZE(of_system); i++)
		if (resolves_below(real, of_system[i]))
			return false;
	return begins_like_disk(real);
}
