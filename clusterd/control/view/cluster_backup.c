/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of the cluster's own backup. */
#include "clusterd/control/view/backup.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/backup/cluster_backup.h"

static const struct view_field cluster_backup_fields[] = {
	{ "enabled", BOOLEAN, "scheduled cluster backups are enabled" },
	{ "seal", TEXT, "the backup key, encrypted with the nodes' secret key" },
	{ "store", TEXT, "the volume that stores the backups; `\"\"`: none" },
	{ "keep", TEXT, "the setting `cluster_backup.keep`" },
	{ "last_ms", NUMBER, "when the last good backup was created; 0: none" },
	{ "due_ms", NUMBER, "the scheduled time of a backup that is still due; 0: none" },
	{ "warning", TEXT, "a warning if the backup is missing, has failed or is overdue" },
	{ "restored_ms", NUMBER, "the date of the records that were last restored; 0: none" },
	{ "restored_at_ms", NUMBER, "when they were restored; 0: never" },
	{ 0 },
};
const struct view_table view_cluster_backup_table = { "Cluster backup", NULL,
						      cluster_backup_fields };

json_t *view_cluster_backup(const struct view *view)
{
	const struct view_source *source = view->source;
	const struct state *state = source->state;
	const Wire__Forced *forced = state_cluster(state) ? state_cluster(state)->forced : NULL;
	_cleanup_(freep) char *warning = cluster_backup_warning(state, source->wall_ms);
	const struct cluster_backup backup = cluster_backup_of(state);
	json_t *json = json_object();

	view_set_bool(json, "enabled", backup.is_enabled);
	view_set_text(json, "seal", backup.seal);
	view_set_text(json, "store", backup.store ? backup.store->name : "");
	view_set_text(json, "keep", state_setting(state, SET_CLUSTER_BACKUP_KEEP));
	view_set_number(json, "last_ms", backup.good_ms);
	view_set_number(json, "due_ms",
			cluster_backup_due_ms(state, source->wall_ms, source->utc_offset_s));
	view_set_text(json, "warning", warning ? warning : "");
	view_set_number(json, "restored_ms", forced && forced->restore ? forced->last_ms : 0);
	view_set_number(json, "restored_at_ms", forced && forced->restore ? forced->time_ms : 0);
	return json;
}
