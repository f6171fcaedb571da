/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Discard: a new image whose room is not set aside gives back what its guest frees, where its file
 * system can do that. NFS can from version 4.2 on, if that of its server can; so it is tried.
 */
#ifndef CLUSTERCTL_VM_DISCARD_H
#define CLUSTERCTL_VM_DISCARD_H

#include <stdbool.h>

/* Whether a sparse image in that directory can give back. */
bool discard_suits_sparse(const char *directory);
/* Whether an image in that directory has no room set aside though that is asked, and gives back. */
bool discard_suits_unreserved(const char *directory);

/* Changes the definition for the disks that are yet to be copied to VOLUME/VM/. */
void discard_offer_to_copies(const char *volume, const char *vm, char **xml);

#endif
