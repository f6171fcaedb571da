/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/parse.h"

#include "base/cleanup.h"
#include "base/secret_name.h"
#include "base/spelling.h"
#include "clusterctl/cli/synonyms.h"

const char secret_advice[] =
	"a secret on the command line can be read by every user of this machine: use "
	"--secret-stdin or --ask-secret instead";

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <string.h>

enum { NAMES_MAX = 128, KEY_MAX = 64, SUGGESTIONS_MAX = 5 };

struct parser {
	const struct cli *cli;
	FILE *err;
	struct cli_call *call;
	size_t own;      /* words that name the command */
	bool help;       /* --help is somewhere: be lenient, only find out which command */
	bool only_words; /* behind -- */
};

/* ---- looking up ---- */

/* How many leading words the command shares with the given ones; *ret_all: how many it has. */
static size_t common_words(const struct cli_command *command, const char *const *words,
			   size_t words_n, size_t *ret_all)
{
	const char *at = command->words;
	size_t same = 0, all = 0;

	while (*at) {
		size_t len = strcspn(at, " ");

		if (all == same && same < words_n && strlen(words[same]) == len &&
		    memcmp(words[same], at, len) == 0)
			same++;
		all++;
		at += len;
		at += strspn(at, " ");
	}
	*ret_all = all;
	return same;
}

const struct cli_command *cli_find(const struct cli *cli, const char *const *words, size_t words_n,
				   size_t *ret_used)
{
	const struct cli_command *command, *found = NULL;
	size_t all, used = 0;

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
		if (common_words(command, words, words_n, &all) == all && all > used) {
			found = command;
			used = all;
		}
	if (found)
		*ret_used = used;
	return found;
}

const struct cli_command *cli_longer(const struct cli *cli, const struct cli_command *command,
				     const char *word)
{
	size_t len = strlen(command->words);
	const struct cli_command *longer;

	for (size_t i = 0; (longer = cli_command_at(cli, i)); i++)
		if (strncmp(longer->words, command->words, len) == 0 && longer->words[len] == ' ' &&
		    strcmp(longer->words + len + 1, word) == 0)
			return longer;
	return NULL;
}

const struct cli_command *cli_command_at(const struct cli *cli, size_t position)
{
	for (size_t i = 0; i < cli->pages_n; i++) {
		if (position < cli->pages[i]->commands_n)
			return &cli->pages[i]->commands[position];
		position -= cli->pages[i]->commands_n;
	}
	return NULL;
}

bool cli_is_listed(const struct cli_command *command)
{
	return !(command->flags & (CLI_HIDDEN | CLI_OLD));
}

static bool has_capital(const char *word, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (isupper((unsigned char)word[i]))
			return true;
	return false;
}

bool cli_next_choice(const char **at, char *ret, size_t size)
{
	while (*at && **at) {
		const char *word = *at;
		size_t len = strcspn(word, "|");

		*at += len + (word[len] == '|');
		if (has_capital(word, len) || len >= size)
			continue;
		memcpy(ret, word, len);
		ret[len] = '\0';
		return true;
	}
	return false;
}

bool cli_is_free(const char *description)
{
	return !description || has_capital(description, strlen(description));
}

static bool is_called(const char *name, const char *old, const char *typed, size_t len)
{
	return (strlen(name) == len && memcmp(name, typed, len) == 0) ||
	       (old && strlen(old) == len && memcmp(old, typed, len) == 0);
}

static const struct cli_option *option_in(const struct cli_option *options, const char *name,
					  size_t len)
{
	for (; options && options->name; options++)
		if (is_called(options->name, options->old, name, len))
			return options;
	return NULL;
}

const struct cli_option *cli_option(const struct cli *cli, const struct cli_command *command,
				    const char *name, size_t len)
{
	const struct cli_option *found = option_in(cli->globals, name, len);

	if (!found && (!command || (command->flags & CLI_CHANGES)))
		found = option_in(cli->changing, name, len);
	if (!found && command)
		found = option_in(command->options, name, len);
	return found;
}

const struct cli_key *cli_key(const struct cli_command *command, const char *name)
{
	for (const struct cli_key *key = command->keys; key && key->name; key++)
		if (is_called(key->name, key->old, name, strlen(name)))
			return key;
	return NULL;
}

const struct cli_arg *cli_arg(const struct cli_command *command, size_t position)
{
	for (size_t i = 0; i < CLI_ARGS && command->args[i].name; i++)
		if (i == position || command->args[i].count >= CLI_MANY)
			return &command->args[i];
	return NULL;
}

bool cli_split(const char *word, char *ret_key, size_t size, const char **ret_value)
{
	const char *equals = strchr(word, '=');
	size_t len;

	if (!equals || equals == word)
		return false;
	len = (size_t)(equals - word);
	if (len >= size)
		return false;
	memcpy(ret_key, word, len);
	ret_key[len] = '\0';
	*ret_value = equals + 1;
	return true;
}

bool cli_has(const struct cli_call *call, const char *option)
{
	for (size_t i = 0; i < call->given_n; i++)
		if (strcmp(call->given[i].option->name, option) == 0)
			return true;
	return false;
}

const char *cli_value(const struct cli_call *call, const char *option)
{
	for (size_t i = call->given_n; i-- > 0;)
		if (strcmp(call->given[i].option->name, option) == 0)
			return call->given[i].value;
	return NULL;
}

const char *cli_word(const struct cli_call *call, size_t position)
{
	return position < call->words_n ? call->words[position] : NULL;
}

/* ---- saying what is wrong ---- */

static void __attribute__((format(printf, 2, 3)))
parser_complain(struct parser *p, const char *format, ...)
{
	const struct cli_command *command = p->call->command;
	va_list args;

	fprintf(p->err, "%s: ", p->cli->program);
	if (command)
		fprintf(p->err, "%s: ", command->words);
	va_start(args, format);
	vfprintf(p->err, format, args);
	va_end(args);
}

static void end_complaint(struct parser *p, const char *dashes, const char *typed,
			  const char *const *names, size_t names_n)
{
	const char *near = spelling_word(typed, names, names_n);

	if (near)
		fprintf(p->err, "; did you mean '%s%s'?\n", dashes, near);
	else
		fprintf(p->err, "\n");
}

static void point_to_help(struct parser *p)
{
	const struct cli_command *command = p->call->command;

	if (command) {
		fprintf(p->err, "usage: %s ", p->cli->program);
		cli_write_synopsis(command, p->err);
		fprintf(p->err, "\n");
		return;
	}
	fprintf(p->err, "Run '%s", p->cli->program);
	for (size_t i = 0; i < p->call->words_n; i++)
		fprintf(p->err, " %s", p->call->words[i]);
	fprintf(p->err, " --help' for a list of commands.\n");
}

/* Lists the words that may follow those that were understood, each one once. */
static size_t next_words(struct parser *p, size_t known, char names[][KEY_MAX], const char **list)
{
	const struct cli_command *command;
	size_t n = 0;

	for (size_t i = 0; (command = cli_command_at(p->cli, i)); i++) {
		const char *at = command->words;
		size_t all, len;

		if (common_words(command, p->call->words, known, &all) < known || all == known ||
		    (command->flags & CLI_HIDDEN))
			continue;
		for (size_t skip = 0; skip < known; skip++)
			at += strcspn(at, " ") + 1;
		len = strcspn(at, " ");
		if (n > 0 && strlen(names[n - 1]) == len && memcmp(names[n - 1], at, len) == 0)
			continue;
		if (n == NAMES_MAX || len >= KEY_MAX)
			continue;
		memcpy(names[n], at, len);
		names[n][len] = '\0';
		list[n] = names[n];
		n++;
	}
	return n;
}

/* Suggests whole commands for a word that resembles none of those allowed there. */
static void end_with_commands(struct parser *p, const char *typed)
{
	const struct cli_command *suggested[SUGGESTIONS_MAX];
	struct cli_call *call = p->call;
	size_t n = synonym_commands(p->cli, call->words, call->words_n, typed, suggested,
				    SUGGESTIONS_MAX);

	for (size_t i = 0; i < n && i < SUGGESTIONS_MAX; i++)
		fprintf(p->err, "%s'%s'",
			i == 0	     ? "; did you mean "
			: i + 1 == n ? " or "
				     : ", ",
			suggested[i]->words);
	fprintf(p->err, "%s\n", n > SUGGESTIONS_MAX ? ", …?" : n ? "?" : "");
}

static int unknown_word(struct parser *p)
{
	char names[NAMES_MAX][KEY_MAX];
	const char *list[NAMES_MAX];
	struct cli_call *call = p->call;
	const char *typed = call->words[--call->words_n], *here, *note;
	size_t n = next_words(p, call->words_n, names, list);

	parser_complain(p, "unknown command '");
	for (size_t i = 0; i < call->words_n; i++)
		fprintf(p->err, "%s ", call->words[i]);
	fprintf(p->err, "%s'", typed);
	if (synonym_phrase(call->words, call->words_n, typed, &here, &note))
		fprintf(p->err, "; did you mean '%s'?\n%s%s", here, note ? note : "",
			note ? "\n" : "");
	else if (spelling_word(typed, list, n))
		end_complaint(p, "", typed, list, n);
	else
		end_with_commands(p, typed);
	point_to_help(p);
	return -EINVAL;
}

/* A word with dashes may be meant as a value. */
static void point_to_dashes(struct parser *p)
{
	const struct cli_command *command = p->call->command;
	const struct cli_arg *arg = command ? cli_arg(command, p->call->words_n) : NULL;

	if (arg && arg->kind == CLI_TEXT)
		fprintf(p->err,
			"Put -- before a value that starts with '-', as in: %s %s … -- -x\n",
			p->cli->program, command->words);
}

static size_t option_names(const struct cli_option *options, const char **list, size_t n)
{
	for (; options && options->name && n < NAMES_MAX; options++)
		list[n++] = options->name;
	return n;
}

static int unknown_option(struct parser *p, const char *name, size_t len)
{
	const struct cli_command *command = p->call->command;
	const char *list[NAMES_MAX];
	char typed[KEY_MAX];
	size_t n;

	if (secret_name(name, len)) {
		parser_complain(p, "%s\n", secret_advice);
		return -EINVAL;
	}
	snprintf(typed, sizeof(typed), "%.*s", (int)len, name);
	n = option_names(p->cli->globals, list, 0);
	if (!command || (command->flags & CLI_CHANGES))
		n = option_names(p->cli->changing, list, n);
	if (command)
		n = option_names(command->options, list, n);
	parser_complain(p, "unknown option --%s", typed);
	if (command && command->keys && cli_key(command, typed))
		fprintf(p->err, "; write it without dashes: %s=VALUE\n", typed);
	else
		end_complaint(p, "--", typed, list, n);
	if (synonym_instead(command, typed))
		fprintf(p->err, "%s\n", synonym_instead(command, typed));
	else
		point_to_dashes(p);
	point_to_help(p);
	return -EINVAL;
}

static void add_with_letter(const struct cli_option *options, size_t max, char letter,
			    const char **ret, size_t *n)
{
	for (size_t i = 0; options && i < max && options[i].name; i++)
		if (options[i].name[0] == letter) {
			*ret = options[i].name;
			++*n;
		}
}

/* Suggests --force for -f, if no other option begins with that letter. */
static int unknown_letter(struct parser *p, const char *word)
{
	const struct cli_command *command = p->call->command;
	const char *name = NULL;
	size_t n = 0;

	if (command)
		add_with_letter(command->options, CLI_OPTIONS, word[1], &name, &n);
	if (n == 0 && synonym_option(command, CLI_WORDS_MAX, word + 1, 1, &name) && name && *name)
		n = 1;
	parser_complain(p, "unknown option %.2s; use long options, such as --%s\n", word,
			n == 1 ? name : "json");
	point_to_dashes(p);
	return -EINVAL;
}

/* ---- checking ---- */

static int check_secret(struct parser *p, const char *word)
{
	const char *equals = strchr(word, '=');

	if (!equals || !secret_name(word, (size_t)(equals - word)))
		return 0;
	parser_complain(p, "%.*s=: %s\n", (int)(equals - word), word,
			memchr(word, '?', (size_t)(equals - word))
				? "every user of this machine could read the secret in this URL: "
				  "use a URL without one"
				: secret_advice);
	return -EINVAL;
}

static int unknown_key(struct parser *p, const char *key)
{
	const struct cli_command *command = p->call->command;
	const struct cli_command *other = synonym_key_owner(p->call->cli, command, key);
	const struct cli_key *suggested = synonym_key(command, key);
	const char *list[NAMES_MAX];
	size_t n = 0;

	for (const struct cli_key *known = command->keys; known->name && n < NAMES_MAX; known++)
		list[n++] = known->name;
	parser_complain(p, "unknown key '%s'", key);
	/* Shows the key's help, because it may mean the opposite. */
	if (suggested)
		fprintf(p->err, "; did you mean '%s' (%s)?\n", suggested->name, suggested->help);
	else if (other)
		fprintf(p->err, "; that is a key of '%s'\n", other->words);
	else
		end_complaint(p, "", key, list, n);
	fprintf(p->err, "Keys:");
	for (size_t i = 0; i < n; i++)
		fprintf(p->err, " %s", list[i]);
	fprintf(p->err, "\n");
	return -EINVAL;
}

/* "owners=n1 n2": the key before the word takes a list. */
static void point_to_comma(struct parser *p, const char *word)
{
	const struct cli_call *call = p->call;
	const struct cli_key *known;
	const char *value;
	char key[KEY_MAX];
	size_t i = 0;

	while (i < call->words_n && call->words[i] != word)
		i++;
	if (i == 0 || i == call->words_n || !call->command->keys ||
	    !cli_split(call->words[i - 1], key, sizeof(key), &value))
		return;
	known = cli_key(call->command, key);
	if (known && strstr(known->value, ",..."))
		fprintf(p->err, ": separate values with commas, without spaces: %s,%s",
			call->words[i - 1], word);
}

/* Checks that a word is KEY=VALUE, with a key that the command knows. */
static int check_key(struct parser *p, const char *word)
{
	const struct cli_command *command = p->call->command;
	const char *value;
	char key[KEY_MAX];

	if (!cli_split(word, key, sizeof(key), &value)) {
		if (command->flags & CLI_FIRST_KEY && *word && !strchr(word, '='))
			return 0;
		parser_complain(p, "'%s' is not of the form KEY=VALUE", word);
		if (command->keys && cli_key(command, word))
			fprintf(p->err, ": write %s=VALUE, without spaces", word);
		else
			point_to_comma(p, word);
		fprintf(p->err, "\n");
		point_to_help(p);
		return -EINVAL;
	}
	if (!command->keys || cli_key(command, key))
		return 0;
	return unknown_key(p, key);
}

/* A KEY=VALUE stands where the name should be. */
static int missing_name(struct parser *p, const char *word)
{
	int r = check_key(p, word);

	parser_complain(p, "%s is missing before '%s'\n", p->call->command->args[0].name, word);
	if (r == 0)
		point_to_help(p);
	return -EINVAL;
}

const struct cli_key cli_selection_keys[] = {
	{ "tag", "TAG,...", "VMs with one of these tags", CLI_TAG },
	{ "state", "running|stopped|paused|saved|failed|unmanaged|template", "VMs in this state" },
	{ "node", "NODE,...", "VMs on one of these nodes", CLI_NODE },
	{ "name", "PATTERN,...", "VMs with a matching name", CLI_VM },
	{ "mac", "PATTERN,...", "VMs with a card that has a matching MAC address" },
	{ "ip", "PATTERN,...", "VMs whose guest reports a matching IP address" },
	{ "note", "TEXT,...", "VMs whose notes contain one of these texts" },
	{ 0 },
};

static bool begins_with_selection(const struct cli_call *call)
{
	const struct cli_command selection = { .keys = cli_selection_keys };
	const char *value;
	char key[KEY_MAX];

	/* In "vm nic set mac=ADDRESS web1", the key is the command's own. */
	return call->words_n && call->command->args[0].kind == CLI_VM &&
	       cli_split(call->words[0], key, sizeof(key), &value) && cli_key(&selection, key) &&
	       !cli_key(call->command, key);
}

/* "ha=yes web1": the name comes first, and is the only word that is no KEY=VALUE. */
static void put_name_first(struct cli_call *call)
{
	size_t name = 0, plain = 0;
	const char *word;

	if (call->command->args[1].kind != CLI_KEYS || !call->command->keys ||
	    begins_with_selection(call))
		return;
	for (size_t i = 0; i < call->words_n; i++)
		if (!strchr(call->words[i], '=')) {
			name = i;
			plain++;
		}
	if (plain != 1)
		return;
	word = call->words[name];
	memmove(&call->words[1], &call->words[0], name * sizeof(call->words[0]));
	call->words[0] = word;
}

/* "web1 to n2" */
static void drop_to(struct cli_call *call)
{
	if (strcmp(call->command->words, "vm migrate") != 0 || call->words_n != 3 ||
	    strcmp(call->words[1], "to") != 0)
		return;
	call->words[1] = call->words[2];
	call->words_n = 2;
}

static const char *surplus_hint(const struct cli_call *call, size_t position)
{
	if (position == 1 && call->command->args[0].kind == CLI_VM)
		return ": separate VMs with commas, and put a * in quotes";
	for (size_t i = 0; i < call->given_n; i++)
		if (strcmp(call->given[i].option->value ?: "", "COMMAND") == 0)
			return ": put the command in quotes if it contains spaces";
	return "";
}

static int check_words(struct parser *p)
{
	struct cli_call *call = p->call;
	size_t needed = 0;
	int r;

	put_name_first(call);
	drop_to(call);
	while (needed < CLI_ARGS && call->command->args[needed].name &&
	       (call->command->args[needed].count == CLI_ONE ||
		call->command->args[needed].count == CLI_MANY))
		needed++;
	for (size_t i = 0; i < call->words_n; i++) {
		const struct cli_arg *arg = cli_arg(call->command, i);

		r = check_secret(p, call->words[i]);
		if (r < 0)
			return r;
		if (!arg) {
			parser_complain(p, "unexpected argument '%s'%s\n", call->words[i],
					surplus_hint(call, i));
			point_to_help(p);
			return -EINVAL;
		}
		if (arg->kind == CLI_KEYS && (r = check_key(p, call->words[i])) < 0)
			return r;
	}
	if (call->words_n == 1 && needed == 2 && call->command->args[1].kind == CLI_KEYS &&
	    strchr(call->words[0], '=') && !begins_with_selection(call))
		return missing_name(p, call->words[0]);
	if (call->words_n < needed) {
		parser_complain(p, "%s is missing%s\n", call->command->args[call->words_n].name,
				strcmp(call->command->words, "settings set") == 0 &&
						call->words_n && strchr(call->words[0], '=')
					? ": separate NAME and VALUE with a space, not '='"
					: "");
		point_to_help(p);
		return -EINVAL;
	}
	return 0;
}

static int check_given(struct parser *p)
{
	struct cli_call *call = p->call;
	int r;

	for (size_t i = 0; i < call->given_n; i++) {
		const struct cli_option *option = call->given[i].option;

		if (cli_option(p->cli, call->command, option->name, strlen(option->name)) != option)
			return unknown_option(p, option->name, strlen(option->name));
		if (option->kind != CLI_KEYS)
			continue;
		r = check_secret(p, call->given[i].value);
		if (r < 0 || (r = check_key(p, call->given[i].value)) < 0)
			return r;
	}
	if (cli_has(call, "wait") && cli_has(call, "no-wait")) {
		parser_complain(p, "--wait and --no-wait cannot be used together\n");
		return -EINVAL;
	}
	return 0;
}

/* ---- reading ---- */

/* Whether some command starts with the words so far. */
static bool words_lead_on(struct parser *p)
{
	const struct cli_command *command;
	size_t all;

	for (size_t i = 0; (command = cli_command_at(p->cli, i)); i++)
		if (common_words(command, p->call->words, p->call->words_n, &all) ==
		    p->call->words_n)
			return true;
	return false;
}

/* "why web1": if only one command begins with a word, its last word may be omitted. */
static const struct cli_command *only_command(struct parser *p)
{
	char names[NAMES_MAX][KEY_MAX];
	const char *list[NAMES_MAX], *here, *note;
	const struct cli_call *call = p->call;
	size_t known = call->words_n - 1, used;

	if (known == 0 || next_words(p, known, names, list) != 1 ||
	    spelling_word(call->words[known], list, 1) ||
	    synonym_phrase(call->words, known, call->words[known], &here, &note))
		return NULL;
	return cli_find(p->cli, (const char *[]){ call->words[0], list[0] }, 2, &used);
}

/* "balance off": behind a command without arguments, a word may be meant as a subcommand. */
static bool suggest_subcommand(struct parser *p, const char *typed)
{
	const struct cli_command *command = p->call->command, *near;
	const char *here, *note = NULL;

	if (p->help || cli_arg(command, 0))
		return false;
	if (!synonym_phrase(&command->words, 1, typed, &here, &note)) {
		if (!synonym_commands(p->cli, &command->words, 1, typed, &near, 1))
			return false;
		here = near->words;
	}
	parser_complain(p, "unexpected argument '%s'; did you mean '%s'?\n%s%s", typed, here,
			note ? note : "", note ? "\n" : "");
	return true;
}

static int take_word(struct parser *p, const char *word)
{
	struct cli_call *call = p->call;
	size_t used;

	if (call->words_n == CLI_WORDS_MAX) {
		parser_complain(p, "too many arguments\n");
		return -EINVAL;
	}
	if (call->command && call->words_n == 0 && cli_longer(p->cli, call->command, word)) {
		call->command = cli_longer(p->cli, call->command, word);
		return 0;
	}
	if (call->command && call->words_n == 0 && suggest_subcommand(p, word))
		return -EINVAL;
	call->words[call->words_n++] = word;
	if (call->command)
		return 0;
	call->command = cli_find(p->cli, call->words, call->words_n, &used);
	if (call->command) {
		call->words_n = 0;
		p->only_words = call->command->flags & CLI_RAW;
		return 0;
	}
	if (words_lead_on(p))
		return 0;
	if (call->words_n == 1 && synonym_group(word)) {
		call->words[0] = synonym_group(word);
		return 0;
	}
	call->command = synonym_clearly(p->cli, call->words, call->words_n - 1, word);
	if (call->command) {
		call->words_n = 0;
		return 0;
	}
	call->command = only_command(p);
	if (!call->command)
		return unknown_word(p);
	call->words[0] = word;
	call->words_n = 1;
	return 0;
}

/* Takes another tool's option that is the default here, or whose value is an argument here. */
static int take_foreign(struct parser *p, const char *here, char *const *argv, int argc, int *i)
{
	const char *equals = strchr(argv[*i], '=');

	if (here)
		return 0;
	if (equals)
		return take_word(p, equals + 1);
	if (*i + 1 < argc)
		return take_word(p, argv[++*i]);
	parser_complain(p, "%s needs a value\n", argv[*i]);
	return -EINVAL;
}

static int parser_take_option(struct parser *p, char *const *argv, int argc, int *i)
{
	struct cli_call *call = p->call;
	const char *name = argv[*i] + 2, *value = NULL, *here = name;
	size_t len = strcspn(name, "=");
	const struct cli_option *option;

	option = cli_option(p->cli, call->command, name, len);
	if (!option && !p->help && synonym_option(call->command, call->words_n, name, len, &here)) {
		if (!here || !*here)
			return take_foreign(p, here, argv, argc, i);
		option = cli_option(p->cli, call->command, here, strlen(here));
	}
	if (!option)
		return p->help ? 0 : unknown_option(p, name, len);
	if (name[len] == '=')
		value = name + len + 1;
	if (!option->value && value) {
		parser_complain(p, "--%s does not accept a value\n", option->name);
		return -EINVAL;
	}
	if (option->value && !value) {
		if (*i + 1 >= argc) {
			if (p->help)
				return 0;
			parser_complain(p, "--%s needs %s\n", option->name, option->value);
			return -EINVAL;
		}
		value = argv[++*i];
	}
	if (!option->repeats && cli_has(call, option->name) && option->value) {
		parser_complain(p, "--%s was given twice\n", option->name);
		return -EINVAL;
	}
	if (call->given_n == CLI_GIVEN_MAX) {
		parser_complain(p, "too many options\n");
		return -EINVAL;
	}
	call->given[call->given_n++] = (struct cli_given){ option, value };
	return 0;
}

static int parser_take_argument(struct parser *p, char *const *argv, int argc, int *i)
{
	const char *word = argv[*i];
	/* No option begins with a digit, so this is a number. */
	bool is_number = p->call->command && word[0] == '-' && isdigit((unsigned char)word[1]);

	if (p->only_words || word[0] != '-' || !word[1] || is_number)
		return take_word(p, word);
	if (strcmp(word, "--") == 0) {
		p->only_words = true;
		return 0;
	}
	if (strcmp(word, "-h") == 0)
		return 0; /* found before, by asks_help() */
	if (word[1] == '-')
		return parser_take_option(p, argv, argc, i);
	return unknown_letter(p, word);
}

static bool asks_help(int argc, char *const *argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
		if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return true;
	return false;
}

int cli_parse(const struct cli *cli, int argc, char *const *argv, FILE *err, struct cli_call *ret)
{
	struct parser p = { .cli = cli, .err = err, .call = ret, .help = asks_help(argc, argv) };
	int r;

	*ret = (struct cli_call){ .cli = cli };
	for (int i = 1; i < argc; i++) {
		r = parser_take_argument(&p, argv, argc, &i);
		if (r < 0)
			return r;
		if (ret->command && (ret->command->flags & CLI_RAW))
			p.help = false;
	}
	if (p.help) {
		static const struct cli_option help = { "help", NULL, "", CLI_TEXT, false };

		if (!cli_has(ret, "help") && ret->given_n < CLI_GIVEN_MAX)
			ret->given[ret->given_n++] = (struct cli_given){ &help, NULL };
		return 0;
	}
	if (cli_has(ret, "version"))
		return 0;
	if (!ret->command) {
		if (ret->words_n)
			parser_complain(&p, "'%s' needs a subcommand\n",
					ret->words[ret->words_n - 1]);
		else
			parser_complain(&p, "a command is missing\n");
		cli_write_help(ret, err);
		return -EINVAL;
	}
	r = check_given(&p);
	return r < 0 ? r : check_words(&p);
}

void cli_give(struct cli_call *call, const char *name, const char *value)
{
	call->given_n -= call->given_n == CLI_GIVEN_MAX;
	call->given[call->given_n++] = (struct cli_given){
		cli_option(call->cli, call->command, name, strlen(name)), value
	};
}
