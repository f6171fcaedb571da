/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * New disk: one that is asked for as VOLUME:SIZE, from that word to an image in its place:
 *
 *	data1:20G[,format=qcow2][,thin=yes]	becomes	PATH-OF-data1/VM/vda.raw
 *
 * Its room is set aside first, unless it is thin or its file system cannot do that: so it
 * does not run out of it later, and asynchronous writes never wait for more. On a volume without
 * files the cluster makes it.
 */
#ifndef CLUSTERCTL_VM_NEW_DISK_H
#define CLUSTERCTL_VM_NEW_DISK_H

#include "clusterctl/client/session.h"

enum { NEWDISKS_MAX = 64 }; /* as many as a VM can have */

struct new_disk {
	const json_t *volume; /* as the daemon tells it */
	uint64_t bytes;
	const char *format; /* raw, qcow2 */
	bool thin;
	bool discards; /* it gives back what its guest frees (discard.h) */
	char *directory; /* its name on the volume; NULL: that of the VM */
	char *file; /* its name there, once new_disks_place() chose it */
	char *path; /* and where it will be */
	bool is_device; /* and not a file */
	bool is_there;	/* it was given by its path, and is neither made nor removed */
	bool asked;	/* of the cluster, which has it by now */
};

/* The disks of one VM. */
struct new_disks {
	const char *vm;
	struct new_disk disks[NEWDISKS_MAX];
	size_t n;
	struct incoming *incoming[NEWDISKS_MAX]; /* one for each volume */
	size_t incoming_n;
	struct ctl *ctl; /* once they are made */
};

/* The format of a disk on that volume for which nobody names one; static. */
const char *new_disk_format(const json_t *volume);

/* Whether a word is VOLUME:SIZE, or is meant to be, and not VOLUME:FILE or a path. */
bool new_disk_is_asked(const char *word);

/* False with an error: there is no volume of that name, or it takes no disks. */
bool new_disk_find_volume(const json_t *volumes, const char *name, const json_t **ret,
			  struct ctl_error *ret_error);

/* VOLUME:FILE as a path; the caller frees it. NULL with an error: there is no such volume. */
char *new_disk_resolve(const json_t *volumes, const char *word, struct ctl_error *ret_error);

/*
 * An unmounted volume is an empty directory on the node's own disk: files written there would be
 * lost.
 */
bool new_disk_volume_is_mounted(const json_t *volume);
/* The same, with an error. remedy: what to do about a volume that the cluster mounts. */
bool new_disk_check_mounted(const json_t *volume, const char *remedy, struct ctl_error *ret_error);
#define NEW_DISK_ELSEWHERE "create the disk on a node that has it mounted (clusterctl volume list)"
/* Whether the file of that name can grow by so many bytes, and leave the volume's reserve free. */
bool new_disk_leaves_room(const json_t *volume, const char *name, uint64_t bytes,
			  struct ctl_error *ret_error);

/*
 * Understands one more word, which may also be the path of a disk that is on a volume already.
 * volumes: as the daemon lists them; they must outlive the disks.
 */
bool new_disks_read(struct new_disks *disks, const json_t *volumes, const char *word,
		    struct ctl_error *ret_error);

/* Whether their volumes with files are mounted here, and have room for them now. */
bool new_disks_fit(const struct new_disks *disks, struct ctl_error *ret_error);
/* Asks the cluster whether the logical volumes would fit. They must have been placed. */
bool new_disks_plan_devices(const struct new_disks *disks, struct ctl *ctl,
			    struct ctl_error *ret_error);
/* Keeps the disks out of directories that other VMs use (vm_directory.h). */
bool new_disks_choose_directories(struct new_disks *disks, struct ctl *ctl,
				  struct ctl_error *ret_error);
/* Names its file after the target that the disk will have, or nearly so if there is one. */
void new_disks_place(struct new_disks *disks, size_t disk, const char *target);

/*
 * Where another file of the VM can be, beside its first disk that is one, or on another volume; the
 * caller frees it. NULL: no volume has files.
 */
char *new_disks_free_place(const struct new_disks *disks, const json_t *volumes, const char *stem,
			   const char *end);

/*
 * Makes all images, or none, and touches no existing file. Disconnects from the daemon meanwhile.
 */
bool new_disks_make(struct new_disks *disks, struct ctl *ctl, struct ctl_error *ret_error);
/* Removes them again. */
void new_disks_undo(struct new_disks *disks);
void new_disks_free(struct new_disks *disks);

/*
 * An empty image in a file that is there, or is made. -errno, or what subprocess_run() says, with
 * why.
 */
int new_disk_create(const char *path, const char *format, uint64_t bytes, bool thin,
		    char **ret_why);

#endif
