/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Registers by paths that have not answered in time: they may be slow, or swallow all commands. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/block_private.h"
#include "csv/driver/multipath.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"
#include "process/clock.h"

enum { ANSWER_MS = 10000 };

struct answer {
	size_t path;
	int error;
	bool lasts;
};

static bool is_in_map(const struct volume_spec *spec, const struct lun_device *device, size_t path)
{
	_cleanup_(freep) char *holder =
		mem_printf("%s/sys/block/%s/holders/%s", block_place(spec)->root,
			   device->paths[path].name, device->map);

	return *device->map && access(holder, F_OK) == 0;
}

/*
 * dm-multipath may use such a path now or later, and guests would write without a key. Without
 * dm-multipath, the volume may depend on that one path.
 */
static bool may_be_used(const struct volume_spec *spec, const struct lun_device *device,
			size_t path)
{
	if (!device->paths[path].is_silent)
		return false;
	return *device->map ? is_in_map(spec, device, path) &&
				      !multipath_has_given_up(device->paths[path].name)
			    : *device->use != '\0';
}

static void __attribute__((noreturn))
register_by_path(const struct volume_spec *spec, const struct lun_device *device, size_t path,
		 uint64_t key, int out)
{
	struct answer answer = { .path = path };
	struct lun *lun;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	answer.error = block_open_path(spec, device, path, &lun);
	if (answer.error == 0)
		answer.error = pr_register_to_last(lun_scsi(lun), key, &answer.lasts);
	_exit(write(out, &answer, sizeof(answer)) == sizeof(answer) ? 0 : 1);
}

static void read_answers(int in, size_t asked, bool wanted[DEVICE_PATHS_MAX], struct registered *is)
{
	uint64_t end_ms = clock_ms() + ANSWER_MS;
	struct pollfd fd = { .fd = in, .events = POLLIN };
	struct answer answer;
	int left_ms;

	while (asked && (left_ms = clock_until(end_ms)) > 0) {
		if (poll(&fd, 1, left_ms) <= 0)
			continue;
		if (read(in, &answer, sizeof(answer)) != sizeof(answer))
			break;
		asked--;
		if (answer.error < 0 || answer.path >= DEVICE_PATHS_MAX)
			continue;
		wanted[answer.path] = false;
		is->n++;
		is->lasts &= answer.lasts;
	}
}

int block_register_silent(const struct volume_spec *spec, const struct lun_device *device,
			  uint64_t key, struct registered *is, char *why)
{
	bool wanted[DEVICE_PATHS_MAX] = { false };
	pid_t pids[DEVICE_PATHS_MAX] = { 0 };
	size_t asked = 0;
	int pipe[2];

	for (size_t i = 0; i < device->paths_n; i++)
		asked += wanted[i] = may_be_used(spec, device, i);
	if (!asked)
		return 0;
	if (pipe2(pipe, O_CLOEXEC) < 0)
		return -errno;
	for (size_t i = 0; i < device->paths_n; i++) {
		pids[i] = wanted[i] ? fork() : 0;
		if (wanted[i] && pids[i] == 0)
			register_by_path(spec, device, i, key, pipe[1]);
	}
	close(pipe[1]);
	read_answers(pipe[0], asked, wanted, is);
	close(pipe[0]);
	for (size_t i = 0; i < device->paths_n; i++)
		if (pids[i] > 0) {
			kill(pids[i], SIGKILL);
			waitpid(pids[i], NULL, WNOHANG);
		}
	for (size_t i = 0; i < device->paths_n; i++) {
		if (!wanted[i] || !*device->map)
			continue;
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_PATH_SILENT, device->wwid,
			 device->paths[i].name);
		return -EAGAIN;
	}
	return 0;
}
