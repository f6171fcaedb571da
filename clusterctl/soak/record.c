/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/record.h"

#include "api/json_field.h"
#include "base/text.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/report/show.h"
#include "process/clock.h"

enum { SILENT_MS = 10 * 60 * 1000 };

#define TIME(ms) text_format_ms((char[TEXT_QUANTITY_SIZE]){ 0 }, (uint64_t)(ms))
#define FIGURE(name) field_number(figures, name)

json_t *soak_record_read(struct ctl *ctl, struct ctl_error *ret_error)
{
	json_auto_t *status = NULL;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return NULL;
	return json_incref(json_object_get(status, "soak")) ?: json_null();
}

bool soak_record_is_silent(const json_t *record)
{
	return field_is(record, "state", "running") &&
	       (json_int_t)clock_wall_ms() > field_number(record, "at_ms") + SILENT_MS;
}

static void print_soak(const struct ctl *ctl, const json_t *record)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	json_int_t ran_ms = field_number(record, "at_ms") - field_number(record, "begun_ms");
	const json_t *figures = json_object_get(record, "figures"), *finding;
	size_t i;

	show_linef(table, "soak", "%s%s, after %s (planned: %s)", field_text(record, "state"),
		   field_number(record, "pairs") ? "" : " without moves",
		   TIME(ran_ms > 0 ? ran_ms : 0), TIME(field_number(record, "for_ms")));
	show_linef(table, "by", "%s", field_text(record, "who"));
	show_linef(table, "writes",
		   "%lld on volume %s; the writes of an --iso guest are never checked",
		   FIGURE("writes"), field_text(record, "volume"));
	show_linef(table, "lost writes", "%lld", FIGURE("lost_writes"));
	if (field_number(record, "pairs"))
		show_linef(table, "moves", "%lld, over %lld of %lld pairs of nodes",
			   FIGURE("moves"), FIGURE("pairs"), field_number(record, "pairs"));
	else
		show_line(table, "moves", "NOT TESTED: only one node takes part");
	if (FIGURE("pause_max_ms"))
		show_linef(table, "move pauses", "median %s, 99 %% within %s, longest %s",
			   TIME(FIGURE("pause_median_ms")), TIME(FIGURE("pause_p99_ms")),
			   TIME(FIGURE("pause_max_ms")));
	show_linef(table, "other pauses", "longest %s", TIME(FIGURE("stall_max_ms")));
	if (FIGURE("cuts"))
		show_linef(table, "power cuts", "%lld; guests resumed writing within %s",
			   FIGURE("cuts"), TIME(FIGURE("failover_max_ms")));
	show_linef(table, "faults", "%lld", FIGURE("faults"));
	json_array_foreach(json_object_get(figures, "findings"), i, finding)
		show_line(table, "fault", json_string_value(finding) ?: "");
	table_write(table, stdout, ctl->colour);
}

int soak_record_show(struct ctl *ctl, json_t *record)
{
	bool runs = field_is(record, "state", "running") && !soak_record_is_silent(record);
	const json_t *figures = json_object_get(record, "figures");

	if (!ctl->json)
		print_soak(ctl, record);
	else if (ctl_print_json(json_incref(record)) != EXIT_OK)
		return EXIT_FAILED;
	ctl->silent = true;
	if (!runs && !field_true(record, "cleaned"))
		ctl_say("The soak test has stopped reporting, and may have left its guests behind. "
			"If they still exist in a few minutes, remove them with clusterctl "
			"validate guests stop");
	if (runs && !ctl->json && !FIGURE("writes"))
		ctl_say("The guests have not written anything yet. If this persists and the nodes "
			"are VMs themselves, stop the soak test and try --emulated");
	if (FIGURE("faults"))
		return EXIT_FAILED;
	return runs || field_is(record, "state", "passed") ? EXIT_OK : EXIT_UNKNOWN;
}

bool soak_command(struct ctl *ctl, const char *body, json_t *fields, json_int_t *ret_op,
		  struct ctl_error *ret_error)
{
	json_auto_t *verdict = NULL;

	if (!ctl_change(ctl, json_pack("{s:s,s:{s:o}}", "do", "command", "command", body, fields),
			&verdict, ret_error))
		return false;
	if (ret_op)
		*ret_op = field_number(verdict, "op");
	return true;
}

bool soak_record_step(struct ctl *ctl, const char *uuid, const char *what, json_t *fields,
		      struct ctl_error *ret_error)
{
	json_object_set_new(fields, "uuid", json_string(uuid));
	return soak_command(ctl, "soak_step", json_pack("{s:s,s:o}", "what", what, "soak", fields),
			    NULL, ret_error);
}
