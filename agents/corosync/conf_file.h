/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Brings this node's corosync.conf to the version in the log.
 *
 * At any moment there is a whole file, the old or the new, also when the power fails. The old one
 * is kept beside it (.before). A file that the cluster did not write, or that was edited, is left
 * alone, under either name, unless it is to be taken over. A file that Corosync would refuse is not
 * installed: Corosync would not start any more.
 */
#ifndef AGENTS_COROSYNC_CONF_FILE_H
#define AGENTS_COROSYNC_CONF_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "join/corosync_conf.h"

#define RING_FILE "/etc/corosync/corosync.conf"
#define RING_COROSYNC "/usr/sbin/corosync"

enum conf_install {
	RING_LOOK,
	RING_INSTALL,
	RING_TAKE_OVER,		/* also replaces a file that the cluster did not write */
};

/*
 * Installs the file, or only looks. Returns the version that is there then, 0 if it is not ours.
 * corosync: the program, which checks the file first. ret_why: why it is not the version that is
 * wanted, with what to do; "" if it is, or was not to be.
 */
uint64_t conf_file_install(const char *path, const struct ring *want, enum conf_install install,
			   const char *corosync, char *ret_why, size_t size);

/*
 * Renames the file (.removed), so that Corosync cannot start with it again. False: it is not there,
 * or not ours, and stays; or ret_why says what failed.
 */
bool conf_file_retire(const char *path, char *ret_why, size_t size);

#endif
