/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/host_resources.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/local_disk.h"

static bool resource_path_is_gone(const char *root, const char *path)
{
	_cleanup_(freep) char *whole = mem_printf("%s%s", root, path);
	struct stat st;

	return stat(whole, &st) < 0 && (errno == ENOENT || errno == ENOTDIR);
}

static bool lacks_pci(const char *root, const char *address)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/sys/bus/pci/devices/%s/driver", root, address);
	char driver[256];
	ssize_t n = readlink(path, driver, sizeof(driver) - 1);

	if (n < 0)
		return true;
	driver[n] = '\0';
	/* Some devices have drivers of their own for this: mlx5_vfio_pci. */
	return !strstr(driver, "vfio");
}

static bool device_has_id(const char *root, const char *device, const char *file, const char *id)
{
	_cleanup_(freep) char *path =
		mem_printf("%s/sys/bus/usb/devices/%s/%s", root, device, file);
	FILE *stream = fopen(path, "re");
	char read[5] = "";

	if (!stream)
		return false;
	if (!fgets(read, sizeof(read), stream))
		read[0] = '\0';
	fclose(stream);
	return strlen(read) == 4 && strncmp(read, id, 4) == 0;
}

/* "1234:5678", vendor and product. */
static bool lacks_usb(const char *root, const char *ids)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/bus/usb/devices", root);
	DIR *dir = opendir(path);
	struct dirent *entry;
	bool found = false;

	while (dir && !found && (entry = readdir(dir)))
		found = device_has_id(root, entry->d_name, "idVendor", ids) &&
			device_has_id(root, entry->d_name, "idProduct", ids + 5);
	if (dir)
		closedir(dir);
	return !found;
}

/* libvirt makes the file, and not its directory. */
static bool lacks_directory(const char *root, const char *file)
{
	_cleanup_(freep) char *path = mem_strndup(file, (size_t)(strrchr(file, '/') - file));

	return resource_path_is_gone(root, path);
}

static bool is_file_of_port(const char *name)
{
	return strncmp(name, "file /", 6) == 0;
}

bool host_resource_is_lacking(const char *root, const char *name)
{
	_cleanup_(freep) char *mdev = NULL;

	if (name[0] == '/')
		return resource_path_is_gone(root, name);
	if (is_file_of_port(name))
		return lacks_directory(root, name + strlen("file "));
	if (strncmp(name, "pci ", 4) == 0)
		return lacks_pci(root, name + 4);
	if (strncmp(name, "usb ", 4) == 0 && strlen(name) == strlen("usb 1234:5678"))
		return lacks_usb(root, name + 4);
	if (strncmp(name, "mdev ", 5) != 0)
		return false;
	mdev = mem_printf("/sys/bus/mdev/devices/%s", name + 5);
	return resource_path_is_gone(root, mdev);
}

bool host_resource_is_disk(const char *name)
{
	return strchr(name, '/') != NULL && !is_file_of_port(name);
}

bool host_resource_is_lacking_disk(virConnectPtr conn, const char *name, bool before,
				   bool elsewhere, const char *const *shared, size_t n)
{
	bool unknown;
	_cleanup_(freep) char *path = local_disk_path(conn, name, &unknown);

	if (!path)
		return unknown || before;
	return resource_path_is_gone("", path) || (elsewhere && local_disk_is(path, shared, n));
}
