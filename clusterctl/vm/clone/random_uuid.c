/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/clone/random_uuid.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

bool random_uuid(char ret[DOMAIN_UUID_SIZE], struct ctl_error *ret_error)
{
	uint16_t parts[8];

	if (getrandom(parts, sizeof(parts), 0) != (ssize_t)sizeof(parts)) {
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "cannot get random numbers from the kernel: %s",
					    strerror(errno));
		return false;
	}
	snprintf(ret, DOMAIN_UUID_SIZE, "%04x%04x-%04x-4%03x-%04x-%04x%04x%04x", parts[0], parts[1],
		 parts[2], parts[3] & 0xfff, 0x8000 | (parts[4] & 0x3fff), parts[5], parts[6],
		 parts[7]);
	return true;
}
