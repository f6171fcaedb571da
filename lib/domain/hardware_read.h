/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HARDWARE_READ_H
#define DOMAIN_HARDWARE_READ_H

/* Reads the hardware of a guest from a definition's tree. For use inside of domain/ only. */

#include <libxml/tree.h>
#include <stdint.h>

#include "base/buf.h"
#include "domain/definition.h"
#include "wire/schema.pb-c.h"

/* A new essence, with its digest. Limits are not checked. rules may be NULL. */
Wire__Essence *hardware_read_essence(const xmlNode *domain, const struct domain_rules *rules);

/*
 * -ENOENT: no such element; -EINVAL: no number, 0, or an unknown unit. Rounded up, as
 * libvirt does.
 */
int hardware_read_memory_mib(const xmlNode *element, uint64_t *ret);
int hardware_read_vcpus(const xmlNode *domain, uint32_t *ret);

/*
 * The size of the huge pages that its memory is to be in, 2 or 1024 MiB; 0: it is in none. Without
 * a size the smaller ones are used. -EINVAL: another size, or several.
 */
int hardware_read_page_mib(const xmlNode *domain, uint32_t *ret);

/* Appends a disk's source to out: a path, "iscsi:NAME", "POOL/VOLUME"; nothing if empty. */
void hardware_read_disk_source(const xmlNode *source, const char *type, struct buf *out);

/*
 * The file with the variables of its UEFI firmware, "" if libvirt is to choose it. NULL: it has
 * none, or they lie in no file.
 */
const char *hardware_read_nvram(const xmlNode *domain);

/* "pc" of "pc-i440fx-7.2" and of "": what of a machine type stays the same when it runs. */
enum { COLLECT_FAMILY_SIZE = 64 };
const char *hardware_read_machine_family(const char *machine, char out[COLLECT_FAMILY_SIZE]);

/* Appends a line to a list of texts. */
void hardware_read_line(char ***list, size_t *n, const char *line);

/*
 * hardware_devices.c: one line for each device that is neither disk nor interface nor libvirt's
 * own.
 */
void hardware_read_devices(const xmlNode *domain, Wire__Essence *essence);

#endif
