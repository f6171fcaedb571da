/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_CLAIMS_H
#define DOMAIN_CLAIMS_H

/*
 * Claims: the things outside of a definition that its disks and its TPM depend on. The text cannot
 * show whether the VM has a right to them, and none can be left out without changing what the guest
 * finds on a disk. So the caller grants each claim, or refuses the definition.
 */

#include <stdbool.h>
#include <stddef.h>

enum claim_kind {
	CLAIM_FILE,	/* name: its path; scope: the format in which it is opened */
	CLAIM_SECRET,	/* name: its UUID or usage; scope: the server that gets it, or "" */
	CLAIM_SERVER,	/* name: a host; scope: the disk there */
	CLAIM_TRUST,	/* name: what the node would do for that server; scope: the disk there */
};

struct claim {
	enum claim_kind kind;
	char *holder;	/* for people: "its disk vda" */
	char *name, *scope;
	bool is_written;
};

struct claims {
	struct claim *items;
	size_t n;
};

/* A text that is no definition has none. */
void claims_read(const char *xml, struct claims *ret);
void claims_free(struct claims *claims);
/* Whether one of them is the same, whichever disk has it. */
bool claims_have(const struct claims *claims, const struct claim *claim);

#endif
