/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parsing and help, on the real table of clusterctl. */
#include "base/mem.h"
#include "clusterctl/cli/parse.h"
#include "clusterctl/client/session.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

enum { WORDS_MAX = 200 };

/* Parses a line, apart at blanks. The words live as long as the line. */
static int parse(char *line, struct cli_call *call, char **ret_said)
{
	char *argv[WORDS_MAX] = { (char *)"clusterctl" };
	size_t size = 0;
	FILE *err = open_memstream(ret_said, &size);
	char *rest = NULL;
	int argc = 1, r;

	for (char *word = strtok_r(line, " ", &rest); word && argc < WORDS_MAX - 1;
	     word = strtok_r(NULL, " ", &rest))
		argv[argc++] = word;
	r = cli_parse(&ctl_cli, argc, argv, err, call);
	fclose(err);
	return r;
}

/* What was understood, in one line: words|argument argument|--option=value. */
static char *told(const struct cli_call *call)
{
	char *text = mem_printf("%s|", call->command ? call->command->words : "");

	for (size_t i = 0; i < call->words_n; i++) {
		char *longer = mem_printf("%s%s%s", text, i ? " " : "", call->words[i]);

		free(text);
		text = longer;
	}
	for (size_t i = 0; i < call->given_n; i++) {
		const char *value = call->given[i].value;
		char *longer = mem_printf("%s|%s%s%s", text, call->given[i].option->name,
					  value ? "=" : "", value ? value : "");

		free(text);
		text = longer;
	}
	return text;
}

static void test_good(void)
{
	static const struct {
		const char *line, *told;
	} cases[] = {
		{ "status", "status|" },
		{ "vm list", "vm list|" },
		{ "vm list --json", "vm list||json" },
		{ "--json vm list", "vm list||json" },
		{ "vm --json list", "vm list||json" },
		{ "vm stop web1 --force --timeout 5s", "vm stop|web1|force|timeout=5s" },
		{ "--no-wait vm stop web1", "vm stop|web1|no-wait" },
		{ "vm stop --timeout=5s web1", "vm stop|web1|timeout=5s" },
		{ "vm migrate web1", "vm migrate|web1" },
		{ "vm migrate web1 n2 --live", "vm migrate|web1 n2|live" },
		{ "vm set web1 ha=no owners=", "vm set|web1 ha=no owners=" },
		{ "vm add - --set ha=no --set owners=n1,n2",
		  "vm add|-|set=ha=no|set=owners=n1,n2" },
		{ "vm show -- --odd", "vm show|--odd" },
		{ "migrate web1 n2", "vm migrate|web1 n2" },
		{ "drain n2", "node drain|n2" },
		{ "node evacuate n1", "node drain|n1" },
		{ "node standby n1", "node drain|n1" },
		{ "node unstandby n1", "node resume|n1" },
		{ "vm up web1", "vm start|web1" },
		{ "vm shutdown web1", "vm stop|web1" },
		{ "vm status web1", "vm show|web1" },
		{ "vm create web1 --memory 4G", "vm add|web1|memory=4G" },
		{ "vm migrate web1 --to n2", "vm migrate|web1 n2" },
		{ "vm migrate web1 --to=n2 --online", "vm migrate|web1 n2|live" },
		{ "vm list --all", "vm list|" },
		{ "resource move web1 n2", "vm migrate|web1 n2" },
		{ "stonith create f fence_x --node n1", "fence add|f fence_x|node=n1" },
		{ "cluster status", "status|" },
		{ "fence edit f ip=2", "fence set|f ip=2" },
		{ "vm migrate web1 to n2", "vm migrate|web1 n2" },
		{ "vm set ha=no web1", "vm set|web1 ha=no" },
		{ "vm add --name web1 --memory 4G", "vm add|web1|memory=4G" },
		{ "vm disk remove web1 --target vdb", "vm disk remove|web1 vdb" },
		{ "node drain --node n1", "node drain|n1" },
		{ "vm disk ls web1", "vm disk list|web1" },
		{ "volume umount data1", "volume offline|data1" },
		{ "vms", "vm list|" },
		{ "vm vmotion web1 n2", "vm migrate|web1 n2" },
		{ "datastore list", "volume list|" },
		{ "vm list --node n2", "vm list|n2" },
		{ "why web1", "why vm|web1" },
		{ "what-if n1", "what-if node-fails|n1" },
		{ "snapshot", "snapshot|" },
		{ "plan export", "plan export|" },
		{ "plan", "plan|" },
		{ "plan drain n1", "plan|drain n1" },
		{ "plan drain export", "plan|drain export" },
		{ "backup a", "backup|a" },
		{ "cluster backup a --force", "cluster backup|a|force" },
		{ "vm set web1 max_blackout=2s", "vm set|web1 max_blackout=2s" },
		{ "vm set web1 downtime=2s", "vm set|web1 downtime=2s" },
		{ "node add n4 --address a --domain r1",
		  "node add|n4|address=a|failure-domain=r1" },
		{ "vm show -- --help", "vm show|--help" },
		{ "settings set a.b -5", "settings set|a.b -5" },
		{ "settings set a.b -5 --json", "settings set|a.b -5|json" },
		{ "settings set a.b -- -x", "settings set|a.b -x" },
		{ "settings set a.b -x", NULL },
		{ "-5 settings get", NULL },
		{ "settings set -- a.b -5", "settings set|a.b -5" },
		{ "fence add f fence_x ip=1 --node n1=4 --node n2",
		  "fence add|f fence_x ip=1|node=n1=4|node=n2" },
		{ "fence add f fence_x passwd_script=/x --node n1",
		  "fence add|f fence_x passwd_script=/x|node=n1" },
		{ "__complete vm --he", "__complete|vm --he" },
		{ "__complete --help --json", "__complete|--help --json" },
		{ "--version", "||version" },
		{ "--help", "||help" },
		{ "vm --help", "|vm|help" },
		{ "vm start --help --wrong", "vm start||help" },
		{ "vm set web1 nonsense --help", "vm set|web1 nonsense|help" },
		{ "-h", "||help" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *line = mem_strdup(cases[i].line), *said = NULL,
			*text = NULL;
		struct cli_call call;
		int r = parse(line, &call, &said);

		text = told(&call);
		if (!cases[i].told) {
			CU_ASSERT_EQUAL(r, -EINVAL);
			continue;
		}
		if (r < 0 || strcmp(text, cases[i].told) != 0) {
			printf("%s: %d %s\n%s", cases[i].line, r, text, said);
			CU_FAIL("understood");
		}
	}
}

static void test_bad(void)
{
	static const struct {
		const char *line, *says;
	} cases[] = {
		{ "", "clusterctl: a command is missing\nUsage: clusterctl" },
		{ "vm", "'vm' needs a subcommand" },
		{ "vmm", "unknown command 'vmm'; did you mean 'vm'?" },
		{ "stauts", "did you mean 'status'?" },
		{ "vm strat web1", "unknown command 'vm strat'; did you mean 'start'?" },
		{ "migarte web1", "unknown command 'migarte'; did you mean 'vm migrate'?\n" },
		{ "shutdown web1", "did you mean 'vm stop NAME'?\nTo shut a node down" },
		{ "destroy web1", "did you mean 'vm stop NAME --force'?\nThat is like" },
		{ "test cluster", "did you mean 'fence test', 'replica test' or 'notify test'?\n" },
		{ "check", "did you mean 'validate'?\n" },
		{ "what-if node-fail n1", "did you mean 'node-fails'?\n" },
		{ "events -n 5",
		  "unknown option -n; use long options, such as --limit\n" },
		{ "settings set a.b=5", "VALUE is missing: separate NAME and VALUE with a space" },
		{ "node reboot n1",
		  "did you mean 'node drain NAME --shutdown'?\nThen reboot it" },
		{ "vm stop web1 -f",
		  "unknown option -f; use long options, such as --force\n" },
		{ "vm start web1 web2", "unexpected argument 'web2': separate VMs with commas" },
		{ "vm start web1 --node n2",
		  "unknown option --node\nThe cluster chooses the node." },
		{ "vm start --all", "selects all VMs: vm start '*'\n" },
		{ "validate guest --for 1m", "Did you mean 'validate guests'?\n" },
		{ "vm stop web1 --now", "unknown option --now" },
		{ "vm migrate --to n2 web1",
		  "unknown option --to\nThe VM comes first, then the node:" },
		{ "vm delete web1", "unknown command 'vm delete'; did you mean 'vm remove'?\n" },
		{ "vm complete", "unknown command 'vm complete'\n" },
		{ "show web1",
		  "did you mean 'operation show', 'vm show', 'node show', 'volume show', 'switch "
		  "show', …?\n" },
		{ "list", "did you mean 'problem list', 'operation list', 'vm list', "
			  "'backup-policy list', 'node list', …?\n" },
		{ "node maintenance n1",
		  "unknown command 'node maintenance'; did you mean 'node drain NAME'?\n"
		  "It moves all VMs off the node." },
		{ "maintenance status", "maintain start, maintain status\n" },
		{ "maintain stop",
		  "'maintain cancel'?\n"
		  "If you want to continue later, use maintain pause\n" },
		{ "maintain start --run echo hi", "the command in quotes if it contains spaces\n" },
		{ "node offline n1", "did you mean 'node drain NAME'?\n" },
		{ "vm poweroff web1",
		  "did you mean 'vm stop NAME --force'?\nThat is like pulling" },
		{ "setmem web1 4G", "did you mean 'vm set NAME memory=8G'?\n" },
		{ "Get-VM", "did you mean 'vm list'?\n" },
		{ "vswitch list", "did you mean 'switch list'?\n" },
		{ "vm power off web1", "did you mean 'vm stop NAME'?\n" },
		{ "vm unregister web1",
		  "did you mean 'vm remove NAME'?\nThe VM's disks are kept.\n" },
		{ "balance on", "did you mean 'settings set balance.mode automatic'?\n" },
		{ "balance off", "did you mean 'settings set balance.mode off'?\nTo stop" },
		{ "balance now", "did you mean 'balance --now'?\n" },
		{ "balance stauts", "did you mean 'balance status'?\n" },
		{ "balance pasue --for 4h", "did you mean 'balance pause'?\n" },
		{ "balance xyzzy", "unexpected argument 'xyzzy'\n" },
		{ "drs", "did you mean 'balance'?\n" },
		{ "alarms", "did you mean 'status'?\n" },
		{ "Suspend-ClusterNode n1", "did you mean 'node drain'?\n" },
		{ "vm set web1 --memory 4G",
		  "unknown option --memory; write it without dashes: memory=VALUE\n" },
		{ "vm set web1 memory 4G",
		  "'memory' is not of the form KEY=VALUE: write memory=VALUE, without spaces\n" },
		{ "vm set web1 ha = no", "write ha=VALUE, without spaces\n" },
		{ "node set n1 drained=yes",
		  "unknown key 'drained'; did you mean 'placement' (whether the node accepts new "
		  "VMs; its current VMs stay)?\n"
		  "Keys: placement failure_domain witness vote address link gone "
		  "ignore_hardware web\n" },
		{ "node set drained=yes",
		  "did you mean 'placement' (whether the node accepts new VMs" },
		{ "node set drained=yes", "clusterctl: node set: NAME is missing before "
					  "'drained=yes'\n" },
		{ "node set placement=no",
		  "clusterctl: node set: NAME is missing before 'placement=no'\nusage: " },
		{ "vm xyzzy", "unknown command 'vm xyzzy'\n" },
		{ "__complet", "unknown command '__complet'\n" },
		{ "vm start", "NAME is missing" },
		{ "cluster start b", "unexpected argument 'b'\n" },
		{ "vm set web1", "KEY=VALUE is missing" },
		{ "vm set web1 ha", "'ha' is not of the form KEY=VALUE" },
		{ "vm set web1 =x", "'=x' is not of the form KEY=VALUE" },
		{ "vm set web1 priorty=high", "unknown key 'priorty'; did you mean 'priority'?" },
		{ "vm add f --set priorty=high", "did you mean 'priority'?" },
		{ "vm stop web1 --froce", "unknown option --froce; did you mean '--force'?" },
		{ "settings set a.b -x",
		  "Put -- before a value that starts with '-', as in: clusterctl settings set … -- "
		  "-x\n" },
		{ "settings set a.b --five", "Put -- before a value that starts with '-'" },
		{ "vm list --force", "unknown option --force" },
		{ "vm list --no-wait", "unknown option --no-wait" },
		{ "--no-wait vm list", "unknown option --no-wait" },
		{ "vm list --json=yes", "--json does not accept a value" },
		{ "vm stop web1 --timeout", "--timeout needs TIME" },
		{ "vm stop w --timeout 1s --timeout 2s", "--timeout was given twice" },
		{ "vm stop w --wait --no-wait", "cannot be used together" },
		{ "vm list -j", "unknown option -j" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *line = mem_strdup(cases[i].line), *said = NULL;
		struct cli_call call;
		int r = parse(line, &call, &said);

		if (r != -EINVAL || !strstr(said, cases[i].says)) {
			printf("%s: %d\n%s", cases[i].line, r, said);
			CU_FAIL("refused");
		}
	}
}

/* However it is written, it is refused, nothing of it is repeated, and the way out is named. */
static void test_secrets(void)
{
	static const char *const lines[] = {
		"fence add f fence_x password=geheim --node n1",
		"fence add f fence_x ip=1 passwd=geheim --node n1",
		"fence add f fence_x PASSWD=geheim --node n1",
		"fence add f fence_x snmp_priv_passwd=geheim --node n1",
		"fence add f fence_x api_token=geheim --node n1",
		"fence add f fence_x hexadecimal_kg=geheim --node n1",
		"fence add password=geheim fence_x --node n1",
		"fence add f fence_x --node n1 --password=geheim",
		"fence add f fence_x --node n1 --passwd geheim",
		"vm set web1 password=geheim",
		"vm add f --set secret=geheim",
		"settings set password=geheim 1",
	};

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		_cleanup_(freep) char *line = mem_strdup(lines[i]), *said = NULL;
		struct cli_call call;
		int r = parse(line, &call, &said);

		if (r != -EINVAL || strstr(said, "geheim") || !strstr(said, "--secret-stdin")) {
			printf("%s: %d\n%s", lines[i], r, said);
			CU_FAIL("secret");
		}
	}
}

static void test_too_much(void)
{
	_cleanup_(freep) char *line = mem_array(1, 8 * WORDS_MAX), *said = NULL;
	struct cli_call call;

	strncat(line, "vm add f", 8 * WORDS_MAX - 1);
	for (int i = 0; i <= CLI_GIVEN_MAX; i++)
		memcpy(line + 8 + 12 * (size_t)i, " --set=ha=no", 13);
	CU_ASSERT_EQUAL(parse(line, &call, &said), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "too many options"));
}

static void test_values(void)
{
	_cleanup_(freep) char *line = mem_strdup("vm add f --set ha=no --set owners=n1"),
			      *said = NULL;
	struct cli_call call;

	CU_ASSERT_EQUAL(parse(line, &call, &said), 0);
	CU_ASSERT_TRUE(cli_has(&call, "set"));
	CU_ASSERT_FALSE(cli_has(&call, "stopped"));
	CU_ASSERT_STRING_EQUAL(cli_value(&call, "set"), "owners=n1");
	CU_ASSERT_PTR_NULL(cli_value(&call, "stopped"));
	CU_ASSERT_STRING_EQUAL(cli_word(&call, 0), "f");
	CU_ASSERT_PTR_NULL(cli_word(&call, 1));
}

static void test_split(void)
{
	char key[4] = "old";
	const char *value = "old";

	CU_ASSERT_TRUE(cli_split("abc=d=e", key, sizeof(key), &value));
	CU_ASSERT_STRING_EQUAL(key, "abc");
	CU_ASSERT_STRING_EQUAL(value, "d=e");
	CU_ASSERT_FALSE(cli_split("abcd=e", key, sizeof(key), &value));
	CU_ASSERT_FALSE(cli_split("=e", key, sizeof(key), &value));
	CU_ASSERT_FALSE(cli_split("e", key, sizeof(key), &value));
	CU_ASSERT_STRING_EQUAL(key, "abc");
}

static char *help_of(const char *words)
{
	_cleanup_(freep) char *line = mem_printf("%s --help", words), *said = NULL;
	struct cli_call call;
	char *text = NULL;
	size_t size = 0;
	FILE *out;

	CU_ASSERT_EQUAL(parse(line, &call, &said), 0);
	out = open_memstream(&text, &size);
	cli_write_help(&call, out);
	fclose(out);
	return text;
}

/* Every row says what it must, fits a terminal, and shows an example that parses as itself. */
static void test_table(void)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(&ctl_cli, i)); i++) {
		_cleanup_(freep) char *help = NULL;

		CU_ASSERT_PTR_NOT_NULL(command->run);
		CU_ASSERT_TRUE(strlen(command->brief) > 0 && strlen(command->brief) <= 54);
		CU_ASSERT_TRUE(strlen(command->help) > 0);
		if (command->flags & CLI_HIDDEN)
			continue;
		help = help_of(command->words);
		CU_ASSERT_PTR_NOT_NULL(strstr(help, command->words));
		CU_ASSERT_PTR_NOT_NULL_FATAL(command->example);
		if (!strstr(command->example, command->words)) {
			printf("%s: its example is of another command\n", command->words);
			CU_FAIL("example");
		}
		for (const struct cli_option *o = command->options;
		     o < command->options + CLI_OPTIONS && o->name; o++)
			CU_ASSERT_PTR_NOT_NULL(strstr(help, o->name));
	}
}

static void test_overview(void)
{
	_cleanup_(freep) char *all = help_of(""), *vm = help_of("vm");

	CU_ASSERT_PTR_NOT_NULL(strstr(all, "vm migrate"));
	CU_ASSERT_PTR_NOT_NULL(strstr(all, "fence test"));
	CU_ASSERT_PTR_NULL(strstr(all, "__complete"));
	CU_ASSERT_PTR_NOT_NULL(strstr(vm, "vm migrate"));
	CU_ASSERT_PTR_NULL(strstr(vm, "fence test"));
}

/* The first list has twenty different commands, and each of them is also under its topic. */
static void test_daily(void)
{
	static const char head[] = "\n\nDaily commands:\n";
	_cleanup_(freep) char *all = help_of(""), *vm = help_of("vm");
	const char *list = strstr(all, head), *topics;
	const struct cli_command *command;
	size_t rows = 0, found = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(list);
	CU_ASSERT_PTR_EQUAL(strstr(all, ":\n"), list + strlen(head) - 2);
	topics = strstr(list + 2, "\n\n");
	CU_ASSERT_PTR_NOT_NULL_FATAL(topics);
	for (const char *at = list + strlen(head); at <= topics; at++)
		rows += *at == '\n';
	for (size_t i = 0; (command = cli_command_at(&ctl_cli, i)); i++) {
		_cleanup_(freep) char *row = mem_printf("\n  %s  ", command->words);

		if (!cli_is_listed(command))
			continue;
		CU_ASSERT_PTR_NOT_NULL_FATAL(strstr(topics, row));
		found += strstr(list, row) < topics;
	}
	CU_ASSERT_EQUAL(rows, 20);
	CU_ASSERT_EQUAL(found, 20);
	CU_ASSERT_PTR_NULL(strstr(vm, head));
}

UNIT_MAIN("clusterctl/cli/parse", { "good", test_good }, { "bad", test_bad }, { "secrets",
	test_secrets },
	  { "too-much", test_too_much }, { "values", test_values }, { "split", test_split },
	  { "table", test_table }, { "overview", test_overview }, { "daily", test_daily })
