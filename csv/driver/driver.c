/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/driver.h"

#include <string.h>

#include "csv/driver/drivers.h"

static const struct volume_driver *const drivers[] = {
	&driver_dir,
	&driver_nfs,
	&driver_gfs2,
	&driver_lvm,
	NULL,
};

const struct volume_driver *volume_driver_named(const char *name)
{
	for (size_t i = 0; drivers[i]; i++)
		if (strcmp(drivers[i]->kind->driver, name) == 0)
			return drivers[i];
	return NULL;
}
