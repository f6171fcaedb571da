/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands that ask the planner: headroom, balance, plan, why and others. */
#include "clusterctl/cmdtable/pages.h"
#include "clusterctl/plan/query.h"

#define OF_SNAPSHOT                                                                                \
	{                                                                                          \
		"snapshot", "FILE", \
			"plan for the cluster described in this file (see plan export)", CLI_FILE \
	}

#define PLAN_OR_NOW                                                                                \
	{ "plan", NULL, "only show what would be done (the default)" },                            \
	{                                                                                          \
		"now", NULL, "apply the plan: live-migrate the VMs" \
	}

#define BY_UNIT \
	{ "by", "node|domain", "what counts as one failure (default: placement.failure_unit)" }

static const struct cli_command commands[] = {
	{
		.words = "survives",
		.role = ROLE_READER,
		.args = { { "NODE", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "while", "drain|off",
			  "assume that NODE is drained, or drained and switched off" },
			{ "show", "FAILURE", "show every VM of one failure, like node/n1" },
			{ "ignore", "FAILURE,...", "leave out these failures, or kinds like link" },
			{ "all", NULL, "also list the survived failures of a large cluster" },
			{ "brief", NULL, "show only the summary, without the table" },
		},
		.run = cmd_survives,
		.brief = "show what happens if anything fails",
		.help = "Shows a summary, and one row for each thing that can fail: a node, its "
			"power and BMC, a failure domain, a link, a fence device, a node's path to "
			"a volume, a volume, and an uplink. The exit status is 0 if all is "
			"survived, 1 if VMs would be down or late, 2 if the cluster would lose its "
			"quorum, and 3 if that is unknown.",
		.example = "  clusterctl survives\n"
			   "  clusterctl survives --show power/n1\n"
			   "  clusterctl survives --while drain n2",
	},
	{
		.words = "headroom",
		.role = ROLE_READER,
		.options = { OF_SNAPSHOT, BY_UNIT },
		.run = cmd_headroom,
		.brief = "check whether all VMs still fit if any node fails",
		.help = "Shows, for each node, where its VMs would start if it failed now. The "
			"exit status is 1 if any VM would not fit. To check the failure of any two "
			"nodes at once, use plan admission 2.",
		.example = "  clusterctl headroom\n"
			   "  clusterctl headroom --by domain",
	},
	{
		.words = "balance",
		.role = ROLE_OPERATOR,
		.plan_role = ROLE_READER,
		.options = { PLAN_OR_NOW },
		.flags = CLI_CHANGES,
		.run = cmd_balance,
		.brief = "spread the VMs evenly over the nodes",
		.help = "Shows which VMs should move so that no node is overloaded, and memory use "
			"and recent load are about even; --now moves them. To see what the "
			"cluster does automatically, use balance status. To control that, use "
			"balance pause, balance resume, and the setting balance.mode.",
		.example = "  clusterctl balance\n"
			   "  clusterctl balance --now",
	},
	{
		.words = "balance status",
		.role = ROLE_READER,
		.run = cmd_balance_status,
		.brief = "show what automatic balancing is doing, and why",
		.help = "Shows whether the cluster migrates VMs automatically, what holds it back, "
			"and which migrations are next. Also lists what no migration can fix at "
			"the moment, and the recent migrations with their expected and measured "
			"relief.",
		.example = "  clusterctl balance status",
	},
	{
		.words = "balance pause",
		.role = ROLE_OPERATOR,
		.options = {
			{ "for", "TIME", "how long to pause, at most 30d; default: 1h", CLI_TIME },
			{ "reason", "TEXT", "reason to show in clusterctl balance status" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_balance_pause,
		.brief = "pause all optional migrations for a time",
		.help = "Stops the cluster from migrating VMs for load, rules, preferences or "
			"capacity. Such migrations that are under way are cancelled, unless they "
			"are about to finish. Failovers, drains, patching, manual migrations and "
			"migrations away from a lost uplink continue to work.",
		.example = "  clusterctl balance pause --for 4h --reason 'month-end closing'",
	},
	{
		.words = "balance resume",
		.role = ROLE_OPERATOR,
		.flags = CLI_CHANGES,
		.run = cmd_balance_resume,
		.brief = "end a pause of automatic balancing",
		.help = "Ends the pause before the time set with balance pause is up.",
		.example = "  clusterctl balance resume",
	},
	{
		.words = "rule list",
		.role = ROLE_READER,
		.run = cmd_rule_list,
		.brief = "list placement rules, and whether they hold",
		.help = "Lists each label of the VM settings apart, spread, together and near "
			"with its VMs, and checks it against the nodes on which they run now.",
		.example = "  clusterctl rule list",
	},
	{
		.words = "rule set",
		.args = { { "KIND", CLI_TEXT, CLI_ONE, rule_kinds }, { "LABEL", CLI_TEXT, CLI_ONE },
			  { "VM", CLI_VM, CLI_MANY } },
		.options = {
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_rule_set,
		.brief = "keep VMs apart or together",
		.help = "Gives the label to exactly these VMs, in one change. KIND is apart or "
			"together, or spread or near for a rule that applies only if capacity "
			"allows.",
		.example = "  clusterctl rule set apart db db1 db2",
	},
	{
		.words = "rule remove",
		.args = { { "KIND", CLI_TEXT, CLI_ONE, rule_kinds },
			  { "LABEL", CLI_TEXT, CLI_ONE } },
		.options = {
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_rule_set,
		.brief = "remove a placement rule",
		.help = "Takes the label from all VMs that have it, in one change.",
		.example = "  clusterctl rule remove apart db",
	},
	{
		.words = "consolidate",
		.role = ROLE_OPERATOR,
		.plan_role = ROLE_READER,
		.options = { PLAN_OR_NOW },
		.flags = CLI_CHANGES,
		.run = cmd_consolidate,
		.brief = "find nodes that can be powered off",
		.help = "Shows how to empty as many nodes as possible while still tolerating the "
			"failure of any one remaining node; --now moves the VMs. Use node drain to "
			"keep a node empty.",
		.example = "  clusterctl consolidate",
	},
	{
		.words = "plan",
		.role = ROLE_READER,
		.args = { { "WHAT", CLI_TEXT, CLI_OPTIONAL, plan_query_words },
			  { "OF", CLI_TEXT, CLI_OPTIONAL } },
		.options = { OF_SNAPSHOT, BY_UNIT },
		.run = cmd_plan,
		.brief = "show where VMs would go in a given scenario",
		.help = "Shows where VMs would go, and changes nothing. WHAT is one of: restart "
			"[NODE,...] (these nodes fail); place (place the VMs that are not on any "
			"node); drain NODE,...; balance; admission [N] (any N nodes fail); or "
			"consolidate [N]. A failure domain can stand for its nodes. The exit "
			"status is 1 if a VM cannot be placed.",
		.example = "  clusterctl plan restart n1,n2\n"
			   "  clusterctl plan --snapshot cluster.json admission 2",
	},
	{
		.words = "plan export",
		.role = ROLE_READER,
		.run = cmd_snapshot,
		.brief = "export a cluster description for offline planning",
		.help = "Writes nodes, VMs and rules as a JSON document to stdout. With --snapshot "
			"FILE, the planning commands use this document and need no cluster. It "
			"contains names and sizes, but no secrets or definitions.",
		.example = "  clusterctl plan export > cluster.json",
	},
	{
		.words = "why vm",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { OF_SNAPSHOT },
		.run = cmd_why_vm,
		.brief = "show which node a VM would go to, and why",
		.help = "Shows how the planner currently rates each node for a VM, and which one "
			"it would choose. The VM is not moved.",
		.example = "  clusterctl why vm web1",
	},
	{
		.words = "why-not",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NODE", CLI_NODE, CLI_ONE } },
		.options = { OF_SNAPSHOT },
		.run = cmd_why_not,
		.brief = "show why a VM cannot run on a node",
		.help = "Shows what, if anything, prevents a VM from running on a node, and what "
			"holds the balancer back from migrating it there.",
		.example = "  clusterctl why-not web1 n2",
	},
	{
		.words = "what-if node-fails",
		.role = ROLE_READER,
		.args = { { "NODE", CLI_NODE, CLI_ONE } },
		.options = { OF_SNAPSHOT },
		.flags = CLI_OLD,
		.run = cmd_what_if,
		.brief = "the former name of plan restart",
		.help = "The same as clusterctl plan restart NODE.",
		.example = "  clusterctl what-if node-fails n1,n2",
	},
	{
		.words = "snapshot",
		.role = ROLE_READER,
		.flags = CLI_OLD,
		.run = cmd_snapshot,
		.brief = "the former name of plan export",
		.help = "The same as clusterctl plan export. For VM snapshots, see clusterctl vm "
			"snapshot.",
		.example = "  clusterctl snapshot > cluster.json",
	},
};

const struct cli_page page_plan = {
	.name = "plan",
	.title = "Capacity and placement",
	.brief = "see where VMs fit, and spread them over the nodes",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
