/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's certificates between rekeys: when they expire, and their renewal. */
#ifndef AGENTS_KEYS_CERTIFICATES_H
#define AGENTS_KEYS_CERTIFICATES_H

#include <jansson.h>
#include <stdbool.h>

#include "join/pki.h"

/* Whether this node has the key of that CA. */
bool certificates_are_own(const struct pki *pki);

/*
 * Renews those of the cluster's own CAs that end soon. Returns a CertificateReport. Failures go to
 * stderr, and show as an expiry that comes near. node: this one, as the verb rekey has it.
 */
json_t *certificates_tend(const json_t *node);

#endif
