/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Known image: a file that an import copies without a question. A definition may come from a
 * stranger, and clusterctl, which may read everything, gives the guest a copy of whatever it names.
 */
#ifndef CLUSTERCTL_IMPORT_KNOWN_IMAGE_H
#define CLUSTERCTL_IMPORT_KNOWN_IMAGE_H

#include <jansson.h>
#include <stdbool.h>

/*
 * Whether it is in a hypervisor's directory for images, or is a regular file that begins like a
 * disk and belongs neither to the system nor to one of the volumes. A missing file counts as known,
 * because the copy reports it.
 */
bool known_image(const char *path, const json_t *volumes);

#endif
