/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the properties of a volume (csv/volume.h) from its JSON. */
#ifndef API_VOLUME_KIND_H
#define API_VOLUME_KIND_H

#include "api/json_field.h"

/* A daemon before 0.3.0 sends no properties; of its drivers, only this one has that property. */
static inline bool volume_has_property(const json_t *volume, const char *name, const char *driver)
{
	return json_object_get(volume, name) ? field_true(volume, name)
					     : field_is(volume, "driver", driver);
}

#define volume_is_directory(volume) volume_has_property(volume, "is_directory", "dir")
#define volume_has_devices(volume) volume_has_property(volume, "has_devices", "lvm")

#endif
