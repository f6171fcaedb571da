/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of commands that create, join, validate and back up a cluster. */
#include "clusterctl/cmdtable/pages.h"

#define LINKS                                                                                      \
	{                                                                                          \
		"link", "ADDRESS",                                                                 \
			"IP address at which other nodes reach this one, twice for two networks",  \
			CLI_ADDRESS, .repeats = true                                               \
	}

#define NODE_NAME                                                                                  \
	{                                                                                          \
		"name", "NODE", "name of this node (default: the host's name)"                     \
	}

#define REPLACE_FILE                                                                               \
	{                                                                                          \
		"force", NULL, "replace an existing file"                                          \
	}

#define READ_PASSPHRASE                                                                            \
	{                                                                                          \
		"secret-stdin", NULL, "read the passphrase from stdin, as a line passphrase=..."   \
	}

static const struct cli_command commands[] = {
	{
		.words = "create",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			LINKS,
			{ "migration-network", "NETWORK", "network for live migration, like "
							  "10.9.0.0/24 (default: the first link)" },
			{ "profile", "lan|fast|TIME", "how long a node may be silent: lan (3 s, "
						      "the default), fast (1 s) or a time",
			  CLI_TIME },
			NODE_NAME,
		},
		.run = cmd_create,
		.brief = "create a cluster, with this machine as first node",
		.help = "Makes this machine the first node of a new cluster. It configures "
			"Corosync, libvirt and clusterd, starts them now and at each boot, and "
			"waits until all is well. A machine that is in a cluster already is "
			"refused and left as it is. If the command is interrupted, give it again.",
		.example = "  clusterctl create hall1 --link 10.0.0.1 --link 10.1.0.1",
	},
	{
		.words = "token",
		.options = { { "for", "TIME", "how long the token is valid, at most 24h (default "
					      "30m)",
			       CLI_TIME } },
		.run = cmd_token,
		.brief = "print the command with which a machine joins",
		.help = "Prints the command with which one machine joins this cluster. Keep the "
			"token secret: it makes a machine a node, and a node can read all secrets "
			"of the cluster.",
		.example = "  clusterctl token --for 10m",
	},
	{
		.words = "join",
		.args = { { "ADDRESS", CLI_ADDRESS, CLI_ONE } },
		.options = {
			{ "token", "TOKEN", "what clusterctl token printed; - reads it from stdin",
			  .needed = true },
			{ "fence", "AGENT,KEY=VALUE...", "fence device of this node, as for fence "
							 "add" },
			ASK_PASSWORD,
			READ_SECRETS,
			LINKS,
			NODE_NAME,
			{ "replace", "NODE", "take the place of this node, which is gone for "
					     "good" },
			{ "check", NULL, "only check whether this machine would be a good node" },
		},
		.run = cmd_join,
		.brief = "make this machine a node of a cluster",
		.help = "Adds this machine to the cluster of the node at ADDRESS, where clusterctl "
			"token was run. It configures the machine like the other nodes, waits "
			"until all is well, tests the fence device, and lists what is not "
			"protected yet. A machine that is in a cluster already is refused and left "
			"as it is. If the command is interrupted, give it again.",
		.example = "  clusterctl join 10.0.0.1 --token TOKEN --ask-secret \\\n"
			   "      --fence fence_ipmilan,ip=10.9.0.2,username=admin,lanplus=1",
	},
	{
		.words = "validate",
		.args = { { "KIND", CLI_CHECKS, CLI_OPTIONAL } },
		.options = {
			{ "node", "NODE", "report only what concerns this node", CLI_NODE },
			{ "html", "FILE", "also write the report as a web page", CLI_FILE },
			{ "speed", NULL, "measure the network between nodes, under load" },
			{ "device", "WWID", "test on an empty LUN that its array enforces "
					    "reservations" },
			{ "move-owners", NULL, "make each node the owner of each volume in turn" },
			{ "switch", "NODE", "test its fence devices: switch it off and on",
			  CLI_NODE },
			{ "reset", "NODE", "test its watchdog: let it reset the node", CLI_NODE },
			{ "yes", "NODE", "do not ask for the name of that node", CLI_NODE },
			{ "if-due", NULL, "only if validate.nightly is yes, and the last run is 12 "
					  "hours old" },
		},
		.run = cmd_validate,
		.brief = "check whether the nodes are fit for a cluster",
		.help = "Checks all nodes and compares them. KIND is system, inventory, cpu, "
			"fencing, storage, network or all, the default. Without options it changes "
			"nothing and touches no VM. Each check that fails or warns says what to "
			"do. The exit is 1 if one has failed. The setting validate.nightly repeats "
			"it each night.",
		.example = "  clusterctl validate\n"
			   "  clusterctl validate --html /root/cluster.html\n"
			   "  clusterctl validate storage --device naa.600140512345678\n"
			   "  clusterctl validate fencing --switch n3\n"
			   "  clusterctl validate system --reset n3",
	},
	{
		.words = "validate guests",
		.options = {
			{ "for", "TIME", "how long at least, like 72h", CLI_TIME, .needed = true },
			{ "volume", "VOLUME", "where they write, if there are several",
			  CLI_VOLUME },
			{ "cut", "NODE,...", "also cut the power of these nodes", CLI_NODE },
			{ "cut-every", "TIME", "time between cuts (default 1h)", CLI_TIME },
			{ "move-every", "TIME", "time between moves (default 10s)", CLI_TIME },
			{ "max-pause", "TIME", "a longer pause is a fault (default 5s)", CLI_TIME },
			{ "large", "SIZE", "also move a busy guest with this memory", CLI_SIZE },
			{ "iso", "FILE", "also move a guest that boots this file", CLI_FILE },
			{ "emulated", NULL, "run the guests without KVM" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.run = cmd_validate_guests,
		.brief = "soak the cluster with guests that check their writes",
		.help = "Runs test guests that write and check what they wrote, moves them over "
			"all pairs of nodes, and reports lost writes and pauses. It shows its plan "
			"and asks first, touches no other VM, and removes its own. The exit is 1 "
			"after a fault, and 6 if it has ended early without one.",
		.example = "  clusterctl validate guests --for 10m\n"
			   "  clusterctl validate guests --for 2h --large 128G\n"
			   "  clusterctl validate guests --for 72h --cut n2,n3",
	},
	{
		.words = "validate guests status",
		.role = ROLE_READER,
		.run = cmd_validate_guests_status,
		.brief = "show the progress or the result of the last soak",
		.help = "Shows the figures of the last validate guests, and exits as that does; "
			"with 0 while it runs without a fault.",
		.example = "  clusterctl validate guests status",
	},
	{
		.words = "validate guests stop",
		.run = cmd_validate_guests_stop,
		.brief = "end a soak, and remove its guests",
		.help = "Ends validate guests from any node, and removes its guests and their "
			"disks, also if its own node has died.",
		.example = "  clusterctl validate guests stop",
	},
	{
		.words = "cluster backup",
		.args = { { "FILE", CLI_FILE, CLI_ONE } },
		.options = { REPLACE_FILE },
		.run = cmd_backup,
		.brief = "back up settings and definitions, but no disks",
		.help = "Writes all records of the cluster to a file: definitions, settings and "
			"history. No disk of a VM is in it, no saved memory, no configuration "
			"file, and not the key that opens its secrets. It needs no quorum. "
			"To make a cluster from it, use clusterd --restore: clusterd(8). "
			"cluster backup enable saves records and keys each day; see also cluster "
			"backup now, list, unpack and disable.",
		.example = "  clusterctl cluster backup /root/cluster-$(date +%F).backup",
	},
	{
		.words = "cluster backup enable",
		.options = { READ_PASSPHRASE, ONLY_PLAN },
		.run = cmd_cluster_backup_enable,
		.brief = "back up records and keys each day",
		.help = "Asks for a passphrase, and makes a backup of the cluster's records and "
			"keys in its store (volume add --for backups), now and each day. With the "
			"passphrase, the store then brings back the cluster and its VMs on bare "
			"servers. Give the command again to change the passphrase.",
		.example = "  clusterctl cluster backup enable",
	},
	{
		.words = "cluster backup disable",
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_cluster_backup_disable,
		.brief = "end the daily backup of records and keys",
		.help = "Ends the cluster's own backups, and the warning that it has none. Their "
			"files stay.",
		.example = "  clusterctl cluster backup disable",
	},
	{
		.words = "cluster backup now",
		.options = {
			{ "due", NULL, "only if the schedule asks for one" },
			ONLY_PLAN,
		},
		.run = cmd_cluster_backup_now,
		.brief = "back up records and keys to the store",
		.help = "Makes one more of the backups that cluster backup enable has begun, and "
			"removes those that cluster_backup.keep does not keep.",
		.example = "  clusterctl cluster backup now",
	},
	{
		.words = "cluster backup list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.options = { { "from", "DIR", "use this store, without a cluster", CLI_FILE } },
		.run = cmd_cluster_backup_list,
		.brief = "list the backups of records and keys",
		.help = "Lists the backups of clusters in the store, the oldest first, and checks "
			"each for damage.",
		.example = "  clusterctl cluster backup list --from /mnt/store",
	},
	{
		.words = "cluster backup unpack",
		.args = { { "FROM", CLI_FILE, CLI_ONE }, { "DIR", CLI_FILE, CLI_OPTIONAL } },
		.options = { READ_PASSPHRASE },
		.run = cmd_cluster_backup_unpack,
		.brief = "try the passphrase, or get records and keys out",
		.help = "Opens the newest backup of a cluster in FROM, which is a store, a "
			"cluster's directory there, or one file. It writes the records and the "
			"keys to the new directory DIR. Without DIR it only tries the passphrase.",
		.example = "  clusterctl cluster backup unpack /clusterstorage/store\n"
			   "  clusterctl cluster backup unpack /mnt/store /root/unpacked",
	},
	{
		.words = "cluster restore",
		.args = { { "FROM", CLI_FILE, CLI_ONE } },
		.options = {
			LINKS,
			{ "as", "NODE", "take the place of this node (default: the one with the "
					"host's name, or the first)" },
			READ_PASSPHRASE,
			{ "yes", "CLUSTER-is-off", "do not ask whether all old servers are off" },
			{ "addresses-reused", NULL, "other machines have the addresses of old "
						    "nodes now" },
			ONLY_PLAN,
		},
		.run = cmd_cluster_restore,
		.brief = "bring a destroyed cluster back on this machine",
		.help = "Makes this bare machine the first node of the cluster whose backup is in "
			"FROM: a store, a cluster's directory there, or one file. All VMs are off, "
			"and wait for vm backup restore --all. Other machines join with --replace. "
			"If the command is interrupted, give it again.",
		.example = "  clusterctl cluster restore /mnt/store --link 10.0.0.1",
	},
	{
		.words = "cluster stop",
		.options = {
			{ "guests", "shutdown|save", "shut VMs down (the default), or save their "
						     "memory" },
			{ "deadline", "TIME", "stop less important VMs first, and power off what "
					      "still runs after this time", CLI_TIME },
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.run = cmd_cluster_stop,
		.brief = "stop all VMs, to switch off all nodes",
		.help = "Stops all VMs. Then you can switch off the nodes in any order, and none "
			"is fenced. The VMs start again when the nodes are back, or by cluster "
			"start.",
		.example = "  clusterctl cluster stop\n"
			   "  clusterctl cluster stop --guests save",
	},
	{
		.words = "cluster start",
		.flags = CLI_CHANGES,
		.run = cmd_cluster_start,
		.brief = "start the VMs again that cluster stop stopped",
		.help = "Starts the VMs again that cluster stop stopped, without waiting for a "
			"node to boot. Saved VMs continue with their memory.",
		.example = "  clusterctl cluster start",
	},
	{
		.words = "cluster upgrade",
		.options = {
			{ "leave-behind", "NODE", "go on without this node, which is down",
			  CLI_NODE, .repeats = true },
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.run = cmd_cluster_upgrade,
		.brief = "finish an upgrade: use what the new version can do",
		.help = "Raises the feature level of the cluster to the highest that all nodes "
			"know. This is the last step of an upgrade, and status says when it is "
			"due. Afterwards older versions of clusterd can no longer take part, and "
			"there is no way back.",
		.example = "  clusterctl cluster upgrade",
	},
	{
		.words = "cluster ring",
		.flags = CLI_CHANGES,
		.run = cmd_cluster_ring,
		.brief = "let clusterd maintain corosync.conf",
		.help = "For a cluster that was set up by hand: from now on clusterd writes "
			"corosync.conf on all nodes, and clusterctl join works. The present "
			"configuration stays in force; the old file is kept as "
			"corosync.conf.before.",
		.example = "  clusterctl cluster ring",
	},
	{
		.words = "backup",
		.args = { { "FILE", CLI_FILE, CLI_ONE } },
		.options = { REPLACE_FILE },
		.flags = CLI_OLD,
		.run = cmd_backup,
		.brief = "the earlier name of cluster backup",
		.help = "The same as clusterctl cluster backup.",
		.example = "  clusterctl backup /root/cluster.backup",
	},
};

const struct cli_page page_cluster = {
	.name = "cluster",
	.title = "The cluster",
	.brief = "create, extend, check, back up and upgrade a cluster",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
