/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_FORGOTTEN_H
#define CLUSTERD_CORE_VM_FORGOTTEN_H

/*
 * A guest that libvirt has forgotten while its QEMU lives. Whether it runs is unknown, so the
 * cluster only tells of it: Vm.seen_reason has the agent's word until the owner sees it again.
 */

#include <stdbool.h>
#include <string.h>

#include "wire/schema.pb-c.h"

#define FORGOTTEN_REASON "forgotten"

/* libvirt drops a domain a moment before its process has ended. */
enum { FORGOTTEN_AFTER_MS = 5000 };

static inline bool forgotten_is_on_record(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && strcmp(vm->seen_reason, FORGOTTEN_REASON) == 0;
}

#endif
