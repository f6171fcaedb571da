/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a status file name the images that its guest is on, after a merge or a copy whose end
 * libvirtd has not noted. libvirt never asks QEMU for that: it forgets a job that QEMU no longer
 * has, and takes the end of any other for what it had last saved as its intention.
 *
 * | QEMU's job | the file                                                                     |
 * |------------|------------------------------------------------------------------------------|
 * | at work    | stays as it is                                                               |
 * | concluded  | says whether the guest has changed images, and libvirt does the rest         |
 * | gone       | gets the guest's images and loses the job; QEMU closes the images it has left |
 */
#ifndef MIGRATE_LIBVIRT_STATUS_JOBS_H
#define MIGRATE_LIBVIRT_STATUS_JOBS_H

#include <stdint.h>

#include "migrate/libvirt/status_file.h"

/* The file has a job that this module knows. */
bool status_jobs_exist(const struct status_file *status);
/* True: the document has changed. A job stays as it is if QEMU's answers leave any doubt. */
bool status_jobs_settle(const struct status_file *status, uint64_t until_ms);

#endif
