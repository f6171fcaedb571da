/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/backup/cluster_backup.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/schedule.h"
#include "messages/backup.h"

/* The clocks of two nodes may differ by so much; a later date comes from a wrong one. */
enum { AHEAD_MS = 60 * MINUTE_MS };

static const Wire__Volume *chosen_store(const struct state *state)
{
	const char *name = state_setting(state, SET_CLUSTER_BACKUP_STORE);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->for_backups && (!*name || strcmp(volume->name, name) == 0))
			return volume;
	}
	return NULL;
}

struct cluster_backup cluster_backup_of(const struct state *state)
{
	const char *seal = state_setting(state, SET_CLUSTER_BACKUP_SEAL);
	struct cluster_backup backup = { .store = chosen_store(state) };
	char *rest;

	backup.is_declined = strcmp(seal, CLUSTER_BACKUP_OFF) == 0;
	backup.is_enabled = *seal && !backup.is_declined;
	backup.seal = backup.is_enabled ? seal : "";
	backup.good_ms = strtoull(state_setting(state, SET_CLUSTER_BACKUP_OUTCOME), &rest, 10);
	backup.problem = rest + (*rest == ' ');
	return backup;
}

uint64_t cluster_backup_due_ms(const struct state *state, uint64_t wall_ms, int32_t utc_offset_s)
{
	const struct cluster_backup backup = cluster_backup_of(state);
	struct schedule schedule;
	uint64_t last_ms;

	if (!backup.is_enabled ||
	    schedule_parse(state_setting(state, SET_CLUSTER_BACKUP_SCHEDULE), &schedule) < 0)
		return 0;
	last_ms = schedule_last_ms(&schedule, wall_ms, utc_offset_s);
	return backup.good_ms < last_ms || backup.good_ms > wall_ms + AHEAD_MS ? last_ms : 0;
}

/* The timers look only a few times an hour, whatever the schedule says. */
static bool is_overdue(const struct state *state, uint64_t age_ms)
{
	struct schedule schedule;

	return schedule_parse(state_setting(state, SET_CLUSTER_BACKUP_SCHEDULE), &schedule) == 0 &&
	       age_ms > 2 * schedule_gap_ms(&schedule) && age_ms > AHEAD_MS;
}

char *cluster_backup_warning(const struct state *state, uint64_t wall_ms)
{
	const struct cluster_backup backup = cluster_backup_of(state);
	uint64_t age_ms = wall_ms > backup.good_ms ? wall_ms - backup.good_ms : 0;
	char time[TEXT_QUANTITY_SIZE];

	if (!backup.is_enabled)
		return backup.store && !backup.is_declined
			       ? mem_printf(MSG_CLUSTER_BACKUP_MISSING, backup.store->name)
			       : NULL;
	if (!backup.store)
		return mem_strdup(MSG_CLUSTER_BACKUP_NO_STORE);
	if (*backup.problem)
		return mem_printf(MSG_CLUSTER_BACKUP_PROBLEM, backup.problem);
	if (!backup.good_ms)
		return mem_strdup(MSG_CLUSTER_BACKUP_NONE_YET);
	if (!is_overdue(state, age_ms))
		return NULL;
	return mem_printf(MSG_CLUSTER_BACKUP_OVERDUE,
			  text_format_ms(time, age_ms - age_ms % MINUTE_MS));
}
