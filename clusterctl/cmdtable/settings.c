/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl settings. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "settings get",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_SETTING, CLI_OPTIONAL } },
		.run = cmd_settings_get,
		.brief = "show all settings, or the value of one",
		.help = "Lists all settings with their value, default and description, or prints "
			"the value of one setting.",
		.example = "  clusterctl settings get migration.max_downtime_ms",
	},
	{
		.words = "settings set",
		.args = { { "NAME", CLI_SETTING, CLI_ONE }, { "VALUE", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_settings_set,
		.brief = "change a setting",
		.help = "Changes a setting on all nodes at once. To reset a setting, use 'default' "
			"as the VALUE.",
		.example = "  clusterctl settings set vm.stop_timeout_s 90",
	},
};

const struct cli_page page_settings = {
	.name = "settings",
	.title = "Settings",
	.brief = "settings that all nodes of a cluster share",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
