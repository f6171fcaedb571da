/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/stale_arrival.h"

#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/status_file.h"

enum { HEAD_SIZE = 64 * 1024 }; /* state and job come before the definition */

static bool is_older_than_libvirtd(const char *path)
{
	struct stat file, daemon;

	if (stat(path, &file) < 0 || stat(STATUS_DIR "/driver.pid", &daemon) < 0)
		return false;
	return file.st_mtim.tv_sec != daemon.st_mtim.tv_sec
		       ? file.st_mtim.tv_sec < daemon.st_mtim.tv_sec
		       : file.st_mtim.tv_nsec < daemon.st_mtim.tv_nsec;
}

bool stale_arrival_is(const char *name)
{
	_cleanup_(freep) char *path = mem_printf(STATUS_DIR "/%s.xml", name), *head = NULL;

	if (!is_older_than_libvirtd(path))
		return false;
	head = mem_array(1, HEAD_SIZE);
	head[qemu_process_read_file(path, head, HEAD_SIZE - 1)] = '\0';
	return strstr(head, "<domstatus state='paused' reason='starting up' pid='0'") &&
	       strstr(head, " async='migration in'");
}
