/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of a network card: what it is connected to, its VLAN, link, limit and tuning. */
#ifndef DOMAIN_DEVICE_NIC_H
#define DOMAIN_DEVICE_NIC_H

#include "domain/edit.h"

enum nic_link { NIC_LINK_AS_IT_IS, NIC_LINK_UP, NIC_LINK_DOWN };
/* Whether a card has the <virtualport> that libvirt needs on a bridge of Open vSwitch. */
enum nic_port { NIC_PORT_AS_IT_IS, NIC_PORT_NONE, NIC_PORT_OVS };

/* Zero leaves everything as it is. Texts are borrowed. */
struct nic_settings {
	const char *kind, *source;	/* "bridge", "br0" */
	bool has_vlan, has_rate;
	uint32_t vlan;			/* 0: none */
	uint64_t rate_kbit;		/* in each direction; 0: no limit */
	enum nic_link link;
	bool has_queues, has_mtu;	/* a running card cannot change these two */
	uint32_t queues, mtu;		/* 0: one queue; no MTU */
	const char *net;		/* the name for its bridge and VLAN (vlans.h); "": none */
	enum nic_port port;
};

/* "net", "bridge", "network", "vlan", "link", "rate", "queues", "mtu"; ends with NULL. */
extern const char *const nic_keys[];

/* Takes one KEY=VALUE as people write it. -EINVAL with a sentence. */
int nic_settings_take(struct nic_settings *settings, const char *key, const char *value,
		      char *ret_why, size_t why_size);

/*
 * Adds the bridge and the VLAN for which settings->net stands. False: the settings name a source or
 * a VLAN themselves.
 */
bool nic_settings_join(struct nic_settings *settings, const char *bridge, uint32_t vlan);

/* Gives the settings of a new card the default number of queues, unless they have a number. */
void nic_settings_default(struct nic_settings *settings, const struct hardware *hardware,
			  const char *model, bool is_windows);

/* "100Mbit", as the key `rate` takes it; "none" for 0. Returns out. */
enum { NIC_RATE_SIZE = 32 };
const char *nic_rate_text(char out[NIC_RATE_SIZE], uint64_t rate_kbit);

/*
 * All settings of a card; texts last until the definition changes. has_queues and has_mtu are
 * false, so that a running card can be given the result. False: there is no such card.
 */
bool domain_nic_read(const struct hardware *hardware, const char *mac, struct nic_settings *ret);
/* The card must be there. -EINVAL with a sentence: a card of its kind cannot have these. */
int domain_nic_change(struct hardware *hardware, const char *mac,
		      const struct nic_settings *settings, char *ret_why, size_t why_size);

/*
 * These give a card another model or address, and keep its PCI address and its place in the boot
 * order. The card must be there. A model other than virtio loses its queues and its MTU.
 */
void domain_nic_set_model(struct hardware *hardware, const char *mac, const char *model);
void domain_nic_set_mac(struct hardware *hardware, const char *mac, const char *new_mac);

/* Its interface on the node, by a live definition; NULL: it has none. */
const char *domain_nic_tap(const struct hardware *hardware, const char *mac);
/* The VLANs of all cards, and the names of their networks (vlans.h). */
const char *domain_nic_vlans(const struct hardware *hardware);
const char *domain_nic_nets(const struct hardware *hardware);

/* Whether the text is a MAC address: six pairs of hex digits, with colons. */
bool nic_is_mac(const char *text);

#endif
