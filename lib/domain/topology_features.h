/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TOPOLOGY_FEATURES_H
#define DOMAIN_TOPOLOGY_FEATURES_H

/*
 * The two CPU features that follow from a guest's topology: ht, and cmp_legacy unless the CPU is
 * Intel's.
 *
 * Every QEMU shows them to a guest with several cores or threads in a socket, but only QEMU 10 and
 * later report them to libvirt. libvirt refuses to continue a guest whose recorded CPU differs from
 * that report. So the record is made to fit the next QEMU, and all other features are checked as
 * before.
 */

#include <libxml/tree.h>
#include <stdbool.h>

#include "base/buf.h"

/* The node on which the guest is to continue. */
struct topology_target {
	bool reports;		/* its QEMU reports the features */
	bool offers_legacy;	/* it can give cmp_legacy to any guest */
	bool is_intel;
};

/* cpu: the <cpu> that libvirt has recorded for the running guest <domain>. True: it has changed. */
bool topology_features_fit(const xmlNode *domain, xmlNode *cpu, struct topology_target target);
/* Whether that would leave a running definition as it is. */
bool topology_features_are_fit(const char *live_xml, struct topology_target target);

/* The same change for a start: a definition that was taken from a running guest has its record. */
void topology_features_fit_start(struct buf *xml, struct topology_target target);

/*
 * The cookie of a saved guest with a CPU that fits, for free(). NULL: it fits already, or cannot be
 * read. libvirt prefers the cookie's CPU to that of the definition.
 */
char *topology_features_fit_cookie(const char *saved_xml, const char *cookie,
				   struct topology_target target);

#endif
