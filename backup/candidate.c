/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/candidate.h"

#include <time.h>

#include "backup/chain.h"
#include "backup/pin.h"
#include "base/mem.h"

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

const char *backup_point_retention(const struct backup_point *point)
{
	/* A point records no default, but its block sums show that the feature level was 3. */
	const char *usual = point->has_block_sums ? RETENTION_DEFAULT_LEVEL_3 : RETENTION_DEFAULT;

	return backup_point_setting(point, "backup_keep") ?: usual;
}

void backup_need_add(struct backup_need *need, const char *keep)
{
	_cleanup_(freep) char *before = need->keep;

	need->keep = retention_widen(before ?: keep, keep) ?: mem_strdup(keep);
	need->overflows |= !retention_covers(need->keep, keep);
}

void backup_need_add_points(struct backup_need *need, const struct backup_catalogue *catalogue)
{
	const char *complete = NULL;

	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		if (point->flaw || *point->from)
			continue;
		need->has_backup |= !point->for_replica;
		if (complete && !backup_point_is_foreign(point, complete))
			continue;
		backup_need_add(need, backup_point_retention(point));
		if (backup_point_setting(point, "backup_keep") &&
		    !backup_point_setting(point, "keep_by_policy"))
			complete = point->cluster;
	}
}

/* Both ids are positions in a log, but a point that names no cluster may be of an earlier one. */
static bool precedes(const struct backup_point *point, const struct backup_vm_record *vm)
{
	return vm->id && !point->flaw &&
	       (point->job < vm->id || (!*point->cluster && point->at_ms < vm->born_ms));
}

const char *backup_candidates_keep_earlier(const struct backup_catalogue *catalogue,
					   const struct backup_vm_record *vm,
					   struct backup_candidate *candidates)
{
	const char *longer = NULL;
	bool has_saved = false;

	for (size_t i = catalogue->n; i-- > 0;) {
		const struct backup_point *point = catalogue->points[i];

		if (!longer && !candidates[i].is_foreign && precedes(point, vm) &&
		    !retention_covers(vm->keep, backup_point_retention(point)))
			longer = backup_point_retention(point);
		if (longer && !point->flaw && !candidates[i].is_kept)
			has_saved = candidates[i].is_kept = true;
	}
	return has_saved ? longer : NULL;
}
