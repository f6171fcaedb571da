/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A selection stands for the name of a VM, and means several: "tag=web,db,state=running", "web*",
 * "web1,web2". All its conditions must hold; a word without a key is one more value of the
 * condition before it, and of "name" at the beginning. No name of a VM can be mistaken for one.
 */
#ifndef CLUSTERCTL_CLIENT_SELECTION_H
#define CLUSTERCTL_CLIENT_SELECTION_H

#include "clusterctl/client/session.h"

/* Whether the word is one, or is meant to be. */
bool selection_is(const char *word);

/*
 * The VMs that it selects, as the daemon lists them, perhaps none. A plain name or UUID selects
 * that VM, and NULL all. False: it cannot be read, or names a VM, a node or a state that does not
 * exist.
 */
bool selection_ask(struct ctl *ctl, const char *word, json_t **ret_vms,
		   struct ctl_error *ret_error);

/* Whether the VM is on the node, or is moving to or from it. */
bool selection_is_on(const json_t *vm, const char *node);

/* The names of the VMs, each behind those of them that it starts after. */
json_t *selection_names_in_order(const json_t *vms);

/* The state of a VM as vm list shows it, and as state= selects it. */
const char *selection_state(const json_t *vm);

#endif
