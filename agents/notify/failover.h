/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failover: what an incident (doc/operator.md) means for those who are told. Pure. */
#ifndef AGENTS_NOTIFY_FAILOVER_H
#define AGENTS_NOTIFY_FAILOVER_H

#include <jansson.h>
#include <stdbool.h>

/* It has cost VMs or a node; a short absence or a clean shutdown has not. */
bool failover_matters(const json_t *incident);
/* No VM waits for it any more. */
bool failover_is_done(const json_t *incident);
bool failover_has_vm(const json_t *incident, const char *name);
/* The report, with its gist in the first line. The caller frees it. */
char *failover_report(const json_t *incident);
/* The facts of the report as a new object, for programs. */
json_t *failover_details(const json_t *incident);

#endif
