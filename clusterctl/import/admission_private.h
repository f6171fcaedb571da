/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of admission.h: admission_files.c judges paths, and admission_claims.c claims. */
#ifndef CLUSTERCTL_IMPORT_ADMISSION_PRIVATE_H
#define CLUSTERCTL_IMPORT_ADMISSION_PRIVATE_H

#include "clusterctl/import/admission.h"
#include "domain/allowed.h"

struct judge {
	struct import *import;
	const struct admission *admission;
	char *kernel_directory;
	struct ctl_error error; /* the cluster has not told its VMs */
};

/* For allowed_terms; context is the judge. */
bool admission_may_use(void *context, enum allowed_use use, const char *path);
/* The format of a file that is made for the VM; NULL: it is none of these. */
const char *admission_made_as(const struct judge *judge, const char *path);
/* Whether two paths lead to one file, or will once that is there. */
bool admission_is_same_file(const char *one, const char *other);
/* The path without links and dots, also of a missing file; NULL: that cannot be known. */
char *admission_resolve(const char *path);
/* Whether it is a name or an address of a node. */
bool admission_is_node(const struct import *import, const char *host);

/* Whether the VM may have all that the definition claims (domain/claims.h). */
bool admission_grant_claims(struct judge *judge, const char *xml, struct ctl_error *ret_error);

#endif
