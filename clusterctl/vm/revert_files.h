/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files that a VM needs after a revert. The revert deletes all that the guest has written since
 * the snapshot, so they are looked for before it.
 */
#ifndef CLUSTERCTL_VM_REVERT_FILES_H
#define CLUSTERCTL_VM_REVERT_FILES_H

#include "clusterctl/client/session.h"

/*
 * vm and snapshot: as the daemon shows them; xml: the snapshot's definition. Only the snapshot's
 * own files, and what is beside them, are judged: other files may be on another node.
 */
bool revert_files_exist(const json_t *vm, const json_t *snapshot, const char *xml, bool with_memory,
			struct ctl_error *ret_error);

/* Reads the definition that the VM had at a snapshot, for the caller to free. */
bool revert_read_definition(const json_t *snapshot, char **ret_xml, struct ctl_error *ret_error);

#endif
