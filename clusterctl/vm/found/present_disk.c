/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/found/present_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/vm/lvm_disk.h"
#include "file/file.h"
#include "image/qcow2.h"

bool present_name_is_printable(const char *text)
{
	json_t *string = json_string(text);
	bool ok = string;

	json_decref(string);
	for (const unsigned char *c = (const void *)text; ok && *c; c++)
		ok = *c >= ' ' && *c != 0x7F && !(c[0] == 0xC2 && c[1] < 0xA0);
	return ok;
}

bool present_path_is_below(const char *directory, const char *path)
{
	size_t n = strlen(directory);

	return strncmp(path, directory, n) == 0 && path[n] == '/' && !strstr(path, "/../");
}

const char *present_disk_format(const char *path)
{
	const char *end = strrchr(path, '.') ? strrchr(path, '.') : "";
	bool is_read, is_qcow2;
	char magic[4] = "";
	int fd;

	if (strcmp(end, ".raw") == 0)
		return "raw";
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	is_read = fd >= 0 && read(fd, magic, sizeof(magic)) >= 0;
	is_qcow2 = memcmp(magic, QCOW2_MAGIC, sizeof(magic)) == 0;
	if (fd >= 0)
		close(fd);
	if (!is_read || is_qcow2 != (strcmp(end, ".qcow2") == 0))
		return NULL;
	return is_qcow2 ? "qcow2" : "raw";
}

char *present_disk_backing(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char name[QCOW2_NAME_MAX + 1];
	struct qcow2_header header;

	if (!qcow2_read(fd, QCOW2_NEED_BACKING, &header) || !header.backing_at)
		return NULL;
	if (!qcow2_read_backing(fd, &header, name) || !present_name_is_printable(name))
		return mem_strdup("?");
	return mem_strdup(name);
}

static const json_t *volume_with(const json_t *volumes, const char *path,
				 struct ctl_error *ret_error)
{
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume)
		if (present_path_is_below(field_text(volume, "target"), path))
			return volume;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "%s is not on a volume (clusterctl volume list): use "
				    "clusterctl vm import to copy the disk to one",
				    path);
	return NULL;
}

static bool check_is_file(const char *path, struct ctl_error *ret_error)
{
	struct stat st;
	int error = stat(path, &st) < 0 ? errno : 0;

	if (!error && S_ISREG(st.st_mode))
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", path,
				    error ? strerror(error) : "it is not a regular file");
	return false;
}

/* The images of a copy are built on those of its original, which a merge would write to. */
static bool check_chain(const json_t *volume, const char *top, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_strdup(top);

	for (int depth = 0; depth < PRESENT_CHAIN_MAX; depth++) {
		const char *format = present_disk_format(path);
		_cleanup_(freep) char *backing =
			!format || strcmp(format, "raw") != 0 ? present_disk_backing(path) : NULL;
		char *below;

		if (!backing)
			return true;
		below = mem_printf("%.*s%s",
				   *backing == '/' ? 0 : (int)(strrchr(path, '/') + 1 - path), path,
				   backing);
		free(path);
		path = below;
		if (!present_path_is_below(field_text(volume, "target"), path))
			break;
	}
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "%s is based on %s, but its complete backing chain must be on "
				    "its volume: see clusterctl volume vms %s",
				    top, path, field_text(volume, "name"));
	return false;
}

bool present_disk_read(const json_t *volumes, const char *path, struct new_disk *ret,
		       struct ctl_error *ret_error)
{
	struct new_disk disk = { .volume = volume_with(volumes, path, ret_error),
				 .is_there = true };

	if (!disk.volume)
		return false;
	/* The daemon knows which disks a volume without files has. */
	disk.is_device = volume_disk_is_for(disk.volume);
	if (!disk.is_device && !check_is_file(path, ret_error))
		return false;
	disk.format = disk.is_device ? "raw" : present_disk_format(path);
	if (!disk.format) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "the format of %s is not clear from its name: rename "
					    "it to end in .raw or .qcow2, according to its format",
					    path);
		return false;
	}
	if (!disk.is_device && !check_chain(disk.volume, path, ret_error))
		return false;
	disk.path = mem_strdup(path);
	*ret = disk;
	return true;
}

bool present_nvram_check(const json_t *volumes, const char *path, const char *firmware,
			 struct ctl_error *ret_error)
{
	if (!firmware || strcmp(firmware, "uefi") == 0)
		return volume_with(volumes, path, ret_error) && check_is_file(path, ret_error);
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "--nvram specifies UEFI variables, and cannot be used with "
				    "--firmware bios");
	return false;
}

/* QEMU locks bytes of each image that it has open, also from another machine. */
bool present_disk_is_open(const char *path)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	bool is = fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0)
		close(fd);
	return is;
}
