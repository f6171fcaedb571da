/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the facts that the checks judge (validate/check.h): what the nodes have found out about
 * themselves, and what is on record of them, as findings.
 */
#ifndef CLUSTERCTL_VALIDATE_FACTS_H
#define CLUSTERCTL_VALIDATE_FACTS_H

#include <jansson.h>

#include "base/cleanup.h"
#include "validate/check.h"

/* Lists as the daemon has them, by their verbs; NULL: it was not asked. */
struct facts_sources {
	json_t *nodes, *vms, *hosts, *links, *ports, *echo, *speed, *cpu, *reach, *volumes, *fences;
	json_t *settings, *grants;
	json_t *devices; /* what each node sees of LUNs */
	const char *lun; /* that was tried out; NULL: none */
	json_t *pairs;   /* of nodes that did so (clusterctl/validate/reservation_test.h) */
	json_t *owners;  /* of volumes that changed theirs (clusterctl/validate/owner_test.h) */
	json_t *trials; /* of fence devices (clusterctl/validate/fence_check.h) */
};
void facts_sources_free(struct facts_sources *sources);

/* Names are borrowed from nodes. For cluster_facts_free(). */
void facts_make(const struct facts_sources *sources, struct cluster_facts *ret);

/* A part of it, in a file of its own: volumes and LUNs, as that node sees them. */
void facts_add_storage(const struct facts_sources *sources, const json_t *node,
		       struct findings *findings);

/* The same for the files of VMs' firmware. */
void facts_add_firmware(const struct facts_sources *sources, const json_t *node,
			struct findings *findings);

/* A figure from that node's agent for the volume (agents/volume/latency_file.h); "" if none. */
const char *facts_counted(const json_t *devices, const char *node, const char *name,
			  const json_t *volume);

#endif
