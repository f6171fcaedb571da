/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/store.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

#define DEMAND ".lock-demand"

int backup_store_list(const char *store, struct backup_vms *ret, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	struct backup_vms vms = { 0 };
	int r = backup_directory_list(store, &names);

	if (r < 0)
		return backup_fail_at(why, r, store);
	vms.items = mem_new_array(struct backup_vm, names.count);
	for (size_t i = 0; i < names.count; i++) {
		const char *name = names.items[i];
		_cleanup_(freep) char *path = mem_printf("%s/%s", store, name);
		size_t len = strlen(name), dash = len - BACKUP_UUID_LEN - 1;

		if (len > BACKUP_UUID_LEN + 1 && name[dash] == '-' && text_valid_name(name, len) &&
		    backup_valid_uuid(name + dash + 1) && backup_is_directory(path))
			vms.items[vms.n++] = (struct backup_vm){ steal_ptr(path),
								 mem_strndup(name, dash),
								 mem_strdup(name + dash + 1) };
	}
	*ret = vms;
	return 0;
}

void backup_vms_free(struct backup_vms *vms)
{
	for (size_t i = 0; i < vms->n; i++) {
		free(vms->items[i].path);
		free(vms->items[i].name);
		free(vms->items[i].uuid);
	}
	free(vms->items);
	*vms = (struct backup_vms){ 0 };
}

const struct backup_vm *backup_vms_find(const struct backup_vms *vms, const char *uuid)
{
	for (size_t i = 0; i < vms->n; i++)
		if (strcmp(vms->items[i].uuid, uuid) == 0)
			return &vms->items[i];
	return NULL;
}

static int compare_points(const void *one, const void *other)
{
	const struct backup_point *a = *(struct backup_point *const *)one;
	const struct backup_point *b = *(struct backup_point *const *)other;

	if (a->sequence != b->sequence)
		return a->sequence < b->sequence ? -1 : 1;
	return strcmp(a->name, b->name);
}

int backup_catalogue_read(const char *vm_path, struct backup_catalogue *ret, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	_cleanup_(freep) char *real = realpath(vm_path, NULL);
	struct backup_catalogue catalogue = { 0 };
	int r = real ? backup_directory_list(real, &names) : -errno;

	if (r < 0)
		return backup_fail_at(why, r, vm_path);
	catalogue.points = mem_new_array(struct backup_point *, names.count);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", real, names.items[i]);
		_cleanup_(buf_free) struct buf flaw = { 0 };
		struct backup_point *point = NULL;

		if (!text_valid_name(names.items[i], BACKUP_NAME_MAX) || !backup_is_directory(path))
			continue;
		if (backup_point_open(path, &point, &flaw) < 0) {
			point = mem_new(struct backup_point);
			point->path = steal_ptr(path);
			point->name = mem_strdup(names.items[i]);
			point->flaw = buf_steal_str(&flaw);
		}
		catalogue.points[catalogue.n++] = point;
	}
	qsort(catalogue.points, catalogue.n, sizeof(*catalogue.points), compare_points);
	*ret = catalogue;
	return 0;
}

void backup_catalogue_free(struct backup_catalogue *catalogue)
{
	for (size_t i = 0; i < catalogue->n; i++)
		backup_point_free(catalogue->points[i]);
	free(catalogue->points);
	*catalogue = (struct backup_catalogue){ 0 };
}

struct backup_point *backup_catalogue_find(const struct backup_catalogue *catalogue,
					   const char *name)
{
	for (size_t i = 0; i < catalogue->n; i++)
		if (strcmp(catalogue->points[i]->name, name) == 0)
			return catalogue->points[i];
	return NULL;
}

struct backup_point *backup_catalogue_newest(const struct backup_catalogue *catalogue)
{
	struct backup_point *last = catalogue->n ? catalogue->points[catalogue->n - 1] : NULL;

	return last && !last->flaw ? last : NULL;
}

/* A point that cannot be read now may have a later number than all others. */
uint64_t backup_catalogue_next_sequence(const struct backup_catalogue *catalogue)
{
	uint64_t sequence = 1 + (catalogue->n ? catalogue->points[catalogue->n - 1]->sequence : 0);

	for (size_t i = 0; i < catalogue->n; i++)
		sequence += catalogue->points[i]->flaw != NULL;
	return sequence;
}

bool backup_point_is_gone(const char *path)
{
	return lstat(path, &(struct stat){ 0 }) < 0 && errno == ENOENT;
}

void backup_catalogue_gone(const struct backup_catalogue *catalogue, struct argv *names)
{
	for (size_t i = 0; i < catalogue->n; i++)
		if (backup_point_is_gone(catalogue->points[i]->path))
			argv_add(names, catalogue->points[i]->name);
}

char *backup_names_text(const struct argv *names)
{
	enum { TEXT_FULL = 400 }; /* an event has other words, too */
	struct buf text = { 0 };
	size_t i = 0;

	for (; i < names->count && (text.len < TEXT_FULL || i == names->count - 1); i++)
		buf_printf(&text, "%s%s", i ? ", " : "", names->items[i]);
	if (i < names->count)
		buf_printf(&text, ", and %zu more up to %s", names->count - i,
			   names->items[names->count - 1]);
	return buf_steal_str(&text);
}

/* The node's own disk would take the backup, and hide it when the mount is back. */
int backup_store_check_mounted(const char *store, struct buf *why)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_STORE_MARK, store);

	if (!volume_mark_store_is_unmounted(store))
		return 0;
	return backup_fail(why, -ENOENT,
			   "nothing is mounted at %s on this node: mount the backup store or, if "
			   "that directory needs no mount, run touch %s", store, mark);
}

/* NFS and GFS2 show locks of fcntl() to all nodes. The file is never deleted. */
int backup_lock(const char *vm_path, enum backup_lock kind, int *ret_fd, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/.lock", vm_path);
	bool is_shared = kind == BACKUP_LOCK_SHARED;
	struct flock lock = { .l_type = is_shared ? F_RDLCK : F_WRLCK };
	struct stat st;
	int fd, r;

	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return backup_fail_at(why, -EBADMSG, path);
	fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : 0;
	if (is_shared && (r == -EROFS || r == -EACCES || r == -EPERM || r == -ENOSPC)) {
		fd = file_open_regular(path);
		if (fd == -ENOENT) {
			*ret_fd = -1;
			return 0;
		}
		r = fd < 0 ? fd : 0;
	}
	if (r < 0)
		return backup_fail_at(why, r, r == -ENOENT ? vm_path : path);
	if (fcntl(fd, F_OFD_SETLK, &lock) == 0) {
		*ret_fd = fd;
		return 0;
	}
	r = -errno;
	close(fd);
	if (r != -EAGAIN && r != -EACCES)
		return backup_fail(why, r, "%s cannot be locked: %s", path, strerror(-r));
	return backup_fail(why, -EBUSY, "%s in %s: try again when that has finished",
			   is_shared ? "a backup is being removed"
				     : "a backup is being read, written or removed", vm_path);
}

/* The demand is a lock, too, so that it ends with its process. */
int backup_lock_demand(const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" DEMAND, vm_path);
	struct stat st;
	int fd;

	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return -1;
	fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0600);
	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK }) < 0)
		closep(&fd);
	return fd;
}

bool backup_lock_is_demanded(const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" DEMAND, vm_path);
	_cleanup_(closep) int fd = file_open_regular(path);
	struct flock probe = { .l_type = F_WRLCK };

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &probe) == 0 && probe.l_type != F_UNLCK;
}

int backup_point_open_locked(const char *path, struct backup_point **ret, int *ret_fd,
			     struct buf *why)
{
	_cleanup_(backup_point_freep) struct backup_point *before = NULL;
	_cleanup_(freep) char *vm_path = NULL;
	int fd = -1, r = backup_point_open(path, &before, why);

	/* A directory that holds no points gets no lock file. */
	if (r < 0)
		return r;
	vm_path = file_path_above(before->path);
	r = backup_lock(vm_path, BACKUP_LOCK_SHARED, &fd, why);
	if (r == 0)
		r = backup_point_open(before->path, ret, why);
	if (r < 0)
		closep(&fd);
	else
		*ret_fd = fd;
	return r;
}
