/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/image_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "image/parts.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "wire/message.h"

enum {
	HEADER_BYTES = 4096,	/* QEMU puts names of up to 1023 bytes right behind the header */
	FILES_MAX = 128,	/* a chain that is a loop ends here */
};

/* ---------------------------------------------------------------- headers */

/* A block device is never opened: that would keep LVM from deactivating it. */
static bool header_read(const char *path, struct image_header *ret)
{
	uint8_t data[HEADER_BYTES];
	struct stat st;
	ssize_t n;
	int fd;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return false;
	n = pread(fd, data, sizeof(data), 0);
	close(fd);
	return n > 0 && image_header_parse(data, (size_t)n, ret);
}

/* ---------------------------------------------------------------- chains */

/* Volumes are recognised by the spelling of a path, so "." and ".." must go. */
static char *without_dots(const char *path)
{
	struct buf out = { 0 };

	for (const char *at = path; *(at += strspn(at, "/"));) {
		size_t len = strcspn(at, "/");

		if (len == 2 && at[0] == '.' && at[1] == '.' && out.len)
			buf_truncate(&out, (size_t)(strrchr(buf_str(&out), '/') - buf_str(&out)));
		else if (len != 1 || at[0] != '.')
			buf_printf(&out, "/%.*s", (int)len, at);
		at += len;
	}
	return buf_steal_str(&out);
}

/* Behind a symbolic link, ".." leads elsewhere than its spelling says. */
static bool leads_elsewhere(const char *named, const char *plain)
{
	struct stat a, b;

	return stat(named, &a) == 0 &&
	       (stat(plain, &b) < 0 || a.st_dev != b.st_dev || a.st_ino != b.st_ino);
}

/* The path of a file that an image names; NULL: there is none, or no single one, as with "nbd:". */
static char *path_from(const char *image, const char *name)
{
	_cleanup_(argv_free) struct argv paths = { 0 };
	_cleanup_(freep) char *plain = NULL;
	const char *named;

	if (!name || !*name || !image_name_paths(image, name, &paths) || paths.count != 1)
		return NULL;
	named = paths.items[0];
	plain = without_dots(named);
	if (*plain != '/')
		return NULL;
	return leads_elsewhere(named, plain) ? realpath(named, NULL) : steal_ptr(plain);
}

/* Takes the path over, and returns it. */
static const char *files_add(struct image_files *files, char *path, Wire__NeededFile__Role role)
{
	if (!path)
		return NULL;
	files->files = mem_resize(files->files, files->n + 1, sizeof(*files->files));
	files->files[files->n++] = (struct image_file){ path, role };
	return path;
}

void image_files_below(const char *qcow2_path, struct image_files *ret)
{
	const char *image = qcow2_path[0] == '/' ? qcow2_path : NULL;
	struct image_header header;

	*ret = (struct image_files){ 0 };
	while (image && ret->n < FILES_MAX && header_read(image, &header)) {
		files_add(ret, path_from(image, header.data), WIRE__NEEDED_FILE__ROLE__DATA);
		image = files_add(ret, path_from(image, header.backing),
				  WIRE__NEEDED_FILE__ROLE__BACKING);
		/* A guest may have written anything to the beginning of a raw image. */
		if (!header.backing_format || strcmp(header.backing_format, "qcow2") != 0)
			image = NULL;
		image_header_free(&header);
	}
}

void image_files_free(struct image_files *files)
{
	for (size_t i = 0; i < files->n; i++)
		free(files->files[i].path);
	free(files->files);
	*files = (struct image_files){ 0 };
}

/* ---------------------------------------------------------------- deleted files */

char *image_files_deleted(pid_t pid)
{
	static const char mark[] = " (deleted)";
	_cleanup_(freep) char *fds = mem_printf("/proc/%d/fd", (int)pid);
	struct buf paths = { 0 };
	DIR *dir = opendir(fds);
	struct dirent *entry;

	buf_append_byte(&paths, '\n');
	while (dir && (entry = readdir(dir))) {
		char path[PATH_MAX];
		ssize_t n = readlinkat(dirfd(dir), entry->d_name, path, sizeof(path));
		ssize_t len = n - (ssize_t)strlen(mark);
		struct stat held, named;

		if (len <= 0 || memcmp(path + len, mark, strlen(mark)) != 0)
			continue;
		path[len] = '\0';
		/* Cluster file systems also leave the mark when they only drop a cached name. */
		if (fstatat(dirfd(dir), entry->d_name, &held, 0) < 0 || stat(path, &named) < 0 ||
		    held.st_dev != named.st_dev || held.st_ino != named.st_ino)
			buf_printf(&paths, "%s\n", path);
	}
	if (dir)
		closedir(dir);
	return buf_steal_str(&paths);
}

bool image_files_was_deleted(const char *deleted, const char *path)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	_cleanup_(freep) char *line = mem_printf("\n%s\n", real ? real : path);
	struct stat st;

	/* udev makes the file of a device again whenever that is activated. */
	return strstr(deleted, line) && (stat(path, &st) < 0 || S_ISREG(st.st_mode));
}

/* NFS remembers names for up to a minute, unless their directory is opened and has changed. */
static bool stat_afresh(const char *path, struct stat *ret)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	int fd = -1;

	if (real) {
		strrchr(real, '/')[1] = '\0';
		fd = open(real, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	}
	if (fd >= 0)
		close(fd);
	return stat(path, ret) == 0;
}

bool image_files_holds_other(pid_t pid, const char *path)
{
	_cleanup_(freep) char *fds = mem_printf("/proc/%d/fd", (int)pid);
	bool is_held = false, is_sure = true, has_any = false;
	struct stat named, held;
	struct dirent *entry;
	DIR *dir;

	if (!stat_afresh(path, &named) || !S_ISREG(named.st_mode) || !(dir = opendir(fds)))
		return false;
	while (!is_held && (entry = readdir(dir))) {
		if (entry->d_name[0] == '.')
			continue;
		has_any = true;
		/* A file system that was mounted again has another device number. */
		if (fstatat(dirfd(dir), entry->d_name, &held, 0) == 0)
			is_held = held.st_ino == named.st_ino &&
				  (held.st_dev == named.st_dev || held.st_size == named.st_size);
		else
			is_sure &= errno == ESTALE || errno == ENOENT;
	}
	closedir(dir);
	return has_any && is_sure && !is_held;
}

/* ---------------------------------------------------------------- moves and starts */

static const char *role_words(Wire__NeededFile__Role role)
{
	return role == WIRE__NEEDED_FILE__ROLE__DATA ? "data file" : "backing file";
}

static void files_of_disk(const Wire__Disk *disk, struct image_files *ret)
{
	*ret = (struct image_files){ 0 };
	if (strcmp(disk->format, "qcow2") == 0)
		image_files_below(disk->source, ret);
	/* libvirt or qemu-img have also seen through devices and other formats. */
	for (size_t i = 0; i < disk->n_chain; i++)
		if (disk->chain[i][0] == '/')
			files_add(ret, mem_strdup(disk->chain[i]),
				  WIRE__NEEDED_FILE__ROLE__BACKING);
}

static void say_own_file(const Wire__Disk *disk, const struct image_file *file, bool leaves,
			 char *ret_why, size_t size)
{
	snprintf(ret_why, size,
		 "the %s %.250s of disk %s is local to this node, and %s; copy that file to a "
		 "volume and point the image at the copy (qemu-img %s)", role_words(file->role),
		 file->path, disk->target,
		 leaves ? "a file with that name on another node may hold different data"
			: "it may differ from the file on the node where the VM last ran",
		 file->role == WIRE__NEEDED_FILE__ROLE__DATA ? "amend" : "rebase -u");
}

bool image_files_have_own(Wire__Disk *const *disks, size_t n, const char *const *shared,
			  size_t shared_n, bool leaves, char *ret_why, size_t size)
{
	for (size_t d = 0; d < n; d++) {
		_cleanup_(image_files_free) struct image_files below = { 0 };

		if (domain_disk_is_written(disks[d]))
			files_of_disk(disks[d], &below);
		/* An image that is this node's own has its own refusal, and may be copied along. */
		if (!below.n || local_disk_is(disks[d]->source, shared, shared_n))
			continue;
		for (size_t i = 0; i < below.n; i++)
			if (local_disk_is(below.files[i].path, shared, shared_n)) {
				say_own_file(disks[d], &below.files[i], leaves, ret_why, size);
				return true;
			}
	}
	return false;
}

/* libvirt lists the files that QEMU has open. */
static const char *replaced_file(const Wire__Disk *disk, pid_t pid)
{
	if (strcmp(disk->kind, "file") == 0 && image_files_holds_other(pid, disk->source))
		return disk->source;
	for (size_t i = 0; i < disk->n_chain; i++)
		if (disk->chain[i][0] == '/' && image_files_holds_other(pid, disk->chain[i]))
			return disk->chain[i];
	return NULL;
}

static bool has_deleted(const Wire__Disk *disk, pid_t pid, const char *deleted, char *ret_why,
			size_t size)
{
	_cleanup_(image_files_free) struct image_files below = { 0 };
	const char *path = image_files_was_deleted(deleted, disk->source) ? disk->source : NULL;

	files_of_disk(disk, &below);
	for (size_t i = 0; !path && i < below.n; i++)
		if (image_files_was_deleted(deleted, below.files[i].path))
			path = below.files[i].path;
	path = path ? path : replaced_file(disk, pid);
	if (path)
		snprintf(ret_why, size,
			 "the file %.250s of disk %s was deleted or replaced, and only the running "
			 "guest still has its data; do not stop the VM until you have copied that "
			 "data", path, disk->target);
	return path;
}

bool image_files_can_leave(const char *live_xml, const char *uuid, const char *const *shared,
			   size_t shared_n, char *ret_why, size_t size)
{
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	_cleanup_(freep) char *deleted = NULL;
	pid_t pid;

	/* The move itself refuses a definition that cannot be read, and a guest that is gone. */
	if (domain_essence_read(live_xml, strlen(live_xml), NULL, &live, ret_why, size) < 0)
		return true;
	if (image_files_have_own(live->disks, live->n_disks, shared, shared_n, true, ret_why, size))
		return false;
	if (qemu_process_find(uuid, &pid) < 0)
		return true;
	deleted = image_files_deleted(pid);
	for (size_t i = 0; i < live->n_disks; i++)
		if (!live->disks[i]->cdrom && live->disks[i]->source[0] == '/' &&
		    has_deleted(live->disks[i], pid, deleted, ret_why, size))
			return false;
	return true;
}
