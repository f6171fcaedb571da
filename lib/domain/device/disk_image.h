/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_DEVICE_DISK_IMAGE_H
#define DOMAIN_DEVICE_DISK_IMAGE_H

/* The image of a disk in a definition, as snapshots and moves read and replace it. */

#include "domain/edit.h"

/* Whether QEMU uses the whole file as it is: not encrypted, sliced or transient. */
bool domain_disk_image_is_plain(const struct hardware *hardware, const char *target);

/*
 * The disk is that file from now on. The images below it are left to its header: a <backingStore>
 * would name those of before. False: there is no such disk.
 */
bool domain_disk_image_set(struct hardware *hardware, const char *target, const char *path,
			   const char *format);
/* The same for a raw block device. */
bool domain_disk_image_set_device(struct hardware *hardware, const char *target, const char *path);

/* The guest sends SCSI commands to the device itself. */
bool domain_disk_image_is_lun(const struct hardware *hardware, const char *target);
/* QEMU may give the room of zeros back to the volume. */
bool domain_disk_image_discards(const struct hardware *hardware, const char *target);

/* The disk is the move's new image from now on. False: there is no such disk. */
bool domain_disk_image_move(struct hardware *hardware, const Wire__DiskMove *move);
/* The order to libvirt that copies the disk to that image. */
void domain_disk_copy_order(const struct hardware *live, const Wire__DiskMove *move,
			    struct buf *out);

/* In a live definition: how far the copy or merge of a disk's newest image into that one is. */
enum disk_mirror {
	DISK_MIRROR_NONE,
	DISK_MIRROR_OTHER,	/* it goes into another image */
	DISK_MIRROR_COPIES,
	DISK_MIRROR_READY,
	DISK_MIRROR_ENDS,
};
enum disk_mirror domain_disk_mirror(const struct hardware *live, const char *target,
				    const char *into);

/* The order to libvirt that puts the guest on the top images of the snapshot's layers. */
void domain_snapshot_order(const struct hardware *live, const Wire__VmSnapshot *snapshot,
			   struct buf *out);

/*
 * For an image that enters a running guest (domain/image_owner.h). The first tells libvirt to leave
 * its owner alone. The second gives the list of such disks with that one, as
 * virDomainSetMetadata() takes it, for free().
 */
#define DISK_OWNER_NAMESPACE "https://clusterd.example/xmlns/owner/1"
#define DISK_OWNER_PREFIX "clusterd-owner"
void domain_disk_keep_owner(struct hardware *hardware, const char *target);
char *domain_disk_owner_list(const struct hardware *live, const char *target);

#endif
