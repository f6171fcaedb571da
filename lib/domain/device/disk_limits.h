/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The limits of a disk, for reading and writing together: libvirt's <iotune>. */
#ifndef DOMAIN_DEVICE_DISK_LIMITS_H
#define DOMAIN_DEVICE_DISK_LIMITS_H

#include "domain/edit.h"

/* Zero leaves both as they are. A limit of 0 is none. */
struct disk_limits {
	bool has_rate, has_iops;
	uint64_t bytes_s, iops;
};

/* "rate", "iops"; ends with NULL. */
extern const char *const disk_limit_keys[];

/* Takes one KEY=VALUE as people write it. -EINVAL with a sentence. */
int disk_limits_take(struct disk_limits *limits, const char *key, const char *value, char *ret_why,
		     size_t why_size);

/* False: there is no such disk. */
bool domain_disk_limits_read(const struct hardware *hardware, const char *target,
			     struct disk_limits *ret);
/* Whether it is in a group with another disk: libvirt wants the same limits for all of these. */
bool domain_disk_limits_are_shared(const struct hardware *hardware, const char *target);
/* The disk must be there. A limit replaces those of its kind for reading, writing and bursts. */
void domain_disk_limits_change(struct hardware *hardware, const char *target,
			       const struct disk_limits *limits);

#endif
