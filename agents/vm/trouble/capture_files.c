/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/capture_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"

/* A core also has the memory of firmware and video card. */
enum { CORE_EXTRA_MIB = 256 };

/* Names sort by age. */
static const char stamp_form[] = "00000000T000000Z-";

static int is_capture(const struct dirent *entry)
{
	for (size_t i = 0; stamp_form[i]; i++) {
		char c = entry->d_name[i];

		if (stamp_form[i] == '0' ? c < '0' || c > '9' : c != stamp_form[i])
			return 0;
	}
	return 1;
}

/* Files that an administrator has put beside them stay, and so does their directory. */
static void remove_capture(const char *root, const char *name)
{
	static const char *const files[] = { "core", "screen.ppm", "screen.png", "" };

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s/%s", root, name, files[i]);

		unlinkat(AT_FDCWD, path, *files[i] ? 0 : AT_REMOVEDIR);
	}
}

static int remove_old_captures(const char *root, const char *vm)
{
	struct dirent **entries;
	int n = scandir(root, &entries, is_capture, alphasort), of_vm = 1, of_node = 1;

	if (n < 0)
		return -errno;
	while (n-- > 0) {
		bool is_own = strcmp(entries[n]->d_name + strlen(stamp_form), vm) == 0;

		if (of_node == CAPTURES_OF_NODE || (is_own && of_vm == CAPTURES_OF_VM)) {
			remove_capture(root, entries[n]->d_name);
		} else {
			of_node++;
			of_vm += is_own;
		}
		free(entries[n]);
	}
	free(entries);
	return 0;
}

int capture_directory_make(const char *root, const char *vm, uint64_t wall_ms, char **ret_path)
{
	_cleanup_(freep) char *path = NULL;
	time_t seconds = (time_t)(wall_ms / 1000);
	char stamp[sizeof(stamp_form)];
	struct stat status;
	struct tm date;
	int r;

	if (strchr(vm, '/') || !gmtime_r(&seconds, &date) ||
	    !strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ-", &date))
		return -EINVAL;
	if ((mkdir(root, 0700) < 0 && errno != EEXIST) || stat(root, &status) < 0)
		return -errno;
	if (status.st_uid != geteuid() || (status.st_mode & 0077))
		return -EPERM;
	r = remove_old_captures(root, vm);
	if (r < 0)
		return r;
	path = mem_printf("%s/%s%s", root, stamp, vm);
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return -errno;
	*ret_path = steal_ptr(path);
	return 0;
}

const char *capture_core_refused(uint64_t memory_mib, uint64_t free_mib, uint64_t size_mib)
{
	uint64_t reserve_mib = size_mib / 100 * CAPTURE_RESERVE_PERCENT;

	if (reserve_mib < CAPTURE_RESERVE_MIB)
		reserve_mib = CAPTURE_RESERVE_MIB;
	if (!memory_mib)
		return "the VM's memory size is unknown";
	if (memory_mib > CAPTURE_CORE_MAX_MIB)
		return "the VM has more than 32 GiB of memory";
	if (free_mib < memory_mib + CORE_EXTRA_MIB + reserve_mib)
		return "not enough free space";
	return NULL;
}
