/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/complete.h"

#include "base/cleanup.h"
#include "base/mem.h"

#include <stdint.h>
#include <string.h>

enum { KEY_MAX = 64 };

/* The state after the words before the last one. */
struct completing {
	const struct cli *cli;
	complete_names names;
	void *context;
	FILE *out;
	const struct cli_command *command; /* NULL: not complete yet */
	const char *words[CLI_WORDS_MAX];  /* those of the command, or of its arguments */
	size_t words_n;
	const struct cli_option *option; /* its value comes next */
	bool only_words;
};

static void completion_offer(struct completing *c, const char *before, const char *candidate,
			     const char *after, const char *typed)
{
	_cleanup_(freep) char *line = mem_printf("%s%s%s", before, candidate, after);

	if (strncmp(line, typed, strlen(typed)) == 0)
		fprintf(c->out, "%s\n", line);
}

static void offer_names(struct completing *c, enum cli_kind kind, const char *before,
			const char *typed)
{
	json_t *names, *name;
	size_t i;

	if (kind == CLI_FILE) {
		fprintf(c->out, ":files\n");
		return;
	}
	names = c->names ? c->names(c->context, kind, c->words_n ? c->words[0] : NULL) : NULL;
	json_array_foreach(names, i, name)
		completion_offer(c, before, json_string_value(name), "", typed);
	json_decref(names);
}

/* Possible values: the words of its description, and names if it is free. */
static void offer_choices(struct completing *c, const char *description, enum cli_kind kind,
			  const char *before, const char *typed)
{
	char word[KEY_MAX];

	for (const char *at = description; cli_next_choice(&at, word, sizeof(word));)
		completion_offer(c, before, word, "", typed);
	if (cli_is_free(description))
		offer_names(c, kind, before, typed);
}

/* Offers KEY= of all keys; after a KEY= its values, and after a comma one more name. */
static void offer_keys(struct completing *c, const struct cli_command *command, const char *typed)
{
	const struct cli_key *keys = command->keys;
	_cleanup_(freep) char *before = NULL;
	char name[KEY_MAX];
	const char *value, *comma;

	if (!cli_split(typed, name, sizeof(name), &value)) {
		for (; keys && keys->name; keys++)
			completion_offer(c, "", keys->name, "=", typed);
		return;
	}
	keys = cli_key(command, name);
	if (!keys)
		return;
	comma = strrchr(value, ',');
	if (comma)
		value = comma + 1;
	before = mem_strndup(typed, (size_t)(value - typed));
	if (comma)
		offer_names(c, keys->kind, before, typed);
	else
		offer_choices(c, keys->value, keys->kind, before, typed);
}

static void offer_value(struct completing *c, const struct cli_option *option, const char *typed)
{
	if (option->kind == CLI_KEYS && c->command)
		offer_keys(c, c->command, typed);
	else
		offer_choices(c, option->value, option->kind, "", typed);
}

static void offer_option_list(struct completing *c, const struct cli_option *options, size_t max,
			      const char *typed)
{
	for (size_t i = 0; options && i < max && options[i].name; i++)
		completion_offer(c, "--", options[i].name, "", typed);
}

static void offer_options(struct completing *c, const char *typed)
{
	const char *equals = strchr(typed, '=');

	if (equals) {
		const struct cli_option *option =
			cli_option(c->cli, c->command, typed + 2, (size_t)(equals - typed) - 2);
		_cleanup_(freep) char *before = mem_strndup(typed, (size_t)(equals - typed) + 1);

		if (option && option->value && option->kind != CLI_KEYS)
			offer_choices(c, option->value, option->kind, before, typed);
		return;
	}
	if (c->command)
		offer_option_list(c, c->command->options, CLI_OPTIONS, typed);
	if (!c->command || (c->command->flags & CLI_CHANGES))
		offer_option_list(c, c->cli->changing, SIZE_MAX, typed);
	offer_option_list(c, c->cli->globals, SIZE_MAX, typed);
}

/* Offers the next word of each command that begins with the words so far. */
static void offer_commands(struct completing *c, const char *typed)
{
	_cleanup_(freep) char *last = NULL;
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(c->cli, i)); i++) {
		const char *at = command->words;
		size_t known = 0;
		char *word;

		for (; known < c->words_n; known++) {
			size_t len = strcspn(at, " ");

			if (len != strlen(c->words[known]) ||
			    strncmp(at, c->words[known], len) != 0)
				break;
			at += len;
			at += strspn(at, " ");
		}
		if (known < c->words_n || !cli_is_listed(command))
			continue;
		word = mem_strndup(at, strcspn(at, " "));
		if (!last || strcmp(last, word) != 0)
			completion_offer(c, "", word, "", typed);
		free(last);
		last = word;
	}
}

/* Offers the next word of longer commands: export, after plan. */
static void offer_longer(struct completing *c, const char *typed)
{
	size_t len = strlen(c->command->words);
	const struct cli_command *longer;

	for (size_t i = 0; (longer = cli_command_at(c->cli, i)); i++)
		if (strncmp(longer->words, c->command->words, len) == 0 &&
		    longer->words[len] == ' ' && !strchr(longer->words + len + 1, ' ') &&
		    cli_is_listed(longer))
			completion_offer(c, "", longer->words + len + 1, "", typed);
}

static void offer_argument(struct completing *c, const char *typed)
{
	const struct cli_arg *arg = cli_arg(c->command, c->words_n);

	if (c->words_n == 0)
		offer_longer(c, typed);
	if (!arg)
		return;
	for (const char *const *word = arg->words; word && *word; word++)
		completion_offer(c, "", *word, "", typed);
	if (arg->kind == CLI_KEYS)
		offer_keys(c, c->command, typed);
	else
		offer_names(c, arg->kind, "", typed);
	/* Without a letter typed, the names of VMs are what is wanted. */
	if (*typed && c->words_n == 0 && (arg->kind == CLI_VM || strstr(arg->name, "SELECTION")))
		offer_keys(c, &(struct cli_command){ .keys = cli_selection_keys }, typed);
}

/* Takes a complete word. */
static void completion_take_word(struct completing *c, const char *word)
{
	size_t used;

	if (c->option) {
		c->option = NULL;
		return;
	}
	if (!c->only_words && strcmp(word, "--") == 0) {
		c->only_words = true;
		return;
	}
	if (!c->only_words && strncmp(word, "--", 2) == 0) {
		const struct cli_option *option =
			cli_option(c->cli, c->command, word + 2, strcspn(word + 2, "="));

		if (option && option->value && !strchr(word, '='))
			c->option = option;
		return;
	}
	if (c->command && c->words_n == 0 && cli_longer(c->cli, c->command, word)) {
		c->command = cli_longer(c->cli, c->command, word);
		return;
	}
	if (c->words_n < CLI_WORDS_MAX)
		c->words[c->words_n++] = word;
	if (c->command)
		return;
	c->command = cli_find(c->cli, c->words, c->words_n, &used);
	if (c->command)
		c->words_n = 0;
}

void complete_write(const struct cli *cli, const char *const *words, size_t words_n,
		    complete_names names, void *context, FILE *out)
{
	struct completing c = { .cli = cli, .names = names, .context = context, .out = out };
	const char *typed = words_n ? words[words_n - 1] : "";

	for (size_t i = 0; i + 1 < words_n; i++)
		completion_take_word(&c, words[i]);
	if (c.option)
		offer_value(&c, c.option, typed);
	else if (!c.only_words && typed[0] == '-' && typed[1] == '-')
		offer_options(&c, typed);
	else if (!c.only_words && strcmp(typed, "-") == 0)
		offer_options(&c, "--");
	else if (c.command)
		offer_argument(&c, typed);
	else
		offer_commands(&c, typed);
}
