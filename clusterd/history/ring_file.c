/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/history/ring_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/crc32c.h"
#include "base/idmap.h"
#include "base/mem.h"
#include "file/file.h"

enum { BLOCK_COLUMNS = 64, COLUMNS_MAX = 512 * BLOCK_COLUMNS, HOUR_MS = 3600000 };

struct cell {
	struct history_point point;
	uint8_t check[4];
};
_Static_assert(sizeof(struct cell) == 18, "the layout of the file");

struct column {
	uint64_t key;
	uint64_t sums[HISTORY_KINDS];	/* of the current step */
	uint32_t index;
	uint16_t samples;
	bool is_stale;			/* the last samples did not name its series */
};

struct ring_file {
	char *path;
	const struct history_tier *tier;
	int fd;
	struct idmap columns, series;	/* struct column: all by index; used ones by key */
	size_t next_free;		/* no column before it is free */
	uint64_t step, hour;		/* of the last samples */
	int space_error, write_error;
};

/* ---------------------------------------------------------------- cells */

static size_t block_size(const struct ring_file *file)
{
	return BLOCK_COLUMNS * (sizeof(uint64_t) + file->tier->steps * sizeof(struct cell));
}

static off_t key_offset(const struct ring_file *file, size_t index)
{
	return (off_t)(index / BLOCK_COLUMNS * block_size(file) +
		       index % BLOCK_COLUMNS * sizeof(uint64_t));
}

static off_t cell_offset(const struct ring_file *file, size_t index, uint64_t step)
{
	uint64_t cell = step % file->tier->steps * BLOCK_COLUMNS + index % BLOCK_COLUMNS;

	return (off_t)(index / BLOCK_COLUMNS * block_size(file) + BLOCK_COLUMNS * sizeof(uint64_t) +
		       cell * sizeof(struct cell));
}

static off_t end_offset(const struct ring_file *file)
{
	return key_offset(file, idmap_count(&file->columns));
}

static struct cell cell_make(uint64_t key, uint64_t step, struct history_point point)
{
	const uint64_t place[] = { htole64(key), htole64(step) };
	uint32_t crc = htole32(crc32c_extend(crc32c(place, sizeof(place)), &point, sizeof(point)));
	struct cell cell = { point };

	memcpy(cell.check, &crc, sizeof(crc));
	return cell;
}

static int write_at(const struct ring_file *file, const void *data, size_t size, off_t offset)
{
	ssize_t written = pwrite(file->fd, data, size, offset);

	return written < 0 ? -errno : (size_t)written < size ? -ENOSPC : 0;
}

static void write_point(struct ring_file *file, const struct column *column, uint64_t step,
			struct history_point point)
{
	const struct cell cell = cell_make(column->key, step, point);
	int error = write_at(file, &cell, sizeof(cell), cell_offset(file, column->index, step));

	if (error)
		file->write_error = error;
}

static struct history_point read_point(const struct ring_file *file, const struct column *column,
				       uint64_t step)
{
	static const struct history_point unknown;
	off_t offset = cell_offset(file, column->index, step);
	struct cell cell, intact;

	if (step == file->step && column->samples)
		return history_point_make(column->sums, column->samples);
	if (pread(file->fd, &cell, sizeof(cell), offset) != sizeof(cell))
		return unknown;
	intact = cell_make(column->key, step, cell.point);
	return memcmp(cell.check, intact.check, sizeof(cell.check)) == 0 ? cell.point : unknown;
}

/* ---------------------------------------------------------------- columns */

static void add_columns(struct ring_file *file, const uint64_t keys[BLOCK_COLUMNS])
{
	for (size_t i = 0; i < BLOCK_COLUMNS; i++) {
		struct column *column = mem_new(struct column);

		column->index = (uint32_t)idmap_count(&file->columns);
		idmap_put(&file->columns, column->index, column);
		if (keys[i] && !idmap_get(&file->series, le64toh(keys[i]))) {
			column->key = le64toh(keys[i]);
			idmap_put(&file->series, column->key, column);
		}
	}
}

static void close_file(struct ring_file *file)
{
	closep(&file->fd);
	idmap_free(&file->series, NULL);
	idmap_free(&file->columns, free);
	file->next_free = 0;
}

/* A file that was deleted or truncated while it was open is opened again. */
static int ensure_open(struct ring_file *file)
{
	struct stat about;

	if (file->fd >= 0 && fstat(file->fd, &about) == 0 && about.st_nlink &&
	    about.st_size >= end_offset(file))
		return 0;
	close_file(file);
	file->fd = open(file->path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (file->fd < 0)
		return -errno;
	if (fstat(file->fd, &about) < 0 || !S_ISREG(about.st_mode)) {
		close_file(file);
		return -EINVAL;
	}
	/* Readahead would create large folios, which a single cell makes dirty as a whole. */
	posix_fadvise(file->fd, 0, 0, POSIX_FADV_RANDOM);
	while (end_offset(file) + (off_t)block_size(file) <= about.st_size &&
	       idmap_count(&file->columns) < COLUMNS_MAX) {
		uint64_t keys[BLOCK_COLUMNS];

		if (pread(file->fd, keys, sizeof(keys), end_offset(file)) != sizeof(keys))
			memset(keys, 0, sizeof(keys));
		add_columns(file, keys);
	}
	return 0;
}

/* The whole block is allocated now, so that later steps need no more space. */
static int add_block(struct ring_file *file)
{
	static const uint64_t keys[BLOCK_COLUMNS];
	struct statvfs space;
	int error;

	if (idmap_count(&file->columns) >= COLUMNS_MAX)
		return -EFBIG;
	if (fstatvfs(file->fd, &space) < 0)
		return -errno;
	if ((uint64_t)space.f_bavail * space.f_frsize <
	    ((uint64_t)RING_FILE_SPARE_MIB << 20) + block_size(file))
		return -ENOSPC;
	error = -posix_fallocate(file->fd, end_offset(file), (off_t)block_size(file));
	if (!error)
		error = write_at(file, keys, sizeof(keys), end_offset(file));
	if (!error)
		add_columns(file, keys);
	return error;
}

static struct column *find_free_column(struct ring_file *file)
{
	for (; file->next_free < idmap_count(&file->columns); file->next_free++) {
		struct column *column = idmap_at(&file->columns, file->next_free, NULL);

		if (!column->key || column->is_stale)
			return column;
	}
	file->space_error = add_block(file);
	return idmap_get(&file->columns, file->next_free);
}

/* NULL: the series has no column, and cannot get one. */
static struct column *ensure_column(struct ring_file *file, uint64_t key)
{
	struct column *column = idmap_get(&file->series, key);
	uint64_t stored = htole64(key);

	if (column || file->space_error)
		return column;
	column = find_free_column(file);
	if (!column)
		return NULL;
	file->space_error =
		write_at(file, &stored, sizeof(stored), key_offset(file, column->index));
	if (file->space_error)
		return NULL;
	idmap_remove(&file->series, column->key);
	*column = (struct column){ .key = key, .index = column->index };
	idmap_put(&file->series, key, column);
	return column;
}

/* ---------------------------------------------------------------- the current step */

static void resume_from(struct column *column, struct history_point point)
{
	column->samples = history_point_samples(&point);
	for (int kind = 0; kind < HISTORY_KINDS; kind++)
		column->sums[kind] = history_point_value(&point, kind) * column->samples;
}

static void add_sample(const struct ring_file *file, struct column *column,
		       const struct history_sample *sample)
{
	/* The step may have begun before a restart, or before the clock was set back. */
	if (!column->samples)
		resume_from(column, read_point(file, column, file->step));
	if (column->samples == UINT16_MAX)
		return;
	column->samples++;
	for (int kind = 0; kind < HISTORY_KINDS; kind++)
		column->sums[kind] += sample->values[kind];
}

static void write_step(struct ring_file *file, bool has_ended)
{
	struct column *column;

	file->write_error = 0;
	idmap_each(&file->columns, i, column) {
		if (column->samples)
			write_point(file, column, file->step,
				    history_point_make(column->sums, column->samples));
		if (has_ended)
			column->samples = 0;
	}
}

void ring_file_add(struct ring_file *file, const struct history_sample *samples, size_t n,
		   uint64_t wall_ms)
{
	uint64_t step = wall_ms / file->tier->step_ms, hour = wall_ms / HOUR_MS;
	struct column *column;

	file->space_error = ensure_open(file);
	if (step != file->step || hour != file->hour)
		write_step(file, step != file->step);
	file->step = step;
	file->hour = hour;
	file->next_free = 0;
	idmap_each(&file->columns, i, column)
		column->is_stale = true;
	for (size_t i = 0; i < n; i++)
		if ((column = idmap_get(&file->series, samples[i].key)))
			column->is_stale = false;
	for (size_t i = 0; i < n; i++)
		if (samples[i].is_known && (column = ensure_column(file, samples[i].key)))
			add_sample(file, column, &samples[i]);
}

/* ---------------------------------------------------------------- whole series */

void ring_file_read(struct ring_file *file, uint64_t key, uint64_t first, size_t n,
		    struct history_point *ret_points)
{
	const struct column *column = ensure_open(file) ? NULL : idmap_get(&file->series, key);

	memset(ret_points, 0, n * sizeof(*ret_points));
	for (size_t i = 0; column && i < n; i++)
		ret_points[i] = read_point(file, column, first + i);
}

void ring_file_fill(struct ring_file *file, uint64_t key, uint64_t first, size_t n,
		    const struct history_point *points)
{
	struct column *column = ensure_open(file) ? NULL : ensure_column(file, key);

	for (size_t i = 0; column && i < n; i++) {
		const struct history_point own = read_point(file, column, first + i);

		if (history_point_samples(&points[i]) <= history_point_samples(&own))
			continue;
		write_point(file, column, first + i, points[i]);
		if (first + i == file->step)
			resume_from(column, points[i]);
	}
}

int ring_file_error(const struct ring_file *file)
{
	return file->space_error ? file->space_error : file->write_error;
}

struct ring_file *ring_file_new(const char *dir, const struct history_tier *tier)
{
	struct ring_file *file = mem_new(struct ring_file);

	file->path = mem_printf("%s/%s", dir, tier->file);
	file->tier = tier;
	file->fd = -1;
	return file;
}

void ring_file_free(struct ring_file *file)
{
	write_step(file, true);
	close_file(file);
	free(file->path);
	free(file);
}
