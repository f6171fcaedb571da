/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_DRIFT_H
#define VALIDATE_DRIFT_H

/*
 * Drift is a change on a node since it was validated: a version, a setting, hardware. Which
 * findings count stands in the table of drift.c: those that stay as they are until an administrator
 * changes something. A value that is unknown now, or was then, is no difference.
 */

#include <stdbool.h>

#include "validate/finding.h"

/* Does a finding of that name count? */
bool drift_counts(const char *name);

/*
 * Adds a finding for each difference, whose value is the difference in words of 250 bytes at most:
 * "QEMU 8.2.0 (was 7.2.9)", "bridge br7 is gone". A difference keeps its words as long as it
 * exists, whatever else comes or goes, so it can be recognised by them.
 */
void drift_compare(const struct findings *then, const struct findings *now,
		   struct findings *changes);
/*
 * Adds a finding for each thing of the baseline of which nothing is known now. Its value is the
 * subject with which a difference about that thing begins: "QEMU".
 */
void drift_unknown_subjects(const struct findings *then, const struct findings *now,
			    struct findings *subjects);

#endif
