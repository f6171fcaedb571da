/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Definition: the domain XML of a VM, as the cluster keeps it. */
#ifndef CLUSTERCTL_VM_DEFINITION_H
#define CLUSTERCTL_VM_DEFINITION_H

#include "clusterctl/client/session.h"
#include "domain/prerequisites.h"

/* The XML, which the caller frees. */
bool definition_get(struct ctl *ctl, const char *name, char **ret_xml, struct ctl_error *ret_error);

/* Warns if it has a feature with which its guest cannot migrate. */
void definition_warn_of_obstacle(const char *xml);
/* Lists nothing for a definition that cannot be read, which the daemon refuses. */
void definition_list_needs(const char *xml, struct prerequisites *ret);
/* Warns of each disk or other file that an edit brings in, and that this node does not find. */
void definition_warn_of_new_files(const char *before, const char *after);

/* Whether --set of the call says what vm add would take, as far as that is known here. */
bool definition_check_settings(const struct cli_call *call, struct ctl_error *ret_error);

/* Whether the cluster would take it as definition_add() gives it. */
bool definition_try(struct ctl *ctl, const struct cli_call *call, const char *xml,
		    struct ctl_error *ret_error);

/*
 * Gives a definition to the cluster, as vm add does, with --set and --stopped of the call. Returns
 * the exit; *ret_added, whether the cluster has it now, however its start went.
 */
int definition_add(struct ctl *ctl, const struct cli_call *call, const char *xml, bool *ret_added);

/* The same two with more keys for vm-add. */
bool definition_try_with(struct ctl *ctl, const struct cli_call *call, const char *xml,
			 json_t *more, struct ctl_error *ret_error);
int definition_add_with(struct ctl *ctl, const struct cli_call *call, const char *xml,
			json_t *more, bool *ret_added);

#endif
