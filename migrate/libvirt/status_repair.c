/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/status_repair.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/metadata.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/status_cpu.h"
#include "migrate/libvirt/status_jobs.h"
#include "process/clock.h"

/* A child that libvirtd has forked for a guest ends when it finds its parent gone. */
enum { CHILD_MS = 2000, LOOK_MS = 20 };
/* This time is for all guests together. systemd gives the start of libvirtd 90 s. */
enum { MONITORS_MS = 20000 };

DEFINE_CLEANUP(DIR *, closedir);

/* libvirt's daemon, and the process of a guest, lock their pid files for as long as they live. */
static bool is_locked(const char *pid_file)
{
	struct flock lock = { .l_type = F_WRLCK };
	int fd = open(pid_file, O_RDONLY | O_CLOEXEC), r;

	if (fd < 0)
		return errno != ENOENT;
	r = fcntl(fd, F_GETLK, &lock);
	close(fd);
	return r < 0 || lock.l_type != F_UNLCK;
}

/* ---------------------------------------------------------------- no process */

static int remove_unstarted(const struct status_file *status)
{
	_cleanup_(freep) char *pid_file = mem_printf(
		"%.*s.pid", (int)(strlen(status->path) - strlen(".xml")), status->path);
	uint64_t until_ms = clock_ms() + CHILD_MS;
	pid_t pid;

	while (is_locked(pid_file) || qemu_process_find(status->uuid, &pid) != -ESRCH) {
		if (clock_ms() >= until_ms) {
			status_file_log(status, "left-alone", "the guest may have a process");
			return 0;
		}
		clock_sleep(LOOK_MS);
	}
	if (unlink(status->path) < 0)
		return -errno;
	status_file_log(status, "removed",
			"libvirtd died before it had started the guest's process");
	return 0;
}

/* ---------------------------------------------------------------- merges and copies */

/*
 * A mirror without a type is left if QEMU still has the job, or has not answered. After a job that
 * has failed or was cancelled, the guest is on the image that the file names, and a mirror that
 * stayed would only block the disk. After any other end it must do just that: the guest may have
 * changed images, which the vm agent finds out from QEMU.
 */
static bool repair_mirror(const struct status_file *status, xmlNode *mirror)
{
	_cleanup_(freep) char *target = status_file_text(status, mirror, "../target/@dev");
	_cleanup_(freep) char *type = NULL;
	_cleanup_(freep) char *path = mem_printf("blockjobs/blockjob[disk/@dst='%s']", target);
	xmlNode *job = strchr(target, '\'') ? NULL : status_file_node(status, NULL, path);

	if (!job || !status_file_holds(status, job, "@type='copy' or @type='active-commit'"))
		return false;
	if (status_file_holds(status, job,
			      "(@state='aborting' and @newstate='cancelled') or "
			      "((@state='running' or @state='ready') and @newstate='failed')")) {
		status_file_drop(mirror);
		status_file_drop(job);
		return true;
	}
	type = status_file_text(status, job, "@type");
	return xmlSetProp(mirror, BAD_CAST "job", BAD_CAST type);
}

static int repair_jobs(const struct status_file *status, uint64_t until_ms)
{
	static const char untyped[] = "(domain/devices/disk/mirror[@job=''])[1]";
	_cleanup_(freep) char *noted = status_file_text(status, NULL, "@pid");
	bool has_changed;
	xmlNode *mirror;
	pid_t pid;
	int r;

	if (!status_file_holds(status, NULL, untyped) && !status_jobs_exist(status))
		return 0;
	/* libvirt would kill what has that pid now, and take its owner from each image. */
	if (qemu_process_find(status->uuid, &pid) < 0 || pid != strtol(noted, NULL, 10)) {
		status_file_log(status, "left-alone",
				"the recorded PID no longer belongs to the guest");
		return 0;
	}
	has_changed = status_jobs_exist(status) && status_jobs_settle(status, until_ms);
	for (; (mirror = status_file_node(status, NULL, untyped)); has_changed = true)
		if (!repair_mirror(status, mirror)) {
			status_file_log(status, "left-alone",
					"the block job of a disk mirror is unknown");
			return 0;
		}
	if (!has_changed)
		return 0;
	r = status_file_replace(status);
	if (r == 0)
		status_file_log(status, "repaired",
				"libvirtd died at the end of a merge or a copy");
	return r;
}

/* ---------------------------------------------------------------- all files */

static int repair_file(const char *path, const struct status_cpu_order *order, uint64_t until_ms)
{
	_cleanup_(status_file_close) struct status_file status = { 0 };
	int r = status_file_open(path, &status);

	if (r < 0)
		return r;
	if (strlen(status.uuid) != DOMAIN_UUID_SIZE - 1 ||
	    !status_file_holds(&status, NULL,
			       "domain/metadata/*[namespace-uri()='"
			       DOMAIN_METADATA_NAMESPACE "']"))
		return 0;
	if (status_file_holds(&status, NULL,
			      "@pid='0' and @state='paused' and @reason='starting up'"))
		return remove_unstarted(&status);
	if (status_cpu_fit(&status, order) && (r = status_file_replace(&status)) == 0)
		status_file_log(&status, "changed",
				"another QEMU reports ht and cmp_legacy differently");
	return repair_jobs(&status, until_ms) ?: r;
}

int status_repair(const char *dir)
{
	_cleanup_(freep) char *daemon = mem_printf("%s/driver.pid", dir);
	_cleanup_(closedirp) DIR *files = opendir(dir);
	uint64_t until_ms = clock_ms() + MONITORS_MS;
	struct status_cpu_order order;
	const struct dirent *entry;
	int error = 0;

	if (!files)
		return errno == ENOENT ? 0 : -errno;
	if (is_locked(daemon))
		return -EBUSY;
	order = status_cpu_order_take(dir);
	while ((entry = readdir(files))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, entry->d_name);
		const char *end = strrchr(entry->d_name, '.');
		int r = end && strcmp(end, ".xml") == 0 ? repair_file(path, &order, until_ms) : 0;

		if (r < 0)
			status_file_log(&(struct status_file){ path }, "left-alone", strerror(-r));
		error = error ?: r;
	}
	return error;
}
