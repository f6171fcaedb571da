/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_IMAGE_OWNER_H
#define DOMAIN_IMAGE_OWNER_H

/*
 * The owner of the images of a VM's disks. By default libvirt gives them to QEMU's user at the
 * start, and back at the end. That may be late, when the VM already runs on another node, which
 * could then not write any more. So the definition tells libvirt to leave these disks alone. Our
 * mark lists them, so that the definition can be read back as it was. For use inside of domain/
 * only.
 *
 *	<clusterd:vm id="12" generation="3" owner="vda vdb"/>
 *	<source file="/clusterstorage/vms/web1.raw">
 *	  <seclabel model="dac" relabel="no"/>
 *	</source>
 *
 * The variables of UEFI count as a disk here, with the target DOMAIN_VARIABLES_TARGET.
 *
 * Images that enter a running guest are listed in an element of their own, with the same attribute:
 * libvirt cannot change the mark without moving the <cpu> in it into the mark's namespace.
 */

#include <libxml/tree.h>
#include <stdbool.h>
#include <stddef.h>

/*
 * Whether the definition itself names the owner of that disk's image, or those of all disks:
 * libvirt sees to it. An owner that libvirt chose and wrote down does not count.
 */
bool image_owner_is_named(const xmlNode *domain, const char *target);
/* Tells libvirt to leave the file of one <source> alone, unless that has a label already. */
void image_owner_label(xmlNode *source);
/* Disks by target; where the definition itself names an owner, that holds. */
void image_owner_keep(xmlNode *domain, xmlNode *mark, const char *const *targets, size_t n);
/* Undoes that; nothing if the mark tells of nothing. */
void image_owner_take_back(xmlNode *domain, const xmlNode *mark);
/* The same for the images that entered later; their list goes, too. */
void image_owner_take_back_later(xmlNode *domain);

#endif
