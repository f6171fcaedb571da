/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds each command to a decision about who may run it in the web page and by HTTPS. */
#include <stdio.h>
#include <string.h>

#include "base/argv.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/relay/remote.h"
#include "tests/unit/unit.h"

/* A new command belongs in one of these rows. With ROLE_NONE, it runs only on a node. */
static const struct decision {
	enum role role, plan_role;
	enum vm_right right;
	const char *commands;
} decisions[] = {
	{ ROLE_READER, ROLE_READER, VM_RIGHT_NONE,
	  "access check,access list,backup-policy list,balance status,cluster backup list,"
	  "cpu baseline,cpu check,cpu list,cpu show,events,fence list,headroom,image list,"
	  "incident list,incident show,maintain status,metrics,network list,network show,"
	  "node list,node load-history,node show,notify list,operation list,operation show,"
	  "operation wait,peer list,plan,plan export,replica list,rule list,settings get,"
	  "status,survives,switch list,switch show,validate guests status,vm backup list,"
	  "vm disk list,vm dumpxml,vm list,vm load-history,vm nic list,vm show,"
	  "vm snapshot list,vm spec,volume content,volume devices,volume list,volume show,"
	  "volume vms,why vm,why-not,node devices,problem list,vm history" },
	{ ROLE_OPERATOR, ROLE_READER, VM_RIGHT_NONE,
	  "balance,consolidate,node drain" },
	{ ROLE_OPERATOR, ROLE_OPERATOR, VM_RIGHT_MOVE,
	  "vm cancel,vm migrate" },
	{ ROLE_OPERATOR, ROLE_OPERATOR, VM_RIGHT_NONE,
	  "balance pause,balance resume,fence test,node power-on,node resume,operation cancel" },
	{ ROLE_OPERATOR, ROLE_OPERATOR, VM_RIGHT_USE,
	  "vm pause,vm reboot,vm reset,vm resume,vm start,vm stop" },
	{ ROLE_ADMINISTRATOR, ROLE_ADMINISTRATOR, VM_RIGHT_KEEP,
	  "vm backup now,vm backup restore,vm cd eject,vm cd insert,vm snapshot add,"
	  "vm snapshot remove,vm snapshot revert" },
	{ ROLE_ADMINISTRATOR, ROLE_ADMINISTRATOR, VM_RIGHT_NONE,
	  "access grant,access revoke,arm,backup-policy remove,backup-policy set,"
	  "cluster backup,cluster backup disable,cluster backup enable,cluster backup now,"
	  "cluster backup unpack,cluster rekey,cluster ring,cluster start,cluster stop,"
	  "cluster upgrade,disarm,fence add,fence agents,fence remove,fence set,image fetch,"
	  "image remove,image upload,incident approve,incident deny,key add,key list,"
	  "key remove,maintain cancel,maintain log,maintain pause,maintain resume,"
	  "maintain start,network add,network remove,network set,node add,node fence,"
	  "node remove,node set,node updates,notify add,notify remove,notify set,notify test,"
	  "peer add,peer remove,peer token,replica add,replica failover,replica pause,"
	  "replica protect,replica remove,replica resume,replica stay,replica switch,"
	  "replica sync,replica test,replica test-end,rule remove,rule set,settings set,"
	  "switch add,switch remove,switch set,token,validate,validate guests stop,vm accept,"
	  "vm add,vm apply,vm backup cancel,vm backup encrypt,vm backup mount,vm backup note,"
	  "vm backup pin,vm backup remove,vm backup unmount,vm backup unpin,vm backup verify,"
	  "vm clone,vm discard-edit,vm disk add,vm disk grow,vm disk move,vm disk remove,"
	  "vm disk set,vm disk track,vm import,vm nic add,vm nic remove,vm nic set,vm remove,"
	  "vm rename,vm set,volume add,volume grow,volume maintenance,volume mark,volume move,"
	  "volume offline,volume online,volume remove,volume set,volume find,node shutdown,"
	  "problem acknowledge,problem reopen,vm rehearse,vm rehearsal-screen" },
	{ ROLE_NONE, ROLE_NONE, VM_RIGHT_NONE,
	  "cluster restore,create,help,join,node confirm-dead,relay,report,validate guests,"
	  "vm console,vm edit,vm screen" },
};

static void test_each_command_has_its_decision(void)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(&ctl_cli, i)); i++) {
		bool is_remote = remote_is_possible(command), is_decided = false;

		for (size_t d = 0; d < ARRAY_SIZE(decisions); d++) {
			const struct decision *row = &decisions[d];

			if (text_list_has(row->commands, command->words))
				is_decided = !is_remote ? !row->role
					: row->role == remote_role(command, false) &&
					  row->plan_role == remote_role(command, true) &&
					  row->right == command->right;
		}
		if (!is_decided && cli_is_listed(command))
			printf("\n%s has no decision, or another one\n", command->words);
		CU_ASSERT(is_decided || !cli_is_listed(command));
		CU_ASSERT(!command->right || command->args[0].kind == CLI_VM);
	}
}

/* Root runs these commands, so no option of theirs may name anything outside the VM. */
static void test_an_owner_names_no_place(void)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(&ctl_cli, i)); i++)
		for (size_t o = 0; o < CLI_OPTIONS && command->options[o].name; o++)
			if (text_list_has(command->owner_options ?: "", command->options[o].name))
				CU_ASSERT(command->options[o].kind == CLI_TEXT ||
					  command->options[o].kind == CLI_DISK);
}

static enum vm_right right_of(const char *line)
{
	_cleanup_(freep) char *copy = mem_strdup(line);
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct cli_call call;

	argv_add(&argv, "clusterctl");
	for (char *rest = copy; rest;)
		argv_add(&argv, strsep(&rest, " "));
	CU_ASSERT_EQUAL_FATAL(cli_parse(&ctl_cli, (int)argv.count, argv.items, stderr, &call), 0);
	return remote_right(&call);
}

static void test_options_of_an_owner(void)
{
	CU_ASSERT_EQUAL(right_of("vm backup restore a b --in-place --disk vda --yes --json"),
			VM_RIGHT_KEEP);
	CU_ASSERT_EQUAL(right_of("vm backup restore a b"), VM_RIGHT_NONE);
	CU_ASSERT_EQUAL(right_of("vm backup restore --in-place"), VM_RIGHT_NONE);
	CU_ASSERT_EQUAL(right_of("vm backup restore a --in-place --volume v"), VM_RIGHT_NONE);
	CU_ASSERT_EQUAL(right_of("vm backup restore a --in-place --from /x"), VM_RIGHT_NONE);
	CU_ASSERT_EQUAL(right_of("vm snapshot remove a b --forget"), VM_RIGHT_NONE);
	CU_ASSERT_EQUAL(right_of("vm snapshot add a b --socket /x"), VM_RIGHT_NONE);
}

UNIT_MAIN("clusterctl/rights",
	  { "each command has its decision", test_each_command_has_its_decision },
	  { "an owner names no place", test_an_owner_names_no_place },
	  { "the options of an owner", test_options_of_an_owner })
