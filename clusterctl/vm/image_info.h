/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Image: a disk image from somewhere else, as qemu-img sees it.
 *
 * The image is not trusted: its name says nothing about its format, and its content may name any
 * file of this machine as a part of it. So only files beside it can be parts, one in an archive can
 * have none, and programs that read it run within limits.
 */
#ifndef CLUSTERCTL_VM_IMAGE_INFO_H
#define CLUSTERCTL_VM_IMAGE_INFO_H

#include "base/argv.h"
#include "base/buf.h"
#include "clusterctl/cli/subprocess.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct image {
	char *path;    /* absolute, without symbolic links */
	char *directory; /* of path: programs that read the image run there */
	char *format;  /* as qemu-img calls it: raw, qcow2, vmdk, vpc (VHD), vhdx, vdi, … */
	char *spelled; /* json:{…} for qemu-img, if path and format do not say it all; or NULL */
	uint64_t size; /* bytes, as the guest sees it */
	char *backing; /* a file beside it of which this one has only the changes; NULL: none */
	char *backing_format; /* NULL: not stated */
	char **parts;         /* other files beside it that hold its data */
	size_t parts_n;
	uint64_t parts_size; /* what they must have together at least; 0: not known */
	struct argv below;   /* all other files that its backing file consists of */
	bool is_in_archive;  /* path is that archive */
	bool is_flat;        /* a VMDK whose last extent is a raw file */
	bool is_unlocked;    /* it is read without QEMU's locks */
	bool is_salvaged;    /* parts that cannot be read become zeros */
	bool is_to_come;     /* the file is not here yet; its data takes at least … */
	uint64_t least_data; /* … so many bytes */
	char *object;        /* the --object that defines its key; NULL: it needs none */
};
void image_free(struct image *image);

/* For qemu-img with a disk of that size (image/image_tool.h); 0: it is not known yet. */
struct subprocess_limits image_limits(uint64_t disk_bytes);

/*
 * Judges the output of `qemu-img info --output=json` for the file at that path. -EINVAL with a
 * sentence if it is not fit to be imported. Looks at nothing but the text.
 */
int image_judge(const char *json, size_t size, const char *path, struct image *ret,
		struct buf *why);

/*
 * Looks at a file and at all that it consists of. format NULL: whatever it is. -EINVAL, or -EINTR,
 * with a sentence.
 */
int image_read(const char *path, const char *format, struct image *ret, struct buf *why);
/* Reads an image of a known format. One that names other files is refused before they are read. */
int image_read_alone(const char *path, const char *format, struct image *ret, struct buf *why);

/* The same of one that lies as it is in an archive: size bytes from an offset on. */
int image_read_within(const char *archive, uint64_t offset, uint64_t size, struct image *ret,
		      struct buf *why);

/* Appends the words by which qemu-img, run in its directory, finds it: -f FORMAT PATH. */
void image_add_words(const struct image *image, struct argv *words);

/* How many bytes its data will take, about, and how many it takes once the guest has filled it. */
int image_measure(const struct image *image, uint64_t *ret_data, uint64_t *ret_full,
		  struct buf *why);

/* The first IMAGE_HEAD bytes of the disk in it, fewer if it is smaller. */
enum { IMAGE_HEAD = 64 * 1024 };
int image_head(const struct image *image, struct buf *ret, struct buf *why);

/*
 * Whether a disk that begins so can only be started by UEFI: it has an EFI system partition, and
 * none for a boot loader of the BIOS.
 */
bool image_wants_uefi(const uint8_t *head, size_t size);

/* Whether a disk that begins so shows signs of a boot loader, for either firmware. */
bool image_can_boot(const uint8_t *head, size_t size);

/* Whether a disk that begins so has partitions as Windows makes them on one that it starts from. */
bool image_has_windows(const uint8_t *head, size_t size);

#endif
