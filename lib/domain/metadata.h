/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_METADATA_H
#define DOMAIN_METADATA_H

/*
 * The metadata is the mark by which a running domain is known to be ours: an element of
 * our own namespace in libvirt's <metadata>, with the id of the VM and the generation of
 * the right under which it was started. It stays so for as long as the guest lives: libvirt
 * takes it along to where the guest is moved or restored, while the record goes on counting.
 * That is as it should be. The id makes a domain ours; the generation only tells one start from
 * another: an order that came twice from a guest that another order started (lifecycle_on()), and a
 * start from the end of a move that failed before (agents/hook/ask_daemon.h).
 *
 *	<metadata>
 *	  <clusterd:vm xmlns:clusterd="https://clusterd.example/xmlns/domain/1"
 *	               id="12" generation="3"/>
 *	</metadata>
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "wire/schema.pb-c.h"

#define DOMAIN_METADATA_NAMESPACE "https://clusterd.example/xmlns/domain/1"
#define DOMAIN_METADATA_PREFIX "clusterd"
/* A running guest may have a second element, until it ends (agents/vm/trouble/owed.h). */
#define DOMAIN_OWED_NAMESPACE "https://clusterd.example/xmlns/owed/1"

enum { DOMAIN_UUID_SIZE = 37 };

struct domain_mark {
	uint64_t vm, generation;
	char uuid[DOMAIN_UUID_SIZE];	/* of the domain, "" if it has none */
};

/*
 * The mark in a definition of any kind, inactive or live; what libvirt's qemu hook reads.
 * -ENOENT: none, not a domain of ours; -EBADMSG: not a definition, or a mark that cannot
 * be read; -EMSGSIZE: larger than DOMAIN_HOOK_MAX.
 */
enum { DOMAIN_HOOK_MAX = 1024 * 1024 };
int domain_metadata(const char *xml, size_t size, struct domain_mark *ret);
/* The same of the element alone, as libvirt gives it out: without its namespace, and no uuid. */
int domain_mark_read(const char *element, struct domain_mark *ret);

/*
 * Appends the definition to start: with the mark, the name, without what only a running domain
 * has, with reboots that are reboots (domain/lifecycle.h), and with the firmware that libvirt has
 * chosen before. Other metadata stays. name NULL keeps the one in it, cpu NULL the processor
 * (domain/cpu.h) and the machine type. -EBADMSG: not a definition; -EMSGSIZE: too large.
 */
int domain_for_start(const char *xml, size_t size, uint64_t vm, uint64_t generation,
		     const char *name, const Wire__CpuGiven *cpu, struct buf *out);

/* Stands for the variables of UEFI among the targets of disks; libvirt lets no disk have it. */
#define DOMAIN_VARIABLES_TARGET "nvram"

/* The file with the variables of such a definition, for the caller to free; NULL: it names none. */
char *domain_variables_path(const char *xml, size_t size);
/* Whether it keeps variables in a file, named or not. */
bool domain_has_variables(const char *xml, size_t size);

/*
 * Whether such a definition itself names the owner of the image of that disk
 * (domain/image_owner.h).
 */
bool domain_names_owner(const char *xml, size_t size, const char *target);

/*
 * Appends such a definition with an order to libvirt to keep the owner of the images of these disks
 * (domain/image_owner.h). -ENOENT: it has no mark; else as above.
 */
int domain_keep_owner(const char *xml, size_t size, const char *const *targets, size_t n,
		      struct buf *out);

#endif
