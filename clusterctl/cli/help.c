/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the synopsis and the --help of a command from the table of commands. */
#include "clusterctl/cli/parse.h"

#include <stdint.h>
#include <string.h>

enum { HELP_COLUMNS = 80, BRIEF_COLUMN = 26 };

static void write_arg(const struct cli_arg *arg, FILE *out)
{
	switch (arg->count) {
	case CLI_ONE:
		fprintf(out, " %s", arg->name);
		break;
	case CLI_OPTIONAL:
		fprintf(out, " [%s]", arg->name);
		break;
	case CLI_MANY:
		fprintf(out, " %s…", arg->name);
		break;
	case CLI_SOME:
		fprintf(out, " [%s…]", arg->name);
		break;
	}
}

void cli_write_synopsis(const struct cli_command *command, FILE *out)
{
	fprintf(out, "%s", command->words);
	for (size_t i = 0; i < CLI_ARGS && command->args[i].name; i++)
		write_arg(&command->args[i], out);
	for (size_t i = 0; i < CLI_OPTIONS && command->options[i].name; i++) {
		const struct cli_option *option = &command->options[i];

		fprintf(out, " %s--%s%s%s%s%s", option->needed ? "" : "[", option->name,
			option->value ? " " : "", option->value ? option->value : "",
			option->needed ? "" : "]", option->repeats ? "…" : "");
	}
}

void cli_write_wrapped(const char *text, int at, int indent, FILE *out)
{
	int column = at;

	while (*text) {
		int len = (int)strcspn(text, " \n");

		if (column > indent && column + 1 + len > HELP_COLUMNS) {
			fprintf(out, "\n");
			column = 0;
		}
		if (column < indent)
			column += fprintf(out, "%*s", indent - column, "");
		else if (column > indent)
			column += fprintf(out, " ");
		column += fprintf(out, "%.*s", len, text);
		text += len;
		if (*text == '\n') {
			fprintf(out, "\n");
			column = 0;
		}
		if (*text)
			text++;
	}
	fprintf(out, "\n");
}

static void write_row(const char *head, const char *brief, FILE *out)
{
	int at = fprintf(out, "  %s", head);

	if (at >= BRIEF_COLUMN) {
		fprintf(out, "\n");
		at = 0;
	}
	cli_write_wrapped(brief, at, BRIEF_COLUMN, out);
}

static void write_options(const struct cli_option *options, size_t max, FILE *out)
{
	for (size_t i = 0; i < max && options[i].name; i++) {
		char head[64], brief[200];

		snprintf(head, sizeof(head), "--%s%s%s", options[i].name,
			 options[i].value ? " " : "", options[i].value ? options[i].value : "");
		snprintf(brief, sizeof(brief), "%s%s", options[i].help,
			 options[i].repeats ? "; may be repeated" : "");
		write_row(head, brief, out);
	}
}

static void write_keys(const struct cli_key *keys, FILE *out)
{
	fprintf(out, "\nKeys:\n");
	for (; keys->name; keys++) {
		char head[64];

		snprintf(head, sizeof(head), "%s=%s", keys->name, keys->value);
		write_row(head, keys->help, out);
	}
}

/* Names the manual page of a command. */
static void write_page(const struct cli *cli, const struct cli_command *command, FILE *out)
{
	for (size_t i = 0; i < cli->pages_n; i++) {
		const struct cli_page *page = cli->pages[i];

		if (command >= page->commands && command < page->commands + page->commands_n)
			fprintf(out, "%s%s%s(8)", cli->program, page->name ? "-" : "",
				page->name ? page->name : "");
	}
}

static void write_command(const struct cli *cli, const struct cli_command *command, FILE *out)
{
	fprintf(out, "Usage: %s ", cli->program);
	cli_write_synopsis(command, out);
	fprintf(out, "\n\n");
	cli_write_wrapped(command->help, 0, 0, out);
	if (command->keys)
		write_keys(command->keys, out);
	fprintf(out, "\nOptions:\n");
	write_options(command->options, CLI_OPTIONS, out);
	if (command->flags & CLI_CHANGES)
		write_options(cli->changing, SIZE_MAX, out);
	write_options(cli->globals, SIZE_MAX, out);
	if (command->example)
		fprintf(out, "\nExample:\n%s\n", command->example);
	fprintf(out, "\nSee ");
	write_page(cli, command, out);
	fprintf(out, " for details.\n");
}

static bool starts_with_words(const struct cli_command *command, const struct cli_call *call)
{
	const char *at = command->words;

	for (size_t i = 0; i < call->words_n; i++) {
		size_t len = strcspn(at, " ");

		if (len != strlen(call->words[i]) || memcmp(at, call->words[i], len) != 0)
			return false;
		at += len;
		at += strspn(at, " ");
	}
	return true;
}

/* Lists a page's commands that begin with the words of the call. Returns one of them or NULL. */
static const struct cli_command *write_list(const struct cli_page *page,
					    const struct cli_call *call, FILE *out)
{
	const struct cli_command *found = NULL;

	for (size_t i = 0; i < page->commands_n; i++) {
		const struct cli_command *command = &page->commands[i];

		if (!cli_is_listed(command) || !starts_with_words(command, call))
			continue;
		if (!found)
			fprintf(out, "\n%s:\n", page->title);
		write_row(command->words, command->brief, out);
		found = command;
	}
	return found;
}

static void write_daily(const struct cli *cli, FILE *out)
{
	const struct cli_command *command;

	fprintf(out, "\nDaily commands:\n");
	for (const char *const *words = cli->daily; *words; words++)
		for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
			if (strcmp(command->words, *words) == 0)
				write_row(command->words, command->brief, out);
	fprintf(out, "\nAll commands follow, by topic. '%s vm --help' lists only one group.\n",
		cli->program);
}

static void write_overview(const struct cli_call *call, FILE *out)
{
	const struct cli *cli = call->cli;
	const struct cli_command *found = NULL;

	fprintf(out, "Usage: %s", cli->program);
	for (size_t i = 0; i < call->words_n; i++)
		fprintf(out, " %s", call->words[i]);
	fprintf(out, " COMMAND …\n%s%s%s", call->words_n ? "" : "\n",
		call->words_n ? "" : cli->brief, call->words_n ? "" : "\n");
	if (!call->words_n)
		write_daily(cli, out);
	for (size_t i = 0; i < cli->pages_n; i++) {
		const struct cli_command *last = write_list(cli->pages[i], call, out);

		found = last ? last : found;
	}
	fprintf(out, "\nOptions of every command:\n");
	write_options(cli->globals, SIZE_MAX, out);
	fprintf(out, "\nOptions of commands that change something:\n");
	write_options(cli->changing, SIZE_MAX, out);
	fprintf(out, "\nFor details, run '%s COMMAND --help' or read the ", cli->program);
	if (call->words_n && found)
		write_page(cli, found, out);
	else
		fprintf(out, "%s(8)", cli->program);
	fprintf(out, " man page.\n");
}

void cli_write_help(const struct cli_call *call, FILE *out)
{
	if (call->command)
		write_command(call->cli, call->command, out);
	else
		write_overview(call, out);
}
