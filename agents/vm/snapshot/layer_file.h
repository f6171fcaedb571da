/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of a snapshot. All functions block, and may be called again. Those that return int
 * give 0 or -errno, and what they have written is durable then.
 */
#ifndef AGENTS_VM_SNAPSHOT_LAYER_FILE_H
#define AGENTS_VM_SNAPSHOT_LAYER_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

/*
 * Makes the empty top image, unless it is there; with a sentence on failure. backup: the job whose
 * bitmap it gets (bitmaps.h), or 0.
 */
int layer_file_make(const Wire__SnapshotLayer *layer, uint64_t backup, char *ret_why, size_t size);
/*
 * The same for an image with nothing below it, with the owner of another one. cluster_bytes: of a
 * qcow2 image; 0: QEMU's default.
 */
int layer_file_make_empty(const char *path, const char *format, uint64_t bytes,
			  uint32_t cluster_bytes, bool reserves, const char *like, char *ret_why,
			  size_t size);
/* Has the header of a qcow2 image name another qcow2 image as the one below; no data change. */
int layer_file_relink(const char *image, const char *below, char *ret_why, size_t size);

/* Replaces a file at one stroke. It is for root alone. */
int layer_file_write(const char *path, const char *text);
/* The same with the content of another file, and with its owner. */
int layer_file_copy(const char *from, const char *to);
/* A file that is not there counts as deleted. Its file of changes goes, too. */
int layer_file_delete(const char *path);

/*
 * The mark of a top image that the guest has left: "GONE" and the generation of the VM, in place of
 * the magic number and the version of qcow2. QEMU opens no such file.
 */
int layer_file_mark(const char *top, uint64_t generation);
enum layer_mark { LAYER_UNMARKED, LAYER_MARKED, LAYER_MARKED_BY_OTHER };
int layer_file_read_mark(const char *top, uint64_t generation, enum layer_mark *ret);

/* In bytes: of the file, and of its file system. */
struct layer_room {
	uint64_t length, used;
	uint64_t free, total;
};
int layer_file_room(const char *path, struct layer_room *ret);

/* 1: the QEMU of that guest has the file open; 0: it has not; -errno: unknown. */
int layer_file_is_open(const char *uuid, const char *path);

#endif
