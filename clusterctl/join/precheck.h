/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks whether a machine that is in no cluster would be a good node of one. The machine collects
 * the same facts as nodes do, gets theirs from the cluster, and compares them by the checks of
 * validate/checks.c. Nothing is changed on either side.
 */
#ifndef CLUSTERCTL_JOIN_PRECHECK_H
#define CLUSTERCTL_JOIN_PRECHECK_H

#include "clusterctl/client/session.h"
#include "conf/conf.h"
#include "validate/check.h"
#include "wire/schema.pb-c.h"

#include <jansson.h>

/* ---- at the cluster ---- */

/* Asks the nodes in the list, and passes each answer to tell(), which stops by returning false. */
bool precheck_ask(struct ctl *ctl, const json_t *nodes,
		  bool (*tell)(void *context, const Wire__JoinHost *host), void *context,
		  struct ctl_error *ret_error);

/* ---- at the machine ---- */

/* The nodes, as the cluster reported them; owned. */
struct precheck {
	Wire__JoinHost *hosts[SITE_NODES_MAX];
	size_t hosts_n;
	char clock[24]; /* of ours in milliseconds, when the nodes read theirs; "": not known */
};
void precheck_free(struct precheck *fit);

/* False: there are more than a cluster has. host is copied. */
bool precheck_hear(struct precheck *fit, const Wire__JoinHost *host);

/*
 * Judges this machine under that name, as validation_judge() does, except for checks that need
 * facts that only a node has. NULL with *ret_error.
 */
json_t *precheck_judge(const struct precheck *fit, const struct conf *conf, const char *name,
		       struct ctl_error *ret_error);

#endif
