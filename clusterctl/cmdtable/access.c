/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl access, relay and key. */
#include "clusterctl/cmdtable/pages.h"

static const char *const roles[] = { "reader", "owner", "operator", "administrator", NULL };

static const struct cli_command commands[] = {
	{
		.words = "access list",
		.role = ROLE_READER,
		.run = cmd_access_list,
		.brief = "list the roles that have been granted",
		.help = "Lists who has been granted which role, and for which VMs. Root and the "
			"members of the three local groups have their roles without a grant.",
		.example = "  clusterctl access list",
	},
	{
		.words = "access grant",
		.args = { { "WHO", CLI_TEXT, CLI_ONE }, { "ROLE", CLI_TEXT, CLI_ONE, roles } },
		.options = { { "vms", "tag=TAG", "only for the VMs with this tag" }, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_access_grant,
		.brief = "give a role to a user, a group or a key",
		.help = "Gives a role on all nodes to WHO, which is user:NAME, group:NAME or "
			"key:NAME. The grant replaces one that WHO has for the same VMs. A scope "
			"limits what WHO may change; it hides nothing.",
		.example = "  clusterctl access grant group:vm-admins administrator\n"
			   "  clusterctl access grant group:dba owner --vms tag=db",
	},
	{
		.words = "access revoke",
		.args = { { "WHO", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "vms", "tag=TAG|all", "revoke only the grant for these VMs" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_access_revoke,
		.brief = "take roles back",
		.help = "Revokes the grants of WHO on all nodes, and closes the screens and "
			"consoles that they allowed.",
		.example = "  clusterctl access revoke group:dba --vms tag=db",
	},
	{
		.words = "access check",
		.role = ROLE_READER,
		.args = { { "WHO", CLI_TEXT, CLI_OPTIONAL }, { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_access_check,
		.brief = "show what somebody may do, and by which grant",
		.help = "Shows the role and the grants that a user, group:NAME or key:NAME has on "
			"this node, by default your own. With the NAME of a VM, it also shows what "
			"they may do to that VM.",
		.example = "  clusterctl access check alice db1",
	},
	{
		.words = "relay",
		.options = { { "read-only", NULL,
			       "use the reader role, whichever user runs the command" } },
		.run = cmd_relay,
		.brief = "speak the control protocol on stdin and stdout",
		.help = "Reads one JSON request per line from stdin, and writes the replies to "
			"stdout, one record per line. Programs run this command over SSH.",
		.example = "  clusterctl relay --read-only",
	},
	{
		.words = "key list",
		.run = cmd_key_list,
		.brief = "list the keys for the HTTPS API",
		.help = "Lists the keys that programs use to access clusterd-gate. Secrets are not "
			"shown.",
		.example = "  clusterctl key list",
	},
	{
		.words = "key add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "role", "reader|operator|administrator",
			  "what the key is allowed to do (default reader)" },
			{ "for", "TIME", "how long the key is valid (default 90d)", CLI_TIME },
			{ "from", "NETWORK",
			  "accept the key only from this network", .repeats = true },
		},
		.flags = CLI_CHANGES,
		.run = cmd_key_add,
		.brief = "create a key for the HTTPS API",
		.help = "Creates a key that works on all nodes, and prints its secret. The secret "
			"is shown only once.",
		.example = "  clusterctl key add ci --role operator --for 30d --from 10.0.0.0/8",
	},
	{
		.words = "key remove",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_key_remove,
		.brief = "revoke a key immediately",
		.help = "Revokes a key on all nodes, and closes the streams that were opened with "
			"it.",
		.example = "  clusterctl key remove ci",
	},
	{
		.words = "__session",
		.args = { { "KIND", CLI_TEXT, CLI_ONE }, { "USER", CLI_TEXT, CLI_ONE },
			  { "WHAT", CLI_TEXT, CLI_ONE } },
		.flags = CLI_HIDDEN | CLI_RAW,
		.run = cmd_session,
		.brief = "serve a client of the daemon",
		.help = "The daemon runs this command to serve screens, consoles and remote "
			"commands.",
	},
	{
		.words = "__disk-new",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "DISK", CLI_TEXT, CLI_ONE } },
		.flags = CLI_HIDDEN | CLI_RAW,
		.run = cmd_disk_new,
		.brief = "create an empty image",
		.help = "A relay runs this command to handle a disk-new request.",
	},
	{
		.words = "__media",
		.flags = CLI_HIDDEN,
		.run = cmd_media,
		.brief = "list the ISO files on volumes",
		.help = "A relay runs this command to handle a media request.",
	},
};

const struct cli_page page_access = {
	.name = "access",
	.title = "People and programs",
	.brief = "roles and grants, and how programs access a cluster",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
