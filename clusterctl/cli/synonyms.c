/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/synonyms.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/spelling.h"

#include <string.h>
#include <strings.h>

enum { WORDS_MAX = 128 };

/* Words of virsh, of other cluster managers, and of everyday life. */
struct synonym {
	const char *typed, *here;
	bool clear; /* it means the same everywhere, so it runs and is not only suggested */
};

static const struct synonym verbs[] = {
	{ "create", "add", true },	{ "new", "add", true },
	{ "define", "add" },		{ "delete", "remove" },
	{ "rm", "remove" },		{ "undefine", "remove" },
	{ "del", "remove" },		{ "ls", "list", true },
	{ "info", "show", true },	{ "dominfo", "show", true },
	{ "config", "show", true },	{ "status", "show", true },
	{ "up", "start", true },	{ "run", "start", true },
	{ "boot", "start", true },	{ "poweron", "start", true },
	{ "power-on", "start", true },	{ "enable", "start" },
	{ "down", "stop", true },	{ "shutdown", "stop", true },
	{ "disable", "stop" },		{ "destroy", "stop" },
	{ "kill", "stop" },		{ "suspend", "pause", true },
	{ "unpause", "resume", true },	{ "move", "migrate", true },
	{ "relocate", "migrate", true }, { "restart", "reboot", true },
	{ "terminal", "console", true }, { "log", "events" },
	{ "logs", "events" },		{ "history", "events" },
	{ "health", "status" },		{ "evacuate", "drain", true },
	{ "standby", "drain", true },	{ "undrain", "resume", true },
	{ "unstandby", "resume", true }, { "online", "resume", true },
	{ "uncordon", "resume", true }, { "adopt", "import" },
	{ "convert", "import" },
};

static const struct synonym keys[] = {
	{ "node", "prefer" },	    { "host", "prefer" },     { "timeout", "stop_timeout" },
	{ "drained", "placement" }, { "drain", "placement" }, { "maintenance", "placement" },
	{ "standby", "placement" }, { "ip", "address" },      { "rack", "failure_domain" },
	{ "prio", "priority" },	    { "owner", "owners" },    { "preferred", "prefer" },
	{ "ram", "memory" },	    { "mem", "memory" },      { "cpus", "vcpus" },
	{ "cores", "vcpus" },	    { "description", "notes" }, { "comment", "notes" },
};

/* The word before a verb: a VM is a resource for pcs, and a domain for virsh. */
static const struct synonym groups[] = {
	{ "resource", "vm" },  { "domain", "vm" },    { "guest", "vm" },    { "host", "node" },
	{ "stonith", "fence" }, { "storage", "volume" }, { "property", "settings" },
	{ "datastore", "volume" }, { "setting", "settings" }, { "task", "operation" },
	{ "job", "operation" },
};

/*
 * Words of other tools, with our group before them, and the words to type here. clear: it is the
 * name of a command, which runs in its place.
 */
static const struct phrase {
	const char *typed, *here;
	bool clear;
	const char *note; /* a sentence; NULL: none is needed */
} phrases[] = {
	{ "vms", "vm list", true },
	{ "nodes", "node list", true },
	{ "hosts", "node list", true },
	{ "volumes", "volume list", true },
	{ "operations", "operation list", true },
	{ "tasks", "operation list", true },
	{ "jobs", "operation list", true },
	{ "incidents", "incident list", true },
	{ "check", "validate" },
	{ "config", "settings get" },
	{ "get", "settings get" },
	{ "vm template", "vm set NAME template=yes" },
	{ "vm checkpoint", "vm snapshot add" },
	{ "vm rollback", "vm snapshot revert" },
	{ "vm move-disk", "vm disk move" },
	{ "vm snapshot rollback", "vm snapshot revert" },
	{ "vm snapshot-create-as", "vm snapshot add" },
	{ "vm snapshot-revert", "vm snapshot revert" },
	{ "vm listsnapshot", "vm snapshot list" },
	{ "vm delsnapshot", "vm snapshot remove" },
	{ "vm restore", "vm backup restore" },
	{ "vm backups", "vm backup list", true },
	{ "backups", "vm backup list", true },
	{ "qmrestore", "vm backup restore" },
	{ "vzdump", "vm backup now" },
	{ "restore", "clusterd --restore FILE", false,
	  "That command restores the cluster's records. To restore a VM: clusterctl vm backup "
	  "restore" },
	{ "update", "cluster upgrade" },
	{ "version", "--version" },

	/* ---- pcs, crm, Proxmox VE ---- */
	{ "cluster info", "status", true },
	{ "cluster list", "status", true },
	{ "cluster nodes", "node list", true },
	{ "cluster setup", "create" },
	{ "cluster init", "create" },
	{ "cluster add", "token", false, "It prints the command to run on the new machine." },
	{ "cluster auth", "token", false, "It prints the command to run on the new machine." },
	{ "cluster restart", "systemctl restart clusterd", false,
	  "Run it on one node at a time; the VMs keep running." },
	{ "cluster destroy", "node remove NAME", false,
	  "That command removes one machine from the cluster. To stop all VMs: cluster stop" },
	{ "init", "create" },
	{ "setup", "create" },
	{ "constraint", "vm set NAME owners=NODE,NODE", false,
	  "The other constraints are prefer=, apart=, together= and after=: see clusterctl vm set "
	  "--help" },
	{ "maintenance-mode", "disarm --for 30m" },
	{ "maintenance", "node drain NAME", false,
	  "It moves all VMs off the node. To suspend fencing for a while: disarm --for 30m\n"
	  "To patch all nodes in turn: maintain start, maintain status" },
	{ "maintain stop", "maintain cancel", false,
	  "If you want to continue later, use maintain pause" },
	{ "ha-manager", "vm set NAME ha=yes", false, "That is the default." },
	{ "crm-command", "node drain NAME" },
	{ "vm cleanup", "vm start NAME" },
	{ "vm unmanage", "vm set NAME managed=no" },
	{ "vm manage", "vm set NAME managed=yes" },
	{ "fence show", "fence list", true },
	{ "fence status", "fence list", true },
	{ "fence history", "incident list" },
	{ "fence confirm", "node confirm-dead NODE" },
	{ "fence fence", "node drain NODE", false,
	  "The cluster fences lost nodes automatically; if a node is up, drain it instead." },
	{ "fence off", "node drain NODE", false,
	  "The cluster fences lost nodes automatically; if a node is up, drain it instead." },
	{ "fence reboot", "node drain NODE", false,
	  "The cluster fences lost nodes automatically; if a node is up, drain it instead." },
	{ "fence edit", "fence set", true },
	{ "settings list", "settings get", true },
	{ "settings show", "settings get", true },
	{ "settings reset", "settings set NAME default" },
	{ "settings unset", "settings set NAME default" },
	{ "settings default", "settings set NAME default" },

	/* ---- nodes ---- */
	{ "node maintenance", "node drain NAME", false,
	  "It moves all VMs off the node. To suspend fencing for a while: disarm --for 30m" },
	{ "node enter-maintenance", "node drain", true },
	{ "node exit-maintenance", "node resume", true },
	{ "node offline", "node drain NAME", false,
	  "Then you can power the node off. If a node is already off but the cluster cannot verify "
	  "that: node confirm-dead NAME" },
	{ "node reboot", "node drain NAME --shutdown", false, "Then reboot it: systemctl reboot" },
	{ "shutdown", "vm stop NAME", false,
	  "To shut a node down: node shutdown NAME. To stop all VMs: cluster stop" },
	{ "node poweroff", "node shutdown NAME", false, "It drains the node first" },
	{ "volume discover", "volume find", true },
	{ "node history", "node load-history NAME", false,
	  "That command shows the node's load. To see what has happened to the node: events" },
	{ "node cordon", "node set NAME placement=no" },
	{ "node rename", "join --replace NODE", false,
	  "A node cannot be renamed, but another machine can replace it." },

	/* ---- VMs: virsh, qm, esxcli ---- */
	{ "vm poweroff", "vm stop NAME --force", false,
	  "That is like pulling the plug; without --force the guest shuts down." },
	{ "vm power-off", "vm stop NAME --force", false,
	  "That is like pulling the plug; without --force the guest shuts down." },
	{ "vm destroy", "vm stop NAME --force", false,
	  "That is like pulling the plug. To remove the VM from the cluster: vm remove NAME" },
	{ "vm kill", "vm stop NAME --force", false,
	  "That is like pulling the plug; without --force the guest shuts down." },
	{ "vm live-migrate", "vm migrate", true },
	{ "vm cancel-migration", "vm cancel", true },
	{ "vm xml", "vm dumpxml", true },
	{ "vm dump", "vm dumpxml", true },
	{ "vm export", "vm dumpxml NAME", false,
	  "The VM's disks are files or devices on a volume." },
	{ "vm why", "why vm", true },
	{ "vm disks", "vm disk list", true },
	{ "vm disk resize", "vm disk grow", true },
	{ "vm disk migrate", "vm disk move", true },
	{ "vm disk convert", "vm disk move NAME TARGET VOLUME --format FORMAT" },
	{ "vm disk extend", "vm disk grow", true },
	{ "vm tag", "vm set NAME tags=+TAG" },
	{ "vm disk attach", "vm disk add", true },
	{ "vm disk detach", "vm disk remove", true },
	{ "vm nic attach", "vm nic add", true },
	{ "vm nic detach", "vm nic remove", true },
	{ "vm network", "vm nic add NAME bridge=BRIDGE" },
	{ "vm resize", "vm set NAME memory=8G vcpus=4" },
	{ "vm memory", "vm set NAME memory=8G" },
	{ "vm autostart", "vm start NAME", false,
	  "Once you have started a VM, it starts again automatically after the nodes boot." },
	{ "vm ha", "vm set NAME ha=yes" },
	{ "vm protect", "vm set NAME ha=yes" },
	{ "vm vnc", "vm screen NAME", false, "The web page also shows VM screens." },
	{ "vm display", "vm console NAME", false, "That opens the VM's serial console." },
	{ "vm viewer", "vm console NAME", false, "That opens the VM's serial console." },
	{ "vm ssh", "vm console NAME", false, "That opens the VM's serial console." },
	{ "vm save", "vm pause NAME", false,
	  "Pausing does not save the VM's memory to disk; the memory stays in use on its node." },
	{ "vm hibernate", "vm pause NAME", false,
	  "Pausing does not save the VM's memory to disk; the memory stays in use on its node." },
	{ "domrename", "vm rename", true },
	{ "blockresize", "vm disk grow NAME TARGET SIZE" },
	{ "blkdeviotune", "vm disk set NAME TARGET rate=100M" },
	{ "domif-setlink", "vm nic set NAME link=down" },
	{ "setmem", "vm set NAME memory=8G" },
	{ "setvcpus", "vm set NAME vcpus=4" },
	{ "attach-disk", "vm disk add" },
	{ "detach-disk", "vm disk remove" },
	{ "change-media", "vm cd insert NAME ISO" },
	{ "attach-interface", "vm nic add NAME bridge=BRIDGE" },
	{ "detach-interface", "vm nic remove" },
	{ "dominfo", "vm show", true },
	{ "domstate", "vm show", true },
	{ "define", "vm add FILE --stopped" },
	{ "undefine", "vm remove NAME" },
	{ "destroy", "vm stop NAME --force", false, "That is like pulling the plug." },
	{ "nodeinfo", "node show" },
	{ "virsh", "vm list", false, "Leave out the name of the other tool." },
	{ "qm", "vm list", false, "Leave out the name of the other tool." },
	{ "pcs", "status", false, "Leave out the name of the other tool." },
	{ "crm", "status", false, "Leave out the name of the other tool." },

	/* ---- VMware: vSphere, esxcli, govc ---- */
	{ "vm vmotion", "vm migrate", true },
	{ "vmotion", "vm migrate", true },
	{ "vm register", "vm import FILE", false,
	  "FILE is the VM's .vmx, .ovf or .ova. If its disks are already on a volume: vm add "
	  "FILE" },
	{ "vm unregister", "vm remove NAME", false, "The VM's disks are kept." },
	{ "vm power", "vm stop NAME", false,
	  "The guest shuts down; --force is like pulling the plug. To power it on: vm start NAME" },
	{ "vm off", "vm stop NAME", false,
	  "The guest shuts down; --force is like pulling the plug." },
	{ "vm on", "vm start", true },
	{ "vswitch", "switch list", false,
	  "A switch is a bridge on all nodes, and its port groups are called networks." },
	{ "portgroup", "network list", false,
	  "The equivalent of a port group is a network: vm nic add NAME net=NETWORK" },
	{ "ha", "vm set NAME ha=yes", false, "That is the default." },
	{ "drs", "balance", false,
	  "It shows which VMs should move. To have them moved automatically: settings set "
	  "balance.mode automatic" },
	{ "affinity", "vm set NAME together=WORD", false,
	  "VMs with the same together=WORD share a node; VMs with the same apart=WORD never do." },
	{ "anti-affinity", "vm set NAME apart=WORD", false,
	  "VMs with the same WORD never share a node." },
	{ "resource-pool", "vm set NAME priority=low yield=yes", false,
	  "There are no resource pools; such a VM gives way when capacity is short." },
	{ "alarm", "status", false,
	  "It shows what is wrong, and uses the exit codes of a monitoring plugin." },
	{ "alarms", "status", false,
	  "It shows what is wrong, and uses the exit codes of a monitoring plugin." },
	{ "evc", "cpu list", false, "By default a VM gets a CPU that all nodes support." },

	/* ---- the balancer ---- */
	{ "balance on", "settings set balance.mode automatic", false,
	  "To end a pause: balance resume" },
	{ "balance enable", "settings set balance.mode automatic" },
	{ "balance auto", "settings set balance.mode automatic" },
	{ "balance automatic", "settings set balance.mode automatic" },
	{ "balance recommend", "settings set balance.mode recommend" },
	{ "balance off", "settings set balance.mode off", false,
	  "To stop balancing only for a while: balance pause --for 4h" },
	{ "balance disable", "settings set balance.mode off" },
	{ "balance stop", "balance pause", false,
	  "To stop balancing permanently: settings set balance.mode off" },
	{ "balance start", "balance --now", false,
	  "That evens out the nodes once. To end a pause: balance resume" },
	{ "balance now", "balance --now" },
	{ "balance show", "balance status" },

	/* ---- volumes ---- */
	{ "volume mount", "volume online", true },
	{ "volume umount", "volume offline", true },
	{ "volume unmount", "volume offline", true },
	{ "volume resize", "volume grow", true },
	{ "volume extend", "volume grow", true },
	{ "volume scan", "volume devices", true },
	{ "volume rescan", "volume devices", true },
	{ "why not", "why-not", true },
	{ "lun", "volume devices" },
	{ "luns", "volume devices", true },

	/* ---- PowerShell: Hyper-V's and VMware's ---- */
	{ "get-vm", "vm list" },
	{ "new-vm", "vm add" },
	{ "set-vm", "vm set" },
	{ "start-vm", "vm start" },
	{ "stop-vm", "vm stop" },
	{ "restart-vm", "vm reboot" },
	{ "suspend-vm", "vm pause" },
	{ "resume-vm", "vm resume" },
	{ "move-vm", "vm migrate" },
	{ "move-clustervirtualmachinerole", "vm migrate" },
	{ "remove-vm", "vm remove" },
	{ "get-vmhost", "node list" },
	{ "get-clusternode", "node list" },
	{ "suspend-clusternode", "node drain" },
	{ "resume-clusternode", "node resume" },
	{ "get-cluster", "status" },
	{ "new-cluster", "create" },
	{ "add-clusternode", "token" },
	{ "test-cluster", "validate" },
	{ "get-clusterlog", "events" },
};

/*
 * Options of other tools. here: ours; "": it is the default here; NULL: its value is
 * the next argument.
 */
static const struct {
	const char *command, *typed, *here;
} options[] = {
	{ "vm migrate", "to", NULL },	       { "vm migrate", "target", NULL },
	{ "vm migrate", "node", NULL },	       { "vm migrate", "host", NULL },
	{ "vm migrate", "dest", NULL },	       { "vm migrate", "destination", NULL },
	{ "vm migrate", "with-local-disks", "with-disks" },
	{ "vm migrate", "copy-storage-all", "with-disks" },
	{ "vm migrate", "online", "live" },    { "vm list", "all", "" },
	{ "node list", "all", "" },	       { "vm stop", "hard", "force" },
	{ "events", "tail", "limit" },	       { "events", "lines", "limit" },
	{ "events", "n", "limit" },
	{ "vm add", "vcpus", "cpus" },	       { "vm add", "ram", "memory" },
	{ "vm import", "cpus", "vcpus" },      { "vm import", "ram", "memory" },
};

static const char *word_here(const struct synonym *synonyms, size_t n, const char *typed)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(synonyms[i].typed, typed) == 0)
			return synonyms[i].here;
	return typed;
}

static const char *last_word(const struct cli_command *command)
{
	const char *blank = strrchr(command->words, ' ');

	return blank ? blank + 1 : command->words;
}

/* Whether the command begins with these words, and has more. */
static bool command_continues(const struct cli_command *command, const char *const *words,
			      size_t words_n)
{
	const char *at = command->words;

	for (size_t i = 0; i < words_n; i++) {
		size_t len = strlen(words[i]);

		if (strncmp(at, words[i], len) != 0 || at[len] != ' ')
			return false;
		at += len + 1;
	}
	return cli_is_listed(command);
}

/* "vm remove", and not "vm disk remove", unless disks were mentioned. */
static bool is_near(const struct cli_command *command, size_t words_n)
{
	size_t blanks = 0;

	for (const char *at = command->words; *at; at++)
		blanks += *at == ' ';
	return blanks <= (words_n ? words_n : 1);
}

static size_t ending_with(const struct cli *cli, const char *const *words, size_t words_n,
			  const char *last, const struct cli_command **ret, size_t max)
{
	const struct cli_command *command;
	size_t n = 0;

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++) {
		if (!command_continues(command, words, words_n) || !is_near(command, words_n) ||
		    strcmp(last_word(command), last) != 0)
			continue;
		if (n < max)
			ret[n] = command;
		n++;
	}
	return n;
}

static const char *nearest_last(const struct cli *cli, const char *const *words, size_t words_n,
				const char *typed)
{
	const struct cli_command *command;
	const char *list[WORDS_MAX];
	size_t n = 0;

	for (size_t i = 0; (command = cli_command_at(cli, i)) && n < WORDS_MAX; i++)
		if (command_continues(command, words, words_n))
			list[n++] = last_word(command);
	return spelling_word(typed, list, n);
}

size_t synonym_commands(const struct cli *cli, const char *const *words, size_t words_n,
			const char *typed, const struct cli_command **ret, size_t max)
{
	const char *last = word_here(verbs, ARRAY_SIZE(verbs), typed);
	size_t n = ending_with(cli, words, words_n, last, ret, max);

	if (n == 0)
		last = nearest_last(cli, words, words_n, typed);
	return n || !last ? n : ending_with(cli, words, words_n, last, ret, max);
}

static const struct cli_command *command_named(const struct cli *cli, const char *words)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
		if (strcmp(command->words, words) == 0)
			return command;
	return NULL;
}

/* A verb without a group means a VM or a node. */
static bool is_default_group(const struct cli_command *command, size_t words_n)
{
	return words_n || strncmp(command->words, "vm ", 3) == 0 ||
	       strncmp(command->words, "node ", 5) == 0;
}

static const struct phrase *find_phrase(const char *const *words, size_t words_n,
					const char *typed)
{
	_cleanup_(buf_free) struct buf all = { 0 };

	for (size_t i = 0; i < words_n; i++)
		buf_printf(&all, "%s ", words[i]);
	buf_append_str(&all, typed);
	for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
		if (strcasecmp(phrases[i].typed, buf_str(&all)) == 0)
			return &phrases[i];
	return NULL;
}

const struct cli_command *synonym_clearly(const struct cli *cli, const char *const *words,
					  size_t words_n, const char *typed)
{
	const struct phrase *phrase = find_phrase(words, words_n, typed);
	const struct cli_command *found[2];

	if (phrase)
		return phrase->clear ? command_named(cli, phrase->here) : NULL;
	/* Other tools say "cluster status" for what is a command of its own here. */
	if (words_n == 1 && strcmp(words[0], "cluster") == 0 && command_named(cli, typed))
		return command_named(cli, typed);
	if (ending_with(cli, words, words_n, typed, found, 2) == 1 &&
	    is_default_group(found[0], words_n))
		return found[0];
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (verbs[i].clear && strcmp(verbs[i].typed, typed) == 0 &&
		    ending_with(cli, words, words_n, verbs[i].here, found, 2) == 1 &&
		    is_default_group(found[0], words_n))
			return found[0];
	return NULL;
}

const char *synonym_group(const char *typed)
{
	const char *here = word_here(groups, ARRAY_SIZE(groups), typed);

	return here == typed ? NULL : here;
}

bool synonym_phrase(const char *const *words, size_t words_n, const char *typed,
		    const char **ret_here, const char **ret_note)
{
	const struct phrase *phrase = find_phrase(words, words_n, typed);

	if (!phrase)
		return false;
	*ret_here = phrase->here;
	*ret_note = phrase->note;
	return true;
}

/* Whether --name stands for the next argument NAME, or --node for an argument that is a node. */
static bool is_argument(const struct cli_command *command, size_t words_n, const char *name,
			size_t len)
{
	const struct cli_arg *arg = cli_arg(command, words_n);
	const char *kind = !arg			? ""
			   : arg->kind == CLI_VM     ? "vm"
			   : arg->kind == CLI_NODE   ? "node"
			   : arg->kind == CLI_VOLUME ? "volume"
						     : "";

	if (!arg || arg->kind == CLI_KEYS)
		return false;
	/* An argument may have two names: FILE|NAME. */
	for (const char *at = arg->name; *at; at += strspn(at, "|")) {
		size_t n = strcspn(at, "|");

		if (n == len && strncasecmp(at, name, n) == 0)
			return true;
		at += n;
	}
	return strlen(kind) == len && memcmp(kind, name, len) == 0;
}

bool synonym_option(const struct cli_command *command, size_t words_n, const char *name, size_t len,
		    const char **ret_here)
{
	if (command && is_argument(command, words_n, name, len)) {
		*ret_here = NULL;
		return true;
	}
	for (size_t i = 0; command && i < ARRAY_SIZE(options); i++) {
		/* Its value would take the place of the VM. */
		if (!options[i].here && !words_n)
			continue;
		if (strcmp(options[i].command, command->words) == 0 &&
		    strlen(options[i].typed) == len && memcmp(options[i].typed, name, len) == 0) {
			*ret_here = options[i].here;
			return true;
		}
	}
	return false;
}

const char *synonym_instead(const struct cli_command *command, const char *option)
{
	static const struct {
		const char *command, *typed, *note;
	} notes[] = {
		{ "vm start", "node", "The cluster chooses the node. To prefer one: "
				      "vm set NAME prefer=NODE" },
		{ "vm start", "on", "The cluster chooses the node. To prefer one: "
				    "vm set NAME prefer=NODE" },
		{ "vm start", "all", "The name '*' selects all VMs: vm start '*'" },
		{ "vm stop", "all", "The name '*' selects all VMs: vm stop '*'" },
		{ "vm stop", "now", "The guest is always asked to shut down immediately; --force "
		  "is like pulling the plug." },
		{ "vm add", "size", "To add a disk, use --disk VOLUME:SIZE." },
		{ "vm add", "network",
		  "To add a network card, use --nic net=NETWORK or --nic bridge=BRIDGE." },
		{ "vm add", "bridge", "To add a network card, use --nic bridge=BRIDGE." },
		{ "volume add", "path", "For a directory, put dir:/PATH after the volume name." },
		{ "validate", "for", "Did you mean 'validate guests'?" },
	};

	for (size_t i = 0; command && i < ARRAY_SIZE(notes); i++)
		if (strcmp(notes[i].command, command->words) == 0 &&
		    strcmp(notes[i].typed, option) == 0)
			return notes[i].note;
	for (size_t i = 0; command && i < ARRAY_SIZE(options); i++)
		if (!options[i].here && strcmp(options[i].command, command->words) == 0 &&
		    strcmp(options[i].typed, option) == 0)
			return "The VM comes first, then the node: vm migrate NAME NODE";
	return NULL;
}

const struct cli_key *synonym_key(const struct cli_command *command, const char *typed)
{
	return cli_key(command, word_here(keys, ARRAY_SIZE(keys), typed));
}

const struct cli_command *synonym_key_owner(const struct cli *cli,
					    const struct cli_command *command, const char *key)
{
	const struct cli_command *other, *found = NULL;
	size_t group = strcspn(command->words, " ") + 1;

	for (size_t i = 0; (other = cli_command_at(cli, i)); i++) {
		if (strncmp(other->words, command->words, group) != 0 ||
		    strcmp(last_word(other), last_word(command)) != 0 || !cli_is_listed(other) ||
		    !other->keys || !cli_key(other, key))
			continue;
		if (found)
			return NULL;
		found = other;
	}
	return found;
}
