/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/long_work.h"

enum { LEAST_MS = 48 * 3600 * 1000, SLOWEST_BYTES_S = 32 << 20 };

uint64_t peer_long_work_ms(const struct backup_point *point)
{
	uint64_t ms = LEAST_MS;

	for (size_t i = 0; point && i < point->n_disks; i++)
		ms += point->disks[i].size / SLOWEST_BYTES_S * 1000;
	return ms;
}
