/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

void backup_progress_step(const struct backup_progress *progress, uint64_t bytes)
{
	if (progress)
		progress->step(progress->context, bytes);
}

int backup_fail(struct buf *why, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(why, format, args);
	va_end(args);
	return error;
}

int backup_fail_at(struct buf *why, int error, const char *path)
{
	switch (-error) {
	case ENOSPC:
	case EDQUOT:
		return backup_fail(why, error,
				   "the backup store has no free space for %s: enlarge it, or "
				   "remove some backups", path);
	case EROFS:
		return backup_fail(why, error,
				   "the backup store is read-only: %s cannot be written",
				   path);
	case EACCES:
	case EPERM:
		return backup_fail(why, error,
				   "the backup store denies access to %s: check its owner and "
				   "mode, and root_squash on an NFS server", path);
	case ENOENT:
		return backup_fail(why, error, "%s is missing", path);
	case EBADMSG:
		return backup_fail(why, error, "%s is a link, or is not a regular file", path);
	default:
		return backup_fail(why, error, "%s: %s", path, strerror(-error));
	}
}

int backup_file_read(const char *path, size_t max, struct buf *out)
{
	_cleanup_(closep) int fd = file_open_regular(path);

	return fd < 0 ? fd : file_read(fd, max, out);
}

int backup_file_write(const char *path, const void *data, size_t len)
{
	_cleanup_(freep) char *stem = mem_printf("%s.new", path), *fresh = backup_path_unique(stem);
	_cleanup_(closep) int fd =
		open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	return fd < 0 ? -errno : file_replace(fd, fresh, path, data, len);
}

int backup_file_read_json(const char *path, size_t max, json_t **ret)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	int r = backup_file_read(path, max, &text);

	if (r == 0)
		*ret = json_loadb(buf_str(&text), text.len, JSON_REJECT_DUPLICATES, NULL);
	return r;
}

int backup_file_write_json(const char *path, const json_t *json)
{
	_cleanup_(freep) char *dump = json ? json_dumps(json, JSON_INDENT(2)) : NULL;
	_cleanup_(freep) char *text = dump ? mem_printf("%s\n", dump) : NULL;

	return text ? backup_file_write(path, text, strlen(text)) : -EILSEQ;
}

bool backup_is_directory(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

char *backup_path_unique(const char *stem)
{
	return mem_printf("%s.%08x%08x", stem, arc4random(), arc4random());
}

char *backup_path_scratch(const char *beside)
{
	_cleanup_(freep) char *above = file_path_above(beside);
	_cleanup_(freep) char *stem = mem_printf("%s/" BACKUP_SCRATCH, above);

	return backup_path_unique(stem);
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

int backup_directory_list(const char *path, struct argv *names)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	int r;

	if (!dir)
		return -errno;
	do {
		errno = 0;
		entry = readdir(dir);
		r = names->count > BACKUP_NAMES_MAX ? -E2BIG : -errno;
		if (entry && strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			argv_add(names, entry->d_name);
	} while (entry && r == 0);
	closedir(dir);
	if (names->count)
		qsort(names->items, names->count, sizeof(*names->items), compare_names);
	return r;
}
