/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm import --overlay: each disk is a new, empty overlay on its original (image/original.h), so
 * the VM can start before any data is copied.
 */
#ifndef CLUSTERCTL_IMPORT_OVERLAYS_H
#define CLUSTERCTL_IMPORT_OVERLAYS_H

#include "clusterctl/import/import.h"

/* Checks that the images of the import can be originals, and names their overlays. */
bool import_overlays_plan(struct import *import, struct ctl_error *ret_error);
/* Creates the overlays in that directory, and says how to go on. */
bool import_overlays_make(struct import *import, const char *directory,
			  struct ctl_error *ret_error);

#endif
