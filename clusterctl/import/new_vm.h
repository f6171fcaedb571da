/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a VM from the options of `vm add`: disks on volumes, network cards, and a machine around
 * them if no definition is given.
 */
#ifndef CLUSTERCTL_IMPORT_NEW_VM_H
#define CLUSTERCTL_IMPORT_NEW_VM_H

#include "clusterctl/client/session.h"

/* Whether there is something to be made, and whether a whole VM of that name is. */
bool new_vm_is_asked(const struct cli_call *call);
bool new_vm_is_whole(const struct cli_call *call);

/*
 * Makes it and gives it to the cluster. xml: the definition that the rest is added to; NULL: a new
 * one. Where that fails nothing stays behind. Returns the exit.
 */
int new_vm_make(struct ctl *ctl, const struct cli_call *call, const char *xml);

#endif
