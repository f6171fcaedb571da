/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identity: what a network and a guest's licences know it by: the addresses of its network cards,
 * and the uuid of its machine. An imported VM keeps both, unless another VM has them: a copy of a
 * guest is another guest.
 */
#ifndef CLUSTERCTL_VM_IDENTITY_H
#define CLUSTERCTL_VM_IDENTITY_H

#include "domain/definition.h"
#include "domain/edit.h"
#include "domain/import.h"

#include <jansson.h>

/* The name of the VM that has it, among vms as the daemon lists them; NULL: none has it. */
const char *identity_of_mac(const json_t *vms, const char *mac);
const char *identity_of_uuid(const json_t *vms, const char *uuid);

/* Another VM with a network card of the same address, and which; NULL: there is none. */
const char *identity_twin(const json_t *vms, const json_t *vm, const char **ret_mac);

/* Whether it can be kept; if not, that is said. "": there is none, and nothing to say. */
bool identity_keeps_mac(const json_t *vms, const char *mac);
bool identity_keeps_uuid(const json_t *vms, const char *uuid);

/* Takes out of a definition what another VM has. */
void identity_settle(const json_t *vms, struct foreign *foreign);

/* Settings name a card by its address, so it may need one early. hardware may be NULL. */
void identity_new_mac(const json_t *vms, const struct hardware *hardware, const char *name,
		      char ret[DOMAIN_MAC_SIZE]);

#endif
