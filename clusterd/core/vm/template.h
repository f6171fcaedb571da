/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Templates, and the VMs that are built on their images.
 *
 * A linked clone holds only its changes; one write to an image below it ruins it. Disk.chain names
 * these images from the entry that adds the clone on, and no other record is kept. So they stay
 * guarded when their template is renamed or removed.
 */
#ifndef CLUSTERD_CORE_VM_TEMPLATE_H
#define CLUSTERD_CORE_VM_TEMPLATE_H

#include "clusterd/core/state/state.h"

/* Whether the path is a backing file of one of its disks. essence may be NULL. */
bool template_is_below(const Wire__Essence *essence, const char *path);

/* A VM other than `but` that has the path as a backing file; NULL: there is none. */
const Wire__Vm *template_built_on(const struct state *state, const char *path, uint64_t but);

/* Another VM that is built on an image which this one writes, and that image; NULL: none is. */
const Wire__Vm *template_find_clone(const struct state *state, const Wire__Vm *vm,
				    const char **ret_path);

/* Its disks are all that there is of it, and they stay as they are until somebody starts it. */
bool template_is_at_rest(const Wire__Vm *vm);

#endif
