/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Some keys of vm set, vm disk set and vm nic set are fields of the spec. Such a command becomes a
 * partial spec, so it has the same checks, plan and warnings as the page, HTTPS and Ansible.
 */
#ifndef CLUSTERCTL_SPEC_COMMAND_H
#define CLUSTERCTL_SPEC_COMMAND_H

#include "clusterctl/client/session.h"

/* Whether the call has such a key, or the option --restart, which only those keys can use. */
bool spec_command_is_asked(const struct cli_call *call);

/* Returns the partial spec for the call, given the VM's present spec; NULL with an error. */
json_t *spec_command_translate(const struct cli_call *call, const json_t *present,
			       struct ctl_error *ret_error);

/* Carries such a call out, and returns the exit. It is in cmd/vm_spec.c, beside vm apply. */
int cmd_vm_set_by_spec(struct ctl *ctl, const struct cli_call *call);

#endif
