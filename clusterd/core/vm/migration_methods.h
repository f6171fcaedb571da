/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_MIGRATION_METHODS_H
#define CLUSTERD_CORE_VM_MIGRATION_METHODS_H

/* The methods from which the source's agent may choose (migrate/copy_method.h). */

#include "clusterd/core/state/state.h"

/* Adds them to a request that already names its local disks. */
void migration_methods_allow(const struct state *state, const Wire__Vm *vm, uint32_t to,
			     Wire__DomMigrate *migrate);
/* The most by which the VM's present migration may slow it down, in per cent. */
uint32_t migration_methods_slowdown(const struct state *state, const Wire__Vm *vm);
/* Whether its guest may be slow, and the source has no daemon whose agent would end that. */
bool migration_methods_is_unwatched(const struct state *state, const Wire__Vm *vm);
/* Whether the guest keeps running while a quick migration writes most of its memory. */
bool migration_methods_save_live(const struct state *state, const Wire__Vm *vm);

#endif
