/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/hold.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

#define HOLD ".hold-"

enum { LAPSE_S = 7 * 24 * 3600, HOLD_MAX = 1024 };

void backup_hold(const char *vm_path, const char *key, const char *point, const char *base)
{
	_cleanup_(freep) char *path = mem_printf("%s/" HOLD "%.16s", vm_path, key);
	_cleanup_(json_decrefp) json_t *json = json_pack("[s s*]", point, base);

	backup_file_write_json(path, json);
}

void backup_holds_read(const char *vm_path, struct argv *names)
{
	_cleanup_(argv_free) struct argv files = { 0 };

	backup_directory_list(vm_path, &files);
	for (size_t i = 0; i < files.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, files.items[i]);
		_cleanup_(json_decrefp) json_t *json = NULL;
		struct stat st;
		json_t *name;
		size_t k;

		if (strncmp(files.items[i], HOLD, strlen(HOLD)) != 0 || lstat(path, &st) < 0)
			continue;
		if (st.st_mtime < (time_t)(clock_wall_ms() / 1000) - LAPSE_S)
			unlink(path);
		else
			backup_file_read_json(path, HOLD_MAX, &json);
		json_array_foreach(json, k, name)
			if (json_is_string(name))
				argv_add(names, json_string_value(name));
	}
}

bool backup_is_locked(const char *vm_path, const char *file)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, file);
	_cleanup_(closep) int fd = file_open_regular(path);
	struct flock probe = { .l_type = F_RDLCK };

	return fd != -ENOENT && (fcntl(fd, F_OFD_GETLK, &probe) < 0 || probe.l_type != F_UNLCK);
}
