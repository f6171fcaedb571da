/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/discard.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/disk_discard.h"

enum { PROBE_BYTES = 4096, PUNCH = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE };

/* 0 or -errno. NFS has no O_TMPFILE. */
static int try_fallocate(const char *directory, int mode)
{
	_cleanup_(freep) char *path = mem_printf("%s/.clusterctl-probe-XXXXXX", directory);
	int fd = mkostemp(path, O_CLOEXEC), r;

	if (fd < 0)
		return -errno;
	unlink(path);
	r = ftruncate(fd, PROBE_BYTES) < 0 || fallocate(fd, mode, 0, PROBE_BYTES) < 0 ? -errno : 0;
	close(fd);
	return r;
}

bool discard_suits_sparse(const char *directory)
{
	return directory && try_fallocate(directory, PUNCH) == 0;
}

bool discard_suits_unreserved(const char *directory)
{
	return try_fallocate(directory, FALLOC_FL_KEEP_SIZE) == -EOPNOTSUPP &&
	       discard_suits_sparse(directory);
}

/* An image that is there already stays where it is, and may have its room set aside. */
static bool is_future_copy(const char *path, const void *place)
{
	return strncmp(path, place, strlen(place)) == 0 && access(path, F_OK) < 0 &&
	       errno == ENOENT;
}

void discard_offer_to_copies(const char *volume, const char *vm, char **xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(freep) char *place = volume ? mem_printf("%s/%s/", volume, vm) : NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf text = { 0 };

	if (!place || domain_edit_read(*xml, strlen(*xml), &hardware, why, sizeof(why)) < 0 ||
	    !domain_disk_discard_offer(hardware, is_future_copy, place) ||
	    !discard_suits_sparse(volume))
		return;
	domain_edit_write(hardware, &text);
	free(*xml);
	*xml = buf_steal_str(&text);
}
