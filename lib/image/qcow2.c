/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/qcow2.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "file/file.h"

/* Offsets of QEMU's docs/interop/qcow2. */
enum {
	AT_VERSION = 4, AT_BACKING = 8, AT_BACKING_LEN = 16, AT_CLUSTER_BITS = 20, AT_SIZE = 24,
	AT_ENCRYPTION = 32, AT_L1_SIZE = 36, AT_L1 = 40, AT_SNAPSHOTS = 60, AT_INCOMPATIBLE = 72,
	AT_HEADER_LEN = 100,
};

const uint8_t *qcow2_bytes(const uint8_t *data, size_t size, uint64_t at, uint64_t len)
{
	return at <= size && len <= size - at ? data + at : NULL;
}

static uint64_t number_at(const uint8_t *data, size_t size, uint64_t at, size_t len)
{
	const uint8_t *bytes = qcow2_bytes(data, size, at, len);
	uint64_t number = 0;

	for (size_t i = 0; bytes && i < len; i++)
		number = number << 8 | bytes[i];
	return number;
}

bool qcow2_parse(const uint8_t *data, size_t size, enum qcow2_need need, struct qcow2_header *ret)
{
	const uint32_t version = (uint32_t)number_at(data, size, AT_VERSION, 4);

	if (size < (size_t)need || memcmp(data, QCOW2_MAGIC, QCOW2_NEED_MAGIC) != 0)
		return false;
	*ret = (struct qcow2_header){
		.version = version,
		.backing_at = number_at(data, size, AT_BACKING, 8),
		.backing_len = (uint32_t)number_at(data, size, AT_BACKING_LEN, 4),
		.cluster_bits = (uint32_t)number_at(data, size, AT_CLUSTER_BITS, 4),
		.size = number_at(data, size, AT_SIZE, 8),
		.encryption = (uint32_t)number_at(data, size, AT_ENCRYPTION, 4),
		.l1_size = (uint32_t)number_at(data, size, AT_L1_SIZE, 4),
		.l1_at = number_at(data, size, AT_L1, 8),
		.snapshots = (uint32_t)number_at(data, size, AT_SNAPSHOTS, 4),
		.extensions_at = QCOW2_NEED_V2,
	};
	if (version >= 3) {
		ret->incompatible = number_at(data, size, AT_INCOMPATIBLE, 8);
		ret->extensions_at = number_at(data, size, AT_HEADER_LEN, 4);
	}
	return true;
}

bool qcow2_read(int fd, enum qcow2_need need, struct qcow2_header *ret)
{
	uint8_t data[QCOW2_NEED_ALL];
	ssize_t n = fd < 0 ? -1 : pread(fd, data, sizeof(data), 0);

	return n > 0 && qcow2_parse(data, (size_t)n, need, ret);
}

bool qcow2_read_path(const char *path, enum qcow2_need need, struct qcow2_header *ret)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return qcow2_read(fd, need, ret);
}

size_t qcow2_read_backing(int fd, const struct qcow2_header *header, char ret[QCOW2_NAME_MAX + 1])
{
	ssize_t n;

	if (!header->backing_at || header->backing_at > INT64_MAX ||
	    header->backing_len > QCOW2_NAME_MAX)
		return 0;
	n = pread(fd, ret, header->backing_len, (off_t)header->backing_at);
	if (n <= 0)
		return 0;
	ret[n] = '\0';
	return (size_t)n;
}

bool qcow2_walk_next(struct qcow2_walk *walk, struct qcow2_extension *ret)
{
	uint64_t type, len;

	if (!qcow2_bytes(walk->data, walk->end, walk->at, 8))
		return false;
	type = number_at(walk->data, walk->end, walk->at, 4);
	len = number_at(walk->data, walk->end, walk->at + 4, 4);
	walk->found_end = type == 0;
	if (walk->found_end)
		return false;
	*ret = (struct qcow2_extension){ (uint32_t)type, (uint32_t)len, walk->at + 8 };
	walk->at += 8 + (walk->is_unpadded ? len : (len + 7) / 8 * 8);
	return true;
}
