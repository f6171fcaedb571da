/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster's own backup is enabled or disabled, or has an outcome (cluster_backup.h). */
#include "clusterd/core/backup/cluster_backup.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/backup.h"

static void take_seal(struct apply *apply, const Wire__Setting *record)
{
	const uint64_t outcome = SET_CLUSTER_BACKUP_OUTCOME + 1;

	if (!apply_cluster_allows(apply, CLUSTER_ASK_KEYS))
		return;
	apply_put(apply, record);
	if (state_get(apply->state, WIRE__TABLE__TABLE_SETTING, outcome))
		state_del(apply->state, WIRE__TABLE__TABLE_SETTING, outcome, apply->update);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
		    cluster_backup_of(apply->state).is_enabled ? MSG_CLUSTER_BACKUP_ENABLED
							       : MSG_CLUSTER_BACKUP_DISABLED,
		    apply->command->who);
}

/* All nodes repeat a backup that fails, so only the first failure in a row is an event. */
static void take_outcome(struct apply *apply, const Wire__Setting *record)
{
	struct cluster_backup backup = cluster_backup_of(apply->state);
	const uint64_t good_ms = backup.good_ms;
	const bool was_failing = *backup.problem;

	apply_put(apply, record);
	backup = cluster_backup_of(apply->state);
	if (backup.good_ms != good_ms)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
			    MSG_CLUSTER_BACKUP_DONE, node_name(apply->state, apply->command->node));
	if (*backup.problem && !was_failing)
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster",
			    MSG_CLUSTER_BACKUP_PROBLEM, backup.problem);
}

void apply_cluster_backup_set(struct apply *apply, const Wire__Setting *record)
{
	if (record->id == SET_CLUSTER_BACKUP_SEAL + 1)
		take_seal(apply, record);
	else
		take_outcome(apply, record);
}
