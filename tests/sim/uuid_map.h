/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_UUID_MAP_H
#define TESTS_SIM_UUID_MAP_H

/* Finds a guest among thousands: an idmap by the digest of the UUID. */

#include <string.h>

#include "base/digest.h"
#include "base/idmap.h"

static inline void *uuid_map_get(const struct idmap *map, const char *uuid)
{
	return idmap_get(map, digest_bytes(uuid, strlen(uuid)));
}

static inline void uuid_map_put(struct idmap *map, const char *uuid, void *value)
{
	idmap_put(map, digest_bytes(uuid, strlen(uuid)), value);
}

#endif
