/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/vm_backup.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/report/show.h"
#include "process/clock.h"

bool vm_backup_is_used(const json_t *vm)
{
	const json_t *backup = json_object_get(vm, "backup");

	return *field_text(backup, "schedule") || json_is_object(json_object_get(backup, "last"));
}

/* "3 h ago", for free(). */
static char *point_age(const json_t *point)
{
	json_int_t minutes = ((json_int_t)clock_wall_ms() - field_number(point, "at_ms")) / 60000;

	if (minutes < 2 * 60)
		return mem_printf("%d min ago", minutes < 0 ? 0 : (int)minutes);
	if (minutes < 2 * 24 * 60)
		return mem_printf("%d h ago", (int)(minutes / 60));
	return mem_printf("%" JSON_INTEGER_FORMAT " days ago", minutes / (24 * 60));
}

/* A VM that has just changed sides has made no point here, but the store has one of it. */
static const json_t *newest_point(const json_t *vm)
{
	const json_t *last = json_object_get(json_object_get(vm, "backup"), "last"), *replica;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "site"), "replicas"), i, replica)
		if (!json_is_object(last) && !field_true(replica, "vault"))
			last = json_object_get(replica, "sent");
	return last;
}

void vm_backup_cell(struct table *table, const json_t *vm)
{
	const json_t *backup = json_object_get(vm, "backup"), *last = newest_point(vm);
	_cleanup_(freep) char *age = json_is_object(last) ? point_age(last) : NULL;

	table_cell_toned(table, field_true(backup, "overdue") ? TABLE_WARN : TABLE_PLAIN,
			 *field_text(backup, "spoilt") ? "spoilt"
			 : age ? age : vm_backup_is_used(vm) ? "none yet" : "no schedule");
}

static void line_of_job(struct table *table, const json_t *job)
{
	json_int_t total = field_number(job, "total");
	const char *node = field_text(job, "node_name");
	_cleanup_(freep) char *part =
		total > 0 && field_is(job, "state", "copying")
			? mem_printf(", %d %%",
				     (int)((double)field_number(job, "done") * 100 / (double)total))
			: mem_strdup("");

	show_linef(table, "backup job", "%s%s%s%s", field_text(job, "state"), *node ? " on " : "",
		   node, part);
}

static void line_of_replica(struct table *table, const json_t *replica)
{
	const json_t *sent = json_object_get(replica, "sent");
	_cleanup_(freep) char *age = json_is_object(sent) ? point_age(sent) : NULL;
	json_int_t every_s = field_number(replica, "every_s"),
		   total = field_number(replica, "total");
	_cleanup_(buf_free) struct buf line = { 0 };
	char time[TEXT_QUANTITY_SIZE];

	buf_printf(&line, "at %s, %s%s; %s%s", field_text(replica, "peer"),
		   every_s ? "every " : "each backup",
		   every_s ? text_format_ms(time, (uint64_t)every_s * 1000) : "",
		   age ? "newest restore point " : "no restore point yet", age ? age : "");
	if (field_true(replica, "paused"))
		buf_append_str(&line, "; paused");
	else if (total > 0)
		buf_printf(&line, "; sending, %d %%",
			   (int)((double)field_number(replica, "done") * 100 / (double)total));
	show_line(table, "replica", buf_str(&line));
}

void vm_backup_lines(struct table *table, const json_t *vm)
{
	const json_t *backup = json_object_get(vm, "backup"), *last = newest_point(vm);
	_cleanup_(freep) char *age = json_is_object(last) ? point_age(last) : NULL;
	const char *schedule = field_text(backup, "schedule");
	const json_t *replica;
	size_t i;

	if (!json_is_object(backup))
		return;
	show_line(table, "backup", *schedule ? schedule : "no");
	show_line(table, "backup policy", field_text(backup, "policy"));
	show_line(table, "backup_to", field_text(backup, "store"));
	show_line(table, "backup_keep", field_text(backup, "keep"));
	if (*field_text(backup, "skip"))
		show_line(table, "backup_skip", field_text(backup, "skip"));
	if (age)
		show_linef(table, "last backup", "%s, %s%s%s", age, field_text(last, "point"),
			   *field_text(backup, "spoilt") ? "; but " : "",
			   field_text(backup, "spoilt"));
	else
		show_line(table, "last backup",
			  "none since the VM was added; vm backup list shows earlier ones");
	if (json_is_object(json_object_get(backup, "job")))
		line_of_job(table, json_object_get(backup, "job"));
	json_array_foreach(json_object_get(json_object_get(vm, "site"), "replicas"), i, replica)
		line_of_replica(table, replica);
}
