/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A validation for people: a table, what to do, and what is new. */
#include "clusterctl/validate/report.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/client/session.h"
#include "clusterctl/report/show.h"

static enum table_tone tone_of(const char *result)
{
	return strcmp(result, "pass") == 0   ? TABLE_GOOD
	       : strcmp(result, "warn") == 0 ? TABLE_WARN
	       : strcmp(result, "fail") == 0 ? TABLE_BAD
					     : TABLE_PLAIN;
}

static void print_checks(const struct ctl *ctl, const json_t *list)
{
	static const char *const columns[] = { "CHECK", "RESULT", "NODES", "FOUND", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *check;
	size_t i;

	json_array_foreach(list, i, check) {
		_cleanup_(freep) char *nodes = show_texts(json_object_get(check, "nodes"));
		const char *result = field_text(check, "result");

		table_cell(table, field_text(check, "check"));
		table_cell_toned(table, tone_of(result), result);
		table_cell(table, nodes);
		table_cell(table, field_text(check, "detail"));
	}
	table_fit(table, ctl->width);
	table_write(table, stdout, ctl->colour);
}

static void print_remedies(const json_t *list)
{
	const char *head = "\nWhat to do:\n";
	const json_t *check;
	size_t i;

	json_array_foreach(list, i, check) {
		if (tone_of(field_text(check, "result")) < TABLE_WARN)
			continue;
		printf("%s%s: %s\n", head, field_text(check, "check"), field_text(check, "remedy"));
		head = "";
	}
}

static void print_last(const json_t *last)
{
	_cleanup_(freep) char *fresh = show_texts(json_object_get(last, "new"));
	_cleanup_(freep) char *gone = show_texts(json_object_get(last, "gone"));
	char time[SHOW_TIME_SIZE];

	if (!json_is_object(last))
		return;
	printf("\nSince %s: ", show_time(time, field_number(last, "at_ms")));
	if (*fresh)
		printf("new problems: %s%s", fresh, *gone ? "; " : "\n");
	if (*gone)
		printf("resolved: %s\n", gone);
	if (!*fresh && !*gone)
		printf("no new problems, and none resolved\n");
}

void validation_print(const struct ctl *ctl, const json_t *validation)
{
	const json_t *list = json_object_get(validation, "checks");

	print_checks(ctl, list);
	print_remedies(list);
	print_last(json_object_get(validation, "last"));
	printf("\nTo see which failures the cluster survives, run clusterctl survives.\n");
	printf("\n%" JSON_INTEGER_FORMAT " passed, %" JSON_INTEGER_FORMAT " warn, %"
	       JSON_INTEGER_FORMAT " failed\n", field_number(validation, "passed"),
	       field_number(validation, "warned"), field_number(validation, "failed"));
}
