/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the blocks that a guest frees are freed in its image, too: libvirt's discard='unmap'. */
#ifndef DOMAIN_DEVICE_DISK_DISCARD_H
#define DOMAIN_DEVICE_DISK_DISCARD_H

#include "domain/edit.h"

bool domain_disk_discards(const struct hardware *hardware, const char *target);

/*
 * Switches it on for each disk whose file is_new(). A definition's own choice stays, and so does an
 * encrypted disk, whose holes would show what is in use. False: nothing has changed.
 */
bool domain_disk_discard_offer(struct hardware *hardware,
			       bool (*is_new)(const char *path, const void *context),
			       const void *context);

#endif
