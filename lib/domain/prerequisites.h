/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The prerequisites of a definition: what a node must have, by name, before QEMU can start or
 * restore the guest. A guest that runs no longer needs their names, so it outlives their removal.
 */
#ifndef DOMAIN_PREREQUISITES_H
#define DOMAIN_PREREQUISITES_H

#include "domain/edit.h"

enum prerequisite_kind {
	PREREQUISITE_DISK,	/* a path */
	PREREQUISITE_MEDIUM,	/* the path of a file in a CD drive */
	PREREQUISITE_FILE,	/* any other path */
	PREREQUISITE_POOLED,	/* POOL/VOLUME of libvirt */
	PREREQUISITE_INTERFACE,	/* a bridge, or the interface of a direct attachment */
	PREREQUISITE_NETWORK,	/* of libvirt */
};

struct prerequisite {
	enum prerequisite_kind kind;
	char *name;
	char *target;		/* of the disk or drive; "" for others */
	const char *role;	/* for people: "disk", "backing file", "kernel" */
	bool optional;		/* startupPolicy='optional' */
};

struct prerequisites {
	struct prerequisite *items;
	size_t n;
	bool has_only_media;	/* no disk and no kernel: it runs from a CD */
};

/* Free with domain_prerequisites_free(). */
void domain_prerequisites(const struct hardware *hardware, struct prerequisites *ret);
void domain_prerequisites_free(struct prerequisites *list);

/*
 * Calls back with each file that a revert to this definition needs, and its format; that is "raw"
 * for all but disks. A revert can do without a CD. False: it is no definition.
 */
bool domain_revert_files(const char *xml, size_t len,
			 void (*take)(void *context, const char *path, const char *format),
			 void *context);

#endif
