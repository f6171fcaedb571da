/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The image that a guest's disk is on, by QEMU's own word. libvirt marks a guest as tainted for the
 * question, so it is asked only where libvirt may be wrong.
 */
#ifndef AGENTS_VM_SNAPSHOT_ACTIVE_IMAGE_H
#define AGENTS_VM_SNAPSHOT_ACTIVE_IMAGE_H

#include <jansson.h>
#include <libvirt/libvirt.h>

/* 1: a disk is on that file, not on one above it; 0: none is; -1: QEMU has not said. */
int active_image_is(virDomainPtr domain, const char *path);
/* QEMU's list of all its block nodes, for json_decref(); NULL: it does not answer. */
json_t *active_image_nodes(virDomainPtr domain);

#endif
