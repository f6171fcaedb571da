/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects the type of a file by its content, for imports, uploads, downloads and specs. qemu-img
 * takes any unknown file for a raw disk, even a letter, so a file that is known to be no disk is
 * refused, with its type.
 */
#ifndef CLUSTERCTL_VM_FILE_TYPE_H
#define CLUSTERCTL_VM_FILE_TYPE_H

#include "base/buf.h"

enum file_type {
	BROUGHT_DISK,       /* as far as can be seen */
	BROUGHT_DEFINITION, /* of libvirt */
	BROUGHT_OVF,        /* descriptions of other hypervisors (domain/foreign_vm.h) */
	BROUGHT_OVA,
	BROUGHT_VMX,
	BROUGHT_PROXMOX,
	BROUGHT_PACKED, /* compressed in a way that unpack.h can undo; why says how */
	BROUGHT_OTHER, /* nothing that can be imported */
};

enum { BROUGHT_HEAD = 16 * 1024 };

/* head: up to so many bytes from its beginning. BROUGHT_OTHER with a sentence in why. */
enum file_type file_type_judge(const struct buf *head, struct buf *why);

/*
 * The one description of a guest that lies in a directory, for the caller to free; NULL: the path
 * is none. -EINVAL with a sentence: there is no description, or there are several.
 */
int file_type_find(const char *path, char **ret, struct buf *why);

/* An unreadable file counts as a disk: the code that reads it then reports the error. */
enum file_type file_type_look(const char *path, struct buf *why);
/* Returns -EINVAL with a sentence unless the file may be a disk image. */
int file_type_check_disk(const char *path, struct buf *why);

/* A wrapping is a compression, or a disk format other than raw and qcow2. */
struct file_wrapping {
	const char *name;	/* the program that unpacks it, or qemu-img's word for the format */
	const char *package;	/* the Debian package of that program; NULL for a disk format */
	const char *ending;
	size_t at, size;
	const char *mark;
};
/* Returns the outermost wrapping of a file, or NULL. */
const struct file_wrapping *file_type_wrapping(const char *path);
/* Returns a name without its wrappings, for free(): a.img for a.img.xz, and a.raw for a.vmdk. */
char *file_type_bare_name(const char *name);

#endif
