/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_ALLOWED_H
#define DOMAIN_ALLOWED_H

/*
 * The list of what a definition from outside may have: one from an import, a backup store or a
 * peer. libvirt runs as root and does what a definition says, so an element or attribute that is
 * not on the list is removed, also one that only a later libvirt knows. Nothing on the list names a
 * directory, socket, device or program of the host, and the caller decides about each file.
 */

#include <libxml/tree.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"

enum allowed_use {
	ALLOWED_DISK,		/* the guest writes to it */
	ALLOWED_VARIABLES,	/* of UEFI */
	ALLOWED_READING,	/* a CD image, a read-only disk, a ROM, a table */
	ALLOWED_BACKING,	/* it is read as an image of the format that the definition says */
	ALLOWED_DATA,		/* an image keeps in it what the guest writes */
	ALLOWED_KERNEL,
	ALLOWED_INITRD,		/* or another file that a kernel is started with */
	ALLOWED_DATAGRAMS,	/* a serial port sends UDP; the path is the address */
	ALLOWED_SERVER,		/* a disk on the network; the path is "" */
	ALLOWED_USER_NETWORK,	/* a card whose connections the node makes; the path is "" */
};

struct allowed_terms {
	const char *const *volumes;	/* absolute paths */
	size_t volumes_n;
	/* Firmware from packages needs no permission. */
	bool (*may_use)(void *context, enum allowed_use use, const char *path);
	void *context;
};

/*
 * Appends the definition with only what is allowed to out, and a line for each part that is left
 * out to refused. -EINVAL with a sentence in refused: it is no definition.
 */
int allowed_filter(const char *xml, const struct allowed_terms *terms, struct buf *out,
		   struct buf *refused);

/* The rest is for use inside of domain/ only. */
void allowed_filter_tree(xmlNode *domain, const struct allowed_terms *terms, struct buf *refused);
/* Copies the allowed children, with theirs, that a boot depends on. None has a path. */
void allowed_copy_for_boot(xmlNode *to, const xmlNode *from);
/* Whether it is below /usr/share, where packages put firmware. */
bool allowed_is_packaged(const char *path);

#endif
