/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/files.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "image/qcow2.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct place {
	const char *description;
	const struct ova *ova;
};

/* "[datastore1] web1/web1.vmdk", "local:100/vm-100-disk-0.qcow2", "/vmfs/volumes/…/web1.vmdk" */
static const char *last_part(const char *file)
{
	const char *at = strrchr(file, '/');

	if (!at)
		at = strrchr(file, '\\');
	if (!at)
		at = strrchr(file, ':');
	if (!at && *file == '[')
		at = strstr(file, "] ") ? strstr(file, "] ") + 1 : NULL;
	return at ? at + 1 : file;
}

static int hex_digit_value(char c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = c ? strchr(digits, c | 0x20) : NULL;

	return at ? (int)(at - digits) : -1;
}

/* "Web%201.vmdk" as "Web 1.vmdk"; the caller frees it. */
static char *from_url(const char *name)
{
	char *plain = mem_strdup(name), *to = plain;

	for (const char *from = name; *from; to++) {
		int high = *from == '%' ? hex_digit_value(from[1]) : -1;
		int low = high >= 0 ? hex_digit_value(from[2]) : -1;

		*to = low >= 0 ? (char)(high << 4 | low) : *from;
		from += low >= 0 ? 3 : 1;
	}
	*to = '\0';
	return plain;
}

static bool is_file(const char *path)
{
	struct stat st;

	/* A link could lead anywhere. */
	return lstat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool disk_file_try(const struct place *place, const char *name, const char *end,
			  struct import_files *ret)
{
	const char *slash = strrchr(place->description, '/');
	int n = slash ? (int)(slash - place->description) + 1 : 0;
	_cleanup_(freep) char *whole = mem_printf("%s%s", name, end);
	_cleanup_(freep) char *path = mem_printf("%.*s%s", n, place->description, whole);
	const struct ova_file *file = place->ova ? ova_find(place->ova, whole) : NULL;

	if (strchr(whole, '/') || (place->ova ? !file : !is_file(path)))
		return false;
	if (file)
		*ret = (struct import_files){ mem_strdup(place->description), file->offset,
					      file->size };
	else
		*ret = (struct import_files){ .path = steal_ptr(path) };
	return true;
}

static int disk_file_find(const struct place *place, const char *name, struct import_files *ret)
{
	static const char *const ends[] = { "", ".qcow2", ".raw", ".vmdk", ".img", ".000000000" };
	struct import_files second = { 0 };

	for (size_t i = 0; *name && i < ARRAY_SIZE(ends); i++)
		if (disk_file_try(place, name, ends[i], ret)) {
			if (i + 1 < ARRAY_SIZE(ends) ||
			    !disk_file_try(place, name, ".000000001", &second))
				return 0;
			free(second.path);
			free(steal_ptr(ret->path));
			return -EXDEV;
		}
	return -ENOENT;
}

int import_files_find(const char *description, const struct ova *ova, const char *disk,
		      struct import_files *ret)
{
	const struct place place = { description, ova };
	_cleanup_(freep) char *plain = from_url(last_part(disk));
	int r = disk_file_find(&place, last_part(disk), ret);

	return r == -ENOENT ? disk_file_find(&place, plain, ret) : r;
}

/* By that name and end, as it stands there or as an URL means it. */
static bool named_file_find(const struct place *place, const char *name, const char *end,
			    struct import_files *ret)
{
	_cleanup_(freep) char *plain = from_url(last_part(name));

	return disk_file_try(place, last_part(name), end, ret) ||
	       disk_file_try(place, plain, end, ret);
}

bool import_files_find_exact(const char *description, const struct ova *ova, const char *name,
			     struct import_files *ret)
{
	const struct place place = { description, ova };

	return named_file_find(&place, name, "", ret);
}

static bool begins_as_image(const struct import_files *file)
{
	static const char *const marks[] = { "KDMV", "COWD", "# Disk DescriptorFile", QCOW2_MAGIC };
	int fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	char head[32];
	ssize_t n = fd < 0 ? -1 : pread(fd, head, sizeof(head), (off_t)file->offset);

	if (fd >= 0)
		close(fd);
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++)
		if (n >= (ssize_t)strlen(marks[i]) && memcmp(head, marks[i], strlen(marks[i])) == 0)
			return true;
	return false;
}

static uint64_t piece_bytes(const struct place *place, const struct import_files *file)
{
	struct stat st;

	return place->ova || stat(file->path, &st) < 0 ? file->size : (uint64_t)st.st_size;
}

bool import_files_has_snapshots(const char *description, const struct ova *ova, const char *disk,
				uint64_t chunk_bytes)
{
	const struct place place = { description, ova };
	struct import_files first = { 0 }, second = { 0 };
	/* A chunk may begin with a header by chance: a streamed VMDK repeats it at its end. */
	bool has = named_file_find(&place, disk, ".000000000", &first) &&
		   named_file_find(&place, disk, ".000000001", &second) &&
		   piece_bytes(&place, &first) != chunk_bytes && begins_as_image(&second);

	free(first.path);
	free(second.path);
	return has;
}
