/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HOMECOMING_H
#define DOMAIN_HOMECOMING_H

/*
 * A homecoming gives a definition from outside the parts of the cluster's own record that cannot
 * travel: CD images, read-only disks, devices, files and programs of the host, the password of a
 * display. They are found by treating the record as if it came from outside itself. What that takes
 * from it is put into the definition; all else stays as the definition has it.
 */

#include <stdbool.h>

#include "base/buf.h"
#include "domain/import.h"

struct homecoming {
	const char *own;	/* the definition in the record */
	const struct import_target *home;
	/* Whether an image that the record names can still be given to the VM. */
	bool (*is_there)(const char *path);
};

/* xml has only what is allowed (domain/allowed.h). False: either one is no definition. */
bool homecoming_merge(const struct homecoming *homecoming, const char *xml, struct buf *out);

#endif
