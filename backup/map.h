/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The map of a qcow2 image says which block of the file holds each cluster of the disk. Blocks and
 * clusters both have BACKUP_CLUSTER bytes, and are counted from 0.
 *
 * QEMU does not tell where its tables are, nor where the data of an encrypted image is, and it
 * opens no image that is damaged. This code only reads, and trusts no number that it finds.
 */
#ifndef BACKUP_MAP_H
#define BACKUP_MAP_H

#include "backup/image.h"

enum { BACKUP_TABLE_CLUSTERS = BACKUP_CLUSTER / 8 }; /* that one L2 table maps */

/* Answers that are not blocks. Block 0 is the header, so it holds no data. */
#define BACKUP_BLOCK_ZEROS UINT64_C(0)
#define BACKUP_BLOCK_NONE UINT64_MAX /* the backing file shows through */
#define BACKUP_BLOCK_BAD (UINT64_MAX - 1)

struct backup_map {
	uint64_t clusters, blocks; /* of the disk, and of the file */
	uint64_t l1_block, l1_blocks;
	uint64_t luks_block, luks_blocks; /* the header and key slots of LUKS; any numbers */
	uint32_t encryption; /* the method in the header */
	bool has_backing;
	int error; /* of the first answer that was BACKUP_BLOCK_BAD */

	int fd;
	struct backup_image *outer;
	uint64_t *l1, loaded;
	uint64_t l2[BACKUP_TABLE_CLUSTERS];
};

/* -EBADMSG: it is no image as a store has them, for example because it has a data file. */
int backup_map_open(const char *path, struct backup_map **ret);
/* The same for the image that is the content of another one, which must stay open. */
int backup_map_open_within(struct backup_image *outer, struct backup_map **ret);
void backup_map_free(struct backup_map *map);
DEFINE_CLEANUP(struct backup_map *, backup_map_free);

/* The block with the cluster's data. It is quick in ascending order. */
uint64_t backup_map_block(struct backup_map *map, uint64_t cluster);
/* The block with the L2 table for that cluster, or BACKUP_BLOCK_NONE. It may be any number. */
uint64_t backup_map_table(const struct backup_map *map, uint64_t cluster);
/* Advances *cluster to the next one that the image gives. False: at the end, or after an error. */
bool backup_map_next(struct backup_map *map, uint64_t *cluster, uint64_t *ret_block);

#endif
