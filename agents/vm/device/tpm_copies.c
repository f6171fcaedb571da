/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/tpm_copies.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum {
	STATE_MAX = 1 << 20, /* libtpms has less than 200 KiB */
	HEADER_SIZE = 10,    /* swtpm's, which ends with the size of the file */
	LEVELS = 3,	     /* .clusterd/tpm/UUID, and swtpm/UUID/tpm2 */
};

static bool state_is_whole(const struct buf *state)
{
	const uint8_t *size;

	if (state->len <= HEADER_SIZE)
		return false;
	size = state->data + HEADER_SIZE - 4;
	return state->len == ((size_t)size[0] << 24 | (size_t)size[1] << 16 | (size_t)size[2] << 8 |
			      size[3]);
}

/* The node's directory belongs to swtpm's user, who may have put anything there. */
static int state_read(const char *path, struct buf *out)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	int r;

	if (fd < 0)
		return errno == ENOENT ? -ENODATA : -errno;
	r = file_read(fd, STATE_MAX, out);
	return r == -EFBIG || (r == 0 && !state_is_whole(out)) ? -EBADMSG : r;
}

static int state_write(const char *path, const struct buf *state)
{
	_cleanup_(freep) char *fresh = mem_printf("%s.new", path);
	_cleanup_(closep) int fd = -1;

	unlink(fresh);
	fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : file_replace(fd, fresh, path, state->data, state->len);
}

/* The highest numbers below a limit; 0: there is none. */
struct highest {
	uint64_t claimed, written;
};

static int note_copy(DIR *dir, const char *name, uint64_t below, struct highest *highest)
{
	_cleanup_(closep) int fd = -1;
	struct stat st;
	uint64_t number;

	if (text_parse_uint(name, 1, below - 1, &number) < 0)
		return 0;
	/* NFS may remember an earlier size until the file is opened. */
	fd = openat(dirfd(dir), name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (number > highest->claimed)
		highest->claimed = number;
	if (number > highest->written && st.st_size > 0)
		highest->written = number;
	return 0;
}

static int find_highest(const char *directory, uint64_t below, struct highest *ret)
{
	DIR *dir = opendir(directory);
	const struct dirent *entry;
	int r = 0;

	*ret = (struct highest){ 0 };
	if (!dir)
		return errno == ENOENT ? 0 : -errno;
	do {
		errno = 0;
		entry = readdir(dir);
		r = entry ? note_copy(dir, entry->d_name, below, ret) : -errno;
	} while (entry && r == 0);
	closedir(dir);
	return r;
}

static char *copy_path(const char *directory, uint64_t number)
{
	return mem_printf("%s/%" PRIu64, directory, number);
}

int tpm_copies_read(const char *directory, struct buf *state)
{
	_cleanup_(freep) char *copy = NULL;
	struct highest highest;
	int r = find_highest(directory, UINT64_MAX, &highest);

	if (r < 0 || !highest.written)
		return r < 0 ? r : -ENODATA;
	copy = copy_path(directory, highest.written);
	r = state_read(copy, state);
	return r == -ENODATA ? -ENOENT : r;
}

int tpm_copies_fetch(const char *directory, const char *local)
{
	_cleanup_(buf_free) struct buf state = { 0 }, before = { 0 };
	_cleanup_(freep) char *home = file_path_above(local);
	_cleanup_(freep) char *aside = mem_printf("%s.replaced", home);
	int r = tpm_copies_read(directory, &state);

	if (r < 0)
		return r;
	if (state_read(local, &before) == 0) {
		if (before.len == state.len && memcmp(before.data, state.data, state.len) == 0)
			return 0;
		r = state_write(aside, &before);
	}
	/* libvirt gives the directory and its files to swtpm's user at each start. */
	if (r == 0)
		r = file_make_directories(home, LEVELS, 0711, FILE_MODE_EXACT);
	return r < 0 ? r : state_write(local, &state);
}

int tpm_copies_claim(const char *directory, char **ret_copy)
{
	_cleanup_(closep) int fd = -1;
	_cleanup_(freep) char *copy = NULL;
	struct highest highest;
	int r = file_make_directories(directory, LEVELS, 0700, FILE_MODE_EXACT);

	if (r == 0)
		r = find_highest(directory, UINT64_MAX, &highest);
	if (r < 0)
		return r;
	copy = copy_path(directory, highest.claimed + 1);
	fd = open(copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : file_sync_above(copy);
	if (r == 0)
		*ret_copy = steal_ptr(copy);
	return r;
}

static void drop_old_copies(const char *copy)
{
	_cleanup_(freep) char *directory = file_path_above(copy);
	struct highest before;
	uint64_t own, kept;

	if (text_parse_uint(copy + strlen(directory) + 1, 2, UINT64_MAX, &own) < 0 ||
	    find_highest(directory, own, &before) < 0)
		return;
	kept = before.written;
	while (before.claimed) {
		_cleanup_(freep) char *old = copy_path(directory, before.claimed);

		if (before.claimed != kept)
			unlink(old);
		if (before.claimed == 1 || find_highest(directory, before.claimed, &before) < 0)
			return;
	}
}

int tpm_copies_store(const char *local, const char *copy, uint64_t *ret_digest)
{
	_cleanup_(buf_free) struct buf state = { 0 };
	int r = state_read(local, &state);

	if (r == 0)
		r = state_write(copy, &state);
	if (r < 0)
		return r;
	drop_old_copies(copy);
	*ret_digest = digest_bytes(state.data, state.len);
	return 0;
}

uint64_t tpm_copies_digest(const char *path)
{
	_cleanup_(buf_free) struct buf state = { 0 };

	return state_read(path, &state) < 0 ? 0 : digest_bytes(state.data, state.len);
}
