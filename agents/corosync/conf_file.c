/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/corosync/conf_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/argv.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "file/file.h"
#include "process/run.h"

enum {
	PATH_SIZE = 300,
	FILE_MAX = 256 * 1024,
	TEST_MS = 5000,
	SAID_MAX = 4096,
};

/*
 * -ENOENT: there is none. A file that is too long is read only far enough to show that it is not
 * ours.
 */
static int conf_file_read_text(const char *path, struct buf *out)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC);
	int r = fd < 0 ? -errno : file_read(fd, FILE_MAX - 1, out);

	return r == -EFBIG ? 0 : r;
}

static int conf_file_write_text(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644), r;

	if (fd < 0)
		return -errno;
	/* The file holds no secret, but the daemon's umask would make it private. */
	fchmod(fd, 0644);
	r = file_write_synced(fd, text, strlen(text));
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r;
}

/* ---------------------------------------------------------------- Corosync's check of it */

/*
 * Takes the text behind the bracket of "Dec 22 06:31:18 error   [MAIN  ] parse error in config: …".
 */
static void take_reason(const char *said, char *ret_why, size_t size)
{
	const char *from = strstr(said, "] ");

	from = from ? from + 2 : said;
	snprintf(ret_why, size,
		 "Corosync rejects the configuration: %.*s", (int)strcspn(from, "\n"), from);
}

/* Corosync reads the file and its key as at a start, and exits. */
static bool is_accepted(const char *corosync, const char *path, const char *text, char *ret_why,
			size_t size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(buf_free) struct buf tested = { 0 };
	struct run run = { .argv = &argv, .errors_max = SAID_MAX };
	struct run_result result = { 0 };
	bool accepted;
	int r;

	/* Otherwise the reason would go to the system's log only. */
	buf_printf(&tested, "%slogging {\n\tto_stderr: yes\n}\n", text);
	r = conf_file_write_text(path, buf_str(&tested));
	if (r < 0) {
		snprintf(ret_why, size, "%s cannot be written: %s", path, strerror(-r));
		return false;
	}
	argv_add_all(&argv, corosync, "-t", "-c", path, NULL);
	r = run_program(&run, NULL, 0, TEST_MS, &result);
	accepted = r == 0 && result.exited && result.status == 0;
	if (r < 0)
		snprintf(ret_why, size, "%s cannot be run: %s", corosync, strerror(-r));
	else if (!accepted)
		take_reason(buf_str(&result.errors), ret_why, size);
	run_result_free(&result);
	return accepted;
}

/* ---------------------------------------------------------------- installing it */

/* An administrator may have saved a file under that name. */
static int conf_file_back_up(const char *path, const char *before)
{
	_cleanup_(buf_free) struct buf there = { 0 };
	uint64_t version;
	int r = conf_file_read_text(before, &there);

	if (r == 0 && ring_origin(buf_str(&there), &version) != RING_OURS)
		return 0;
	unlink(before);
	return link(path, before) < 0 ? -errno : 0;
}

/* Links the old file to a second name, then renames the new one over the first. */
static int conf_file_replace(const char *path, const char *next, const char *text, bool is_there)
{
	char before[PATH_SIZE + 8];
	int r;

	snprintf(before, sizeof(before), "%s.before", path);
	r = conf_file_write_text(next, text);
	if (r == 0 && is_there)
		r = conf_file_back_up(path, before);
	if (r == 0 && rename(next, path) < 0)
		r = -errno;
	return r < 0 ? r : file_sync_above(path);
}

uint64_t conf_file_install(const char *path, const struct ring *want, enum conf_install install,
			   const char *corosync, char *ret_why, size_t size)
{
	_cleanup_(freep) char *text = ring_render(want);
	_cleanup_(buf_free) struct buf there = { 0 };
	char next[PATH_SIZE + 8];
	enum ring_origin origin;
	uint64_t version;
	int r = conf_file_read_text(path, &there);

	*ret_why = '\0';
	if (r < 0 && r != -ENOENT) {
		snprintf(ret_why, size, "%s cannot be read: %s", path, strerror(-r));
		return 0;
	}
	if (r == 0 && strcmp(buf_str(&there), text) == 0) {
		/* The process that put it there may have ended before it was on disk. */
		r = file_sync_with(path, 0);
		if (r == 0)
			r = file_sync_above(path);
		if (r < 0)
			snprintf(ret_why, size, "%s cannot be written: %s", path, strerror(-r));
		return r < 0 ? 0 : want->version;
	}
	origin = ring_origin(buf_str(&there), &version);
	if (r == 0 && origin != RING_OURS &&
	    !(origin == RING_FOREIGN && install == RING_TAKE_OVER)) {
		snprintf(ret_why, size,
			 "%s was %s: move it aside, and clusterd will write a new one",
			 path,
			 origin == RING_CHANGED ? "edited manually" : "not written by clusterd");
		return 0;
	}
	if (!install)
		return version;
	snprintf(next, sizeof(next), "%s.next", path);
	if (is_accepted(corosync, next, text, ret_why, size)) {
		r = conf_file_replace(path, next, text, r == 0);
		if (r == 0)
			return want->version;
		snprintf(ret_why, size, "%s cannot be written: %s", path, strerror(-r));
	}
	unlink(next);
	return version;
}

bool conf_file_retire(const char *path, char *ret_why, size_t size)
{
	_cleanup_(buf_free) struct buf there = { 0 };
	char away[PATH_SIZE + 9];
	uint64_t version;
	int r = conf_file_read_text(path, &there);

	*ret_why = '\0';
	if (r < 0 || ring_origin(buf_str(&there), &version) != RING_OURS)
		return false;
	snprintf(away, sizeof(away), "%s.removed", path);
	r = rename(path, away) < 0 ? -errno : file_sync_above(path);
	if (r < 0)
		snprintf(ret_why, size, "%s cannot be renamed: %s", path, strerror(-r));
	return r == 0;
}
