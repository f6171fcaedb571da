/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a definition that belong to the mainboard: its type, firmware, TPM and buses. */
#ifndef DOMAIN_DEVICE_PLATFORM_H
#define DOMAIN_DEVICE_PLATFORM_H

#include <stdbool.h>

#include "domain/edit.h"

/* Returns the machine type without its version, such as "q35" or "pc", for the caller to free. */
char *domain_platform_machine(const struct hardware *hardware);
bool domain_platform_is(const struct hardware *hardware, const char *machine);
/*
 * Changes the machine type to "q35" or "pc". libvirt then chooses all PCI addresses anew, and IDE
 * drives of a new q35 move to SATA. -EINVAL with a sentence: the VM needs its present type.
 */
int domain_platform_set_machine(struct hardware *hardware, const char *machine, char *ret_why,
				size_t why_size);

bool domain_platform_is_uefi(const struct hardware *hardware);
/* UEFI comes without Secure Boot. variables NULL: domain_read() puts their file beside a disk. */
void domain_platform_set_uefi(struct hardware *hardware, const char *variables);
void domain_platform_set_bios(struct hardware *hardware);

bool domain_platform_has_tpm(const struct hardware *hardware);
/* Adds an emulated TPM 2.0 unless there is a TPM, or removes all TPMs. */
void domain_platform_set_tpm(struct hardware *hardware, bool has_tpm);

/* Returns the bus of a disk, such as "sata"; "" if the disk is missing. */
const char *domain_platform_bus(const struct hardware *hardware, const char *target);

/* Returns the address of a network card by its position in the definition; NULL behind the last. */
const char *domain_platform_card(const struct hardware *hardware, size_t position);

#endif
