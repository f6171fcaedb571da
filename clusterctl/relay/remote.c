/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/relay/remote.h"

#include <signal.h>

#include "api/json_field.h"
#include "api/stream.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/selection.h"
#include "process/run.h"
#include "wire/limits.h"

enum { RESULT_MAX = 128 << 20, SAID_MAX = 1 << 20 };
enum { COMMAND_WORDS_MAX = 3 };

static const char *const impossible[] = {
	"vm console", "vm screen", "vm edit", "create", "join", "cluster restore",
	"node confirm-dead", "relay", "help", "peer answer", "__complete", "__session",
	"__maintain", "__rehearse", "validate guests", "report", NULL
};

static bool is_among(const struct cli_command *command, const char *const *list)
{
	while (*list && strcmp(*list, command->words) != 0)
		list++;
	return *list;
}

bool remote_is_possible(const struct cli_command *command)
{
	return !is_among(command, impossible);
}

enum role remote_role(const struct cli_command *command, bool is_plan)
{
	if (is_plan && command->plan_role)
		return command->plan_role;
	return command->role ?: ROLE_ADMINISTRATOR;
}

const struct cli_command *remote_command(const struct cli *cli, const json_t *request)
{
	const json_t *args = json_object_get(request, "args");
	const char *words[COMMAND_WORDS_MAX];
	size_t n = 0, used;

	while (n < COMMAND_WORDS_MAX && (words[n] = json_string_value(json_array_get(args, n))))
		n++;
	return cli_find(cli, words, n, &used);
}

enum vm_right remote_right(const struct cli_call *call)
{
	const struct cli_command *command = call->command;

	for (size_t i = 0; command->right == VM_RIGHT_KEEP && i < call->given_n; i++) {
		const char *name = call->given[i].option->name;

		if (!text_list_has("json,plan,yes,timeout,no-wait", name) &&
		    !text_list_has(command->owner_options ?: "", name))
			return VM_RIGHT_NONE;
	}
	/* Any other restore makes a VM or a file. */
	if (cli_option(call->cli, command, "in-place", strlen("in-place")) &&
	    !cli_has(call, "in-place"))
		return VM_RIGHT_NONE;
	return call->words_n ? command->right : VM_RIGHT_NONE;
}

/* With a selection, the daemon decides for each VM when it gets the request. */
static json_t *question_of(const struct cli_call *call, enum role needed)
{
	enum vm_right right = remote_right(call);
	bool has_name = right && !selection_is(cli_word(call, 0));

	return json_pack("{s:s,s:s,s:s,s:s*,s:s*}", "do", "whoami", "needs", role_word(needed),
			 "for", call->command->words, "right", right ? vm_right_word(right) : NULL,
			 "name", has_name ? cli_word(call, 0) : NULL);
}

bool remote_allows(struct ctl *ctl, const struct cli_call *call, struct ctl_error *ret_error)
{
	static const char *const local[] = { "socket", "follow", "ask-secret" };
	enum role needed = remote_role(call->command, cli_has(call, "plan"));
	bool is_possible = remote_is_possible(call->command);
	json_auto_t *self = NULL;

	for (size_t i = 0; i < call->given_n; i++) {
		const struct cli_option *option = call->given[i].option;

		for (size_t l = 0; l < ARRAY_SIZE(local); l++)
			is_possible &= strcmp(option->name, local[l]) != 0;
		if (option->kind == CLI_FILE)
			needed = ROLE_ADMINISTRATOR;
	}
	if (!is_possible) {
		*ret_error = ctl_error_make(EXIT_USAGE, "bad-request",
					    "%s cannot be run remotely in this form: run it on a "
					    "node", call->command->words);
		return false;
	}
	/* The relay that reads its words may end first. */
	signal(SIGPIPE, SIG_IGN);
	/* The daemon refuses, so that its log has the refusal. */
	if (!ctl_ask_object(ctl, question_of(call, needed), &self, ret_error))
		return false;
	text_copy(ctl->owner_of, sizeof(ctl->owner_of), field_text(self, "owner_of"));
	return true;
}

void remote_prepare(const char *socket, json_t *login)
{
	_cleanup_(freep) char *text = json_dumps(login, JSON_COMPACT);

	json_decref(login);
	signal(SIGPIPE, SIG_IGN);
	setenv(REMOTE_VARIABLE, "1", 1);
	setenv("CLUSTERD_SOCKET", socket, 1);
	if (text)
		setenv(CLIENT_LOGIN, text, 1);
}

json_t *remote_run(const json_t *request, bool outlasts)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = RESULT_MAX, .errors_max = SAID_MAX,
				 .keeps_environment = true, .directory = "/",
				 .death_signal = outlasts ? 0 : SIGTERM };
	const json_t *args = json_object_get(request, "args"), *word;
	const char *input = field_text(request, "input");
	_cleanup_(freep) char *said = NULL;
	size_t i;
	int r;

	argv_add_all(&argv, "/proc/self/exe", "--json", NULL);
	json_array_foreach(args, i, word)
		if (json_is_string(word))
			argv_add(&argv, json_string_value(word));
	if (!json_array_size(args) || argv.count != json_array_size(args) + 2)
		return stream_error("bad-request", "args must be an array of strings");
	/* A restore or an import takes as long as its disks need. */
	r = run_program(&run, input, strlen(input), RUN_FOREVER, &result);
	if (r < 0)
		return stream_error("not-ready", "clusterctl cannot be run: %s", strerror(-r));
	if (!result.exited)
		return stream_error("unknown-outcome", "the command was killed by signal %d",
				    result.status);
	said = buf_steal_str(&result.errors);
	wire_text_repair(said);
	return stream_data(json_pack("{s:i,s:o?,s:s}", "exit", result.status, "result",
				     json_loads(buf_str(&result.output), JSON_DECODE_ANY, NULL),
				     "said", said));
}

bool remote_has_succeeded(const json_t *line, bool warns, struct ctl_error *ret_error)
{
	const json_t *data = json_object_get(line, "data");
	json_t *error = json_object_get(data ? json_object_get(data, "result") : line, "error");
	enum ctl_exit exit = data ? (enum ctl_exit)field_number(data, "exit") : EXIT_UNKNOWN;
	const char *said = field_text(data, "said");
	json_t *all = json_object_get(json_object_get(data, "result"), "consequences"), *told;
	size_t i;

	json_array_foreach(all, i, told)
		if (warns && field_is(told, "severity", "warning"))
			ctl_tell(json_incref(told));
	if (exit != EXIT_OK && error)
		*ret_error = (struct ctl_error){ exit, field_text(error, "code"),
						 field_text(error, "text"), json_incref(error) };
	else if (exit != EXIT_OK)
		*ret_error = ctl_error_make(exit, "failed", "%s", said);
	return exit == EXIT_OK;
}
