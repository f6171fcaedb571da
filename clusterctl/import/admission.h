/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Admission: the last step for each definition from outside. It is held against the list of what is
 * allowed (domain/allowed.h), and the answer names all that it has lost on its way
 * (domain/compare.h). This module decides which files, secrets and servers it may use.
 */
#ifndef CLUSTERCTL_IMPORT_ADMISSION_H
#define CLUSTERCTL_IMPORT_ADMISSION_H

#include "clusterctl/import/import.h"

enum admission_origin {
	ADMISSION_IMPORT,	/* may name disks on volumes and on the network */
	ADMISSION_STORE,	/* the same, and may read what its original has */
	ADMISSION_PEER,		/* gets only the files that it has sent, and a kernel */
};

struct admission {
	enum admission_origin origin;
	const char *original;	/* the definition as it came */
	const char *said;	/* lines about its changes that were printed; may be NULL */
	const json_t *files;	/* path: format, of those made for it beside import->copies */
	const char *uuid;	/* of the VM that a store's point is of; may be NULL */
	const char *own;	/* the definition that the cluster has of this VM; may be NULL */
};

/* Changes import->xml. With --trust, nothing in it is left out or refused. */
bool admission_run(struct import *import, const struct admission *admission,
		   struct ctl_error *ret_error);

/* Only names what `after` has lost, for a definition that comes from the cluster itself. */
void admission_say_losses(const char *before, const char *after);

#endif
