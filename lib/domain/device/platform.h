/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a definition that belong to the mainboard: its firmware, TPM and buses. */
#ifndef DOMAIN_DEVICE_PLATFORM_H
#define DOMAIN_DEVICE_PLATFORM_H

#include <stdbool.h>

#include "domain/edit.h"

bool domain_platform_is_uefi(const struct hardware *hardware);

bool domain_platform_has_tpm(const struct hardware *hardware);
/* Adds an emulated TPM 2.0 unless there is a TPM, or removes all TPMs. */
void domain_platform_set_tpm(struct hardware *hardware, bool has_tpm);

/* Returns the bus of a disk, such as "sata"; "" if the disk is missing or names none. */
const char *domain_platform_bus(const struct hardware *hardware, const char *target);

/* Returns the address of a network card by its position in the definition; NULL behind the last. */
const char *domain_platform_card(const struct hardware *hardware, size_t position);

#endif
