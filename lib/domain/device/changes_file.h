/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The file that holds the bitmap of a block device during a backup: a qcow2 image without data. It
 * has the name of the snapshot's top image with this ending, and is deleted with that.
 */
#ifndef DOMAIN_DEVICE_CHANGES_FILE_H
#define DOMAIN_DEVICE_CHANGES_FILE_H

#define CHANGES_FILE_ENDING ".changes"

#endif
