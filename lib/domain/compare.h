/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_COMPARE_H
#define DOMAIN_COMPARE_H

/*
 * Compares the definition that a VM is made from with the one that it gets. It knows no devices:
 * each element, attribute and text that is missing or different afterwards is a loss. The only
 * exceptions are what belongs to one run of a guest, its identity, and where its images are.
 */

#include "base/buf.h"

enum compare_depth {
	COMPARE_ALL,
	/* The second one has been edited and run elsewhere: only missing elements count. */
	COMPARE_ELEMENTS,
};

/* Appends a line for each loss that `said` lacks; none if either text is no definition. */
void domain_compare(const char *before, const char *after, enum compare_depth depth,
		    const char *said, struct buf *lines);

#endif
