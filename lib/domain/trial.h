/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TRIAL_H
#define DOMAIN_TRIAL_H

/*
 * The forms in which libvirt is asked whether it could start a definition.
 *
 * libvirt judges a definition when it builds QEMU's command line. But even if it only prints that
 * line, it creates taps and opens a TPM or a device of the host. So it gets only the kinds of
 * devices for which it opens nothing, and its parser alone gets the others.
 */

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "domain/edit.h"

/* The whole definition, for the parser of libvirt's test driver. */
void domain_trial_whole(const struct hardware *definition, struct buf *out);
/*
 * The definition without anything of the host. A disk that takes the same PCI address and place in
 * the boot order stands in for each device that is left out. for_parser: for the test driver.
 */
void domain_trial_harmless(const struct hardware *definition, bool for_parser, struct buf *out);

/* The model of the next network card that libvirt passes on unchecked; begin with *at = 0. */
const char *domain_trial_next_model(const struct hardware *definition, size_t *at);

/* Sets such as "0-7,16" as the kernel prints them; "" is not known. */
struct trial_host {
	const char *possible_cpus, *online_cpus, *numa_nodes;
};
/* Whether it is pinned to a CPU or NUMA node that the host lacks; out gets a clause about that. */
bool domain_trial_host_lacks(const struct hardware *definition, const struct trial_host *host,
			     struct buf *out);

#endif
