/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The range of protocols that this version speaks. */
#include "wire/frame.h"

/*
 * A change that another version could not read, or a limit that is raised (limits.c), is a new
 * protocol: max grows by one, and min stays until no version is left that needs it. A change that
 * only affects apply is a feature level instead (clusterd/core/state/feature.h).
 *
 *	1	since the first version
 */
const struct frame_protocols frame_protocols = { .min = 1, .max = 1 };
