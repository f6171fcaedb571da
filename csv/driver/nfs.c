/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs: a mounted export of an NFSv4 server. The cluster cannot cut off a node from it.
 *
 * The kernel takes all that it needs as options of mount(2) (nfs(5), fs/nfs/fs_context.c), so that
 * no program is started and no other daemon is needed.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>

#include "base/text.h"
#include "csv/driver/directory_status.h"
#include "csv/driver/driver.h"
#include "csv/driver/drivers.h"
#include "csv/driver/existing/signs_of_use.h"
#include "csv/faults.h"
#include "csv/storage/mounts.h"
#include "messages/volume.h"

enum { HOST_SIZE = 256, ADDRESS_SIZE = 64, OPTIONS_SIZE = 512 };

/*
 * hard: an absent server delays writes, and never fails them. lookupcache=positive: what another
 * node has just made is found, though it was looked for before. nosharecache: these options are its
 * own, also when the same export is mounted elsewhere.
 */
static const char options[] = "hard,proto=tcp,sec=sys,lookupcache=positive,nosharecache";
static const char *const versions[] = { "4.2", "4.1" };

/* ---------------------------------------------------------------- SERVER:/EXPORT */

/* Returns the export's path; an IPv6 address is in brackets. NULL: invalid. */
static const char *split_source(const char *source, char host[HOST_SIZE])
{
	bool bracket = source[0] == '[';
	const char *end = bracket ? strstr(source, "]:") : strchr(source, ':');
	size_t n = end ? (size_t)(end - source) - bracket : 0;

	if (n == 0 || n >= HOST_SIZE)
		return NULL;
	memcpy(host, source + bracket, n);
	host[n] = '\0';
	end += 1 + bracket;
	return end[0] == '/' && text_valid_address(host) ? end : NULL;
}

static int nfs_check(const struct volume_spec *spec, char *why)
{
	char host[HOST_SIZE];

	if (split_source(spec->target, host))
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_NFS_BAD_EXPORT, spec->target);
	return -EINVAL;
}

/* ---------------------------------------------------------------- what is there */

/* 1: our mount; 0: nothing; -EEXIST: another mount; -errno. */
static int find_nfs_mount(const struct volume_spec *spec, char *why)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	int r = mounts_find(spec->path, &entry);

	if (r == -ENOENT)
		return 0;
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_NFS_NO_MOUNTS, strerror(-r));
		return r;
	}
	if (strcmp(entry.type, "nfs4") == 0 && strcmp(entry.source, spec->target) == 0 &&
	    mount_has_option(entry.super_options, "hard"))
		return 1;
	snprintf(why, VOLUME_WHY_SIZE, MSG_NFS_OTHER_MOUNT, entry.source, entry.type, spec->path,
		 spec->target);
	return -EEXIST;
}

static int nfs_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	int r = find_nfs_mount(spec, why);

	/* mount() reports another mount. */
	if (r == -EEXIST)
		ret->faults |= VOLUME_FOREIGN;
	if (r <= 0)
		return r == -EEXIST ? 0 : r;
	ret->attached = ret->formatted = ret->mounted = true;
	r = directory_look(spec, spec->mount && spec->key, ret, why);
	if (r == 0)
		ret->key = spec->key;
	return r;
}

/* ---------------------------------------------------------------- mounting */

static int resolve_host(const char *host, char ret_address[ADDRESS_SIZE], char *why)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *found = NULL;
	int r = getaddrinfo(host, NULL, &hints, &found);

	if (r == 0)
		r = getnameinfo(found->ai_addr, found->ai_addrlen, ret_address, ADDRESS_SIZE, NULL,
				0, NI_NUMERICHOST);
	if (found)
		freeaddrinfo(found);
	if (r == 0)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_NFS_NO_ADDRESS, host, gai_strerror(r));
	return -EHOSTUNREACH;
}

static int mount_version(const struct volume_spec *spec, const char *address, const char *version)
{
	char data[OPTIONS_SIZE];

	snprintf(data, sizeof(data), "%s,vers=%s,addr=%s", options, version, address);
	return mount(spec->target, spec->path, "nfs", MS_NOSUID | MS_NODEV | MS_NOATIME, data) < 0
		       ? -errno
		       : 0;
}

/* The administrator's remedy. */
static const char *nfs_advice(int error)
{
	switch (error) {
	case -ENODEV:
		return MSG_NFS_NO_CLIENT;
	case -EPROTONOSUPPORT:
		return MSG_NFS_TOO_OLD;
	case -ENOENT:
		return MSG_NFS_NO_EXPORT;
	case -EACCES:
	case -EPERM:
		return MSG_NFS_REFUSED;
	case -ECONNREFUSED:
		return MSG_NFS_NO_SERVER;
	case -EHOSTUNREACH:
	case -ENETUNREACH:
	case -ETIMEDOUT:
		return MSG_NFS_UNREACHABLE;
	default:
		return strerror(-error);
	}
}

static int nfs_mount(const struct volume_spec *spec, char *why)
{
	char host[HOST_SIZE], address[ADDRESS_SIZE];
	int r = nfs_check(spec, why);

	if (r == 0)
		r = find_nfs_mount(spec, why);
	if (r != 0)
		return r < 0 ? r : 0;
	split_source(spec->target, host);
	r = resolve_host(host, address, why);
	if (r == 0)
		r = directory_make(spec->path, why);
	if (r < 0)
		return r;
	r = -EPROTONOSUPPORT;
	for (size_t i = 0; i < ARRAY_SIZE(versions) && r == -EPROTONOSUPPORT; i++)
		r = mount_version(spec, address, versions[i]);
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_NFS_NOT_MOUNTED, spec->target, nfs_advice(r));
	if (r < 0 || !spec->existing)
		return r;
	r = signs_watch_directory(spec, why);
	if (r < 0)
		umount2(spec->path, UMOUNT_NOFOLLOW | MNT_DETACH);
	return r;
}

/*
 * force: fails requests that wait for a silent server, so that the volume can be unmounted. A mount
 * in use is never detached: its users could write unseen.
 */
static int nfs_unmount(const struct volume_spec *spec, bool force, char *why)
{
	char who[MOUNTS_USER_SIZE] = "a process";
	int r = find_nfs_mount(spec, why);

	if (r <= 0)
		return r == -EEXIST ? 0 : r;
	if (umount2(spec->path, UMOUNT_NOFOLLOW | (force ? MNT_FORCE : 0)) == 0)
		return 0;
	r = -errno;
	if (r == -EBUSY) {
		mounts_find_user(spec->path, who);
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IN_USE, spec->path, who);
	} else {
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_NOT_ENDED, spec->path, strerror(-r));
	}
	return r;
}

const struct volume_driver driver_nfs = {
	.kind = &volume_kinds[VOLUME_KIND_NFS],
	.check = nfs_check,
	.look = nfs_look,
	.mount = nfs_mount,
	.unmount = nfs_unmount,
};
