/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lvm: a LUN with a logical volume for each disk. No file system, no locks between nodes, and no
 * files: guests write straight to the LUN.
 *
 * The mount point has a small file system in memory, with a link to each disk:
 *
 *	/clusterstorage/data1/web1/vda.raw -> /dev/mapper/clusterd_17-disk12
 *
 * Each node activates the disks as the LUN describes them, and writes nothing there. Only the owner
 * changes the description, in lvm_make_disk() and lvm_grow(), and the cluster has one owner at a
 * time.
 */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/block.h"
#include "csv/driver/directory_status.h"
#include "csv/driver/driver.h"
#include "csv/driver/drivers.h"
#include "csv/driver/existing/lvm_found.h"
#include "csv/driver/lun_partition.h"
#include "csv/driver/lvm_disks.h"
#include "csv/driver/lvm_group.h"
#include "csv/driver/lvm_users.h"
#include "csv/driver/multipath.h"
#include "csv/faults.h"
#include "csv/storage/mounts.h"
#include "csv/volume.h"
#include "messages/volume.h"

static const char source[] = "clusterd-lvm"; /* of the mount with the links */

static int lvm_check(const struct volume_spec *spec, char *why)
{
	/* The names become paths. */
	for (size_t i = 0; i < spec->disks_n; i++)
		if (volume_check_disk(spec->disks[i].name, why, VOLUME_WHY_SIZE) < 0)
			return -EINVAL;
	return block_check(spec, why);
}

static void name_group(const struct volume_spec *spec, char ret[GROUP_NAME_SIZE])
{
	lvm_group_name(spec->id, ret);
}

static int lvm_is_whole(const struct volume_spec *spec, struct lun *lun)
{
	char name[GROUP_NAME_SIZE];
	uint64_t mib;
	int r;

	name_group(spec, name);
	r = lvm_group_read(lun, name, &mib, NULL);
	return r == -ENOENT ? 0 : r < 0 ? r : 1;
}

static int lvm_admit(const struct volume_spec *spec, char *why)
{
	return block_admit(spec, lvm_is_whole, why);
}

/* The group, on the device that this node has for it. */
static int find_group(const struct volume_spec *spec, struct lun_device *ret_device,
		      struct lun_partition *ret_slice, struct lvm_group *ret, char *why)
{
	int r = block_find(spec, ret_device, why);

	if (r < 0)
		return r;
	*ret = (struct lvm_group){ .settings = NULL };
	name_group(spec, ret->name);
	r = lun_partition_make(ret_device, spec->name, ret_slice);
	text_copy(ret->file, sizeof(ret->file), ret_slice->file);
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_PARTED, ret_device->wwid, strerror(-r));
	return r;
}

/* ---------------------------------------------------------------- links */

/* 1: the links are there; 0: not; -EEXIST: something else is mounted. */
static int find_links(const struct volume_spec *spec, char *why)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	int r = mounts_find(spec->path, &entry);

	if (r == -ENOENT)
		return 0;
	if (r == 0 && strcmp(entry.source, source) == 0)
		return 1;
	snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IS_OTHER, r < 0 ? strerror(-r) : entry.source,
		 spec->path);
	return -EEXIST;
}

static char *lvm_disk_path(const struct volume_spec *spec, const struct volume_disk *disk)
{
	return mem_printf("%s/%s", spec->path, disk->name);
}

static int link_disk(const struct volume_spec *spec, const struct volume_disk *disk,
		     const char *name)
{
	_cleanup_(freep) char *path = lvm_disk_path(spec, disk);
	_cleanup_(freep) char *above = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
	char file[DEVICE_FILE_SIZE], is[DEVICE_FILE_SIZE];
	ssize_t n = readlink(path, is, sizeof(is) - 1);

	lvm_group_disk_file(name, disk->id, file);
	if (n == (ssize_t)strlen(file) && memcmp(is, file, (size_t)n) == 0)
		return 0;
	if (n >= 0 && unlink(path) < 0)
		return -errno;
	/* QEMU's user must reach the disks, whatever our umask is. */
	if ((mkdir(above, 0755) < 0 && errno != EEXIST) || chmod(above, 0755) < 0)
		return -errno;
	return symlink(file, path) < 0 ? -errno : 0;
}

static void unlink_disk(const struct volume_spec *spec, const struct volume_disk *disk)
{
	_cleanup_(freep) char *path = lvm_disk_path(spec, disk);

	unlink(path);
	*strrchr(path, '/') = '\0';
	rmdir(path);
}

static int remount_links(const struct volume_spec *spec, unsigned long flags)
{
	return mount(source, spec->path, "tmpfs", MS_NODEV | MS_NOSUID | MS_NOEXEC | flags,
		     "mode=0755,size=64k") < 0 ? -errno : 0;
}

static bool active_disk_is_usable(const struct lvm_group_active *active, size_t n, uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (active[i].id == id && active[i].usable)
			return true;
	return false;
}

/* Whether guests may use the disk, as the cluster says. */
static bool is_for_use(const struct volume_disk *disk)
{
	return disk->made && !disk->going;
}

/*
 * Makes a link for each usable disk. The file system is read-only: a file there would be lost. A
 * disk that is not active by now is missing on the LUN, as after a restored backup: why names it.
 */
static int make_links(const struct volume_spec *spec, const char *name, char *why)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	const struct volume_disk *lost = NULL;
	int r = find_links(spec, why);
	size_t n;

	if (r < 0)
		return r;
	if (r == 0)
		r = directory_make(spec->path, why);
	else
		r = remount_links(spec, MS_REMOUNT) < 0 ? -errno : 1;
	if (r == 0)
		r = remount_links(spec, 0);
	lvm_group_find_active("", name, &active, &n);
	for (size_t i = 0; r >= 0 && i < spec->disks_n; i++) {
		const struct volume_disk *disk = &spec->disks[i];
		bool is_here = active_disk_is_usable(active, n, disk->id);

		if (is_for_use(disk) && is_here)
			r = link_disk(spec, disk, name);
		else
			unlink_disk(spec, disk);
		if (is_for_use(disk) && !is_here)
			lost = disk;
	}
	if (r >= 0)
		r = remount_links(spec, MS_REMOUNT | MS_RDONLY);
	if (r < 0 && !*why)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NO_LINKS, spec->path, strerror(-r));
	if (r >= 0 && lost)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_DISK_LOST, spec->name, lost->name,
			 spec->name, lost->name);
	return r < 0 ? r : 0;
}

/* ---------------------------------------------------------------- activating */

static int activate_missing(const struct volume_spec *spec, const struct lvm_group *group,
			    char *why)
{
	_cleanup_(freep) uint64_t *missing = mem_new_array(uint64_t, spec->disks_n + 1);
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	size_t active_n, n = 0;

	lvm_group_find_active("", group->name, &active, &active_n);
	for (size_t i = 0; i < spec->disks_n; i++) {
		const struct volume_disk *disk = &spec->disks[i];

		if (is_for_use(disk) && !active_disk_is_usable(active, active_n, disk->id))
			missing[n++] = disk->id;
	}
	return lvm_group_activate(group, missing, n, why);
}

/* Disks that have grown since this node activated them. */
static int refresh_grown(const struct volume_spec *spec, const struct lvm_group *group, char *why)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	size_t n;
	int r = 0;

	lvm_group_find_active("", group->name, &active, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct volume_disk *disk = lvm_find_disk(spec, active[i].id);

		if (disk && disk->stretched && is_for_use(disk) &&
		    (active[i].size_mib < disk->size_mib || !active[i].usable))
			r = lvm_group_refresh(group, disk->id, why);
	}
	return r;
}

static int release_disk(const struct volume_spec *spec, const char *group, uint64_t id, char *why)
{
	const struct volume_disk *disk = lvm_find_disk(spec, id);
	int r = lvm_group_deactivate(group, id, why);
	pid_t user = r == -EBUSY ? lvm_find_user(spec, id) : 0;

	if (user && disk)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_DISK_IN_USE, id, spec->name, disk->name,
			 (int)user);
	else if (user)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_STRAY_IN_USE, id, spec->name, (int)user);
	return r;
}

/*
 * Deactivates the disks to be removed, or with all every disk of this node. A disk that the cluster
 * does not know may be a guest's from a lost log: it stays, and lvm_look() reports it.
 */
static int disks_deactivate(const struct volume_spec *spec, bool all, char *why)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	char name[GROUP_NAME_SIZE], later[VOLUME_WHY_SIZE];
	size_t n;
	int worst = 0;

	name_group(spec, name);
	lvm_group_find_active("", name, &active, &n);
	for (size_t i = 0; i < n; i++) {
		const struct volume_disk *disk = lvm_find_disk(spec, active[i].id);
		int r = 0;

		if (all || (disk && disk->going))
			r = release_disk(spec, name, active[i].id, why);
		else if (!disk)
			lvm_group_deactivate(name, active[i].id, later);
		if (r < 0 && (!worst || worst == -EBUSY))
			worst = r;
	}
	return worst;
}

static int activate_disks(const struct volume_spec *spec, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	struct lun_device device;
	struct lvm_group group;
	int r = find_group(spec, &device, &partition, &group, why);

	if (r == 0)
		r = activate_missing(spec, &group, why);
	if (r == 0)
		r = refresh_grown(spec, &group, why);
	return r < 0 ? r : make_links(spec, group.name, why);
}

/* ---------------------------------------------------------------- looking */

static bool lvm_stands_on(const struct volume_spec *spec, const char *disk)
{
	_cleanup_(freep) char *path = mem_printf("/sys/block/%s/%s1/holders", disk, disk);
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool found = false;

	(void)spec;
	while (dir && !found && (entry = readdir(dir)))
		found = entry->d_name[0] != '.';
	if (dir)
		closedir(dir);
	return found;
}

static void look_at_room(const struct volume_spec *spec, struct volume_status *ret)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char name[GROUP_NAME_SIZE], later[VOLUME_WHY_SIZE];
	uint64_t mib = 0, used = 0;

	name_group(spec, name);
	if (block_open(spec, &lun, later) < 0 || lvm_group_read(lun, name, &mib, NULL) < 0)
		return;
	for (size_t i = 0; i < spec->disks_n; i++)
		used += (spec->disks[i].size_mib + GROUP_EXTENT_MIB - 1) / GROUP_EXTENT_MIB *
			GROUP_EXTENT_MIB;
	ret->size_mib = mib;
	ret->free_mib = mib > used ? mib - used : 0;
}

/* Disks without a link are active, too, and could be written to. */
static int find_any(const struct volume_spec *spec, char *why)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	char name[GROUP_NAME_SIZE];
	int r = find_links(spec, why);
	size_t n;

	if (r != 0)
		return r;
	name_group(spec, name);
	lvm_group_find_active("", name, &active, &n);
	return n > 0;
}

static int lvm_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	int r = find_any(spec, why);

	if (r < 0)
		return r;
	ret->mounted = r == 1;
	r = block_look(spec, lvm_is_whole, lvm_stands_on, ret, why);
	if (r < 0 || !ret->mounted || (ret->faults & VOLUME_NO_PATH))
		return r;
	look_at_room(spec, ret);
	if (lvm_find_stray(spec, why))
		ret->faults |= VOLUME_STRAY;
	return 0;
}

/* ---------------------------------------------------------------- making it */

/* 1: there is one, made for this volume. -EEXIST: one of another name. */
static int has_group(const struct volume_spec *spec, bool force, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char name[GROUP_NAME_SIZE], found[GROUP_NAME_SIZE] = "";
	uint64_t mib;
	int r = block_open(spec, &lun, why);

	if (r < 0)
		return r;
	name_group(spec, name);
	r = lvm_group_read(lun, name, &mib, found);
	if (r == 0)
		return 1;
	if (r == -ENOENT && (!*found || force))
		return 0;
	if (r == -ENOENT)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_OTHER_GROUP, found);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NOT_READ, strerror(-r));
	return r == -ENOENT ? -EEXIST : r;
}

/* Takes over the group with all its disks. */
static int lvm_take_over(const struct volume_spec *spec, char *why)
{
	int r = has_group(spec, false, why);

	if (r == 1)
		return block_claim(spec, false, why);
	if (r < 0)
		return r;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NO_GROUP);
	return -EEXIST;
}

static int lvm_is_there(struct lun *lun)
{
	return lvm_group_find(lun, NULL);
}

static int lvm_rename(const struct volume_spec *spec, struct lun *lun, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	char was[GROUP_NAME_SIZE];
	struct lun_device device;
	struct lvm_group group;
	int r = lvm_group_find(lun, was);

	if (r <= 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NOT_READ, strerror(r < 0 ? -r : ENOENT));
		return -EIO;
	}
	r = find_group(spec, &device, &partition, &group, why);
	return r < 0 ? r : lvm_group_renew(&group, was, why);
}

static const struct block_content lvm_content = { "lvm", lvm_is_there, lvm_rename };

static int lvm_format(const struct volume_spec *spec, bool force, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	struct lun_device device;
	struct lvm_group group;
	int r = lvm_check(spec, why);

	if (r == 0 && spec->existing)
		return block_claim_existing(spec, &lvm_content, why);
	if (r == 0 && spec->take_over)
		return lvm_take_over(spec, why);
	if (r == 0)
		r = block_claim(spec, force, why);
	if (r == 0)
		r = has_group(spec, force, why);
	if (r != 0)
		return r < 0 ? r : 0;
	r = find_group(spec, &device, &partition, &group, why);
	return r < 0 ? r : lvm_group_create(&group, why);
}

/* ---------------------------------------------------------------- following the cluster */

/* A disk that is in use delays nothing else: -EBUSY only at the end. */
static int lvm_follow(const struct volume_spec *spec, char *why)
{
	char later[VOLUME_WHY_SIZE] = "";
	int r = find_any(spec, why), kept = r > 0 ? disks_deactivate(spec, false, later) : 0;

	if (kept < 0 && kept != -EBUSY) {
		memcpy(why, later, sizeof(later));
		return kept == -EAGAIN ? -EIO : kept;
	}
	if (r >= 0 && find_links(spec, why) == 1)
		r = activate_disks(spec, why);
	if (r < 0)
		return r == -EAGAIN || r == -EBUSY ? -EIO : r;
	r = block_follow(spec, why);
	if (r < 0 && r != -EAGAIN)
		return r == -EBUSY ? -EIO : r;
	if (kept)
		memcpy(why, later, sizeof(later));
	return kept ? kept : r;
}

static int lvm_make_disk(const struct volume_spec *spec, uint64_t disk, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	struct lun_device device;
	struct lvm_group group;
	int r = find_group(spec, &device, &partition, &group, why);

	return r < 0 ? r : lvm_make(spec, &group, disk, why);
}

static int lvm_grow(const struct volume_spec *spec, bool file_system, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	struct lun_device device;
	struct lvm_group group;
	int r;

	if (!file_system)
		return lvm_follow(spec, why);
	r = find_group(spec, &device, &partition, &group, why);
	if (r == 0)
		r = lvm_settle(spec, &device, &group, why);
	return r == 0 && spec->unlisted ? lvm_found_write(spec, &group, why) : r;
}

/* ---------------------------------------------------------------- mounting */

/* All disks stand on the same map, if there is one. */
static void lvm_give_up(const struct volume_spec *spec)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	char name[GROUP_NAME_SIZE], number[32];
	size_t n;

	name_group(spec, name);
	lvm_group_find_active("", name, &active, &n);
	if (n && lun_device_read("", active[0].device, "dev", number, sizeof(number)) == 0)
		multipath_drop_below(number);
}

static int lvm_unmount(const struct volume_spec *spec, bool force, char *why)
{
	char who[MOUNTS_USER_SIZE] = "a process", later[VOLUME_WHY_SIZE];
	struct lun_device device;
	int r;

	/* Requests that wait for a lost path would delay the unmount. */
	if (force && find_any(spec, later) == 1 && block_find(spec, &device, later) == 0)
		block_drop_paths(&device);
	if (force)
		lvm_give_up(spec);
	r = disks_deactivate(spec, true, why);
	if (r < 0)
		return r;
	if (find_links(spec, later) != 1 || umount2(spec->path, UMOUNT_NOFOLLOW) == 0)
		return 0;
	r = -errno;
	mounts_find_user(spec->path, who);
	snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IN_USE, spec->path, who);
	return r;
}

/* Activates all disks of the LUN, or none. */
static int lvm_mount(const struct volume_spec *spec, char *why)
{
	char later[VOLUME_WHY_SIZE], kept[VOLUME_WHY_SIZE] = "";
	struct lun_device device;
	int r = lvm_check(spec, why);

	if (r == 0)
		r = find_links(spec, why);
	if (r < 0)
		return r;
	r = block_find(spec, &device, why);
	if (r < 0)
		return r;
	/*
	 * The volume counts as mounted once a disk is active, and nothing would repeat this step.
	 */
	block_keep(spec, &device, kept);
	r = activate_disks(spec, why);
	if (r < 0)
		lvm_unmount(spec, false, later);
	else if (!*why)
		text_copy(why, VOLUME_WHY_SIZE, kept);
	return r;
}

/* Guests start after that: a disk that an administrator has deactivated becomes active again. */
static int lvm_take_leases(const struct volume_spec *spec, struct vm_lease_holders *ret, char *why)
{
	int r = activate_disks(spec, why);

	return r < 0 ? r : block_lease(spec, ret, why);
}

/* Disks of a mount that was given up would keep the LUN here. */
static int lvm_detach(const struct volume_spec *spec, char *why)
{
	int r = disks_deactivate(spec, true, why);

	return r < 0 ? r : block_detach(spec, why);
}

const struct volume_driver driver_lvm = {
	.kind = &volume_kinds[VOLUME_KIND_LVM],
	.check = lvm_check,
	.look = lvm_look,
	.format = lvm_format,
	.make = lvm_make_disk,
	.grow = lvm_grow,
	.attach = block_attach,
	.admit = lvm_admit,
	.mount = lvm_mount,
	.own = block_own,
	.cut = block_cut,
	.lease = lvm_take_leases,
	.unmount = lvm_unmount,
	.detach = lvm_detach,
	.give_up = lvm_give_up,
	.is_used_by = lvm_is_used_by,
};
