/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/reconnect.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "migrate/libvirt/status_file.h"

#define HOOK "/etc/libvirt/hooks/qemu"

/* Only the restart itself would show whether libvirt gets these back. */
static const struct {
	const char *path, *what;
} doubtful[] = {
	{ "domain/devices/disk[@type='volume']", "a disk in a storage pool of libvirt" },
	{ "domain/devices/disk//reservations[@managed='yes']",
	  "a disk whose SCSI reservations libvirt manages" },
	{ "domain/devices/hostdev/source/adapter", "a SCSI device of the node" },
	{ "domain/devices/interface/descendant-or-self::*[@trustGuestRxFilters='yes']",
	  "a network card with trustGuestRxFilters" },
	{ "domain/devices/graphics[@type='dbus']", "a D-Bus display" },
};

/* Takes the path over. */
static bool is_there(const char *root, char *path, const char *guest, struct buf *why)
{
	_cleanup_(freep) char *whole = mem_printf("%s%s", root, path);
	bool exists = access(whole, F_OK) == 0;

	if (!exists)
		buf_printf(why, "that would end the guest %s there, because %s is missing", guest,
			   path);
	free(path);
	return exists;
}

static unsigned long number_of(const struct status_file *status, xmlNode *from, const char *path)
{
	_cleanup_(freep) char *text = status_file_text(status, from, path);

	return strtoul(text, NULL, 0);
}

static char *device_path(const struct status_file *status, xmlNode *address)
{
	_cleanup_(freep) char *uuid = status_file_text(status, address, "@uuid");

	if (*uuid)
		return mem_printf("/sys/bus/mdev/devices/%s", uuid);
	return mem_printf("/sys/bus/pci/devices/%04lx:%02lx:%02lx.%lx",
			  number_of(status, address, "@domain"), number_of(status, address, "@bus"),
			  number_of(status, address, "@slot"),
			  number_of(status, address, "@function"));
}

static bool guest_is_safe(const char *root, const struct status_file *status, struct buf *why)
{
	_cleanup_(freep) char *name = status_file_text(status, NULL, "domain/name");
	_cleanup_(freep) char *home = status_file_text(status, NULL, "libDir/@path");
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *devices =
		status_file_query(status, NULL, "domain/devices//source/address[@slot or @uuid]");

	for (size_t i = 0; i < sizeof(doubtful) / sizeof(*doubtful); i++)
		if (status_file_holds(status, NULL, doubtful[i].path)) {
			buf_printf(why, "that could end the guest %s there, which has %s", name,
				   doubtful[i].what);
			return false;
		}
	/* Files come and go during a start or a migration, and the restart waits for those. */
	if (status_file_holds(status, NULL, "@pid='0' or job[@async!='none' and @async!='backup']"))
		return true;
	for (int i = 0; devices && i < xmlXPathNodeSetGetLength(devices->nodesetval); i++)
		if (!is_there(root, device_path(status, devices->nodesetval->nodeTab[i]), name,
			      why))
			return false;
	return is_there(root, status_file_text(status, NULL, "monitor/@path"), name, why) &&
	       is_there(root, mem_printf("%s/master-key.aes", home), name, why) &&
	       is_there(root, status_file_text(status, NULL, "domain/devices/emulator"), name, why);
}

static bool file_is_safe(const char *root, const char *path, struct buf *why)
{
	_cleanup_(status_file_close) struct status_file status = { 0 };

	if (status_file_open(path, &status) == 0)
		return guest_is_safe(root, &status, why);
	/* The guest has ended since the directory was read. */
	if (access(path, F_OK) < 0 && errno == ENOENT)
		return true;
	buf_printf(why, "libvirt's status file %s cannot be read", path + strlen(root));
	return false;
}

/* libvirt writes a new copy of each status file, all at the same time. */
static bool has_room(const char *dir, const glob_t *files, struct buf *why)
{
	struct statvfs space;
	uint64_t blocks = 0;
	struct stat file;

	if (statvfs(dir, &space) == 0 && !(space.f_flag & ST_RDONLY)) {
		for (size_t i = 0; i < files->gl_pathc; i++)
			if (stat(files->gl_pathv[i], &file) == 0)
				blocks += (uint64_t)file.st_size / space.f_frsize + 2;
		if (space.f_bfree >= 2 * blocks)
			return true;
	}
	buf_printf(why, "that could end all guests there, because " STATUS_DIR
			" is full or read-only");
	return false;
}

static bool has_foreign_hook(const char *root, struct buf *why)
{
	_cleanup_(freep) char *pattern = mem_printf("%s" HOOK "{,.d/*}", root);
	_cleanup_(globfree) glob_t hooks = { 0 };

	glob(pattern, GLOB_BRACE | GLOB_PERIOD, NULL, &hooks);
	for (size_t i = 0; i < hooks.gl_pathc; i++) {
		const char *hook = hooks.gl_pathv[i] + strlen(root);
		struct stat file;

		if (strcmp(hook, HOOK ".d/clusterd") != 0 && stat(hooks.gl_pathv[i], &file) == 0 &&
		    S_ISREG(file.st_mode) && (file.st_mode & 0111)) {
			buf_printf(why,
				   "that would end all guests there if the hook %s fails when "
				   "libvirtd reconnects to them",
				   hook);
			return true;
		}
	}
	return false;
}

bool reconnect_is_safe(const char *root, struct buf *why)
{
	_cleanup_(freep) char *dir = mem_printf("%s" STATUS_DIR, root);
	_cleanup_(freep) char *pattern = mem_printf("%s/*.xml", dir);
	_cleanup_(globfree) glob_t files = { 0 };

	/* At least the guest that is to leave has a file. */
	if (glob(pattern, GLOB_ERR, NULL, &files) != 0) {
		buf_printf(why, "libvirt's status files are not in " STATUS_DIR);
		return false;
	}
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (!file_is_safe(root, files.gl_pathv[i], why))
			return false;
	return has_room(dir, &files, why) && !has_foreign_hook(root, why);
}
