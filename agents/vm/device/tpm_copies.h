/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_DEVICE_TPM_COPIES_H
#define AGENTS_VM_DEVICE_TPM_COPIES_H

/*
 * Copies of a TPM's state in a directory on a volume. All of these functions may block.
 *
 * swtpm 0.7 locks its state, so two nodes cannot share it during a migration. The state therefore
 * lies on the node and travels in QEMU's stream; the copies are for a start on another node.
 *
 * The copies are called 1, 2, 3 …. Before a node lets the guest run, it claims the next number, and
 * it writes to no other. The highest one that is not empty is the TPM. So whatever a node writes
 * after it has lost the guest replaces nothing that is newer.
 */

#include <stdint.h>

#include "base/buf.h"

/* Fills an empty buffer with the latest copy. -ENODATA: there is none; -EBADMSG: it is damaged. */
int tpm_copies_read(const char *directory, struct buf *state);
/*
 * Makes the latest copy this node's state at `local`; another state that was there stays beside its
 * directory, with the ending .replaced. -ENODATA: there is no copy; -EBADMSG: it is damaged.
 */
int tpm_copies_fetch(const char *directory, const char *local);
/* *ret_copy is the path of this node's copy from now on, for the caller to free. */
int tpm_copies_claim(const char *directory, char **ret_copy);
/*
 * Replaces the copy atomically and durably, and removes all but one of those before it. -ENODATA:
 * the node has no state yet; -EBADMSG: that is not whole.
 */
int tpm_copies_store(const char *local, const char *copy, uint64_t *ret_digest);
/* The digest of a state; 0: there is none that is whole. */
uint64_t tpm_copies_digest(const char *path);

#endif
