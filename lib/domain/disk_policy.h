/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_DISK_POLICY_H
#define DOMAIN_DISK_POLICY_H

/*
 * The policy for the files of a guest that lie on volumes: how its disks deal with the page cache
 * and with errors, and where its firmware keeps its variables. Missing values are filled in; a
 * user's choice is never changed. For use inside of domain/ only.
 */

#include <libxml/tree.h>

#include "base/buf.h"
#include "domain/definition.h"

/*
 * A disk on a volume goes past the page cache of its node (cache='none') where nothing else is
 * said, and its guest stands still when the storage fails or is full (error_policy='stop'), instead
 * of being told of an error that its file system does not survive. -EINVAL with a sentence if
 * another error policy was chosen. Other cache modes are a matter of advice: some storage has no
 * O_DIRECT.
 */
int disk_policy_disks(const xmlNode *domain, const struct domain_rules *rules, struct buf *why);

/*
 * QEMU's writes by io_uring may land after its process is gone, when the guest already runs
 * elsewhere; so it writes by Linux' own asynchronous I/O or, where that does not go with the cache
 * mode, by threads.
 */
void disk_policy_io(xmlNode *domain);

/*
 * For a running VM: where no cache mode is given, libvirt's default is in force. It is written
 * down, so that no other one is assumed.
 */
void disk_policy_keep_cache(xmlNode *domain);

/*
 * The variables of UEFI firmware for which no file is named go beside the first disk that lies on a
 * volume, instead of into a directory of one node. name: of the domain.
 */
void disk_policy_nvram(xmlNode *domain, const char *name, const struct domain_rules *rules);

#endif
