/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCE_UNSAFE_PARAM_H
#define FENCE_UNSAFE_PARAM_H

/*
 * Parameters of fence agents with which `status` reports a running machine as off. Its answer
 * proves a node's death, after which VMs start elsewhere, so no fence device may have them. Found
 * in fence-agents (fencing.py.py and the agents there).
 */
#include <stdbool.h>

/*
 * Why no device may have a parameter of that name, for behind "NAME says that a node is off": "when
 * …"; NULL: it may. Agents take '-' and '_' for the same.
 */
const char *fence_param_risk(const char *name);

/* Whether agents take two names for one parameter: ip and ipaddr, use-sudo and use_sudo. */
bool fence_param_same(const char *a, const char *b);

#endif
