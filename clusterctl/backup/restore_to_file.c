/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One disk of a point becomes an image file. The cluster has no part in it. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/backup/restore.h"
#include "clusterctl/client/job.h"
#include "file/file.h"

static bool refuse_file(const char *path, int error, struct ctl_error *ret_error)
{
	*ret_error = error == EEXIST
			     ? ctl_error_make(EXIT_FAILED, "exists",
					      "%s already exists, and a restore never overwrites a "
					      "file: choose a new file name", path)
			     : ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", path,
					      strerror(error));
	return false;
}

/* qemu-img runs in another directory, so the path is made absolute. */
static bool choose_file(struct restore_file *file, const char *path, char **ret_directory,
			struct ctl_error *ret_error)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	_cleanup_(freep) char *above = mem_printf("%.*s.", (int)(name - path), path);
	const char *end = strrchr(name, '.');
	struct stat st;

	if (lstat(path, &st) == 0)
		return refuse_file(path, EEXIST, ret_error);
	if (errno != ENOENT || !*name || !(*ret_directory = realpath(above, NULL)))
		return refuse_file(path, errno, ret_error);
	file->path = mem_printf("%s/%s", *ret_directory, name);
	if (end && strcmp(end, ".qcow2") == 0)
		file->copy.format = "qcow2";
	else if (end && strcmp(end, ".raw") == 0)
		file->copy.format = "raw";
	return true;
}

static bool has_room(const struct restore *restore, struct ctl_error *ret_error)
{
	const struct image *image = &restore->files[0].copy.image;
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t data, full;
	struct statvfs st;

	if (image_measure(image, &data, &full, &why) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", image->path,
					    buf_str(&why));
		return false;
	}
	return statvfs(restore->import.volume, &st) < 0 ||
	       import_check_room(&restore->import, data, data, (uint64_t)st.f_bavail * st.f_frsize,
				 ret_error);
}

/* NFS cannot rename without replacing, and FAT has no links. */
static int move_to_new_name(const char *from, const char *to, const char *directory)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) < 0 &&
	    (errno != EINVAL || link(from, to) < 0))
		return -errno;
	return file_sync_with(directory, O_DIRECTORY);
}

static bool write_image(struct restore *restore, const char *directory, struct ctl_error *ret_error)
{
	struct restore_file *file = &restore->files[0];
	_cleanup_(freep) char *part = mem_printf("%s.part-XXXXXX", file->path);
	int fd = mkostemp(part, O_CLOEXEC), r = 0;
	bool ok;

	if (fd < 0)
		return refuse_file(file->path, errno, ret_error);
	file->copy.file = mem_strdup(strrchr(part, '/') + 1);
	ok = import_convert_image(&restore->import, &file->copy, directory, ret_error) &&
	     restore_point_is_still_there(restore, ret_error);
	if (ok)
		r = fsync(fd) < 0 ? -errno : move_to_new_name(part, file->path, directory);
	close(fd);
	unlink(part);
	return ok && (r == 0 || refuse_file(file->path, -r, ret_error));
}

int restore_to_file(struct restore *restore)
{
	struct import *import = &restore->import;
	struct restore_file *file = &restore->files[0];
	bool is_plan = cli_has(import->call, "plan"), ok = true;
	_cleanup_(freep) char *directory = NULL;
	struct ctl_error error = { 0 };

	import->name = restore->found.name;
	import->done = "restored";
	if (!choose_file(file, cli_value(import->call, "to"), &directory, &error))
		return ctl_fail(import->ctl, &error);
	import->volume = directory;
	if (!is_plan && restore->is_outline && !has_room(restore, &error))
		return ctl_fail(import->ctl, &error);
	if ((!is_plan && !restore_check_sums(restore, &error)) || !has_room(restore, &error))
		return ctl_fail(import->ctl, &error);
	if (!is_plan) {
		subprocess_hold_signals();
		ok = write_image(restore, directory, &error);
		subprocess_let_signals();
	}
	if (!ok)
		return ctl_fail(import->ctl, &error);
	job_no_return();
	ctl_say("%s of %s %s restored from %s to %s (%s)", file->copy.what, import->name,
		is_plan ? "would be" : "is", restore->found.point->name, file->path,
		file->copy.format);
	return import->ctl->json ? ctl_print_json(restore_answer(restore)) : EXIT_OK;
}
