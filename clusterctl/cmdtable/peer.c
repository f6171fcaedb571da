/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl peer. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "peer token",
		.options = {
			{ "address", "ADDRESS,...", "how the other site reaches this one (default: "
						    "the addresses of the nodes)", CLI_ADDRESS },
		},
		.run = cmd_peer_token,
		.brief = "print the command that adds this cluster as a peer",
		.help = "Prints a clusterctl peer add command to run at the other site. Do this at "
			"both sites. The token identifies this cluster's key and is not secret.",
		.example = "  clusterctl peer token\n"
			   "  clusterctl peer token --address 192.0.2.11,192.0.2.12",
	},
	{
		.words = "peer add",
		.args = { { "NAME", CLI_PEER, CLI_ONE }, { "ADDRESSES", CLI_ADDRESS, CLI_ONE } },
		.options = {
			{ "token", "TOKEN", "the token printed by the other site", .needed = true },
			{ "new-token", NULL, "the peer with this name has replaced its keys" },
			{ "store", "VOLUME",
			  "backup store for the peer's restore points (default: the first one)",
			  CLI_VOLUME },
			{ "room", "SIZE|all",
			  "space that the peer's restore points may use (default: all)", CLI_SIZE },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_peer_add,
		.brief = "add or change a peer: another cluster or a vault",
		.help = "Adds a peer, or changes the existing peer with that name, and reports "
			"whether it answers. ADDRESSES is a comma-separated list. Once added, "
			"another cluster can send VMs to this cluster and have them started here.",
		.example = "  clusterctl peer add berlin 192.0.2.51,192.0.2.52 --token TOKEN",
	},
	{
		.words = "peer list",
		.role = ROLE_READER,
		.run = cmd_peer_list,
		.brief = "list the peers, and whether they answer",
		.help = "Lists the other clusters and the vaults that this cluster knows.",
		.example = "  clusterctl peer list",
	},
	{
		.words = "peer remove",
		.args = { { "NAME", CLI_PEER, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_peer_remove,
		.brief = "remove a peer",
		.help = "Removes a peer, provided that no VM is replicated to it. Restore points "
			"received from the peer stay in the backup store.",
		.example = "  clusterctl peer remove berlin",
	},
	{
		.words = "peer answer",
		.args = { { "PEER", CLI_PEER, CLI_ONE } },
		.flags = CLI_HIDDEN,
		.job = "replica-switch",
		.run = cmd_peer_answer,
		.brief = "answer a request from a peer",
		.help = "Reads a JSON request from stdin, and writes the reply to stdout. Nodes "
			"run this command to serve their peers.",
	},
};

const struct cli_page page_peer = {
	.name = "peer",
	.title = "Other sites",
	.brief = "add other clusters and vaults as peers",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
