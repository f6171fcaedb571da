/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The revision of a VM is a digest of its definition and of the settings in its spec. A client that
 * plans a change from a record sends the revision along, so that it overwrites no other change.
 * Migrations and backups that begin or end are not changes in this sense, unless they replace a
 * disk's file.
 */
#ifndef CLUSTERD_CORE_VM_REVISION_H
#define CLUSTERD_CORE_VM_REVISION_H

#include <stdint.h>

#include "wire/schema.pb-c.h"

uint64_t vm_revision(const Wire__Vm *vm);

/* Returns the settings that a command gives to its VM, or NULL. */
const Wire__VmSet *vm_settings_in(const Wire__Command *command);

#endif
