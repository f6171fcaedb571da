/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses what a request for a new device leaves open, for the commands, the spec, imports and
 * clones. Nobody can see the guest's drivers, so a new device is like those that the guest has.
 */
#ifndef DOMAIN_DEVICE_CHOICE_H
#define DOMAIN_DEVICE_CHOICE_H

#include "domain/definition.h"
#include "domain/device/nic.h"

/* What the definition does not tell. Zero is right for what is not known. */
struct choice {
	bool lacks_virtio;	/* the guest of a machine without disks has no virtio drivers */
	bool is_windows;
	/* Tells whether a MAC address or a target is in use outside of the definition. */
	bool (*is_taken)(const void *context, const char *name);
	const void *context;
};

/* The result lasts as long as the definition. hardware and settings may be NULL. */
const char *choice_nic_model(const struct hardware *hardware, const struct choice *choice,
			     const struct nic_settings *settings);

/* Takes the first free address of domain_mac() from a position on. hardware may be NULL. */
void choice_mac(const struct hardware *hardware, const struct choice *choice, const char *seed,
		uint64_t position, char ret[DOMAIN_MAC_SIZE]);

#endif
