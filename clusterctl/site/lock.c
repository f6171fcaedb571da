/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "backup/hold.h"
#include "base/mem.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/site/site.h"

static const struct {
	const char *file, *work;
} locks[] = {
	[SITE_LOCK_SWITCH] = { ".lock-switch", "another replica switch of the VM is in progress" },
	[SITE_LOCK_TAKEOVER] = { BACKUP_TAKEOVER_LOCK, "the VM is being taken over" },
	[SITE_LOCK_STANDBY] = { ".lock-standby", "its standby disks are being written" },
	[SITE_LOCK_POINTS] = { NULL, "old restore points of the VM are being removed" },
};

static int lock_file(const char *vm_path, const char *file, int *ret_fd, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, file);
	int fd =
		open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0600);
	int r;

	if (fd < 0)
		return backup_fail_at(why, -errno, path);
	if (fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }) == 0) {
		*ret_fd = fd;
		return 0;
	}
	r = errno == EAGAIN || errno == EACCES ? -EBUSY : -errno;
	close(fd);
	return backup_fail(why, r, "%s cannot be locked: %s", path, strerror(-r));
}

bool site_lock_try(const char *vm_path, enum site_lock lock, int *ret_fd,
		   struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = locks[lock].file ? lock_file(vm_path, locks[lock].file, ret_fd, &why)
				 : backup_lock(vm_path, BACKUP_LOCK_SHARED, ret_fd, &why);

	if (r == -EBUSY)
		return site_refuse(ret_error, "busy", "%s", locks[lock].work);
	if (r < 0)
		*ret_error = store_error(r, &why);
	return r == 0;
}

bool site_lock_is_held(const char *vm_path, enum site_lock lock)
{
	return backup_is_locked(vm_path, locks[lock].file);
}

bool site_lock_await(struct ctl *ctl, const char *vm_path, enum site_lock lock, int *ret_fd,
		     struct ctl_error *ret_error)
{
	_cleanup_(store_watch_endp) struct store_watch *watch __attribute__((unused)) =
		store_watch_begin(ctl, vm_path);

	for (bool is_said = false; !site_lock_try(vm_path, lock, ret_fd, ret_error);
	     is_said = true) {
		if (strcmp(ret_error->code, "busy") != 0)
			return false;
		if (!is_said)
			ctl_say("Waiting: %s", ret_error->text);
		ctl_error_free(ret_error);
		/* The daemon closes a connection that is idle for long. */
		ctl_disconnect(ctl);
		if (!site_pause(ctl, ret_error))
			return false;
	}
	return true;
}
