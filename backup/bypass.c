/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/bypass.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/map.h"
#include "base/mem.h"
#include "file/file.h"
#include "image/qcow2.h"

/* The overlay has a header, an empty table of refcounts, an L1 table, and then what is added. */
enum { REFCOUNTS_AT = BACKUP_CLUSTER, L1_AT = 2 * BACKUP_CLUSTER };

/* The header of version 2, from docs/interop/qcow2.txt of QEMU. Its numbers are big-endian. */
struct overlay_header {
	char magic[4];
	uint32_t version;
	uint64_t backing_at;
	uint32_t backing_len, cluster_bits;
	uint64_t size;
	uint32_t encryption, l1_size;
	uint64_t l1_at, refcounts_at;
	uint32_t refcount_clusters;
};

struct overlay {
	struct overlay *next;
	dev_t device; /* of the image */
	ino_t inode;
	uint64_t blocks; /* of the image */
	int fd;
	uint64_t end; /* the offset of the next free cluster */
	bool has_bypass;
	uint8_t *header; /* the bypass of block 0, which the overlay has altered; NULL: none */
};

static struct overlay *overlays;

static struct overlay *find_overlay(const struct stat *st)
{
	struct overlay *overlay = overlays;

	while (overlay && (overlay->device != st->st_dev || overlay->inode != st->st_ino))
		overlay = overlay->next;
	return overlay;
}

static int put(int fd, uint64_t at, const void *data, size_t len)
{
	return pwrite(fd, data, len, (off_t)at) == (ssize_t)len ? 0 : -ENOMEM;
}

static int overlay_begin(const struct stat *st)
{
	uint64_t blocks = backup_clusters_in((uint64_t)st->st_size);
	uint64_t tables = blocks / BACKUP_TABLE_CLUSTERS + 1;
	struct overlay_header header = { .version = htobe32(2),
					 .cluster_bits = htobe32(__builtin_ctz(BACKUP_CLUSTER)),
					 .size = htobe64(blocks * BACKUP_CLUSTER),
					 .l1_size = htobe32((uint32_t)tables),
					 .l1_at = htobe64(L1_AT),
					 .refcounts_at = htobe64(REFCOUNTS_AT),
					 .refcount_clusters = htobe32(1) };
	int fd = memfd_create("bypass", MFD_CLOEXEC);
	uint64_t end = L1_AT + backup_clusters_in(tables * sizeof(uint64_t)) * BACKUP_CLUSTER;
	struct overlay *overlay;

	memcpy(header.magic, QCOW2_MAGIC, sizeof(header.magic));
	if (fd < 0 || put(fd, 0, &header, offsetof(struct overlay_header, refcount_clusters) +
						  sizeof(header.refcount_clusters)) < 0) {
		closep(&fd);
		return -ENOMEM;
	}
	overlay = mem_new(struct overlay);
	*overlay = (struct overlay){ .next = overlays, .device = st->st_dev, .inode = st->st_ino,
				     .blocks = blocks, .fd = fd, .end = end };
	overlays = overlay;
	return 0;
}

/* The offset that the entry of a table has; 0: none. */
static uint64_t entry_get(const struct overlay *overlay, uint64_t table_at, uint64_t index)
{
	uint64_t entry = 0;

	return pread(overlay->fd, &entry, sizeof(entry),
		     (off_t)(table_at + index * sizeof(entry))) < 0 ? 0 : be64toh(entry);
}

/* The same, but an empty entry gets a new cluster. 0: there is no memory for it. */
static uint64_t entry_fill(struct overlay *overlay, uint64_t table_at, uint64_t index)
{
	uint64_t at = entry_get(overlay, table_at, index), entry = htobe64(overlay->end);

	if (at || put(overlay->fd, table_at + index * sizeof(entry), &entry, sizeof(entry)) < 0)
		return at;
	overlay->end += BACKUP_CLUSTER;
	return be64toh(entry);
}

static int overlay_put(int fd, uint64_t block, const void *data, struct overlay **ret)
{
	struct overlay *overlay;
	struct stat st;
	uint64_t at;
	int r = fstat(fd, &st) < 0 ? -EIO : find_overlay(&st) ? 0 : overlay_begin(&st);

	if (r != 0)
		return r;
	overlay = find_overlay(&st);
	if (!overlay || block >= overlay->blocks)
		return -EBADMSG;
	at = entry_fill(overlay, L1_AT, block / BACKUP_TABLE_CLUSTERS);
	at = at ? entry_fill(overlay, at, block % BACKUP_TABLE_CLUSTERS) : 0;
	r = at ? put(overlay->fd, at, data, BACKUP_CLUSTER) : -ENOMEM;
	if (r == 0)
		*ret = overlay;
	return r;
}

int backup_bypass_add(int fd, uint64_t block, const void *data)
{
	struct overlay *overlay = NULL;
	int r = overlay_put(fd, block, data, &overlay);

	if (r != 0)
		return r;
	overlay->has_bypass = true;
	if (!block) {
		overlay->header = mem_resize(overlay->header, BACKUP_CLUSTER, 1);
		memcpy(overlay->header, data, BACKUP_CLUSTER);
	}
	return 0;
}

bool backup_bypass_read(int fd, uint64_t block, void *to)
{
	struct stat st;
	const struct overlay *overlay = overlays && fstat(fd, &st) == 0 ? find_overlay(&st) : NULL;
	uint64_t at;

	if (!overlay || block >= overlay->blocks)
		return false;
	if (!block && overlay->header)
		memcpy(to, overlay->header, BACKUP_CLUSTER);
	if (!block)
		return overlay->header;
	at = entry_get(overlay, L1_AT, block / BACKUP_TABLE_CLUSTERS);
	at = at ? entry_get(overlay, at, block % BACKUP_TABLE_CLUSTERS) : 0;
	return at && pread(overlay->fd, to, BACKUP_CLUSTER, (off_t)at) == BACKUP_CLUSTER;
}

bool backup_bypass_exists(const char *path)
{
	struct stat st;
	const struct overlay *overlay = overlays && stat(path, &st) == 0 ? find_overlay(&st) : NULL;

	return overlay && overlay->has_bypass;
}

char *backup_bypass_overlay(const char *path)
{
	_cleanup_(freep) uint8_t *header = mem_array(BACKUP_CLUSTER, 1);
	_cleanup_(closep) int fd = file_open_regular(path);
	struct overlay *overlay = NULL;

	if (fd < 0 ||
	    (!backup_bypass_read(fd, 0, header) && pread(fd, header, BACKUP_CLUSTER, 0) < 0))
		return NULL;
	memset(header + offsetof(struct overlay_header, backing_at), 0, sizeof(uint64_t));
	if (overlay_put(fd, 0, header, &overlay) != 0)
		return NULL;
	return mem_printf("/proc/%d/fd/%d", (int)getpid(), overlay->fd);
}
