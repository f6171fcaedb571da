/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The <hostdev> elements of a definition, by the names of domain/host_devices.h. */
#ifndef DOMAIN_DEVICE_PASSTHROUGH_H
#define DOMAIN_DEVICE_PASSTHROUGH_H

#include "base/buf.h"
#include "domain/edit.h"

/* Appends the names, separated by commas. */
void domain_passthrough_read(const struct hardware *hardware, struct buf *out);

/* Adds and removes devices to match such a list. A device that stays keeps its settings. */
int domain_passthrough_set(struct hardware *hardware, const char *names, char *ret_why,
			   size_t why_size);

#endif
