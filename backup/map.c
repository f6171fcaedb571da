/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/map.h"

#include <endian.h>
#include <errno.h>
#include <libnbd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/blocks.h"
#include "base/mem.h"
#include "file/file.h"
#include "image/qcow2.h"

/* The parts of an entry, from docs/interop/qcow2.txt of QEMU. */
#define ENTRY_OFFSET UINT64_C(0x00fffffffffffe00)
#define ENTRY_COMPRESSED (UINT64_C(1) << 62)
#define ENTRY_ZEROS UINT64_C(1)

enum { CLUSTER_BITS = 16 };

/* A file may end within its last block. */
static int read_block(const struct backup_map *map, uint64_t block, void *to)
{
	if (block >= map->blocks)
		return -EBADMSG;
	if (map->outer)
		return nbd_pread(map->outer->nbd, to, BACKUP_CLUSTER, block * BACKUP_CLUSTER, 0) < 0
			       ? -EIO
			       : 0;
	return backup_block_read(map->fd, block, to);
}

/* The header is in map->l2. */
static void find_luks(struct backup_map *map, const struct qcow2_header *header)
{
	struct qcow2_walk walk = { .data = (const uint8_t *)map->l2, .at = header->extensions_at,
				   .end = sizeof(map->l2) };
	struct qcow2_extension extension;

	while (qcow2_walk_next(&walk, &extension)) {
		uint64_t place[2]; /* the offset and the length */
		const uint8_t *bytes =
			qcow2_bytes(walk.data, walk.end, extension.at, sizeof(place));

		if (extension.type != QCOW2_EXTENSION_LUKS || !bytes)
			continue;
		memcpy(place, bytes, sizeof(place));
		map->luks_block = be64toh(place[0]) / BACKUP_CLUSTER;
		map->luks_blocks = backup_clusters_in(be64toh(place[1]));
	}
}

static int read_tables(struct backup_map *map)
{
	struct qcow2_header header;
	int r = read_block(map, 0, map->l2);
	uint64_t tables;

	if (r < 0)
		return r;
	if (!qcow2_parse((const uint8_t *)map->l2, sizeof(map->l2), QCOW2_NEED_ALL, &header) ||
	    header.version != 3 || header.cluster_bits != CLUSTER_BITS || header.incompatible ||
	    header.snapshots || header.size > BACKUP_DISK_MAX || header.l1_at % BACKUP_CLUSTER)
		return -EBADMSG;
	map->clusters = backup_clusters_in(header.size);
	map->encryption = header.encryption;
	map->has_backing = header.backing_at;
	find_luks(map, &header);
	tables = (map->clusters + BACKUP_TABLE_CLUSTERS - 1) / BACKUP_TABLE_CLUSTERS;
	if (header.l1_size < tables)
		return -EBADMSG;
	map->l1_block = header.l1_at / BACKUP_CLUSTER;
	map->l1_blocks = backup_clusters_in(tables * sizeof(*map->l1));
	map->l1 = mem_array(map->l1_blocks, BACKUP_CLUSTER);
	map->loaded = BACKUP_BLOCK_NONE;
	for (uint64_t i = 0; r == 0 && i < map->l1_blocks; i++)
		r = read_block(map, map->l1_block + i, map->l1 + i * BACKUP_TABLE_CLUSTERS);
	return r;
}

int backup_map_open(const char *path, struct backup_map **ret)
{
	_cleanup_(backup_map_freep) struct backup_map *map = mem_new(struct backup_map);
	struct stat st;
	int r;

	map->fd = file_open_regular(path);
	if (map->fd < 0)
		return map->fd;
	if (fstat(map->fd, &st) < 0)
		return -EIO;
	map->blocks = backup_clusters_in((uint64_t)st.st_size);
	r = read_tables(map);
	if (r == 0)
		*ret = steal_ptr(map);
	return r;
}

int backup_map_open_within(struct backup_image *outer, struct backup_map **ret)
{
	_cleanup_(backup_map_freep) struct backup_map *map = mem_new(struct backup_map);
	int r;

	map->fd = -1;
	map->outer = outer;
	map->blocks = outer->size / BACKUP_CLUSTER;
	r = read_tables(map);
	if (r == 0)
		*ret = steal_ptr(map);
	return r;
}

void backup_map_free(struct backup_map *map)
{
	if (!map)
		return;
	closep(&map->fd);
	free(map->l1);
	free(map);
}

uint64_t backup_map_table(const struct backup_map *map, uint64_t cluster)
{
	uint64_t offset = cluster < map->clusters
				  ? be64toh(map->l1[cluster / BACKUP_TABLE_CLUSTERS]) & ENTRY_OFFSET
				  : 0;

	return offset ? offset / BACKUP_CLUSTER : BACKUP_BLOCK_NONE;
}

static uint64_t bad_block(struct backup_map *map, int error)
{
	map->error = map->error ?: error;
	return BACKUP_BLOCK_BAD;
}

uint64_t backup_map_block(struct backup_map *map, uint64_t cluster)
{
	uint64_t table = backup_map_table(map, cluster), entry, offset;

	if (table == BACKUP_BLOCK_NONE)
		return table;
	if (table != map->loaded) {
		int r = read_block(map, table, map->l2);

		map->loaded = r < 0 ? BACKUP_BLOCK_NONE : table;
		if (r < 0)
			return bad_block(map, r);
	}
	entry = be64toh(map->l2[cluster % BACKUP_TABLE_CLUSTERS]);
	offset = entry & ENTRY_OFFSET;
	if (entry & ENTRY_COMPRESSED || offset % BACKUP_CLUSTER)
		return bad_block(map, -EBADMSG);
	if (entry & ENTRY_ZEROS)
		return BACKUP_BLOCK_ZEROS;
	if (offset / BACKUP_CLUSTER >= map->blocks)
		return bad_block(map, -EBADMSG);
	return offset ? offset / BACKUP_CLUSTER : BACKUP_BLOCK_NONE;
}

bool backup_map_next(struct backup_map *map, uint64_t *cluster, uint64_t *ret_block)
{
	for (; *cluster < map->clusters; ++*cluster) {
		*ret_block = backup_map_block(map, *cluster);
		if (*ret_block != BACKUP_BLOCK_NONE)
			return !map->error;
		if (backup_map_table(map, *cluster) == BACKUP_BLOCK_NONE)
			*cluster |= BACKUP_TABLE_CLUSTERS - 1;
	}
	return false;
}
