/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A definition becomes that of another machine of the same build, and gets a seed of cloud-init. */
#ifndef DOMAIN_CLONE_H
#define DOMAIN_CLONE_H

#include "domain/definition.h"
#include "domain/edit.h"

struct clone_identity {
	const char *name, *uuid;
	const char *genid;	/* a uuid; used only if the definition has a generation ID */
	const char *nvram;	/* the file for the variables of UEFI, if it has any */
	/* Whether another VM has that MAC address. */
	bool (*mac_is_used)(const void *context, const char *mac);
	const void *context;
	bool keeps_tpm;		/* it gets the state of its source's TPM */
};

/*
 * Replaces what no two guests may have in common; network cards keep their VLANs. Disks stay as
 * they are. Appends a line to said for each thing that its user should know.
 */
void domain_clone_renew(struct hardware *hardware, const struct clone_identity *identity,
			struct buf *said);

/* Replaces only the generation ID, if there is one: for a guest that goes back in time. */
void domain_clone_renew_genid(struct hardware *hardware, const char *uuid);

/* Sets the cache mode of a disk that has a <driver>. */
void domain_clone_set_cache(struct hardware *hardware, const char *target, const char *cache);

/* The address of its first network card, which gets `otherwise` if it has none; NULL: no card. */
const char *domain_clone_first_mac(struct hardware *hardware, const char *otherwise);

/*
 * Adds an ISO image that the guest only reads, on the bus of its first disk, for which it has a
 * driver: kernels for clouds have none for SATA. False: no target is free there.
 */
bool domain_clone_add_seed(struct hardware *hardware, const char *path);
/* Whether the disk is such a seed. */
bool domain_disk_is_seed(const Wire__Disk *disk);

#endif
