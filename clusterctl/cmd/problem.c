/* SPDX-License-Identifier: GPL-2.0-or-later */
/* problem list, acknowledge and reopen: warnings that somebody knows of are set apart. */
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "wire/limits.h"

static void row_of_problem(struct table *table, const json_t *problem, void *context)
{
	_cleanup_(freep) char *known = show_acknowledgement(problem);
	bool is_critical = field_is(problem, "severity", "critical");

	table_cell(table, field_text(problem, "id"));
	table_cell_toned(table, is_critical ? TABLE_BAD : *known ? TABLE_PLAIN : TABLE_WARN,
			 field_text(problem, "severity"));
	table_cell(table, known);
	table_cell(table, field_text(problem, "text"));
}

int cmd_problem_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "ID", "LEVEL", "ACKNOWLEDGED", "PROBLEM", NULL };
	static const struct show_list list = {
		.verb = "problems", .columns = columns, .row = row_of_problem, .undated = true,
		.empty = "There are no problems.",
	};

	return show_list(ctl, &list);
}

static bool may_acknowledge(const json_t *problem, const char *id, struct ctl_error *ret_error)
{
	if (!problem) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "there is no problem '%s'; it may have ended or "
					    "changed: see clusterctl problem list", id);
		return false;
	}
	return field_is(problem, "severity", "warning") ||
	       CTL_REFUSE(ret_error, "wrong-state",
			  "only a warning can be acknowledged, and this problem is critical: %s",
			  field_text(problem, "text"));
}

int cmd_problem_acknowledge(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = {
		.name = cli_word(call, 0),
		.done = "warning %s is acknowledged until it ends or changes",
	};
	struct ctl_error error = { 0 };
	json_auto_t *problems = NULL;
	const char *text;

	if (!ctl_ask_list(ctl, ctl_request("problems"), &problems, &error) ||
	    !may_acknowledge(field_find(problems, "id", change.name), change.name, &error))
		return ctl_fail(ctl, &error);
	text = field_text(field_find(problems, "id", change.name), "text");
	return change_command(ctl, "acknowledgement_set",
			      json_pack("{s:s,s:s%,s:s}", "problem", change.name, "text", text,
					wire_text_fit(text, WIRE_TEXT_MAX), "reason",
					cli_value(call, "reason") ?: ""),
			      &change);
}

int cmd_problem_reopen(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0),
				       .done = "warning %s is no longer acknowledged" };

	return change_command(ctl, "acknowledgement_set",
			      json_pack("{s:s,s:s}", "what", "withdraw", "problem", change.name),
			      &change);
}
