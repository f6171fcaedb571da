/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/candidate.h"

#include <time.h>

#include "backup/chain.h"
#include "backup/pin.h"

uint64_t backup_local_seconds(uint64_t at_ms)
{
	time_t at_s = (time_t)(at_ms / 1000);
	struct tm local = { 0 };

	localtime_r(&at_s, &local);
	return at_s + local.tm_gmtoff > 0 ? (uint64_t)(at_s + local.tm_gmtoff) : 0;
}

struct backup_candidate backup_candidate_of(const struct backup_point *point, const char *cluster)
{
	return (struct backup_candidate){ .local_s = backup_local_seconds(point->at_ms),
					  .is_good = backup_point_seems_good(point),
					  .bytes = backup_point_bytes(point),
					  .for_replica = point->for_replica,
					  .is_scheduled = backup_point_may_be_scheduled(point),
					  .is_foreign = backup_point_is_foreign(point, cluster),
					  .is_pinned = backup_pin_read(point).is_pinned,
					  .is_partial = backup_point_is_partial(point) };
}

void backup_candidates_keep_checked(const struct backup_catalogue *catalogue, uint64_t unchecked,
				    struct backup_candidate *candidates)
{
	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		if (!point->flaw && point->sequence < unchecked && backup_point_seems_good(point)) {
			candidates[i].is_kept = true;
			return;
		}
	}
}
