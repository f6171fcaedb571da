/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the node whose power a fence device switches, as far as the nodes know: each reports the
 * addresses of its BMC and, if it is a virtual machine, the uuid by which its host knows it
 * (validate/probe/power.c). For a power strip, only switching shows it.
 */
#ifndef CLUSTERCTL_VALIDATE_FENCE_OWNER_H
#define CLUSTERCTL_VALIDATE_FENCE_OWNER_H

#include <jansson.h>
#include <stdbool.h>

struct fence_place {
	const char *address, *port, *plug;	/* "" = not given */
};

/* By a device's parameters, as the daemon lists them or as the user has given them. */
struct fence_place fence_place_of(const json_t *params, const char *plug);

/* Whether it is worth asking the nodes. They know nothing about most power strips. */
bool fence_owner_may_be_known(const struct fence_place *place);

/*
 * The name of that node, borrowed from hosts; NULL: unknown. If several nodes match, the one that
 * is to be fenced wins.
 */
const char *fence_owner(const json_t *hosts, const struct fence_place *place, const char *node);

#endif
