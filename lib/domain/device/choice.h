/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses what a request for a new device leaves open, for the commands, the spec, imports and
 * clones. Nobody can see the guest's drivers, so a new device is like those that the guest has.
 */
#ifndef DOMAIN_DEVICE_CHOICE_H
#define DOMAIN_DEVICE_CHOICE_H

#include "domain/definition.h"
#include "domain/device/nic.h"

/* Facts that the definition lacks. A fact that is not known stays zero. */
struct choice {
	bool lacks_virtio;	/* the guest of a machine without disks has no virtio drivers */
	bool follows_disks;	/* a new disk comes after the last one, on the same bus */
	const char *bus;	/* of a new disk, if that is given */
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

/*
 * Takes the first free virtio target, unless the choice says otherwise: administrators add such a
 * disk to make Windows load its driver. The result is taken only if the bus is full. hardware may
 * be NULL without follows_disks.
 */
void choice_target(const struct hardware *hardware, const struct choice *choice,
		   char ret[HARDWARE_TARGET_SIZE]);
/* Returns the bus of the disk that follows_disks goes by, or NULL. */
const char *choice_last_bus(const struct hardware *hardware);
/* Returns the bus of a new disk with that target; it lasts as long as the definition. */
const char *choice_bus(const struct hardware *hardware, const char *target);

#endif
