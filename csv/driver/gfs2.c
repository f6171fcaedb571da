/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gfs2: a LUN with a file system that all nodes have mounted at once (GFS2 with DLM).
 *
 * DLM keeps the locks of a lost node until that node is cut off (agents/dlm/main.c), and all
 * requests for them wait. So gfs2_look() reads only what this node knows about the file system
 * without a lock.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/gfs2_ondisk.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/block.h"
#include "csv/driver/dlm.h"
#include "csv/driver/driver.h"
#include "csv/driver/drivers.h"
#include "csv/driver/existing/gfs2_identity.h"
#include "csv/driver/lun_partition.h"
#include "csv/driver/lun_path.h"
#include "csv/driver/lun_private.h"
#include "csv/driver/multipath.h"
#include "csv/faults.h"
#include "csv/lun_layout.h"
#include "csv/storage/mounts.h"
#include "messages/volume.h"
#include "process/run.h"

enum {
	NAME_MAX_SIZE = 30, /* DLM's own limit */
	NODES_MAX = 16,        /* as many as others have tested */
	JOURNAL_MIN_MIB = 8,   /* mkfs.gfs2's own limit */
	JOURNAL_MAX_MIB = 128, /* and its default */
	JOURNALS_PART = 16,    /* all journals take at most this part of the LUN */
	TABLE_SIZE = DLM_CLUSTER_MAX + NAME_MAX_SIZE + 2,
	SUPER_OFFSET = GFS2_SB_ADDR * GFS2_BASIC_BLOCK,
	STATFS_S = 86400,      /* see gfs2_mount() */
};

/* CLUSTER:NAME, the name that all nodes must use. */
static int name_table(const struct volume_spec *spec, char ret[TABLE_SIZE], char *why)
{
	char cluster[DLM_CLUSTER_MAX + 1];
	int r = dlm_cluster(cluster, why);

	if (r == 0)
		snprintf(ret, TABLE_SIZE, "%s:%s", cluster, spec->name);
	return r;
}

/*
 * The cluster may have had another name when it made the file system: a mount gives the present
 * one.
 */
static bool lock_table_matches(const struct volume_spec *spec, const char *table)
{
	const char *colon = strchr(table, ':');

	return colon && strcmp(colon + 1, spec->name) == 0;
}

static int gfs2_check(const struct volume_spec *spec, char *why)
{
	if (!text_valid_name(spec->name, NAME_MAX_SIZE)) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_LONG_NAME, NAME_MAX_SIZE);
		return -EINVAL;
	}
	if (spec->nodes_max < 1 || spec->nodes_max > NODES_MAX) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_NODES, NODES_MAX, spec->nodes_max);
		return -EINVAL;
	}
	return block_check(spec, why);
}

/* The lock table of the file system; "" if there is none. mkfs.gfs2 writes it last. */
static int read_table(struct lun *lun, char ret[GFS2_LOCKNAME_LEN + 1])
{
	_cleanup_(freep) uint8_t *block = mem_array(1, AREA_BLOCK);
	const struct gfs2_sb *super = (const void *)block;
	int r = lun_read(lun, AREA_SIZE + SUPER_OFFSET, block, AREA_BLOCK);

	if (r < 0)
		return r;
	memset(ret, 0, GFS2_LOCKNAME_LEN + 1);
	if (be32toh(super->sb_header.mh_magic) == GFS2_MAGIC)
		memcpy(ret, super->sb_locktable, GFS2_LOCKNAME_LEN);
	message_clean(ret);
	return 0;
}

static int gfs2_is_whole(const struct volume_spec *spec, struct lun *lun)
{
	char found[GFS2_LOCKNAME_LEN + 1];
	int r = read_table(lun, found);

	return r < 0 ? r : lock_table_matches(spec, found);
}

static int gfs2_admit(const struct volume_spec *spec, char *why)
{
	return block_admit(spec, gfs2_is_whole, why);
}

/* ---------------------------------------------------------------- looking */

static bool says_withdrawn(const char *table)
{
	_cleanup_(freep) char *path = mem_printf("/sys/fs/gfs2/%s/withdraw", table);
	FILE *file = fopen(path, "re");
	int c = file ? fgetc(file) : '0';

	if (file)
		fclose(file);
	return c == '1';
}

/* Corosync may have ended since the mount, so it is not asked. */
static bool has_withdrawn(const struct volume_spec *spec)
{
	DIR *dir = opendir("/sys/fs/gfs2");
	const struct dirent *entry;
	bool found = false;

	while (dir && !found && (entry = readdir(dir)))
		found = lock_table_matches(spec, entry->d_name) && says_withdrawn(entry->d_name);
	if (dir)
		closedir(dir);
	return found;
}

/* 1: mounted; 0: not; -EEXIST: something else is mounted. */
static int find_mount(const struct volume_spec *spec, bool *ret_read_only, char *why)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	int r = mounts_find(spec->path, &entry);

	if (r == -ENOENT)
		return 0;
	if (r < 0 || strcmp(entry.type, "gfs2") != 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IS_OTHER,
			 r < 0 ? strerror(-r) : entry.source, spec->path);
		return -EEXIST;
	}
	*ret_read_only = mount_has_option(entry.options, "ro") ||
			 mount_has_option(entry.super_options, "ro");
	return 1;
}

static bool gfs2_stands_on(const struct volume_spec *spec, const char *disk)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	char partition[DEVICE_FILE_SIZE];

	snprintf(partition, sizeof(partition), "/dev/%s1", disk);
	return mounts_find(spec->path, &entry) == 0 && strcmp(entry.source, partition) == 0;
}

static const char *run_dir_of(const struct volume_spec *spec)
{
	return spec->place ? spec->place->run_dir : NULL;
}

/*
 * Nodes that were apart too briefly to be cut off: each DLM waits for the others to be fenced. So
 * the smaller part gives way, and is cut off if that lasts (clusterd/core/volume/leader_volume.c).
 * Then the larger part continues.
 */
static void look_at_dlm(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	struct dlm_split split;

	if (dlm_waits_for_merge(&split)) {
		ret->faults |= VOLUME_LATE;
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_LOCKS_SPLIT);
	} else if (split.gives_way) {
		/* Reported as a lost path, so that the leader cuts this node off. */
		ret->faults |= VOLUME_NO_PATH;
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_GIVES_WAY, split.waits_for);
	} else if (split.waits_for && !*why) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_WAITS, split.waits_for);
	} else if (!*why && dlm_is_outdated(run_dir_of(spec))) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_OLD_COUNT);
	}
}

static int gfs2_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	struct statvfs fs;
	bool is_read_only = false;
	int r = find_mount(spec, &is_read_only, why);

	if (r < 0)
		return r;
	ret->mounted = r == 1;
	if (ret->mounted && has_withdrawn(spec)) {
		ret->faults |= VOLUME_WITHDRAWN;
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_WITHDRAWN, spec->path);
	}
	if ((ret->mounted || spec->mount) && !ret->faults && dlm_has_ended()) {
		ret->faults |= VOLUME_WITHDRAWN;
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_NO_LOCKS);
	}
	ret->faults |= is_read_only ? VOLUME_READ_ONLY : 0;
	r = block_look(spec, gfs2_is_whole, gfs2_stands_on, ret, why);
	if (r < 0)
		return r;
	if (ret->mounted && !(ret->faults & (VOLUME_WITHDRAWN | VOLUME_NO_PATH)))
		look_at_dlm(spec, ret, why);
	if (ret->mounted && !(ret->faults & (VOLUME_WITHDRAWN | VOLUME_NO_PATH)) &&
	    statvfs(spec->path, &fs) == 0) {
		ret->size_mib = (uint64_t)fs.f_blocks * fs.f_frsize >> 20;
		ret->free_mib = (uint64_t)fs.f_bavail * fs.f_frsize >> 20;
	}
	return 0;
}

/* ---------------------------------------------------------------- making and growing */

/* The agent ends the step when it makes no progress (agents/volume/step_process.h). */
static int gfs2_run(const struct argv *argv, char *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run program = { .argv = argv, .errors_max = 400 };
	int r = run_program(&program, NULL, 0, RUN_FOREVER, &result);

	if (r == 0 && result.exited && result.status == 0)
		return 0;
	message_clean((char *)buf_str(&result.errors));
	snprintf(why, VOLUME_WHY_SIZE, MSG_PROGRAM_FAILED, argv->items[0],
		 r < 0 ? strerror(-r) : buf_str(&result.errors));
	return r < 0 ? r : -EIO;
}

static uint64_t journal_mib(const struct volume_spec *spec, uint64_t size)
{
	uint64_t mib = (size >> 20) / JOURNALS_PART / spec->nodes_max;

	return mib < JOURNAL_MIN_MIB   ? JOURNAL_MIN_MIB
	       : mib > JOURNAL_MAX_MIB ? JOURNAL_MAX_MIB
				       : mib;
}

static int make_file_system(const struct volume_spec *spec, const struct lun_device *device,
			    char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	_cleanup_(argv_free) struct argv argv = { 0 };
	char table[TABLE_SIZE];
	int r = name_table(spec, table, why);

	if (r < 0)
		return r;
	r = lun_partition_make(device, spec->name, &partition);
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_PARTED, device->wwid, strerror(-r));
		return r;
	}
	/* -K: discarding a large LUN takes minutes, and guests discard by themselves. */
	argv_add_all(&argv, "/usr/sbin/mkfs.gfs2", "-O", "-q", "-K", "-p", "lock_dlm", "-t", table,
		     NULL);
	argv_addf(&argv, "-j%u", spec->nodes_max);
	argv_addf(&argv, "-J%u", (unsigned)journal_mib(spec, device->size));
	argv_add(&argv, partition.file);
	return gfs2_run(&argv, why);
}

/* 1: there is one, made for this volume. -EEXIST: one of another name. */
static int has_file_system(const struct volume_spec *spec, const struct lun_device *device,
			   bool force, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char found[GFS2_LOCKNAME_LEN + 1] = "";
	int r = lun_path_open(&lun_path_here, device, lun_device_top(device), false, &lun);

	if (r == 0)
		r = read_table(lun, found);
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_NOT_READ, device->wwid, strerror(-r));
		return r;
	}
	if (lock_table_matches(spec, found))
		return 1;
	if (!*found || force)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_IS_OTHER, device->wwid, found, spec->name);
	return -EEXIST;
}

/* A volume of the cluster before must have its file system already: nothing is made. */
static int gfs2_take_over(const struct volume_spec *spec, char *why)
{
	struct lun_device device;
	int r = block_find(spec, &device, why);

	if (r == 0)
		r = has_file_system(spec, &device, false, why);
	if (r == 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_IS_MISSING, device.wwid);
		return -EEXIST;
	}
	return r < 0 ? r : block_claim(spec, false, why);
}

static int gfs2_rename(const struct volume_spec *spec, struct lun *lun, char *why)
{
	char table[TABLE_SIZE];
	int r = name_table(spec, table, why);

	if (r < 0)
		return r;
	r = gfs2_identity_renew(lun, table);
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_FAILED, MSG_LUN_WRITING, spec->wwid,
			 strerror(-r));
	return r;
}

static const struct block_content gfs2_content = { "gfs2", gfs2_identity_is_there, gfs2_rename };

static int gfs2_format(const struct volume_spec *spec, bool force, char *why)
{
	struct lun_device device;
	int r = gfs2_check(spec, why);

	if (r == 0 && spec->existing)
		return block_claim_existing(spec, &gfs2_content, why);
	if (r == 0 && spec->take_over)
		return gfs2_take_over(spec, why);
	if (r == 0)
		r = block_claim(spec, force, why);
	if (r == 0)
		r = block_find(spec, &device, why);
	if (r == 0)
		r = has_file_system(spec, &device, force, why);
	if (r != 0)
		return r < 0 ? r : 0;
	return make_file_system(spec, &device, why);
}

static uint64_t count_blocks(const struct volume_spec *spec)
{
	struct statvfs fs;

	return statvfs(spec->path, &fs) == 0 ? fs.f_blocks : 0;
}

/*
 * gfs2_grow fails with these words if the space behind the file system is too small to use
 * (main_grow.c of gfs2-utils), which is fine. It exits with 0 after some errors.
 */
static int fill_lun(const struct volume_spec *spec, char *why)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	uint64_t before = count_blocks(spec);
	int r;

	argv_add_all(&argv, "/usr/sbin/gfs2_grow", spec->path, NULL);
	r = gfs2_run(&argv, why);
	if (r == -EIO && strstr(why, "has not grown")) {
		*why = '\0';
		return 0;
	}
	if (r < 0 || count_blocks(spec) > before)
		return r;
	snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_NOT_GROWN, spec->path);
	return -EIO;
}

static int gfs2_grow(const struct volume_spec *spec, bool file_system, char *why)
{
	return file_system ? fill_lun(spec, why) : block_follow(spec, why);
}

/* ---------------------------------------------------------------- mounting */

static const char *explain_mount(int error)
{
	switch (error) {
	case ENODEV:
		return MSG_GFS2_NO_MODULE;
	case ENOTCONN:
	case ENOTSUP:
		return MSG_GFS2_REFUSED_BY_DLM;
	case EUSERS:
		return MSG_GFS2_NO_JOURNAL;
	case EBADE:
		return MSG_GFS2_NO_RIGHT;
	default:
		return strerror(error);
	}
}

/* Makes the mount point and /clusterstorage above it. */
static int make_place(const char *path)
{
	_cleanup_(freep) char *above = mem_strdup(path);
	char *slash = strrchr(above, '/');

	if (slash && slash > above) {
		*slash = '\0';
		if (mkdir(above, 0755) < 0 && errno != EEXIST)
			return -errno;
	}
	return mkdir(path, 0755) < 0 && errno != EEXIST ? -errno : 0;
}

/*
 * GFS2 has a thread that tells the other nodes every 30 s what is free. If it is at that when the
 * file system withdraws, both wait for each other for ever, and all nodes for the locks of this one
 * (signal_our_withdraw() of Linux 6.1). So that thread gets an interval of a day, and
 * gfs2_sync_usage() does its work.
 */
static int gfs2_mount(const struct volume_spec *spec, char *why)
{
	_cleanup_(lun_partition_leave) struct lun_partition partition = LUN_PARTITION_NONE;
	char table[TABLE_SIZE], options[TABLE_SIZE + 80];
	struct lun_device device;
	bool is_read_only;
	int r = gfs2_check(spec, why);

	if (r == 0)
		r = find_mount(spec, &is_read_only, why);
	if (r != 0)
		return r < 0 ? r : 0;
	r = name_table(spec, table, why);
	if (r == 0)
		r = block_find(spec, &device, why);
	if (r == 0 && spec->keys_n == 1)
		dlm_stop_waiting_for_all();
	if (r == 0)
		r = dlm_prepare(run_dir_of(spec), why);
	if (r < 0)
		return r;
	r = lun_partition_make(&device, spec->name, &partition);
	if (r == 0)
		r = make_place(spec->path);
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_FAILED, device.wwid, spec->path,
			 strerror(-r));
		return r;
	}
	block_keep(spec, &device, why);
	snprintf(options, sizeof(options), "lockproto=lock_dlm,locktable=%s,statfs_quantum=%d",
		 table, STATFS_S);
	if (mount(partition.file, spec->path, "gfs2", MS_NOATIME | MS_NODIRATIME, options) == 0)
		return 0;
	r = -errno;
	snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_FAILED, partition.file, spec->path,
		 explain_mount(-r));
	return r;
}

/*
 * When DLM starts, it waits for each present node to join, also for one that does not reach the
 * LUN. The mount reports problems with DLM.
 */
static int gfs2_attach(const struct volume_spec *spec, char *why)
{
	char later[VOLUME_WHY_SIZE];

	if (spec->mount)
		dlm_prepare(run_dir_of(spec), later);
	return block_attach(spec, why);
}

/*
 * Linux 6.1 crashes if the file system is unmounted during the call. An open mount point prevents
 * that.
 */
static int hold_mount(const struct volume_spec *spec)
{
	int fd = open(spec->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct statfs fs;

	if (fd < 0)
		return -errno;
	if (fstatfs(fd, &fs) == 0 && fs.f_type == GFS2_MAGIC)
		return fd;
	close(fd);
	return -ENODEV;
}

static int sync_usage(const char *table)
{
	_cleanup_(freep) char *path = mem_printf("/sys/fs/gfs2/%s/statfs_sync", table);
	int fd = open(path, O_WRONLY | O_CLOEXEC), r;

	if (fd < 0)
		return -errno;
	r = write(fd, "1", 1) < 0 ? -errno : 0;
	close(fd);
	return r;
}

static int gfs2_sync_usage(const struct volume_spec *spec, char *why)
{
	char table[TABLE_SIZE];
	int r = name_table(spec, table, why), mount;

	if (r < 0)
		return r;
	mount = hold_mount(spec);
	r = mount < 0 ? mount : sync_usage(table);
	if (mount >= 0)
		close(mount);
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_NO_TALLY, spec->path, strerror(-r));
	return r;
}

/* The file system cannot withdraw while it waits for its storage. */
static void gfs2_give_up(const struct volume_spec *spec)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };

	if (mounts_find(spec->path, &entry) == 0 && strcmp(entry.type, "gfs2") == 0)
		multipath_drop_below(entry.device);
}

static bool gfs2_holds_locks(const struct volume_spec *spec)
{
	return dlm_is_member(spec->name);
}

/*
 * gfs2_grow makes a second mount, which stays if gfs2_grow is killed, and would keep the file
 * system alive.
 */
static int unmount_twins(const struct volume_spec *spec, char *why)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };

	if (mounts_find(spec->path, &entry) < 0)
		return 0;
	for (;;) {
		_cleanup_(mount_entry_free) struct mount_entry twin = { 0 };

		if (mounts_find_twin(&entry, &twin) < 0)
			return 0;
		if (umount2(twin.path, UMOUNT_NOFOLLOW) == 0)
			continue;
		snprintf(why, VOLUME_WHY_SIZE, MSG_GFS2_MOUNTED_TWICE, spec->path, twin.path);
		return -EBUSY;
	}
}

/* Never lazily: a detached mount can still write. */
static int gfs2_unmount(const struct volume_spec *spec, bool force, char *why)
{
	char who[MOUNTS_USER_SIZE] = "";
	struct lun_device device;
	bool is_read_only;
	int r = find_mount(spec, &is_read_only, why);

	if (r <= 0)
		return 0;
	/* Requests that wait for a lost path would delay the unmount. */
	if (force && block_find(spec, &device, why) == 0)
		block_drop_paths(&device);
	if (force)
		gfs2_give_up(spec);
	r = unmount_twins(spec, why);
	if (r < 0)
		return r;
	if (umount2(spec->path, UMOUNT_NOFOLLOW) == 0 || errno == EINVAL)
		return 0;
	r = -errno;
	if (r == -EBUSY && mounts_find_user(spec->path, who))
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IN_USE, spec->path, who);
	else
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_NOT_ENDED, spec->path, strerror(-r));
	return r;
}

const struct volume_driver driver_gfs2 = {
	.kind = &volume_kinds[VOLUME_KIND_GFS2],
	.check = gfs2_check,
	.look = gfs2_look,
	.format = gfs2_format,
	.grow = gfs2_grow,
	.attach = gfs2_attach,
	.admit = gfs2_admit,
	.mount = gfs2_mount,
	.own = block_own,
	.cut = block_cut,
	.lease = block_lease,
	.sync_usage = gfs2_sync_usage,
	.give_up = gfs2_give_up,
	.holds_locks = gfs2_holds_locks,
	.unmount = gfs2_unmount,
	.detach = block_detach,
};
