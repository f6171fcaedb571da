/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A chain of qcow2 images that ends in the original of an import (image/original.h), spelled out
 * in a definition. libvirt needs that to leave the original's owner alone if the definition names
 * an owner for the other images. It also needs that for a VHDX: QEMU calls that format "vhdx" and
 * libvirt "vhd", so libvirt cannot follow the header that names it.
 */
#ifndef DOMAIN_DEVICE_ORIGINAL_CHAIN_H
#define DOMAIN_DEVICE_ORIGINAL_CHAIN_H

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/*
 * Writes the disk's chain into a definition, which stays as it is if it lacks that disk. The format
 * is that of the original, as QEMU calls it.
 */
void domain_spell_original_chain(struct buf *xml, const Wire__Disk *disk, const char *format);

#endif
