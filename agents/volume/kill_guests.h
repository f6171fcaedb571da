/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Kills the guests that still use a volume from which this node was cut off. */
#ifndef AGENTS_VOLUME_KILL_GUESTS_H
#define AGENTS_VOLUME_KILL_GUESTS_H

#include "csv/driver/driver.h"

/*
 * Kills all guests that can still write to the volume, the cluster's or not. 0: none is left;
 * -EBUSY with a sentence: some have yet to end, which they cannot while their storage neither
 * answers nor fails. why has VOLUME_WHY_SIZE bytes.
 */
int volume_evict(const struct volume_driver *driver, const struct volume_spec *spec, char *why);

#endif
