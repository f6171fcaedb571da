/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hardware that --os windows gives a new machine. */
#ifndef CLUSTERCTL_IMPORT_WINDOWS_H
#define CLUSTERCTL_IMPORT_WINDOWS_H

#include "clusterctl/import/import.h"
#include "domain/template.h"

bool windows_is_asked(const struct cli_call *call);

/*
 * Makes spec, whose firmware and cdrom are chosen, that of a Windows. *ret_drivers is the image of
 * the virtio drivers that spec names, for the caller to free; NULL: there is none.
 */
bool windows_suit(const struct import *import, struct vm_template *spec, char **ret_drivers,
		  struct ctl_error *ret_error);

#endif
