/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds which of many names leads to the same disk on this node as a given one. */
#ifndef AGENTS_VM_SAME_DISK_H
#define AGENTS_VM_SAME_DISK_H

#include <stdint.h>

#include "wire/schema.pb-c.h"

/* The first of the others, from 1 on; 0: none. May block as long as a mount does. */
uint32_t same_disk_find(const Wire__SameDisk *request);
/* Where the disk is if it is named "POOL/VOLUME", for free(); else NULL. May block likewise. */
char *same_disk_pool_path(const Wire__SameDisk *request);

#endif
