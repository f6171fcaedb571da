/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cluster adopts a change of a running guest into the stored definition. That definition may
 * have an edit for the next start which no digest shows (domain/hardware.h): of the CPU, the clock,
 * a serial number, or the description. The adoption must not undo it.
 */
#ifndef DOMAIN_ADOPTION_H
#define DOMAIN_ADOPTION_H

#include "wire/schema.pb-c.h"

struct adoption {
	const char *before, *running; /* the guest's definition before and after its change */
	const char *stored;
	const Wire__Essence *stored_essence;
};

/*
 * Returns the stored definition with the guest's change, for free(). Where both have changed the
 * same value, the guest's counts. essence is that of the guest, and becomes that of the result.
 * NULL: the two cannot be joined, and essence is unchanged.
 */
char *domain_adopt(const struct adoption *adoption, Wire__Essence *essence);

#endif
