/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/local_disk.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "domain/volume_path.h"
#include "migrate/libvirt/mount_list.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/storage_pool.h"

enum { DEVICE_SIZE = 24, DEPTH_MAX = 8 };

/* ---------------------------------------------------------------- devices */

/* One line of a file in the device's directory; "": there is none. */
static void device_read_line(const char *directory, const char *name, char *ret, size_t size)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);

	ret[qemu_process_read_file(path, ret, size - 1)] = '\0';
	ret[strcspn(ret, "\n")] = '\0';
}

static bool has_any(const char *path, const char *const *signs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strstr(path, signs[i]))
			return true;
	return false;
}

/*
 * Drivers that also show LUNs of arrays outside of the machine, and single disks, have the volumes
 * that the adapter makes on bus 1.
 */
static bool is_own_volume(const char *directory)
{
	const char *target = strstr(directory, "/target");
	unsigned host, bus;

	return target && sscanf(target, "/target%u:%u:", &host, &bus) == 2 && bus == 1;
}

/* An adapter that makes disks of its own out of those in the machine. */
static bool is_raid_adapter(const char *root, const char *directory)
{
	static const char *const drivers[] = { "megaraid_sas", "aacraid", "3w-9xxx", "3w-sas",
					       "arcmsr" };
	static const char *const mixed[] = { "hpsa", "smartpqi" };
	const char *host = strstr(directory, "/host");
	_cleanup_(freep) char *adapter = NULL;
	char driver[40];

	if (!host)
		return false;
	adapter = mem_printf("%s/sys/class/scsi_host/%.*s", root, (int)strcspn(host + 1, "/"),
			     host + 1);
	device_read_line(adapter, "proc_name", driver, sizeof(driver));
	return has_any(driver, drivers, ARRAY_SIZE(drivers)) ||
	       (has_any(driver, mixed, ARRAY_SIZE(mixed)) && is_own_volume(directory));
}

/* Its controller says it; with several of them they are beside it. */
static enum local_disk_place place_of_nvme(const char *directory)
{
	_cleanup_(freep) char *above =
		mem_strndup(directory, (size_t)(strrchr(directory, '/') - directory));
	enum local_disk_place place = OWN_UNKNOWN;
	struct dirent *entry;
	DIR *dir = opendir(above);

	while (dir && place == OWN_UNKNOWN && (entry = readdir(dir))) {
		_cleanup_(freep) char *name = mem_printf("%s/transport", entry->d_name);
		char transport[20];

		device_read_line(above, name, transport, sizeof(transport));
		if (transport[0])
			place = strcmp(transport, "pcie") == 0 ? OWN_HERE : OWN_NETWORK;
	}
	if (dir)
		closedir(dir);
	return place;
}

/* A hypervisor or a cloud may show the same disk to other machines as well. */
static bool is_emulated(const char *directory)
{
	static const char *const models[] = { "QEMU", "VBOX", "VMware Virtual",
					      "Elastic Block Store" };
	char model[60];

	device_read_line(directory, "device/model", model, sizeof(model));
	return has_any(model, models, ARRAY_SIZE(models));
}

/* Judges by the path that leads to the disk. */
static enum local_disk_place place_of_disk(const char *root, const char *directory)
{
	static const char *const network[] = { "/session", "/rport-", "/block/drbd", "/block/nbd",
					       "/block/rbd", "/block/rnbd", "/block/etherd" };
	static const char *const here[] = { "/ata", "/usb", "/mmc_host/", "/block/ram",
					    "/block/zram", "/block/zd" };
	char file[512];

	device_read_line(directory, "loop/backing_file", file, sizeof(file));
	if (file[0])
		return local_disk_is(file, NULL, 0) ? OWN_HERE : OWN_UNKNOWN;
	if (has_any(directory, network, ARRAY_SIZE(network)))
		return OWN_NETWORK;
	if (is_emulated(directory))
		return OWN_UNKNOWN;
	if (strstr(directory, "/nvme"))
		return place_of_nvme(directory);
	if (has_any(directory, here, ARRAY_SIZE(here)) || is_raid_adapter(root, directory))
		return OWN_HERE;
	return OWN_UNKNOWN;
}

/* A question about a disk that is not made of others. */
struct question {
	const char *root;
	bool (*is_so)(const struct question *question, const char *directory);
	const char *system;   /* the device that the node runs from */
	const char *directory;
};

static bool any_disk(const struct question *question, const char *device, unsigned depth);

/* Does it hold for a disk that this one is made of? ret_any: it is made of some. */
static bool any_part(const struct question *question, const char *directory, unsigned depth,
		     bool *ret_any)
{
	_cleanup_(freep) char *parts = mem_printf("%s/slaves", directory);
	struct dirent *entry;
	DIR *dir = opendir(parts);
	bool found = false;

	*ret_any = false;
	while (dir && !found && (entry = readdir(dir))) {
		_cleanup_(freep) char *name = mem_printf("%s/dev", entry->d_name);
		char device[DEVICE_SIZE];

		if (entry->d_name[0] == '.')
			continue;
		device_read_line(parts, name, device, sizeof(device));
		*ret_any = true;
		found = any_disk(question, device, depth + 1);
	}
	if (dir)
		closedir(dir);
	return found;
}

static bool any_disk(const struct question *question, const char *device, unsigned depth)
{
	_cleanup_(freep) char *link = mem_printf("%s/sys/dev/block/%s", question->root, device);
	_cleanup_(freep) char *directory = device[0] ? realpath(link, NULL) : NULL;
	char partition[8];
	bool any, found;

	if (!directory || depth > DEPTH_MAX)
		return false;
	device_read_line(directory, "partition", partition, sizeof(partition));
	if (partition[0])
		*strrchr(directory, '/') = '\0';
	/* It names the disk below as its part, but another node has the data, too. */
	if (strstr(directory, "/block/drbd"))
		return question->is_so(question, directory);
	found = any_part(question, directory, depth, &any);
	return any ? found : question->is_so(question, directory);
}

static bool device_matches(const struct question *question, const char *directory)
{
	return strcmp(question->directory, directory) == 0;
}

static bool is_here(const struct question *question, const char *directory)
{
	struct question same = { question->root, device_matches, .directory = directory };

	return place_of_disk(question->root, directory) == OWN_HERE ||
	       any_disk(&same, question->system, 0);
}

static bool is_in_network(const struct question *question, const char *directory)
{
	return place_of_disk(question->root, directory) == OWN_NETWORK;
}

enum local_disk_place local_disk_place(const char *root, const char *device, const char *system)
{
	struct question here = { root, is_here, .system = system };
	struct question network = { root, is_in_network, .system = "" };

	/* Made of several, it can be read where all of them are. */
	if (any_disk(&here, device, 0))
		return OWN_HERE;
	return any_disk(&network, device, 0) ? OWN_NETWORK : OWN_UNKNOWN;
}

static void name_device(dev_t device, char ret[DEVICE_SIZE])
{
	snprintf(ret, DEVICE_SIZE, "%u:%u", major(device), minor(device));
}

/* btrfs numbers its file systems by itself: there the mount names a disk. */
static dev_t device_below(const char *path, dev_t device)
{
	_cleanup_(freep) char *source =
		major(device) ? NULL : mount_list_source(MOUNTED_LIST, path);
	struct stat st;

	return source && source[0] == '/' && stat(source, &st) == 0 && S_ISBLK(st.st_mode)
		? st.st_rdev
		: device;
}

static enum local_disk_place device_place(dev_t device)
{
	char name[DEVICE_SIZE], system[DEVICE_SIZE] = "";
	struct stat top;

	name_device(device, name);
	if (stat("/", &top) == 0)
		name_device(device_below("/", top.st_dev), system);
	return local_disk_place("", name, system);
}

/* ---------------------------------------------------------------- files */

/* File systems that only one machine can mount for writing. */
static const struct for_one {
	unsigned long magic;
	const char *name;
	bool stays;	/* it goes with the machine's memory, or is part of its system */
} fs_for_one[] = {
	{ 0xef53, "ext4", false },	{ 0x58465342, "XFS", false },
	{ 0x9123683e, "btrfs", false }, { 0x2fc12fc1, "ZFS", false },
	{ 0xf2f52010, "F2FS", false },	{ 0xca451a4e, "bcachefs", false },
	{ 0x3153464a, "JFS", false },	{ 0x52654973, "ReiserFS", false },
	{ 0x4d44, "FAT", false },	{ 0x2011bab0, "exFAT", false },
	{ 0x7366746e, "NTFS", false },	{ 0x01021994, "tmpfs", true },
	{ 0x858458f6, "ramfs", true },	{ 0x794c7630, "overlay", true },
};

static const struct for_one *find_for_one(const char *path)
{
	struct statfs fs;

	for (size_t i = 0; statfs(path, &fs) == 0 && i < ARRAY_SIZE(fs_for_one); i++)
		if ((unsigned long)fs.f_type == fs_for_one[i].magic)
			return &fs_for_one[i];
	return NULL;
}

/*
 * A file system on a LUN may be mounted by the node that takes over: it finds the same data. The
 * file system that the node runs from is the exception.
 */
static bool is_own_file(const char *path, const struct stat *st)
{
	/* Behind a socket, of vhost-user, may be anything. */
	return S_ISREG(st->st_mode) && find_for_one(path) &&
	       device_place(device_below(path, st->st_dev)) != OWN_NETWORK;
}

/* text: as it was named; real: without links. */
static bool is_vouched_for(const char *text, const char *real, const struct stat *st,
			   const char *const *shared, size_t n)
{
	return mount_list_is_on(real, shared, n) ||
	       /* Where disks are devices, links lead to them. */
	       (S_ISBLK(st->st_mode) && domain_path_on_volume(text, shared, n, NULL));
}

bool local_disk_is(const char *path, const char *const *shared, size_t n)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct stat st;

	if (!real || stat(real, &st) < 0)
		return false;
	/* The volumes last: one that hangs is to stop no guest that has nothing there. */
	return (S_ISBLK(st.st_mode) ? device_place(st.st_rdev) == OWN_HERE
				    : is_own_file(real, &st)) &&
	       !is_vouched_for(path, real, &st, shared, n);
}

/* By all that is known here: a disk in this machine does not. */
static const struct for_one *find_moving(const char *path)
{
	const struct for_one *fs = find_for_one(path);
	struct stat st;

	return fs && !fs->stays && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
			       device_place(device_below(path, st.st_dev)) != OWN_HERE
		       ? fs
		       : NULL;
}

void local_disk_advise(const char *path, char *ret, size_t size)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	const struct for_one *fs = real ? find_moving(real) : NULL;

	if (fs)
		snprintf(ret, size,
			 "put it on a volume (clusterctl volume list); or, if you mount that %s on "
			 "only one node at a time, never on two, declare a directory in it as "
			 "shared: clusterctl volume add NAME dir:DIRECTORY --declared-shared",
			 fs->name);
	else
		snprintf(ret, size,
			 "put it on a volume (clusterctl volume list) or, if all nodes do share "
			 "that storage, add it as a volume (clusterctl volume add)");
}

/* ---------------------------------------------------------------- disks */

char *local_disk_path(virConnectPtr conn, const char *name, bool *ret_unknown)
{
	*ret_unknown = false;
	return name[0] == '/' ? mem_strdup(name) : storage_pool_path(conn, name, ret_unknown);
}

const Wire__Disk *local_disk_first(virConnectPtr conn, Wire__Disk *const *disks, size_t n,
				   const char *const *shared, size_t shared_n)
{
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *path = NULL;
		bool unknown;

		if (!domain_disk_is_written(disks[i]) || !domain_disk_has_path(disks[i]))
			continue;
		path = local_disk_path(conn, disks[i]->source, &unknown);
		if (path && local_disk_is(path, shared, shared_n))
			return disks[i];
	}
	return NULL;
}
