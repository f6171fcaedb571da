/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/restore_tpm.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum { LEVELS = 3 }; /* .clusterd/tpm/UUID */

/* A copy that is claimed and not written is empty. */
static int find_latest(const char *directory, uint64_t *ret_claimed, uint64_t *ret_written)
{
	DIR *list = opendir(directory);
	const struct dirent *entry;

	if (!list)
		return -errno;
	while ((entry = readdir(list))) {
		uint64_t number;
		struct stat st;

		if (text_parse_uint(entry->d_name, 1, UINT64_MAX - 2, &number) < 0)
			continue;
		if (number > *ret_claimed)
			*ret_claimed = number;
		if (number > *ret_written && fstatat(dirfd(list), entry->d_name, &st, 0) == 0 &&
		    st.st_size > 0)
			*ret_written = number;
	}
	closedir(list);
	return 0;
}

/* Unlike a rename, a link replaces no copy that a node has claimed meanwhile. */
static int write_copy(const char *copy, const struct buf *state)
{
	_cleanup_(freep) char *fresh = mem_printf("%s.XXXXXX", copy);
	int fd = mkostemp(fresh, O_CLOEXEC), r;

	if (fd < 0)
		return -errno;
	r = file_write_synced(fd, state->data, state->len);
	if (r == 0 && link(fresh, copy) < 0)
		r = -errno;
	close(fd);
	unlink(fresh);
	return r;
}

int restore_tpm_put(const char *directory, const struct buf *state, char **ret_copy,
		    char **ret_before)
{
	_cleanup_(freep) char *copy = NULL, *before = NULL;
	uint64_t claimed = 0, written = 0;
	int r = file_make_directories(directory, LEVELS, 0700, FILE_MODE_MASKED);

	if (r == 0)
		r = find_latest(directory, &claimed, &written);
	if (r < 0)
		return r;
	/* Nodes remove earlier copies, and the old disks may be sealed by this one. */
	if (written) {
		_cleanup_(freep) char *latest = mem_printf("%s/%" PRIu64, directory, written);

		before = mem_printf("%s.before-restore", latest);
		if (link(latest, before) < 0 && errno != EEXIST)
			return -errno;
	}
	copy = mem_printf("%s/%" PRIu64, directory, claimed + 1);
	r = write_copy(copy, state);
	if (r == 0)
		r = file_sync_with(directory, O_DIRECTORY);
	if (r < 0)
		return r;
	*ret_copy = steal_ptr(copy);
	*ret_before = steal_ptr(before);
	return 0;
}
