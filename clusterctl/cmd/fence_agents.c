/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence agents: the installed fence agents, and the parameters of each. */
#include <glob.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "conf/conf.h"

static void row_of_agent(struct table *table, const json_t *agent, void *context)
{
	table_cell(table, field_text(agent, "agent"));
}

static int list_agents(struct ctl *ctl)
{
	static const char *const columns[] = { "AGENT", NULL };
	json_auto_t *agents = json_array();
	glob_t found = { 0 };

	glob("/usr/sbin/fence_*", 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		json_array_append_new(agents, json_pack("{s:s}", "agent",
							strrchr(found.gl_pathv[i], '/') + 1));
	globfree(&found);
	return show_records(ctl, &(struct show_list){
		.columns = columns, .row = row_of_agent,
		.empty = "This node has no fence agents. Install the package fence-agents.",
	}, agents);
}

static void row_of_parameter(struct table *table, const json_t *parameter, void *context)
{
	_cleanup_(freep) char *choices = show_texts(json_object_get(parameter, "choices"));
	const char *type =
		field_true(parameter, "secret") ? "secret" : field_text(parameter, "type");

	table_cell(table, field_text(parameter, "name"));
	table_cell(table, *choices ? choices : type);
	table_cell(table, field_true(parameter, "required") ? "yes" : "");
	table_cell(table, field_text(parameter, "default"));
	table_cell(table, field_text(parameter, "description"));
}

int cmd_fence_agents(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "PARAMETER", "VALUE",   "REQUIRED",
					       "DEFAULT",   "MEANING", NULL };
	_cleanup_(subprocess_free) struct subprocess program = { 0 };
	_cleanup_(conf_free) struct conf conf = { 0 };
	json_auto_t *form = NULL;
	char why[CONF_WHY_SIZE];
	int r;

	if (!call->words_n)
		return list_agents(ctl);
	conf_of_node(&conf, why);
	argv_addf(&program.words, "%s/clusterd-agent-fence", conf.agent_dir);
	argv_add_all(&program.words, "--form", cli_word(call, 0), NULL);
	r = subprocess_run(&program);
	form = r == 0 ? json_loads(buf_str(&program.out), 0, NULL) : NULL;
	if (!form) {
		_cleanup_(freep) char *said = program.out.len ? mem_strdup(buf_str(&program.out))
							      : subprocess_why(&program, r);
		struct ctl_error error = ctl_error_make(EXIT_FAILED, "invalid", "%.*s",
							(int)strcspn(said, "\n"), said);

		return ctl_fail(ctl, &error);
	}
	json_object_set_new(form, "agent", json_string(cli_word(call, 0)));
	if (ctl->json)
		return ctl_print_json(json_incref(form));
	return show_records(ctl, &(struct show_list){ .columns = columns, .row = row_of_parameter,
						      .empty = "The agent has no parameters." },
			    json_object_get(form, "parameters"));
}
