/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the owner of a LUN. libblkid knows the signatures of other systems. It reads through the
 * page cache, which does not see what other nodes write, so it gets a copy of the parts with
 * signatures.
 */
#include <blkid/blkid.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "messages/message.h"

enum { TAIL_SIZE = 1 << 20 };

/* Some formats write to the last part of a disk; it may begin in our area. */
static uint64_t tail_of(const struct lun *lun)
{
	return (lun_size(lun) - TAIL_SIZE) / AREA_BLOCK * AREA_BLOCK;
}

static uint64_t tail_size(const struct lun *lun)
{
	return (lun_size(lun) - tail_of(lun)) / AREA_BLOCK * AREA_BLOCK;
}

static bool is_empty(const uint8_t *data, size_t size)
{
	return size == 0 || (data[0] == 0 && memcmp(data, data + 1, size - 1) == 0);
}

/* ---------------------------------------------------------------- what others leave */

static const char *probe_value(blkid_probe probe, const char *name)
{
	const char *value = NULL;

	return blkid_probe_lookup_value(probe, name, &value, NULL) == 0 ? value : NULL;
}

/* Describes the data to the administrator. A label is foreign text. */
static void content_describe(blkid_probe probe, char ret[LUN_WHAT_SIZE], bool *ret_partitions)
{
	const char *type = probe_value(probe, "TYPE"), *label = probe_value(probe, "LABEL");
	const char *usage = probe_value(probe, "USAGE"), *table = probe_value(probe, "PTTYPE");
	bool files = usage && strcmp(usage, "filesystem") == 0;

	*ret_partitions = !type;
	if (type)
		snprintf(ret, LUN_WHAT_SIZE, "%s%s%s%s", type, files ? " file system" : "",
			 label ? " named " : "", label ? label : "");
	else
		snprintf(ret, LUN_WHAT_SIZE, "%s partition table", table ? table : "a");
	for (char *c = ret; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
}

/* 1: the data is known, and described. */
static int probe_copy(int fd, char ret[LUN_WHAT_SIZE], bool *ret_partitions)
{
	blkid_probe probe = blkid_new_probe();
	int r;

	if (!probe)
		return -ENOMEM;
	blkid_probe_enable_superblocks(probe, 1);
	blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_TYPE | BLKID_SUBLKS_USAGE |
							 BLKID_SUBLKS_LABEL);
	blkid_probe_enable_partitions(probe, 1);
	r = blkid_probe_set_device(probe, fd, 0, 0) < 0 ? -1 : blkid_do_safeprobe(probe);
	if (r == 0)
		content_describe(probe, ret, ret_partitions);
	else if (r == -2)
		snprintf(ret, LUN_WHAT_SIZE, "signatures of several kinds");
	blkid_free_probe(probe);
	return r == 0 || r == -2 ? 1 : r == 1 ? 0 : -EIO;
}

/* tail: NULL = skip it. */
static int probe_others(const struct lun *lun, const uint8_t *head, const uint8_t *tail,
			char ret[LUN_WHAT_SIZE], bool *ret_partitions)
{
	int fd = memfd_create("lun", MFD_CLOEXEC), r = -errno;
	size_t size = tail ? tail_size(lun) : 0;

	if (fd < 0)
		return r;
	if (ftruncate(fd, (off_t)lun_size(lun)) < 0 ||
	    pwrite(fd, head, AREA_SIZE, 0) != AREA_SIZE ||
	    pwrite(fd, tail, size, (off_t)tail_of(lun)) != (ssize_t)size)
		r = -EIO;
	else
		r = probe_copy(fd, ret, ret_partitions);
	close(fd);
	return r;
}

/* ---------------------------------------------------------------- whose */

static enum lun_owner judge_header(const struct lun_header *header, const char *cluster,
				   uint64_t volume, char ret[LUN_WHAT_SIZE])
{
	snprintf(ret, LUN_WHAT_SIZE, "volume %s of cluster %s", header->name, header->cluster);
	if (strcmp(header->cluster, cluster) != 0)
		return LUN_OTHER_CLUSTER;
	return header->volume == volume ? LUN_OURS : LUN_OTHER_VOLUME;
}

/* Judges the first 8 MiB, if the whole LUN was not formatted by another system. */
static void lun_head_judge(const uint8_t *head, const char *cluster, uint64_t volume, bool known,
			   struct lun_content *ret)
{
	struct lun_header header;
	int r = lun_area_decode_header(head + AREA_HEADER, &header);

	if (r == 0) {
		ret->owner = judge_header(&header, cluster, volume, ret->what);
		ret->volume = header.volume;
		snprintf(ret->name, sizeof(ret->name), "%s", header.name);
	} else if (r == -EBADMSG || r == -EPROTONOSUPPORT)
		snprintf(ret->what, sizeof(ret->what), "%s of a clustered volume",
			 r == -EBADMSG ? "a damaged header" : "a newer-format header");
	else if (!known && is_empty(head, AREA_SIZE))
		ret->owner = LUN_EMPTY;
	else if (!known)
		snprintf(ret->what, sizeof(ret->what), "data of an unknown kind");
}

int lun_identify(struct lun *lun, const char *cluster, uint64_t volume, struct lun_content *ret)
{
	_cleanup_(freep) uint8_t *head = mem_array(1, AREA_SIZE);
	_cleanup_(freep) uint8_t *tail = mem_array(1, 2 * TAIL_SIZE);
	struct lun_content content = { .owner = LUN_IN_USE };
	struct lun_header header;
	bool partitions = false, has_header;
	int r;

	if (lun_size(lun) < AREA_SIZE + TAIL_SIZE)
		return -ENOSPC;
	r = lun_read(lun, 0, head, AREA_SIZE);
	if (r == 0)
		r = lun_read(lun, tail_of(lun), tail, tail_size(lun));
	if (r < 0)
		return r;
	/* The end of a volume in use has guests' data, with signatures of its own. */
	has_header = lun_area_decode_header(head + AREA_HEADER, &header) == 0;
	r = probe_others(lun, head, has_header ? NULL : tail, content.what, &partitions);
	if (r < 0)
		return r;
	/* A file system on the whole LUN may have left our header. */
	if (r == 0 || partitions)
		lun_head_judge(head, cluster, volume, r != 0, &content);
	/* The description ends up in messages, and a guest may have written the label. */
	message_clean(content.what);
	message_clean(content.name);
	*ret = content;
	return 0;
}

/* UEFI 2.10, 5.2.3: one entry, of a type that keeps other systems away. */
static void protective_mbr_fill(uint8_t sector[AREA_BLOCK])
{
	uint8_t *entry = sector + 446;

	memset(sector, 0, AREA_BLOCK);
	entry[2] = 0x02;
	entry[4] = 0xEE;
	memset(entry + 5, 0xFF, 3);
	entry[8] = 1;
	memset(entry + 12, 0xFF, 4);
	sector[510] = 0x55;
	sector[511] = 0xAA;
}

int lun_check(struct lun *lun, const char *cluster, uint64_t volume)
{
	uint8_t block[AREA_BLOCK], first[AREA_BLOCK];
	struct lun_header header;
	int r = lun_read(lun, 0, block, sizeof(block));

	if (r < 0)
		return r;
	protective_mbr_fill(first);
	if (memcmp(block, first, sizeof(block)) != 0)
		return -EEXIST;
	r = lun_read(lun, AREA_HEADER, block, sizeof(block));
	if (r < 0)
		return r;
	return lun_area_decode_header(block, &header) == 0 && header.volume == volume &&
			       strcmp(header.cluster, cluster) == 0
		       ? 0
		       : -EEXIST;
}

int lun_format(struct lun *lun, const struct lun_header *header)
{
	_cleanup_(freep) uint8_t *nothing = mem_array(1, AREA_SIZE);
	uint8_t block[AREA_BLOCK];
	int r = lun_area_encode_header(header, block);

	if (r < 0)
		return r;
	if (lun_size(lun) < AREA_SIZE + TAIL_SIZE)
		return -ENOSPC;
	/* The old header goes first: a half-formatted LUN has no owner. */
	r = lun_write(lun, AREA_HEADER, nothing, AREA_BLOCK);
	if (r == 0)
		r = lun_write(lun, tail_of(lun), nothing, tail_size(lun));
	if (r == 0)
		r = lun_write(lun, 0, nothing, AREA_SIZE);
	if (r < 0)
		return r;
	protective_mbr_fill(nothing);
	r = lun_write(lun, 0, nothing, AREA_BLOCK);
	return r < 0 ? r : lun_write(lun, AREA_HEADER, block, sizeof(block));
}
