/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that this version has, and what the next one adds. */
#include "tests/next/next.h"

#define FEATURE_MAX FEATURE_NEXT

/* The schema is that of tests/next/schema.sed only where it is recompiled. */
#ifdef WITH_NEXT_SCHEMA
#define FEATURE_MORE_FIELDS \
	{ &wire__vm__descriptor, 900, FEATURE_NEXT }, \
	{ &wire__node_facts__descriptor, 900, FEATURE_NEXT }, \
	{ &wire__command__descriptor, 900, FEATURE_NEXT },
#define FEATURE_MORE_VALUES { &wire__vm__priority__descriptor, 9, FEATURE_NEXT },
#endif

#include "clusterd/core/state/feature_table.c"
