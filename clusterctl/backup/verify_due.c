/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/verify_due.h"

enum {
	HOUR_MS = 3600 * 1000,
	/* A verification ends after its timer, which must not make the week eight days long. */
	SLACK_MS = 12 * HOUR_MS,
	DUE_MS = 7 * 24 * HOUR_MS - SLACK_MS,
	STEP_IN_MS = 36 * HOUR_MS,
};

bool verify_is_due(uint64_t verified_ms, uint64_t oldest_ms, uint64_t now_ms, bool is_chosen)
{
	/* A date far in the future comes from a wrong clock, and would end all verifications. */
	bool is_known = verified_ms && verified_ms <= now_ms + SLACK_MS;

	if (is_chosen)
		return !is_known || now_ms >= verified_ms + DUE_MS;
	return now_ms >= (is_known ? verified_ms + DUE_MS : oldest_ms) + STEP_IN_MS;
}
