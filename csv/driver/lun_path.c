/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/lun_path.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "csv/lun_layout.h"
#include "process/clock.h"

enum { PATH_FAILED = 0x80 }; /* added to the path's number */
_Static_assert((int)DEVICE_PATHS_MAX <= (int)PATH_FAILED, "a byte tells which path has answered");
enum answer { NO_ANSWER, GOOD, BAD };

static int open_here(const char *file, bool to_read, struct lun **ret)
{
	return to_read ? lun_open_to_read(file, ret) : lun_open(file, ret);
}

const struct lun_place lun_path_here = { .root = "", .open = open_here };

int lun_path_open(const struct lun_place *place, const struct lun_device *device, const char *name,
		  bool to_read, struct lun **ret)
{
	_cleanup_(freep) char *file = mem_printf("%s/dev/%s", place->root, name);
	struct lun *lun;
	int r = place->open(file, to_read, &lun);

	if (r < 0)
		return r;
	/* Checked after opening: an open disk stays the same, or fails. */
	if (!lun_device_has(place->root, device, name)) {
		lun_close(lun);
		return -ENODEV;
	}
	*ret = lun;
	return 0;
}

void lun_path_tell_kernel(const struct lun_place *place, const struct lun_device_path *path,
			  const char *file, const char *word)
{
	_cleanup_(freep) char *name = mem_printf("%s/sys/block/%s/%s", place->root, path->name,
						 file);
	int fd = open(name, O_WRONLY | O_CLOEXEC);

	if (fd >= 0 && write(fd, word, strlen(word)) < 0)
		errno = 0;
	if (fd >= 0)
		close(fd);
}

/* NULL: there is no place for it, or the WWID is no name of a file. The LUN then stays watched. */
static char *unwatched_file(const struct lun_place *place, const struct lun_device *device)
{
	return place->run_dir && !strchr(device->wwid, '/')
		       ? mem_printf("%s/unwatched-%s", place->run_dir, device->wwid)
		       : NULL;
}

void lun_path_stop_watch(const struct lun_place *place, const struct lun_device *device)
{
	_cleanup_(freep) char *file = unwatched_file(place, device);
	int fd = file ? open(file, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;

	if (fd >= 0)
		close(fd);
}

void lun_path_resume_watch(const struct lun_place *place, const struct lun_device *device)
{
	_cleanup_(freep) char *file = unwatched_file(place, device);

	if (!file || unlink(file) < 0)
		return;
	/* udev reads its rules for a disk only at an event. */
	for (size_t i = 0; i < device->paths_n; i++)
		lun_path_tell_kernel(place, &device->paths[i], "uevent", "change");
}

static int lock_within(const struct lun_place *place, const char *name, uint64_t limit_ms)
{
	_cleanup_(freep) char *file = NULL;
	int fd;

	if (!place->run_dir)
		return -1;
	file = mem_printf("%s/%s", place->run_dir, name);
	fd = open(file, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	for (uint64_t end_ms = clock_ms() + limit_ms; fd >= 0 && clock_ms() < end_ms;) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			return fd;
		clock_sleep(20);
	}
	if (fd >= 0)
		close(fd);
	return -1;
}

int lun_path_lock(const struct lun_place *place, const char *name)
{
	return lock_within(place, name, PATH_LOCK_MS);
}

/* ---------------------------------------------------------------- which of them answer */

enum { SINCE_SIZE = 21 }; /* always as many digits, as it is overwritten */

static void lock_name(const struct lun_device_path *path, char ret[DEVICE_NAME_SIZE + 8])
{
	snprintf(ret, DEVICE_NAME_SIZE + 8, "path-%s", path->name);
}

static int note_since(int fd, uint64_t since_ms)
{
	char since[SINCE_SIZE + 1];

	snprintf(since, sizeof(since), "%020" PRIu64 "\n", since_ms);
	return pwrite(fd, since, SINCE_SIZE, 0) == SINCE_SIZE ? 0 : -1;
}

/* Takes the path's lock and notes when it begins to read; 0: done. */
static int begin_to_read(const struct lun_place *place, const struct lun_device_path *path)
{
	char name[DEVICE_NAME_SIZE + 8];
	int fd;

	lock_name(path, name);
	fd = lock_within(place, name, PATH_PATIENCE_MS);
	return fd >= 0 && note_since(fd, clock_ms()) == 0 ? fd : -1;
}

/* Whether the path's reader, perhaps of another call, has not waited for long yet. */
static bool is_busy(const struct lun_place *place, const struct lun_device_path *path)
{
	_cleanup_(freep) char *file = NULL;
	char name[DEVICE_NAME_SIZE + 8];
	uint64_t since_ms = 0;
	FILE *in;

	if (!place->run_dir)
		return false;
	lock_name(path, name);
	file = mem_printf("%s/%s", place->run_dir, name);
	in = fopen(file, "re");
	if (!in || fscanf(in, "%20" SCNu64, &since_ms) != 1)
		since_ms = 0;
	if (in)
		fclose(in);
	return !since_ms || clock_ms() < since_ms + PATH_LOST_MS;
}

/* The child keeps no descriptor of its parent, such as a lock, for which others could wait. */
static void __attribute__((noreturn))
read_by(const struct lun_place *place, const struct lun_device *device, size_t path, int out)
{
	enum { OUT = STDERR_FILENO + 1 };
	const char *name = device->paths[path].name;
	uint8_t block[AREA_BLOCK], answer = (uint8_t)path;
	struct lun *lun;
	int lock = -1, r;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	prctl(PR_SET_NAME, PATH_READER);
	if (out != OUT && dup2(out, OUT) < 0)
		_exit(1);
	close_range(OUT + 1, ~0U, 0);
	/* An earlier reader that still hangs has the lock: then this one need not ask. */
	if (place->run_dir && (lock = begin_to_read(place, &device->paths[path])) < 0)
		_exit(1);
	r = lun_path_open(place, device, name, true, &lun);
	if (r == 0)
		r = lun_read(lun, 0, block, sizeof(block));
	if (lock >= 0)
		note_since(lock, 0);
	if (r < 0)
		answer |= PATH_FAILED;
	_exit(write(OUT, &answer, 1) == 1 ? 0 : 1);
}

/* The words are those of scsi_dh_alua.c of Linux. */
bool lun_path_is_standby(const struct lun_place *place, const struct lun_device_path *path)
{
	char state[DEVICE_STATE_SIZE + 8];

	return lun_device_read(place->root, path->name, "device/access_state", state,
			       sizeof(state)) == 0 &&
	       (strcmp(state, "standby") == 0 || strcmp(state, "transitioning") == 0);
}

/* Returns how many paths can be used. */
static size_t read_answers(int in, size_t asked, enum answer ret[DEVICE_PATHS_MAX])
{
	uint64_t end_ms = clock_ms() + PATH_PATIENCE_MS;
	struct pollfd fd = { .fd = in, .events = POLLIN };
	size_t good = 0;
	uint8_t answer;
	int left_ms;

	while (asked && (left_ms = clock_until(end_ms)) > 0) {
		if (poll(&fd, 1, left_ms) <= 0)
			continue;
		if (read(in, &answer, 1) != 1)
			break;
		asked--;
		if ((answer & ~PATH_FAILED) >= DEVICE_PATHS_MAX)
			continue;
		ret[answer & ~PATH_FAILED] = answer & PATH_FAILED ? BAD : GOOD;
		good += !(answer & PATH_FAILED);
	}
	return good;
}

/* A reader without an answer reads on, which shows how long its path has been silent. */
static void reap_readers(const pid_t *readers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (readers[i] > 0)
			waitpid(readers[i], NULL, WNOHANG);
}

void lun_path_ask(const struct lun_place *place, struct lun_device *device)
{
	enum answer answers[DEVICE_PATHS_MAX] = { NO_ANSWER };
	pid_t readers[DEVICE_PATHS_MAX] = { 0 };
	size_t asked = 0, left;
	int pipe[2];

	if (device->paths_up < 2 || pipe2(pipe, O_CLOEXEC) < 0)
		return;
	for (size_t i = 0; i < device->paths_n; i++) {
		if (!device->paths[i].up)
			continue;
		readers[i] = fork();
		if (readers[i] == 0)
			read_by(place, device, i, pipe[1]);
		asked += readers[i] > 0;
	}
	close(pipe[1]);
	left = read_answers(pipe[0], asked, answers);
	close(pipe[0]);
	reap_readers(readers, device->paths_n);
	/*
	 * If no path answers, the LUN is silent, not the paths. A path that was not asked may work.
	 */
	for (size_t i = 0; left && i < device->paths_n; i++) {
		struct lun_device_path *path = &device->paths[i];

		if (readers[i] <= 0 || answers[i] == GOOD)
			continue;
		path->up = false;
		path->is_silent = true;
		path->is_busy = answers[i] == NO_ANSWER ? is_busy(place, path)
							: lun_path_is_standby(place, path);
		snprintf(path->state, sizeof(path->state), "silent");
		device->paths_up--;
		device->paths_busy += path->is_busy;
	}
}
