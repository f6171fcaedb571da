/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/guest_files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <limits.h>
#include <linux/openat2.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "api/stream.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"
#include "process/run.h"
#include "wire/limits.h"

/* A piece is sent early if its files are slow to read, as many small ones are. */
enum { PIECE_MS = 2000, TAR_END_MS = 10000, TAR_ERRORS_MAX = 1000 };

/* ---- paths ---- */

static bool path_decode(const char *path, struct buf *ret)
{
	while (*path) {
		bool is_coded = *path == '%';
		unsigned long byte = (unsigned char)*path;

		if (is_coded && !(isxdigit((unsigned char)path[1]) &&
				  isxdigit((unsigned char)path[2])))
			return false;
		if (is_coded)
			byte = strtoul((char[]){ path[1], path[2], '\0' }, NULL, 16);
		if (!byte)
			return false;
		buf_append_byte(ret, (uint8_t)byte);
		path += is_coded ? 3 : 1;
	}
	return true;
}

static json_t *path_below(const char *folder, const char *name)
{
	_cleanup_(buf_free) struct buf path = { 0 };

	buf_printf(&path, "%s%s", folder, *folder ? "/" : "");
	for (const unsigned char *c = (const void *)name; *c; c++)
		if (*c < 0x80 && (isalnum(*c) || strchr("._-", *c)))
			buf_append_byte(&path, *c);
		else
			buf_printf(&path, "%%%02X", *c);
	return json_string(buf_str(&path));
}

/* Returns a descriptor, or -errno. */
static int open_below(const struct guest_files *files, const char *path, uint64_t flags)
{
	_cleanup_(buf_free) struct buf plain = { 0 };
	struct open_how how = { .flags = flags | O_CLOEXEC,
				.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	int fd;

	if (!path_decode(path, &plain))
		return -EINVAL;
	fd = (int)syscall(SYS_openat2, files->top, plain.len ? buf_str(&plain) : ".", &how,
			  sizeof(how));
	return fd < 0 ? -errno : fd;
}

static json_t *refuse_path(const char *path, int error)
{
	if (error == -ELOOP || error == -EXDEV || error == -EINVAL)
		return stream_error("invalid",
				    "/%s is not a file or folder of the restore point, or leads "
				    "through a symbolic link: choose it from the list", path);
	return stream_error(error == -ENOENT ? "no-such" : "failed",
			    "/%s cannot be read in the restore point: %s", path, strerror(-error));
}

/* ---- lists ---- */

static json_t *text_of_guest(const char *bytes)
{
	_cleanup_(freep) char *text = mem_strdup(bytes);

	wire_text_repair(text);
	return json_string(text);
}

static json_t *describe_entry(int folder, const char *path, const char *name)
{
	char target[PATH_MAX] = "";
	struct stat st = { 0 };
	json_int_t seconds;
	const char *kind;

	fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW);
	kind = S_ISDIR(st.st_mode)   ? "folder"
	       : S_ISREG(st.st_mode) ? "file"
	       : S_ISLNK(st.st_mode) ? "link"
				     : "other";
	if (S_ISLNK(st.st_mode) && readlinkat(folder, name, target, sizeof(target) - 1) < 0)
		*target = '\0';
	/* A browser cannot show every date that a file can have. */
	seconds = st.st_mtime > 0 && st.st_mtime < INT64_C(1) << 37 ? st.st_mtime : 0;
	return json_pack("{s:o,s:o,s:s,s:I,s:I,s:o}", "name", text_of_guest(name), "path",
			 path_below(path, name), "kind", kind, "bytes",
			 (json_int_t)(S_ISREG(st.st_mode) ? st.st_size : 0), "modified_ms",
			 seconds * 1000, "target", text_of_guest(target));
}

json_t *guest_files_list(const struct guest_files *files, const char *path)
{
	int error, fd = open_below(files, path, O_RDONLY | O_DIRECTORY);
	DIR *folder = fd < 0 ? NULL : fdopendir(fd);
	json_auto_t *list = json_array();
	const struct dirent *entry;
	bool is_complete;

	if (!folder) {
		error = fd < 0 ? fd : -errno;
		closep(&fd);
		return refuse_path(path, error);
	}
	while (errno = 0, (entry = readdir(folder))) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (json_array_size(list) == GUEST_FILES_LISTED_MAX)
			break;
		json_array_append_new(list, describe_entry(fd, path, entry->d_name));
	}
	error = -errno;
	is_complete = !entry;
	closedir(folder);
	if (error)
		return refuse_path(path, error);
	return stream_data(json_pack("{s:b,s:O}", "complete", is_complete, "files", list));
}

/* ---- downloads ---- */

void guest_files_end_download(struct guest_files *files)
{
	closep(&files->download);
	files->download = -1;
	run_drop(steal_ptr(files->tar));
	free(steal_ptr(files->path));
}

/* The archive unpacks into the present directory, so that no name of the guest is an argument. */
static int start_tar(struct guest_files *files, int folder)
{
	_cleanup_(freep) char *directory = mem_printf("/proc/%d/fd/%d", (int)getpid(), folder);
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = TAR_ERRORS_MAX,
				 .directory = directory, .death_signal = SIGKILL };
	int r;

	argv_add_all(&words, "tar", "--create", "--file=-", "--numeric-owner", "--warning=none",
		     ".", NULL);
	r = run_start(&run, &files->tar);
	return r < 0 ? r : run_take_output(files->tar);
}

static int begin_download(struct guest_files *files, const char *path)
{
	/* Unlike a plain open(), this does nothing to a FIFO or a device. */
	_cleanup_(closep) int place = open_below(files, path, O_PATH);
	struct stat st;
	int fd;

	guest_files_end_download(files);
	if (place < 0)
		return place;
	if (fstat(place, &st) < 0)
		return -errno;
	fd = S_ISDIR(st.st_mode)   ? start_tar(files, place)
	     : S_ISREG(st.st_mode) ? open_below(files, path, O_RDONLY | O_NONBLOCK)
				   : -EINVAL;
	if (fd < 0)
		return fd;
	files->download = fd;
	files->path = mem_strdup(path);
	files->sent = 0;
	return 0;
}

/* 1: the download has ended; 0: it goes on; -errno. */
static int fill_piece(int fd, struct buf *piece)
{
	uint64_t end_ms = clock_ms() + PIECE_MS;

	while (piece->len < GUEST_FILES_PIECE && (!piece->len || clock_ms() < end_ms)) {
		size_t room = GUEST_FILES_PIECE - piece->len;
		ssize_t n = read(fd, buf_reserve(piece, room), room);

		if (n == 0)
			return 1;
		if (n > 0)
			piece->len += (size_t)n;
		else if (errno == EAGAIN)
			poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, PIECE_MS);
		else if (errno != EINTR)
			return -errno;
	}
	return 0;
}

/* Returns an error if tar has left something out, and else NULL. */
static json_t *finish_tar(struct guest_files *files)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };

	if (run_finish(steal_ptr(files->tar), NULL, 0, TAR_END_MS, &result) == 0 && result.exited &&
	    result.status == 0)
		return NULL;
	return stream_error("failed",
			    "not all of /%s can be read, so download its parts one by one: %s",
			    files->path, buf_str(&result.errors));
}

static json_t *describe_piece(const struct buf *piece, bool is_last)
{
	const gnutls_datum_t plain = { piece->data, (unsigned)piece->len };
	gnutls_datum_t text = { 0 };
	json_t *data;

	if (piece->len && gnutls_base64_encode2(&plain, &text) < 0)
		return stream_error("failed", "the data cannot be encoded");
	data = json_pack("{s:s%,s:b}", "base64", text.data ? (char *)text.data : "",
			 (size_t)text.size, "last", is_last);
	gnutls_free(text.data);
	return stream_data(data);
}

json_t *guest_files_read(struct guest_files *files, const char *path, uint64_t offset)
{
	_cleanup_(buf_free) struct buf piece = { 0 };
	json_t *failure = NULL;
	int r;

	if (offset && (!files->path || strcmp(files->path, path) != 0 || offset != files->sent))
		return stream_error("stale", "the download of /%s was interrupted: start it again",
				    path);
	r = offset ? 0 : begin_download(files, path);
	if (r == 0)
		r = fill_piece(files->download, &piece);
	files->sent += piece.len;
	if (r < 0)
		failure = refuse_path(path, r);
	else if (r > 0 && files->tar)
		failure = finish_tar(files);
	if (r != 0)
		guest_files_end_download(files);
	return failure ?: describe_piece(&piece, r > 0);
}
