/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/lun.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "process/clock.h"

enum { TRANSFER_MS = 10000 };

struct lun {
	int fd; /* -1: SCSI commands */
	struct scsi *scsi;
	uint64_t size;
	uint32_t block; /* of the unit, in bytes */
	uint8_t *buffer;
};

/* O_DIRECT needs aligned memory. */
struct lun *lun_new(int fd, uint64_t size, struct scsi *scsi)
{
	struct lun *lun = mem_new(struct lun);
	void *buffer = NULL;

	/* Running out of memory ends the process, as in base/mem.h. */
	if (posix_memalign(&buffer, AREA_BLOCK, LUN_CHUNK) != 0)
		abort();
	lun->fd = fd;
	lun->size = size;
	lun->scsi = scsi;
	lun->buffer = buffer;
	return lun;
}

void lun_close(struct lun *lun)
{
	if (!lun)
		return;
	if (lun->fd >= 0)
		close(lun->fd);
	scsi_close(lun->scsi);
	free(lun->buffer);
	free(lun);
}

static int lun_open_device_file(const char *path, bool to_read, struct lun **ret)
{
	struct scsi *scsi;
	uint64_t size;
	int fd, r = to_read ? scsi_open_device_to_read(path, &scsi) : scsi_open_device(path, &scsi);

	if (r < 0)
		return r;
	fd = open(path, (to_read ? O_RDONLY : O_RDWR) | O_DIRECT | O_CLOEXEC);
	if (fd < 0 || ioctl(fd, BLKGETSIZE64, &size) < 0) {
		r = -errno;
		if (fd >= 0)
			close(fd);
		scsi_close(scsi);
		return r;
	}
	*ret = lun_new(fd, size, scsi);
	return 0;
}

int lun_open(const char *path, struct lun **ret)
{
	return lun_open_device_file(path, false, ret);
}

int lun_open_to_read(const char *path, struct lun **ret)
{
	return lun_open_device_file(path, true, ret);
}

/* READ CAPACITY (16), SBC-3 5.16. */
static int read_capacity(struct lun *lun)
{
	uint8_t data[32] = { 0 };
	const struct scsi_command command = {
		.cdb = { 0x9E, 0x10, [13] = sizeof(data) },
		.cdb_size = 16,
		.in = data,
		.in_size = sizeof(data),
	};
	uint64_t last;
	uint32_t block;
	int r = scsi_run(lun->scsi, &command, NULL);

	if (r < 0)
		return r;
	memcpy(&last, data, sizeof(last));
	memcpy(&block, data + 8, sizeof(block));
	lun->block = be32toh(block);
	if (lun->block < 512 || AREA_BLOCK % lun->block != 0)
		return -EOPNOTSUPP;
	lun->size = (be64toh(last) + 1) * lun->block;
	return 0;
}

int lun_open_scsi(struct scsi *scsi, struct lun **ret)
{
	struct lun *lun = lun_new(-1, 0, scsi);
	int r = read_capacity(lun);

	if (r < 0) {
		lun_close(lun);
		return r;
	}
	*ret = lun;
	return 0;
}

uint64_t lun_size(const struct lun *lun)
{
	return lun->size;
}

struct scsi *lun_scsi(struct lun *lun)
{
	return lun->scsi;
}

/* ---------------------------------------------------------------- transfers */

/* READ (16) and WRITE (16), SBC-3 5.15 and 5.33; FUA: the data is on the medium afterwards. */
static int lun_transfer(struct lun *lun, uint64_t offset, size_t size, bool writes)
{
	struct scsi_command command = {
		.cdb = { writes ? 0x8A : 0x88, writes ? 0x08 : 0 },
		.cdb_size = 16,
		.in = writes ? NULL : lun->buffer,
		.in_size = writes ? 0 : size,
		.out = writes ? lun->buffer : NULL,
		.out_size = writes ? size : 0,
		.timeout_ms = TRANSFER_MS,
	};
	uint64_t block = htobe64(offset / lun->block);
	uint32_t blocks = htobe32((uint32_t)(size / lun->block));

	memcpy(command.cdb + 2, &block, sizeof(block));
	memcpy(command.cdb + 10, &blocks, sizeof(blocks));
	return scsi_run(lun->scsi, &command, NULL);
}

static int transfer_file(struct lun *lun, uint64_t offset, size_t size, bool writes)
{
	const struct iovec part = { lun->buffer, size };
	ssize_t n = writes ? pwritev2(lun->fd, &part, 1, (off_t)offset, RWF_DSYNC)
			   : preadv2(lun->fd, &part, 1, (off_t)offset, 0);

	if (n < 0)
		return -errno;
	return (size_t)n == size ? 0 : -EIO;
}

static int transfer_chunk(struct lun *lun, uint64_t offset, size_t size, bool writes)
{
	if (size % AREA_BLOCK != 0 || offset % AREA_BLOCK != 0)
		return -EINVAL;
	if (offset > lun->size || size > lun->size - offset)
		return -ENOSPC;
	return lun->fd >= 0 ? transfer_file(lun, offset, size, writes)
			    : lun_transfer(lun, offset, size, writes);
}

int lun_read(struct lun *lun, uint64_t offset, uint8_t *ret, size_t size)
{
	for (size_t done = 0, part; done < size; done += part) {
		int r;

		part = size - done < LUN_CHUNK ? size - done : LUN_CHUNK;
		r = transfer_chunk(lun, offset + done, part, false);
		if (r < 0)
			return r;
		memcpy(ret + done, lun->buffer, part);
	}
	return 0;
}

int lun_write(struct lun *lun, uint64_t offset, const uint8_t *data, size_t size)
{
	for (size_t done = 0, part; done < size; done += part) {
		int r;

		part = size - done < LUN_CHUNK ? size - done : LUN_CHUNK;
		memcpy(lun->buffer, data + done, part);
		r = transfer_chunk(lun, offset + done, part, true);
		if (r < 0)
			return r;
	}
	return 0;
}

int lun_lock(struct lun *lun, uint64_t offset, size_t size, bool locked)
{
	struct flock lock = {
		.l_type = locked ? F_WRLCK : F_UNLCK,
		.l_whence = SEEK_SET,
		.l_start = (off_t)offset,
		.l_len = (off_t)size,
	};

	if (lun->fd < 0)
		return 0;
	while (fcntl(lun->fd, F_OFD_SETLKW, &lock) < 0)
		if (errno != EINTR)
			return -errno;
	return 0;
}

/* ---------------------------------------------------------------- heartbeats */

int lun_beat(struct lun *lun, const struct lun_heartbeat *beat, uint32_t *ret_write_us)
{
	uint8_t block[AREA_BLOCK];
	uint64_t begun_us, took_us;
	int r;

	if (beat->node < 1 || beat->node > AREA_NODES)
		return -EINVAL;
	lun_area_encode_beat(beat, block);
	begun_us = clock_us();
	r = lun_write(lun, lun_area_beat_offset(beat->node), block, sizeof(block));
	took_us = clock_us() - begun_us;
	if (r == 0 && ret_write_us)
		*ret_write_us = took_us < UINT32_MAX ? (uint32_t)took_us : UINT32_MAX;
	return r;
}

int lun_read_beats(struct lun *lun, struct lun_heartbeat ret[AREA_NODES], size_t *ret_n)
{
	return lun_read_beats_to(lun, AREA_NODES, ret, ret_n);
}

int lun_read_beats_to(struct lun *lun, uint32_t last, struct lun_heartbeat ret[AREA_NODES],
		      size_t *ret_n)
{
	_cleanup_(freep) uint8_t *blocks = NULL;
	size_t n = 0;
	int r;

	if (last < 1 || last > AREA_NODES)
		return -EINVAL;
	blocks = mem_array(last, AREA_BLOCK);
	r = lun_read(lun, lun_area_beat_offset(1), blocks, (size_t)last * AREA_BLOCK);
	if (r < 0)
		return r;
	for (uint32_t node = 1; node <= last; node++) {
		struct lun_heartbeat beat;

		/* A node without a readable heartbeat is left out: it writes a new one soon. */
		if (lun_area_decode_beat(blocks + (size_t)(node - 1) * AREA_BLOCK, &beat) == 0 &&
		    beat.node == node)
			ret[n++] = beat;
	}
	*ret_n = n;
	return 0;
}
