/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/mailbox.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/directory_status.h"
#include "csv/driver/lun_private.h"
#include "csv/storage/lun_device.h"
#include "csv/storage/persistent_reservation.h"

enum { NAME_SIZE = 32 };

struct mailbox {
	struct mailbox_place place; /* its strings belong to the caller */
	struct lun *lun;	  /* NULL: a directory */
	int dir;
};

/* ---------------------------------------------------------------- the way there */

/*
 * Spreads the used paths over a LUN's paths, so that they have little in common: names go by port,
 * or in turns.
 */
static size_t choose_path(size_t path, size_t paths_n)
{
	size_t at = path * paths_n / MAILBOX_PATHS;

	if (paths_n <= MAILBOX_PATHS)
		return path;
	return path % 2 ? at | 1 : at & ~(size_t)1;
}

static int open_lun(const struct lun_place *disks, const struct mailbox_place *place,
		    struct lun **ret)
{
	const struct lun_device_path *path;
	struct lun_device device;
	int r = lun_device_find(disks->root, place->where, &device);

	if (r < 0)
		return r;
	if (place->path >= MAILBOX_PATHS || place->path >= device.paths_n)
		return -ENOENT;
	path = &device.paths[choose_path(place->path, device.paths_n)];
	return path->up ? lun_path_open(disks, &device, path->name, false, ret) : -ENODEV;
}

static int open_directory(const char *where)
{
	int dir = open(where, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return dir < 0 ? -errno : dir;
}

int mailbox_open(const struct lun_place *disks, const struct mailbox_place *place,
		 struct mailbox **ret)
{
	struct lun *lun = NULL;
	int dir = -1, r = 0;

	if (place->where[0] != '/')
		r = open_lun(disks, place, &lun);
	else if (place->path > 0)
		r = -ENOENT;
	else
		r = dir = open_directory(place->where);
	if (r < 0)
		return r;
	*ret = mem_new(struct mailbox);
	**ret = (struct mailbox){ .place = *place, .lun = lun, .dir = dir };
	return 0;
}

void mailbox_close(struct mailbox *mailbox)
{
	if (!mailbox)
		return;
	lun_close(mailbox->lun);
	if (mailbox->dir >= 0)
		close(mailbox->dir);
	free(mailbox);
}

/* ---------------------------------------------------------------- on a LUN */

/*
 * The others may have cut this node off, and the LUN may have other data by now. If the reservation
 * is lost, too, only this check keeps us from writing.
 */
static int check_lun(const struct mailbox *mailbox)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	const struct mailbox_place *place = &mailbox->place;
	size_t n = 0, i = 0;
	int r = pr_read_keys(lun_scsi(mailbox->lun), keys, PR_KEYS_MAX, &n, NULL);

	if (r < 0)
		return r;
	while (i < n && i < PR_KEYS_MAX && keys[i] != place->key)
		i++;
	if (!place->key || i == n || i == PR_KEYS_MAX)
		return -EBADE;
	return lun_check(mailbox->lun, place->cluster, place->volume);
}

/* ---------------------------------------------------------------- in a directory */

/* A volume may have been mounted there since, or unmounted. */
static int reopen_directory(struct mailbox *mailbox)
{
	int dir = open_directory(mailbox->place.where);

	if (dir < 0)
		return dir;
	close(mailbox->dir);
	mailbox->dir = dir;
	return 0;
}

static int mailbox_file_open(const struct mailbox *mailbox, uint32_t node, int flags)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "word-%u", node);
	return directory_open(mailbox->dir, name, flags);
}

/* The file always has the same size, so that a full volume needs no new space. */
static int mailbox_file_write(const struct mailbox *mailbox, uint32_t node,
			      const uint8_t block[AREA_BLOCK])
{
	int fd = mailbox_file_open(mailbox, node, O_WRONLY | O_CREAT), r = 0;
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = pwrite(fd, block, AREA_BLOCK, 0);
	if (n != AREA_BLOCK)
		r = n < 0 ? -errno : -ENOSPC;
	else if (fdatasync(fd) < 0)
		r = -errno;
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r;
}

/* Opening a file shows the writes of others (nfs(5), cto). A missing file is no message. */
static int mailbox_file_read(const struct mailbox *mailbox, uint32_t node,
			     uint8_t block[AREA_BLOCK])
{
	int fd = mailbox_file_open(mailbox, node, O_RDONLY), r = 0;

	memset(block, 0, AREA_BLOCK);
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	if (pread(fd, block, AREA_BLOCK, 0) < 0)
		r = -errno;
	close(fd);
	return r;
}

/* ---------------------------------------------------------------- what is said */

int mailbox_make_room(struct mailbox *mailbox, uint32_t node)
{
	static const uint8_t nothing[AREA_BLOCK];
	struct stat file;
	bool is_there;
	int fd;

	if (mailbox->lun || faccessat(mailbox->dir, ".clusterd", F_OK, 0) < 0)
		return 0;
	fd = mailbox_file_open(mailbox, node, O_RDONLY);
	is_there = fd >= 0 && fstat(fd, &file) == 0 && file.st_size >= AREA_BLOCK;
	if (fd >= 0)
		close(fd);
	return is_there ? 0 : mailbox_file_write(mailbox, node, nothing);
}

int mailbox_write(struct mailbox *mailbox, uint32_t node, const void *data, size_t size)
{
	_cleanup_(freep) struct mailbox_slot *slot = mem_new(struct mailbox_slot);
	uint8_t block[AREA_BLOCK];
	int r;

	if (node < 1 || node > AREA_NODES || size > AREA_MESSAGE_MAX)
		return -EINVAL;
	snprintf(slot->cluster, sizeof(slot->cluster), "%s", mailbox->place.cluster);
	slot->node = node;
	slot->size = (uint32_t)size;
	memcpy(slot->data, data, size);
	r = lun_area_encode_slot(slot, block);
	if (r == 0)
		r = mailbox->lun ? check_lun(mailbox) : reopen_directory(mailbox);
	if (r < 0)
		return r;
	return mailbox->lun
		       ? lun_write(mailbox->lun, lun_area_slot_offset(node), block, sizeof(block))
		       : mailbox_file_write(mailbox, node, block);
}

int mailbox_read(struct mailbox *mailbox, uint32_t last, struct mailbox_slot *ret, size_t *ret_n)
{
	_cleanup_(freep) uint8_t *blocks = NULL;
	size_t n = 0;
	int r = 0;

	if (last < 1 || last > AREA_NODES)
		return -EINVAL;
	blocks = mem_array(last, AREA_BLOCK);
	if (mailbox->lun)
		r = lun_read(mailbox->lun, lun_area_slot_offset(1), blocks,
			     (size_t)last * AREA_BLOCK);
	for (uint32_t node = 1; r == 0 && node <= last; node++) {
		uint8_t *block = blocks + (size_t)(node - 1) * AREA_BLOCK;

		if (!mailbox->lun)
			r = mailbox_file_read(mailbox, node, block);
		/* A message that is being written is read the next time. */
		if (r == 0 && lun_area_decode_slot(block, &ret[n]) == 0 && ret[n].node == node &&
		    strcmp(ret[n].cluster, mailbox->place.cluster) == 0)
			n++;
	}
	if (r == 0)
		*ret_n = n;
	return r;
}
