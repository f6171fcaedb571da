/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restore TPM: makes the state of a point the latest of a TPM's numbered copies, which the next
 * start takes (agents/vm/device/tpm_copies.h). The VM must be off.
 */
#ifndef CLUSTERCTL_BACKUP_RESTORE_TPM_H
#define CLUSTERCTL_BACKUP_RESTORE_TPM_H

#include "base/buf.h"

/*
 * *ret_copy is the path of the new copy. *ret_before is a lasting name for the state that was the
 * latest until now, or NULL. The caller frees both.
 */
int restore_tpm_put(const char *directory, const struct buf *state, char **ret_copy,
		    char **ret_before);

#endif
