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
		.brief = "print the command that adds this cluster elsewhere",
		.help = "Prints a line clusterctl peer add, to be typed at the other site. Both "
			"sites do so. The token names this cluster's key, and is no secret.",
		.example = "  clusterctl peer token\n"
			   "  clusterctl peer token --address 192.0.2.11,192.0.2.12",
	},
	{
		.words = "peer add",
		.args = { { "NAME", CLI_PEER, CLI_ONE }, { "ADDRESSES", CLI_ADDRESS, CLI_ONE } },
		.options = {
			{ "token", "TOKEN", "as the other site has printed it", .needed = true },
			{ "store", "VOLUME", "the store that takes its points (default: the first "
					     "one)", CLI_VOLUME },
			{ "room", "SIZE|all", "the space that its points may take there (default: "
					      "all)", CLI_SIZE },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_peer_add,
		.brief = "make another cluster or a vault known, or change it",
		.help = "Adds a peer, or changes the one of that name, and says whether it "
			"answers. ADDRESSES have commas in between. Another cluster can send VMs "
			"here from then on, and have them started.",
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
		.brief = "forget a peer",
		.help = "Removes a peer to which no VM has a replica. The points that it has sent "
			"stay in the store.",
		.example = "  clusterctl peer remove berlin",
	},
	{
		.words = "peer answer",
		.args = { { "PEER", CLI_PEER, CLI_ONE } },
		.flags = CLI_HIDDEN,
		.job = "replica-switch",
		.run = cmd_peer_answer,
		.brief = "answer a question of a peer",
		.help = "Reads a question as JSON from stdin, and writes the answer to stdout. The "
			"nodes run it for their peers.",
	},
};

const struct cli_page page_peer = {
	.name = "peer",
	.title = "Other sites",
	.brief = "make other clusters and vaults known",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
