/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether a user or group whose grant is limited to some VMs could get a shell on a node. The nodes
 * report who has one (validate/probe/logins.c).
 */
#ifndef CLUSTERCTL_VALIDATE_SCOPED_SHELL_H
#define CLUSTERCTL_VALIDATE_SCOPED_SHELL_H

#include <jansson.h>

#include "clusterctl/client/session.h"
#include "validate/finding.h"

/* Adds a "scoped-shell" to a node's findings for each user and group with a scoped grant. */
void scoped_shell_add_facts(const json_t *grants, struct findings *findings);

/*
 * Asks all nodes, and prints the warning of validate if `who`, such as "group:dba", could get a
 * shell, or if that cannot be told. It takes up to 8 s, and prints nothing for an API key.
 */
void scoped_shell_warn(struct ctl *ctl, const char *who);

#endif
