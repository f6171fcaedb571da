/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/headers.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/blocks.h"
#include "backup/bypass.h"
#include "backup/chain.h"
#include "backup/map.h"
#include "backup/store.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"

enum { BLOCKS_MAX = 256, DIGITS = BACKUP_SHA256_SIZE - 1 };

/* In the file it is little-endian, and is followed by the block without the zeros at its end. */
struct entry {
	uint64_t block, len;
};

enum { COPY_MAX = 2 * DIGITS + BLOCKS_MAX * (sizeof(struct entry) + BACKUP_CLUSTER) };

static char *copy_path(const struct backup_point *point, const char *target)
{
	return mem_printf("%s/%s" BACKUP_IMAGE_ENDING BACKUP_HEADERS_ENDING, point->path, target);
}

/* The sum in the record describes the file only while no removal changes or replaces that. */
static bool is_settled(const struct backup_point *point, const struct backup_disk *disk)
{
	return point->has_block_sums && !disk->heir && !disk->next_parent;
}

/* False: the copy is missing or damaged, or the image has changed since, as in an older version. */
static bool read_copy(const struct backup_point *point, const char *target, struct buf *entries)
{
	_cleanup_(freep) char *path = copy_path(point, target);
	char sha256[BACKUP_SHA256_SIZE];

	if (backup_file_read(path, COPY_MAX, entries) < 0 || entries->len < 2 * (size_t)DIGITS ||
	    memcmp(entries->data, backup_point_image(point, target)->sum.sha256, DIGITS) != 0)
		return false;
	backup_sha256(entries->data, entries->len - DIGITS, sha256);
	if (memcmp(entries->data + entries->len - DIGITS, sha256, DIGITS) != 0)
		return false;
	buf_truncate(entries, entries->len - DIGITS);
	buf_consume(entries, DIGITS);
	return true;
}

/* ---------------------------------------------------------------- saving */

struct choice {
	uint64_t blocks[BLOCKS_MAX];
	size_t n;
};

static void choose(struct choice *choice, const struct backup_map *map, uint64_t block)
{
	for (size_t i = 0; i < choice->n; i++)
		if (choice->blocks[i] == block)
			return;
	if (block < map->blocks && choice->n < BLOCKS_MAX)
		choice->blocks[choice->n++] = block;
}

/* Clusters of the store's image are blocks of the inner one. Their L2 table counts, too. */
static void choose_clusters(struct choice *choice, struct backup_map *map, uint64_t first,
			    uint64_t n)
{
	for (uint64_t i = 0; i < MIN(n, BLOCKS_MAX); i++) {
		choose(choice, map, backup_map_table(map, first + i));
		choose(choice, map, backup_map_block(map, first + i));
	}
}

static int choose_inner(const struct backup_point *point, const char *target,
			struct backup_map *map, struct choice *choice)
{
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(backup_image_freep) struct backup_image *stored = NULL;
	_cleanup_(backup_map_freep) struct backup_map *inner = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = backup_chain_read(point, target, &chain, &why);

	r = r ?: backup_chain_open_stored(&chain, &stored, &why);
	r = r ?: backup_map_open_within(stored, &inner);
	if (r != 0)
		return r;
	choose_clusters(choice, map, 0, 1);
	choose_clusters(choice, map, inner->luks_block, inner->luks_blocks);
	choose_clusters(choice, map, inner->l1_block, inner->l1_blocks);
	return map->error;
}

/* -EBADMSG: the block differs from its sum. Damage must not get a copy. */
static int add_entry(const struct backup_map *map, struct backup_blocks *sums, uint64_t block,
		     struct buf *copy)
{
	_cleanup_(freep) uint8_t *data = mem_array(BACKUP_CLUSTER, 1);
	uint64_t sum = 0, len = BACKUP_CLUSTER;
	int r = backup_blocks_get(sums, block, &sum) ?: backup_block_read(map->fd, block, data);

	if (r != 0 || backup_block_sum(data) != sum)
		return r ?: -EBADMSG;
	while (len && !data[len - 1])
		len--;
	buf_append(copy, &(struct entry){ htole64(block), htole64(len) }, sizeof(struct entry));
	buf_append(copy, data, len);
	return 0;
}

/* The name of the unfinished file is one that the next removal deletes. */
static void write_copy(const struct backup_point *point, const char *target, const struct buf *copy)
{
	_cleanup_(freep) char *path = copy_path(point, target), *fresh = backup_path_scratch(path);
	_cleanup_(closep) int fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0)
		file_replace(fd, fresh, path, copy->data, copy->len);
}

static void save_copy(const struct backup_point *point, const char *target,
		      const struct backup_progress *progress)
{
	const struct backup_sum *sum = &backup_point_image(point, target)->sum;
	_cleanup_(freep) char *image = backup_point_image_path(point, target);
	_cleanup_(backup_blocks_freep) struct backup_blocks *sums = NULL;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	_cleanup_(buf_free) struct buf copy = { 0 };
	char sha256[BACKUP_SHA256_SIZE];
	struct choice choice = { .n = 0 };
	int r = backup_blocks_open(image, sum, progress, &sums) ?: backup_map_open(image, &map);

	if (r != 0)
		return;
	choose(&choice, map, 0);
	for (uint64_t i = 0; i < map->l1_blocks; i++)
		choose(&choice, map, map->l1_block + i);
	if (backup_point_is_encrypted(point))
		r = choose_inner(point, target, map, &choice);
	buf_append(&copy, sum->sha256, DIGITS);
	for (size_t i = 0; r == 0 && i < choice.n; i++)
		r = add_entry(map, sums, choice.blocks[i], &copy);
	backup_sha256(copy.data, copy.len, sha256);
	buf_append(&copy, sha256, DIGITS);
	if (r == 0)
		write_copy(point, target, &copy);
}

void backup_headers_save(const struct backup_point *point, const struct backup_progress *progress)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i];
		_cleanup_(buf_free) struct buf entries = { 0 };

		if (is_settled(point, disk) && !read_copy(point, disk->target, &entries))
			save_copy(point, disk->target, progress);
	}
}

/* ---------------------------------------------------------------- mending */

struct mending {
	const struct backup_point *point;
	const char *target;
	unsigned int how;
	int fd;
	struct stat st;
	bool is_damaged, is_bypassed;
	const char *hindrance; /* why a block was not repaired; NULL: all were */
};

/* Takes the first entry away. False: there is none, or it is not within the image. */
static bool take_entry(struct buf *entries, uint64_t length, uint64_t *ret_block, uint8_t *data)
{
	struct entry entry;

	if (entries->len < sizeof(entry))
		return false;
	memcpy(&entry, entries->data, sizeof(entry));
	entry = (struct entry){ le64toh(entry.block), le64toh(entry.len) };
	if (entry.block >= backup_clusters_in(length) || entry.len > BACKUP_CLUSTER ||
	    entry.len > entries->len - sizeof(entry))
		return false;
	memset(data, 0, BACKUP_CLUSTER);
	memcpy(data, entries->data + sizeof(entry), entry.len);
	buf_consume(entries, sizeof(entry) + entry.len);
	*ret_block = entry.block;
	return true;
}

/* A store without locks lets a removal write meanwhile, which says so in the record first. */
static bool is_as_recorded(const struct mending *work)
{
	_cleanup_(backup_point_freep) struct backup_point *now = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct backup_disk *disk;

	if (backup_point_open(work->point->path, &now, &why) < 0)
		return false;
	disk = backup_point_disk(now, work->target);
	return disk && is_settled(now, disk) &&
	       backup_sum_equal(&backup_point_image(now, work->target)->sum,
				&backup_point_image(work->point, work->target)->sum);
}

/*
 * Returns why the block is still damaged; NULL: it is not. The shared lock will do, because the
 * block only gets the bytes that every reader expects.
 */
static const char *repair_block(const struct mending *work, uint64_t block, const uint8_t *data)
{
	_cleanup_(freep) char *path = backup_point_image_path(work->point, work->target);
	uint64_t at = block * BACKUP_CLUSTER;
	size_t len = MIN((uint64_t)work->st.st_size - at, BACKUP_CLUSTER);
	_cleanup_(closep) int fd = -1;
	struct stat st;

	/* The other name may be anywhere, and a store is untrusted. */
	if (work->st.st_nlink > 1)
		return "the file has a hard link";
	fd = open(path, O_WRONLY | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		return strerror(errno);
	if (st.st_dev != work->st.st_dev || st.st_ino != work->st.st_ino)
		return "the file was replaced";
	if (lseek(fd, (off_t)at, SEEK_SET) < 0 || file_write_all(fd, data, len) < 0 ||
	    fsync(fd) < 0)
		return strerror(errno);
	return NULL;
}

static void mend_blocks(struct mending *work, struct buf *entries)
{
	_cleanup_(freep) uint8_t *good = mem_array(BACKUP_CLUSTER, 1);
	_cleanup_(freep) uint8_t *found = mem_array(BACKUP_CLUSTER, 1);
	const char *name = backup_point_image(work->point, work->target)->name;
	uint64_t block;

	while (take_entry(entries, (uint64_t)work->st.st_size, &block, good)) {
		int r = backup_block_read(work->fd, block, found);
		const char *hindrance = "";

		/* A bad sector reads as EIO. Other errors say nothing about the block. */
		if (r == 0 ? memcmp(good, found, BACKUP_CLUSTER) == 0 : r != -EIO)
			continue;
		if (!is_as_recorded(work))
			return;
		/* A repaired header would hide other damage if the check after it were cut off. */
		if (!work->is_damaged && work->how & BACKUP_MEND_REPAIR)
			backup_sums_note_damage(work->point, name);
		work->is_damaged = true;
		if (work->how & BACKUP_MEND_REPAIR)
			hindrance = repair_block(work, block, good);
		if (!hindrance)
			continue;
		work->hindrance = hindrance;
		if (work->how & BACKUP_MEND_BYPASS)
			work->is_bypassed = backup_bypass_add(work->fd, block, good) == 0;
	}
}

/* Damage to a header may reach further, so only the sums can tell that the image is whole. */
static void check_repaired(const struct backup_point *point, const char *name,
			   const struct backup_progress *progress, struct buf *text)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = backup_sums_check_file(point, name, progress, &why);

	if (r == 0)
		buf_append_str(text, "was damaged, and was repaired from its copy");
	else if (r == -EBADMSG)
		buf_append_str(text, "was damaged, and so are other parts of that image, which "
			       "have no copy");
	else
		buf_printf(text, "was damaged, and the rest of that image cannot be checked (%s)",
			   buf_str(&why));
}

static void conclude(const struct mending *work, const char *name,
		     const struct backup_progress *progress, struct argv *said)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	buf_printf(&text, "a header of %s of %s ", name, work->point->name);
	if (!work->hindrance)
		check_repaired(work->point, name, progress, &text);
	else if (*work->hindrance)
		buf_printf(&text, "is damaged, and cannot be repaired (%s)", work->hindrance);
	else
		buf_append_str(&text, "is damaged");
	if (work->hindrance)
		buf_append_str(&text, work->is_bypassed
					      ? ", so its intact copy is read instead"
					      : ", but a restore can read its intact copy");
	buf_append_str(&text, ": check the disks of the backup store");
	argv_add(said, buf_str(&text));
}

static void mend_image(const struct backup_point *point, const char *target, unsigned int how,
		       const struct backup_progress *progress, struct argv *said)
{
	_cleanup_(freep) char *path = backup_point_image_path(point, target);
	const struct backup_file *file = backup_point_image(point, target);
	_cleanup_(buf_free) struct buf entries = { 0 };
	_cleanup_(closep) int fd = file_open_regular(path);
	struct mending work = { .point = point, .target = target, .how = how, .fd = fd };

	/* A file of another length may be another image, which these blocks would ruin. */
	if (fd < 0 || fstat(fd, &work.st) < 0 || (uint64_t)work.st.st_size != file->sum.length)
		return;
	if (read_copy(point, target, &entries))
		mend_blocks(&work, &entries);
	else if (how & BACKUP_MEND_UPKEEP)
		save_copy(point, target, progress);
	if (work.is_damaged)
		conclude(&work, file->name, progress, said);
}

void backup_headers_mend(const char *vm_path, unsigned int how,
			 const struct backup_progress *progress, struct argv *said)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	backup_catalogue_read(vm_path, &catalogue, &why);
	/* The oldest come first, because the copy for an encrypted disk needs the images below. */
	for (size_t i = 0; i < catalogue.n; i++) {
		const struct backup_point *point = catalogue.points[i];

		for (size_t k = 0; k < point->n_disks; k++)
			if (is_settled(point, &point->disks[k]))
				mend_image(point, point->disks[k].target, how, progress, said);
		backup_progress_step(progress, 0);
	}
}
