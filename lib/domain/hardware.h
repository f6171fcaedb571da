/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HARDWARE_H
#define DOMAIN_HARDWARE_H

/*
 * The essence of a definition is what of it matters to the cluster: memory, vCPUs, disks,
 * interfaces and other devices. The essence of an inactive definition equals that of the
 * live domain started from it: addresses, aliases, labels, ptys, taps and everything
 * libvirt adds by itself are no part of it.
 *
 * Two essences are equal when their digests are. The digest leaves out backing chains,
 * which an inactive definition does not tell, files of other state, which depend on the volumes,
 * processor, emulator, the files of its firmware and the version of a machine type, which are
 * filled in at the start, how much of its memory and vCPUs it has at the moment, and its tuning
 * (tuning.h).
 */

#include <stdbool.h>
#include <stddef.h>

#include "domain/definition.h"
#include "domain/volume_path.h"
#include "wire/schema.pb-c.h"

/*
 * Reads any definition, inactive or live, whether the cluster would take it or not. Only the
 * volumes of rules count; it may be NULL. -EINVAL with a sentence: not a definition, or beyond a
 * limit of wire/limits.h. Free with wire_free().
 */
int domain_essence_read(const char *xml, size_t size, const struct domain_rules *rules,
			Wire__Essence **ret, char *ret_why, size_t why_size);

bool domain_essence_equal(const Wire__Essence *a, const Wire__Essence *b);

/*
 * The difference in words, "" if they are equal; cut at a character to fit into size.
 * "disk vda: /a.raw -> /snap.qcow2 (backing /a.raw); memory 512 -> 1024 MiB"
 */
void domain_essence_diff(const Wire__Essence *record, const Wire__Essence *live, char *out,
			 size_t size);

/* Whether the guest keeps data there: not on a CD-ROM, nor on a floppy with drivers or answers. */
bool domain_disk_is_written(const Wire__Disk *disk);
/* It is written by a name like /dev/sdb, which may be another disk's elsewhere or after a boot. */
bool domain_disk_needs_identity(const Wire__Disk *disk);
/* The same for any of its disks; essence may be NULL. */
bool domain_needs_disk_identity(const Wire__Essence *essence);
/* Whether a node has it by a path of its own, or by libvirt's pool and volume. */
bool domain_disk_has_path(const Wire__Disk *disk);
/*
 * Whether two guests must not have them as one disk: one of them writes, and they do not both say
 * that it is shared.
 */
bool domain_disks_clash(const Wire__Disk *a, const Wire__Disk *b);

/* Whether both have the same images for disks, whatever is below these; CD-ROMs do not count. */
bool domain_images_equal(const Wire__Essence *a, const Wire__Essence *b);

/*
 * A digest, as text, of the images that the disks consist of: by target, source and chain
 * of each that is not a CD-ROM. "" when there is none.
 */
enum { DOMAIN_CHAIN_DIGEST_SIZE = 17 };
void domain_chain_digest(Wire__Disk *const *disks, size_t n, char out[DOMAIN_CHAIN_DIGEST_SIZE]);

#endif
