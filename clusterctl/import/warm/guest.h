/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Guest: what its old home says of it, as the disks that are to be copied and as the input of the
 * cold import, which makes the definition.
 */
#ifndef CLUSTERCTL_IMPORT_WARM_GUEST_H
#define CLUSTERCTL_IMPORT_WARM_GUEST_H

#include "clusterctl/import/import.h"
#include "clusterctl/import/warm/disk_pass.h"

struct warm_guest {
	char *name; /* that it has here */
	struct warm_disk disks[IMPORT_DISKS_MAX + 1]; /* and the variables of its firmware */
	size_t disks_n;
	const json_t *answer;	 /* of the reader */
	struct foreign *foreign; /* of libvirt; NULL: it is described */
	struct foreign_vm described;
};

/* kind: of the source. answer: to "describe"; it must outlive the guest. */
bool warm_guest_read(struct warm_guest *guest, const struct import *import, const char *kind,
		     const json_t *answer, struct ctl_error *ret_error);
void warm_guest_free(struct warm_guest *guest);

/* The VM among vms that has its uuid or one of its MAC addresses; NULL: there is none. */
const char *warm_guest_twin(const struct warm_guest *guest, const json_t *vms);

/* Lists the disks, makes the definition, and goes on with import->bring(). Returns the exit. */
int warm_guest_import(struct warm_guest *guest, struct import *import);

#endif
