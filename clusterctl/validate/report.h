/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The report of `clusterctl validate`: the results of validate/checks.c for a cluster, as one
 * document, and what is new in it since the last one.
 *
 *	{"at_ms", "kinds": ["system", …], "passed", "warned", "failed",
 *	 "checks": [{"check", "kind", "title", "result", "nodes": [names], "concerns": [names],
 *		     "detail", "why", "remedy"}],
 *	 "last": null or {"at_ms", "who", "new": [ids], "gone": [ids]}}
 *
 * nodes: those that have this result. concerns: all with a warning or a failure.
 */
#ifndef CLUSTERCTL_VALIDATE_REPORT_H
#define CLUSTERCTL_VALIDATE_REPORT_H

#include <jansson.h>
#include <stdio.h>

#include "clusterctl/client/session.h"
#include "validate/check.h"

/*
 * kind: of these checks alone; NULL: all. node: only what concerns that one counts; NULL: all do.
 * The nodes beside it are compared with it either way.
 */
json_t *validation_judge(const struct cluster_facts *site, const char *kind, const char *node);

/*
 * Adds what has changed since the one that was kept last; null: none was. nodes: all there are.
 * node: as above.
 */
void validation_compare(json_t *validation, const json_t *kept, const json_t *nodes,
			const char *node);
/* What of it the cluster keeps (ValidationKeep of wire/schema.proto). */
json_t *validation_brief(const json_t *validation, const json_t *nodes);
/* The numbers of the nodes that reported all their facts. hosts: as the daemon has them. */
json_t *validation_seen(const json_t *nodes, const json_t *hosts);

/* To stdout. */
void validation_print(const struct ctl *ctl, const json_t *validation);

/*
 * For an auditor: one page that needs nothing else (report_html.c). status: as the daemon has
 * it, with the names of the cluster and of its nodes.
 */
void validation_write_page(const json_t *validation, const json_t *status, FILE *out);

#endif
