/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/existing/lvm_found.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lun_path.h"
#include "messages/volume.h"

static char *found_file(const struct volume_spec *spec)
{
	return mem_printf("%s/found-%" PRIu64, spec->place->run_dir, spec->id);
}

static int found_explain(const struct volume_spec *spec, int error, char *why)
{
	snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NOT_LISTED, spec->name, strerror(error));
	return -EIO;
}

int lvm_found_write(const struct volume_spec *spec, const struct lvm_group *group, char *why)
{
	_cleanup_(freep) struct lvm_found *found = mem_new(struct lvm_found);
	_cleanup_(freep) struct lvm_group_disk *disks = NULL;
	_cleanup_(freep) char *file = found_file(spec);
	char unused[VOLUME_WHY_SIZE];
	int fd, r = lvm_group_list(group, &disks, &found->n, why);

	if (r < 0)
		return r;
	if (found->n > VOLUME_DISKS_MAX) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_VOLUME_DISKS_LIMIT, spec->name,
			 VOLUME_DISKS_MAX);
		return -EEXIST;
	}
	for (size_t i = 0; i < found->n; i++) {
		found->disks[i] = disks[i];
		if (volume_check_disk(disks[i].mark, unused, sizeof(unused)) < 0)
			found->disks[i].mark[0] = '\0';
	}
	fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return found_explain(spec, errno, why);
	if (write(fd, found, sizeof(*found)) != sizeof(*found))
		r = found_explain(spec, ENOSPC, why);
	close(fd);
	return r;
}

int lvm_found_take(const struct volume_spec *spec, struct lvm_found *ret, char *why)
{
	_cleanup_(freep) struct lvm_found *found = mem_new(struct lvm_found);
	_cleanup_(freep) char *file = found_file(spec);
	int fd = open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	ssize_t n;

	if (fd < 0)
		return found_explain(spec, errno, why);
	n = read(fd, found, sizeof(*found));
	close(fd);
	unlink(file);
	if (n != sizeof(*found) || found->n > VOLUME_DISKS_MAX)
		return found_explain(spec, EBADMSG, why);
	for (size_t i = 0; i < found->n; i++)
		found->disks[i].mark[VOLUME_DISK_NAME_MAX] = '\0';
	*ret = *found;
	return 0;
}
