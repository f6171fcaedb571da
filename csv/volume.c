/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/volume.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "messages/volume.h"

/* "/a/b": absolute, no empty, "." or ".." component. */
static bool is_shortest_form(const char *path)
{
	if (path[0] != '/')
		return false;
	for (const char *p = path; *p == '/';) {
		const char *name = ++p;
		size_t n = strcspn(name, "/");

		if (n == 0 || (n == 1 && name[0] == '.') ||
		    (n == 2 && name[0] == '.' && name[1] == '.'))
			return false;
		p += n;
	}
	return true;
}

/* ---------------------------------------------------------------- kinds */

const struct volume_kind volume_kinds[VOLUME_KINDS] = {
	[VOLUME_KIND_DIR] = { "dir" },
	[VOLUME_KIND_NFS] = { "nfs", .mounted = true },
	[VOLUME_KIND_GFS2] = { "gfs2", .mounted = true, .has_lun = true, .cuts = true,
			       .has_locks = true },
	[VOLUME_KIND_LVM] = { "lvm", .mounted = true, .has_lun = true, .cuts = true,
			      .has_disks = true },
};

const struct volume_kind *volume_kind(const char *driver)
{
	for (size_t i = 0; i < VOLUME_KINDS; i++)
		if (strcmp(volume_kinds[i].driver, driver) == 0)
			return &volume_kinds[i];
	return NULL;
}

void volume_path(const char *name, char ret_path[VOLUME_PATH_SIZE])
{
	snprintf(ret_path, VOLUME_PATH_SIZE, "/clusterstorage/%.63s", name);
}

/* ---------------------------------------------------------------- a new one */

static int __attribute__((format(printf, 3, 4)))
volume_refuse(char *ret_why, size_t size, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(ret_why, size, format, args);
	va_end(args);
	return -EINVAL;
}

static int check_dir(const struct volume_given *given, char *ret_why, size_t size)
{
	if (!is_shortest_form(given->target) || strlen(given->target) > 512)
		return volume_refuse(ret_why, size, MSG_VOLUME_BAD_PATH, given->target);
	if (!given->declared_shared)
		return volume_refuse(ret_why, size, MSG_VOLUME_NOT_DECLARED, given->target);
	return 0;
}

/* "server:/export", or "[fd00::1]:/export". */
static bool is_export(const char *source)
{
	const char *path = strstr(source, ":/");

	return path && path > source && source[0] != '-' && !strpbrk(source, " \t\n\\,");
}

/* "naa.60014…", "eui.…", "t10.…": as the kernel writes it in a file named wwid. */
static bool is_wwid(const char *wwid)
{
	size_t n = strlen(wwid);

	return n >= 8 && n < 128 && strchr(wwid, '.') && !strpbrk(wwid, "/\t\n");
}

static int check_mounted(const struct volume_given *given, const struct volume_kind *kind,
			 char *ret_why, size_t size)
{
	char path[VOLUME_PATH_SIZE];

	volume_path(given->name, path);
	if (strcmp(given->target, path) != 0)
		return volume_refuse(ret_why, size, MSG_VOLUME_OTHER_PATH, path);
	if (kind->has_lun && !is_wwid(given->wwid))
		return volume_refuse(ret_why, size, MSG_VOLUME_BAD_WWID, given->wwid);
	if (!kind->has_lun && !is_export(given->source))
		return volume_refuse(ret_why, size, MSG_VOLUME_BAD_EXPORT, given->source);
	if (given->iscsi && !kind->has_lun)
		return volume_refuse(ret_why, size, MSG_VOLUME_ISCSI_ALONE);
	return given->iscsi ? iscsi_target_check(given->iscsi, ret_why, size) : 0;
}

int volume_check(const struct volume_given *given, char *ret_why, size_t size)
{
	const struct volume_kind *kind = volume_kind(given->driver);

	if (!text_valid_name(given->name, VOLUME_NAME_MAX))
		return volume_refuse(ret_why, size, MSG_VOLUME_BAD_NAME, given->name);
	if (!kind)
		return volume_refuse(ret_why, size, MSG_VOLUME_BAD_DRIVER, given->driver);
	return kind->mounted ? check_mounted(given, kind, ret_why, size)
			     : check_dir(given, ret_why, size);
}

int volume_check_disk(const char *name, char *ret_why, size_t size)
{
	const char *slash = strchr(name, '/');
	char vm[VOLUME_NAME_MAX + 1] = "";

	if (slash && slash - name <= VOLUME_NAME_MAX)
		snprintf(vm, sizeof(vm), "%.*s", (int)(slash - name), name);
	if (text_valid_name(vm, VOLUME_NAME_MAX) && text_valid_name(slash + 1, VOLUME_NAME_MAX))
		return 0;
	return volume_refuse(ret_why, size, MSG_VOLUME_DISK_BAD_NAME, name, VOLUME_NAME_MAX);
}

bool volume_holds(const char *target, const char *path)
{
	size_t n = strlen(target);

	return is_shortest_form(path) && strncmp(path, target, n) == 0 && path[n] == '/';
}
