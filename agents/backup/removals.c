/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/backup/removals.h"

#include <stdio.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text.h"

enum { REMOVALS_BYTES_MAX = 4 << 20 };

json_t *removals_read(const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_REMOVALS, vm_path);
	_cleanup_(json_decrefp) json_t *noted = NULL;

	backup_file_read_json(path, REMOVALS_BYTES_MAX, &noted);
	return json_is_object(noted) ? steal_ptr(noted) : json_object();
}

void removals_add(json_t *removals, const struct backup_point *point)
{
	json_object_set_new(removals, point->name,
			    json_pack("{sI sb}", "at_ms", (json_int_t)point->at_ms, "for_replica",
				      point->for_replica));
}

void removals_save(const json_t *removals, const char *vm_path)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_REMOVALS, vm_path);

	if (json_object_size(removals))
		backup_file_write_json(path, removals);
}

/* Those that are gone, and were made after that moment; for the caller to free. */
static char *name_gone(const json_t *removals, const char *vm_path, uint64_t after_ms,
		       bool only_backups)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	const char *name;
	json_t *point;

	json_object_foreach((json_t *)removals, name, point) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, name);

		if (text_valid_name(name, BACKUP_NAME_MAX) &&
		    (uint64_t)json_integer_value(json_object_get(point, "at_ms")) >= after_ms &&
		    !(only_backups && json_is_true(json_object_get(point, "for_replica"))) &&
		    backup_point_is_gone(path))
			argv_add(&names, name);
	}
	return backup_names_text(&names);
}

void removals_tell(const json_t *removals, const char *vm_path, struct backup_work *work)
{
	const Wire__BackupOrder *order = work->order;
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_REMOVALS, vm_path);
	_cleanup_(freep) char *all = name_gone(removals, vm_path, 0, false);
	/* The points that replicas make all day would push all other events out of the log. */
	_cleanup_(freep) char *told =
		name_gone(removals, vm_path, 0, order->frequent && !order->by_hand);

	if (*all)
		fprintf(stderr, "backup of=%s removed=\"%s\"\n", vm_path, all);
	snprintf(work->board->removed, sizeof(work->board->removed), "%s", told);
	for (size_t i = 0; i < order->n_backlogs; i++) {
		const Wire__BackupBacklog *backlog = order->backlogs[i];
		_cleanup_(freep) char *unsent =
			name_gone(removals, vm_path, backlog->after_ms + 1, true);

		if (*unsent)
			backup_work_remark(work,
					   "%s will not receive these backups, because backup_keep "
					   "removed them before they were sent: %s", backlog->peer,
					   unsent);
	}
	unlink(path);
}
