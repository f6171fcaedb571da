/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_BOOT_MEDIUM_H
#define DOMAIN_BOOT_MEDIUM_H

/* Tells whether a guest depends on a CD image to boot. */

#include <stdbool.h>

/*
 * The guest has no kernel of its own, and no other drive with a medium or network card that its
 * firmware would try. A network card counts only if it is not merely the last resort of a guest
 * without disks. False also if the definition cannot be read.
 */
bool boot_medium_is_only(const char *xml, const char *path);

/* By its name, the image is a seed that the cluster has made for cloud-init. */
bool boot_medium_is_seed(const char *path);

/* The file has the guest's UEFI variables, and with them its boot entries. */
bool boot_medium_is_variables(const char *xml, const char *path);

#endif
