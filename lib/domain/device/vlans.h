/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The VLANs of network cards on Linux bridges. libvirt knows <vlan> for these only from version 11
 * on, and an older one refuses the guest. So they stand in the metadata, which goes wherever the
 * guest goes, and the node puts the tap into its VLAN (agents/vm/device/tap_vlan.h):
 *
 *	<metadata>
 *	  <clusterd-vlans:vlans xmlns:clusterd-vlans="https://clusterd.example/xmlns/vlans/1"
 *	                        cards="52:54:00:12:34:56=10 52:54:00:12:34:57=20"/>
 *	</metadata>
 */
#ifndef DOMAIN_DEVICE_VLANS_H
#define DOMAIN_DEVICE_VLANS_H

#include "domain/xml_tree.h"

#define VLANS_NAMESPACE "https://clusterd.example/xmlns/vlans/1"
#define VLANS_PREFIX "clusterd-vlans"

enum { VLAN_MAX = 4094 };

/* The attribute `cards`; "": no card is in a VLAN. */
const char *vlans_text(const xmlNode *domain);
/* 0: the card is in none. */
uint32_t vlans_of_card(const xmlNode *domain, const char *mac);
void vlans_set(xmlNode *domain, const char *mac, uint32_t vlan);

/*
 * Writes the list as above. -EINVAL with a sentence in why: it cannot be read, or names a card that
 * is on no bridge, or is not there. runs: cards may have been unplugged, and are left out.
 */
int vlans_settle(xmlNode *domain, bool runs, struct buf *why);

#endif
