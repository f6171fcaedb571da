/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Trial files: what a guest gets in place of a backup's files while it is booted on trial.
 *
 * QEMU never opens a file of the store, which only root can read and libvirt would give away.
 * qemu-nbd serves each disk with an overlay that has no name, and ends with clusterctl. Smaller
 * files are copied. The daemon has the copies removed that a killed trial has left.
 */
#ifndef CLUSTERCTL_BACKUP_TRIAL_FILES_H
#define CLUSTERCTL_BACKUP_TRIAL_FILES_H

#include <sys/types.h>

#include "backup/point.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "domain/sandbox.h"

#define TRIAL_DIRECTORY SANDBOX_DIRECTORY
#define TRIAL_NVRAM TRIAL_DIRECTORY "/nvram"
#define TRIAL_KERNEL TRIAL_DIRECTORY "/kernel"
#define TRIAL_INITRD TRIAL_DIRECTORY "/initrd"

struct trial_files;

/* All functions that can fail give -errno and a sentence. -EBUSY: another trial runs here. */
int trial_files_open(struct trial_files **ret, struct buf *why);
void trial_files_close(struct trial_files *files);
/* libvirt has confirmed that the test guest is gone, so the daemon need not look after it. */
void trial_files_note_guest_gone(struct trial_files *files);
DEFINE_CLEANUP(struct trial_files *, trial_files_close);

/* from: no symbolic link; to: one of the paths above. */
int trial_files_copy(const char *from, const char *to, struct buf *why);
int trial_files_take(const struct backup_point *point, const char *name, const char *to,
		     struct buf *why);
/* Puts the state where libvirt looks for that of the sandbox. */
int trial_files_copy_tpm(const struct backup_point *point, struct buf *why);

/* image: as qemu-nbd takes a qcow2. Only the user can connect to *ret_socket, which is borrowed. */
int trial_files_serve(struct trial_files *files, const struct backup_point *point, size_t index,
		      uid_t user, const char **ret_socket, struct buf *why);

/* -ENOSPC if the overlays would endanger the file system that they are on. */
int trial_files_check_room(struct buf *why);

#endif
