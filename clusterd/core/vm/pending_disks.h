/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_PENDING_DISKS_H
#define CLUSTERD_CORE_VM_PENDING_DISKS_H

/*
 * The disks of a VM whose pending edit adds or removes some. Vm.chain_last guards the next start
 * against images that other tools have changed. It says nothing about that start if it is the
 * digest of the running disks, and the two sets differ by the edit alone.
 */

#include <stdbool.h>

#include "wire/schema.pb-c.h"

/*
 * Whether Vm.chain_last is such a digest. A hot-plug leaves it so below FEATURE_PENDING_EDITS, and
 * the record can tell only until the next start is ordered.
 */
bool pending_disks_void_chain(const Wire__Vm *vm);
/* Whether each disk that a guest has before and after a change is on the same images. */
bool pending_disks_kept_images(const Wire__Essence *before, const Wire__Essence *after);

#endif
