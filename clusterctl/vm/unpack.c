/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "clusterctl/client/job.h"
#include "clusterctl/vm/image_info.h"
#include "clusterctl/vm/new_disk.h"
#include "file/file.h"
#include "process/run.h"

enum { PIECE = 1 << 20, BLOCK = 64 << 10, FLUSH_BYTES = 64 << 20, SAID_MAX = 400, END_MS = 10000 };

/* Systems pack to about a fifth of their data. Zeros take no space, but they take time. */
enum { DATA_RATIO_MAX = 100, DATA_EXTRA_GIB = 1, STREAM_MAX_TIB = 2 };

#define NOT_UNPACKED(code, format, ...)                                                            \
	CTL_REFUSE(ret_error, code, "%s cannot be unpacked: " format, unpacking->name, __VA_ARGS__)

static bool unpack_check_limit(const struct unpacking *unpacking, uint64_t packed, uint64_t data,
			       uint64_t length, struct ctl_error *ret_error)
{
	return (data <= packed * DATA_RATIO_MAX + ((uint64_t)DATA_EXTRA_GIB << 30) &&
		length <= (uint64_t)STREAM_MAX_TIB << 40) ||
	       NOT_UNPACKED("limit", "it exceeds the limit of %d times its size plus %d GiB of "
			    "data, or %d TiB with its zeros. If you trust it, make a raw or qcow2 "
			    "image of it yourself", DATA_RATIO_MAX, DATA_EXTRA_GIB, STREAM_MAX_TIB);
}

/* Appends a piece to the file, and counts the bytes that are no holes. */
static int unpack_write(int file, const uint8_t *piece, size_t len, uint64_t *data)
{
	for (size_t at = 0; at < len; at += BLOCK) {
		size_t n = len - at < BLOCK ? len - at : BLOCK;
		bool is_hole = !piece[at] && memcmp(piece + at, piece + at + 1, n - 1) == 0;
		int r = is_hole ? 0 : file_write_all(file, piece + at, n);

		if (r < 0 || (is_hole && lseek(file, (off_t)n, SEEK_CUR) < 0))
			return r ?: -errno;
		*data += is_hole ? 0 : n;
		/* The page cache belongs to the guests, and a late flush would stall them. */
		if (is_hole || *data % FLUSH_BYTES)
			continue;
		if (fdatasync(file) < 0)
			return -errno;
		posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
	}
	return 0;
}

static bool unpack_store(const struct unpacking *unpacking, uint64_t packed, int stream,
			 struct ctl_error *ret_error)
{
	_cleanup_(closep) int file =
		open(unpacking->to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ssize_t r = file < 0 ? -errno : 0, len = 0;
	_cleanup_(freep) uint8_t *piece = mem_array(1, PIECE);
	uint64_t length = 0, data = 0;

	while (r == 0 && (len = subprocess_read(stream, piece, PIECE)) > 0) {
		if (!unpack_check_limit(unpacking, packed, data, length, ret_error) ||
		    !new_disk_leaves_room(unpacking->volume, unpacking->name, PIECE, ret_error))
			return false;
		r = unpack_write(file, piece, (size_t)len, &data);
		job_progress(length += (uint64_t)len);
	}
	r = r ?: len;
	if (r == 0 && (ftruncate(file, (off_t)length) < 0 || fsync(file) < 0))
		r = -errno;
	return r == 0 || NOT_UNPACKED("failed", "%s", strerror((int)-r));
}

/* The program only writes to a pipe, so it cannot get past the limits or choose a file name. */
static bool unpack_stream(const struct unpacking *unpacking, uint64_t packed,
			  struct ctl_error *ret_error)
{
	const char *program = unpacking->wrapping->name, *said;
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = SAID_MAX, .keeps_environment = true,
				 .memory_bytes = image_limits(0).memory_bytes,
				 .death_signal = SIGKILL };
	_cleanup_(closep) int stream = -1;
	struct running *running;
	int r;

	argv_add_all(&words, program, "-d", "-c", unpacking->from, NULL);
	r = run_start(&run, &running);
	if (r < 0)
		return NOT_UNPACKED("not-ready", "%s cannot be run (%s): run apt install %s on "
				    "this node", program, strerror(-r),
				    unpacking->wrapping->package);
	stream = run_take_output(running);
	if (!unpack_store(unpacking, packed, stream, ret_error)) {
		run_drop(running);
		return false;
	}
	/* Only the exit status tells a truncated stream from a whole one. */
	if (run_finish(running, "", 0, END_MS, &result) == 0 && result.exited && !result.status)
		return true;
	said = buf_str(&result.errors) + strspn(buf_str(&result.errors), "\n");
	return NOT_UNPACKED("invalid", "%s has failed (%.*s). If the file is damaged or "
			    "incomplete, get it from its source again", program,
			    (int)strcspn(said, "\n"), said);
}

struct conversion {
	const struct unpacking *unpacking;
	uint64_t packed;
	struct ctl_error *error;
};

/* An image can use one block many times, so only the output tells how much data it stands for. */
static bool conversion_fits(void *context)
{
	const struct conversion *conversion = context;
	const struct unpacking *unpacking = conversion->unpacking;
	struct stat st;
	uint64_t data = stat(unpacking->to, &st) < 0 ? 0 : (uint64_t)st.st_blocks * S_BLKSIZE;

	return unpack_check_limit(unpacking, conversion->packed, data, 0, conversion->error) &&
	       new_disk_leaves_room(unpacking->volume, unpacking->name, 0, conversion->error);
}

static bool unpack_disk(const struct unpacking *unpacking, uint64_t packed,
			struct ctl_error *ret_error)
{
	struct conversion conversion = { unpacking, packed, ret_error };
	_cleanup_(subprocess_free) struct subprocess tool = { .may_go_on = conversion_fits,
							      .context = &conversion };
	_cleanup_(image_free) struct image image = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *said = NULL;
	uint64_t data, full;
	int r;

	r = image_read_alone(unpacking->from, unpacking->wrapping->name, &image, &why);
	if (r == 0 && !unpack_check_limit(unpacking, packed, 0, image.size, ret_error))
		return false;
	if (r < 0 || image_measure(&image, &data, &full, &why) < 0)
		return NOT_UNPACKED("invalid", "it is a %s image, and %s. If it consists of "
				    "several files, use clusterctl vm import",
				    unpacking->wrapping->ending + 1, buf_str(&why));
	if (!unpack_check_limit(unpacking, packed, data, image.size, ret_error) ||
	    !new_disk_leaves_room(unpacking->volume, unpacking->name, data, ret_error))
		return false;
	tool.directory = image.directory;
	tool.limits.memory_bytes = image_limits(image.size).memory_bytes;
	/* Each thread of qemu-img would reserve 64 MiB of that address space for its own heap. */
	setenv("MALLOC_ARENA_MAX", "1", true);
	argv_add_all(&tool.words, "qemu-img", "convert", "-t", "writeback", "-O", unpacking->format,
		     NULL);
	image_add_words(&image, &tool.words);
	argv_add(&tool.words, unpacking->to);
	r = subprocess_run(&tool);
	if (r == -ECANCELED || (r == 0 && !conversion_fits(&conversion)))
		return false;
	said = r < 0 ? subprocess_why(&tool, r) : NULL;
	return r == 0 || NOT_UNPACKED("failed", "%s", said);
}

bool unpack_run(const struct unpacking *unpacking, struct ctl_error *ret_error)
{
	struct stat st;

	job_step(0, "unpacking the %s file", unpacking->wrapping->ending + 1);
	if (stat(unpacking->from, &st) < 0)
		return NOT_UNPACKED("failed", "%s", strerror(errno));
	return (unpacking->wrapping->package ? unpack_stream : unpack_disk)(
		unpacking, (uint64_t)st.st_size, ret_error);
}
