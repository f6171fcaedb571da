/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The header of a qcow2 image, read without QEMU, which would open the files that it names. Its
 * numbers are as the file has them, and may be anything.
 */
#ifndef IMAGE_QCOW2_H
#define IMAGE_QCOW2_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define QCOW2_MAGIC "QFI\xfb"
#define QCOW2_EXTENSION_BACKING_FORMAT 0xe2792acaU
#define QCOW2_EXTENSION_LUKS 0x0537be77U
#define QCOW2_EXTENSION_DATA_FILE 0x44415441U
enum { QCOW2_HAS_DATA_FILE = 1 << 2, QCOW2_EXTENDED_L2 = 1 << 4 }; /* incompatible features */
enum { QCOW2_NAME_MAX = 1023 }; /* QEMU's limit */

/* How much of a header must be there, in bytes. */
enum qcow2_need {
	QCOW2_NEED_MAGIC = 4,
	QCOW2_NEED_BACKING = 20,
	QCOW2_NEED_SIZE = 32,
	QCOW2_NEED_V2 = 72,
	QCOW2_NEED_FEATURES = 80,
	QCOW2_NEED_ALL = 104,
};

/* A field is 0 if the data end before it, or the version lacks it. */
struct qcow2_header {
	uint64_t size; /* of the disk */
	uint64_t backing_at, l1_at, extensions_at, incompatible;
	uint32_t version, backing_len, cluster_bits, encryption, l1_size, snapshots;
};

/* False: the magic is wrong, or there are too few bytes. */
bool qcow2_parse(const uint8_t *data, size_t size, enum qcow2_need need, struct qcow2_header *ret);
/* The same for a file; false also if it cannot be read, or fd is negative. */
bool qcow2_read(int fd, enum qcow2_need need, struct qcow2_header *ret);
/* Follows links, and opens devices. */
bool qcow2_read_path(const char *path, enum qcow2_need need, struct qcow2_header *ret);
/* The length of the name, less than backing_len if the file ends in it; 0: none can be read. */
size_t qcow2_read_backing(int fd, const struct qcow2_header *header, char ret[QCOW2_NAME_MAX + 1]);

/* The bytes that a header points to; NULL unless all of them are within data. */
const uint8_t *qcow2_bytes(const uint8_t *data, size_t size, uint64_t at, uint64_t len);

/* A walk through the extensions, from extensions_at. end must be within data. */
struct qcow2_walk {
	const uint8_t *data;
	uint64_t at, end;
	bool is_unpadded; /* as libvirt reads them; QEMU pads each to 8 bytes */
	bool found_end;	  /* the walk has stopped at the end marker */
};
struct qcow2_extension {
	uint32_t type, len;
	uint64_t at; /* of its content, for qcow2_bytes() */
};
bool qcow2_walk_next(struct qcow2_walk *walk, struct qcow2_extension *ret);

#endif
