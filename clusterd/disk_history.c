/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/disk_history.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "clusterd/runtime.h"

enum { PATH_SIZE = 150 };

struct tenure {
	uint64_t disk_id, number;
};

uint64_t disk_history_of(const char *run_dir, uint64_t disk_id)
{
	struct tenure tenure = { 0 };
	char path[PATH_SIZE];
	int fd;

	snprintf(path, sizeof(path), "%s/tenure", run_dir);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd >= 0) {
		if (read(fd, &tenure, sizeof(tenure)) != sizeof(tenure))
			tenure.disk_id = 0;
		close(fd);
	}
	if (tenure.disk_id == disk_id)
		return tenure.number;
	tenure = (struct tenure){ disk_id, runtime_random() };
	/* A partly written file must not count. */
	unlink(path);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd >= 0) {
		if (write(fd, &tenure, sizeof(tenure)) != sizeof(tenure))
			unlink(path);
		close(fd);
	}
	return tenure.number;
}
