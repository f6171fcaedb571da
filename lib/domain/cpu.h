/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_CPU_H
#define DOMAIN_CPU_H

/*
 * The processor in a definition. A guest may be started with another processor than its definition
 * names; then the defined one stands in our mark, so that the definition can be read back from the
 * running domain as it was. For use inside of domain/ only.
 *
 *	<clusterd:vm id="12" generation="3" cpu="given">
 *	  <cpu mode="host-passthrough"/>
 *	</clusterd:vm>
 */

#include <libxml/tree.h>

#include "wire/schema.pb-c.h"

/*
 * The processor that the definition chooses: its model, or the mode if it names features for that;
 * "" if it leaves all to others. As dom_text().
 */
const char *cpu_defined(const xmlNode *domain);

/* Topology, NUMA cells, caches and the length of addresses stay those of the definition. */
void cpu_give(xmlNode *domain, xmlNode *mark, const Wire__CpuGiven *given);
/* Undoes that; nothing if the mark tells of nothing. */
void cpu_take_back(xmlNode *domain, const xmlNode *mark);

#endif
