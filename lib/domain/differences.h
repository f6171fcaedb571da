/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_DIFFERENCES_H
#define DOMAIN_DIFFERENCES_H

/*
 * The differences between two definitions, as old and new values for people. A key is a path such
 * as "memory" or "disk vda/driver cache". An element that only one of them has is one line of XML.
 * No value holds what domain_blank_for_report() removes.
 */

#include <stdbool.h>

typedef void domain_difference_fn(void *context, const char *key, const char *before,
				  const char *after);

/*
 * Calls found() for each difference but that of the names. Returns whether they also differ in
 * parts that must not be shown, or cannot be read.
 */
bool domain_differences(const char *before, const char *after, domain_difference_fn *found,
			void *context);

#endif
