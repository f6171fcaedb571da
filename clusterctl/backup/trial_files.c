/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/trial_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/file.h"
#include "backup/keys.h"
#include "base/mem.h"
#include "clusterctl/backup/disk_server.h"
#include "process/clock.h"

/* QEMU chooses this place for the overlays of --snapshot. */
#define OVERLAYS "/var/tmp"
#define TPM_ROOT SANDBOX_TPM_ROOT
#define TPM_HOME SANDBOX_TPM_HOME
#define TPM_STATE TPM_HOME "/tpm2"

enum {
	COPY_MAX_MIB = 256,
	RESERVE_MIB = 1024,
	LOCK_MS = 3000, /* the removal of a killed trial's remains takes the lock briefly */
	LOCK_LOOK_MS = 50,
};

struct trial_files {
	int lock;
	bool is_guest_gone;
	struct disk_server *servers;
	size_t servers_n;
};

static int cannot(const char *verb, const char *path, struct buf *why)
{
	int error = errno;

	buf_printf(why, "%s cannot be %s: %s", path, verb, strerror(error));
	return -error;
}

static void empty_directory(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *directory = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	if (!directory)
		return;
	while ((entry = readdir(directory)))
		unlinkat(fd, entry->d_name, 0);
	closedir(directory);
}

static void remove_copies(void)
{
	empty_directory(TRIAL_DIRECTORY);
	empty_directory(TPM_STATE);
	rmdir(TPM_STATE);
	rmdir(TPM_HOME);
}

/* Other users can pass through it, whatever the umask is. */
static int make_passage(const char *path, struct buf *why)
{
	if (mkdir(path, 0711) == 0 ? chmod(path, 0711) < 0 : errno != EEXIST)
		return cannot("created", path, why);
	return 0;
}

static bool take_lock(int lock)
{
	const uint64_t end_ms = clock_ms() + LOCK_MS;

	while (flock(lock, LOCK_EX | LOCK_NB) < 0) {
		if (clock_ms() >= end_ms)
			return false;
		clock_sleep(LOCK_LOOK_MS);
	}
	return true;
}

int trial_files_open(struct trial_files **ret, struct buf *why)
{
	int r = make_passage(TRIAL_DIRECTORY, why), lock;

	if (r < 0)
		return r;
	lock = open(TRIAL_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0)
		return cannot("opened", TRIAL_DIRECTORY, why);
	if (!take_lock(lock)) {
		close(lock);
		buf_append_str(why, "this node is already test-booting another backup; wait, or "
			       "use another node");
		return -EBUSY;
	}
	if (mknod(SANDBOX_MARK, S_IFREG | 0600, 0) < 0 && errno != EEXIST) {
		r = cannot("created", SANDBOX_MARK, why);
		close(lock);
		return r;
	}
	remove_copies();
	*ret = mem_new(struct trial_files);
	(*ret)->lock = lock;
	return 0;
}

void trial_files_note_guest_gone(struct trial_files *files)
{
	files->is_guest_gone = true;
}

void trial_files_close(struct trial_files *files)
{
	for (size_t i = 0; i < files->servers_n; i++)
		disk_server_stop(&files->servers[i]);
	remove_copies();
	if (files->is_guest_gone)
		unlink(SANDBOX_MARK);
	close(files->lock);
	free(files->servers);
	free(files);
}

static int write_copy(const char *to, const struct buf *content, struct buf *why)
{
	int r = backup_file_write(to, buf_str(content), content->len);

	return r < 0 ? backup_fail(why, r, "cannot create %s: %s", to, strerror(-r)) : 0;
}

int trial_files_copy(const char *from, const char *to, struct buf *why)
{
	_cleanup_(buf_free) struct buf content = { 0 };
	int r = backup_file_read(from, (size_t)COPY_MAX_MIB << 20, &content);

	if (r == -EFBIG)
		return backup_fail(why, r, "%s is larger than %d MiB", from, COPY_MAX_MIB);
	if (r < 0)
		return backup_fail(why, r, "%s cannot be read: %s", from, strerror(-r));
	return write_copy(to, &content, why);
}

int trial_files_take(const struct backup_point *point, const char *name, const char *to,
		     struct buf *why)
{
	_cleanup_(buf_free) struct buf content = { 0 };

	return backup_point_get(point, name, (size_t)COPY_MAX_MIB << 20, &content, why)
		       ?: write_copy(to, &content, why);
}

int trial_files_copy_tpm(const struct backup_point *point, struct buf *why)
{
	int r = make_passage(TPM_ROOT, why) ?: make_passage(TPM_HOME, why)
					     ?: make_passage(TPM_STATE, why);

	return r ?: trial_files_take(point, BACKUP_TPM, TPM_STATE "/tpm2-00.permall", why);
}

int trial_files_serve(struct trial_files *files, const struct backup_point *point, size_t index,
		      uid_t user, const char **ret_socket, struct buf *why)
{
	struct disk_server *server;
	int r;

	files->servers = mem_resize(files->servers, files->servers_n + 1, sizeof(*server));
	server = &files->servers[files->servers_n++];
	r = disk_server_start(server, point, index, TRIAL_DIRECTORY, true, why);
	if (r < 0)
		return r;
	if (chown(server->socket, user, (gid_t)-1) < 0)
		return cannot("assigned to the QEMU user", server->socket, why);
	*ret_socket = server->socket;
	return 0;
}

int trial_files_check_room(struct buf *why)
{
	struct statvfs room;

	if (statvfs(OVERLAYS, &room) < 0)
		return cannot("used", OVERLAYS, why);
	if ((uint64_t)room.f_bavail * room.f_frsize >= (uint64_t)RESERVE_MIB << 20)
		return 0;
	buf_printf(why, OVERLAYS " stores the guest's writes, but has less than %d MiB free",
		   RESERVE_MIB);
	return -ENOSPC;
}
