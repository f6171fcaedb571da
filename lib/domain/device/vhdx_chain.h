/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A chain of qcow2 images that ends in a VHDX. QEMU calls that format "vhdx" and libvirt "vhd", so
 * libvirt cannot follow the header that names it, and the definition has to spell the chain out.
 */
#ifndef DOMAIN_DEVICE_VHDX_CHAIN_H
#define DOMAIN_DEVICE_VHDX_CHAIN_H

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/* Writes the disk's chain into a definition, which stays as it is if it lacks that disk. */
void domain_spell_vhdx_chain(struct buf *xml, const Wire__Disk *disk);

#endif
