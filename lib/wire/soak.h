/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_SOAK_H
#define WIRE_SOAK_H

/* Which VMs belong to a soak: those whose uuid is the soak's, but for the last two digits. */

#include <stdbool.h>
#include <string.h>

enum { SOAK_UUID_LEN = 36, SOAK_STEM_LEN = 34, SOAK_WRITERS_MAX = 64 };

static inline bool soak_owns(const char *soak_uuid, const char *vm_uuid)
{
	return strlen(soak_uuid) == SOAK_UUID_LEN && !strncmp(soak_uuid, vm_uuid, SOAK_STEM_LEN);
}

#endif
