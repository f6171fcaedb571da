/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Every command line in a page, a manual page or a help text is one that clusterctl understands:
 * its words, options and keys, and the names and values of settings.
 *
 * In a page (Markdown) these are lines of code, which is indented by four blanks, and `clusterctl
 * WORDS` in its sentences; three blanks end a command, and a remark follows.
 */
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/client/session.h"
#include "clusterd/core/state/settings.h"
#include "tests/unit/unit.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROGRAM "clusterctl"

enum { ARGS_MAX = 64, REMARK_GAP = 3, CODE_INDENT = 4, COMMANDS_MIN = 150 };

/* ---- a line of a shell ---- */

struct line {
	char *argv[ARGS_MAX];
	int argc;
};

static void line_free(struct line *line)
{
	for (int i = 0; i < line->argc; i++)
		free(line->argv[i]);
}

/* One word, without its quotes; what stands in $( ) is a part of it. */
static char *take_word(const char **at)
{
	struct buf word = { 0 };
	char quote = '\0';
	int depth = 0;

	for (; **at && (quote || depth || !strchr(" \n;", **at)); ++*at) {
		if (quote ? **at == quote : **at == '\'' || **at == '"') {
			quote = quote ? '\0' : **at;
			continue;
		}
		depth += **at == '(' ? 1 : **at == ')' ? -1 : 0;
		buf_append_byte(&word, (uint8_t)**at);
	}
	return buf_steal_str(&word);
}

/* The first command of a text, as far as it goes. */
static void read_line(const char *text, struct line *ret)
{
	const char *at = text;

	*ret = (struct line){ 0 };
	while (*at && !strchr("|;&<>(#\n", *at) && ret->argc < ARGS_MAX) {
		size_t gap;

		ret->argv[ret->argc++] = take_word(&at);
		gap = strspn(at, " ");
		if (gap >= REMARK_GAP)
			return;
		at += gap;
	}
}

/* ---- what is wrong with it ---- */

static bool is_one_of(const char *description, const char *value)
{
	char word[64];

	for (const char *at = description; cli_next_choice(&at, word, sizeof(word));)
		if (strcmp(word, value) == 0)
			return true;
	return false;
}

static char *wrong_key(const struct cli_command *command, const char *word)
{
	const struct cli_key *key;
	const char *value;
	char name[64];

	if (!cli_split(word, name, sizeof(name), &value) || !command->keys)
		return NULL;
	key = cli_key(command, name);
	if (!key || cli_is_free(key->value) || is_one_of(key->value, value))
		return NULL;
	return mem_printf("%s is one of: %s", name, key->value);
}

static char *wrong_option(const struct cli_call *call, const struct cli_given *given)
{
	const char *values = given->option->value;

	if (given->option->kind == CLI_KEYS)
		return wrong_key(call->command, given->value);
	if (cli_is_free(values) || is_one_of(values, given->value))
		return NULL;
	return mem_printf("--%s is one of: %s", given->option->name, values);
}

static char *wrong_setting(const struct cli_call *call)
{
	const char *name = cli_word(call, 0), *value = cli_word(call, 1);
	const struct setting *setting;
	char why[256];

	if (strncmp(call->command->words, "settings ", strlen("settings ")) != 0 || !name)
		return NULL;
	setting = setting_named(name, NULL);
	if (!setting)
		return mem_printf("there is no setting %s", name);
	if (value && setting_check(setting, value, why, sizeof(why)) < 0)
		return mem_strdup(why);
	return NULL;
}

static char *wrong_value(const struct cli_call *call)
{
	char *why = wrong_setting(call);

	for (size_t i = 0; i < call->given_n && !why; i++)
		why = wrong_option(call, &call->given[i]);
	for (size_t i = 0; i < call->words_n && !why; i++) {
		const struct cli_arg *arg = cli_arg(call->command, i);

		if (arg && arg->kind == CLI_KEYS)
			why = wrong_key(call->command, call->words[i]);
	}
	return why;
}

/* Whether it only names a command, as a sentence does: "`clusterctl vm set` changes that". */
static bool is_name(const struct line *line)
{
	const char *words[ARGS_MAX];
	const struct cli_command *command;
	size_t n = (size_t)line->argc - 1, used = 0;

	for (size_t i = 0; i < n; i++)
		words[i] = line->argv[i + 1];
	command = cli_find(&ctl_cli, words, n, &used);
	return n == 0 || (command && used == n && !(command->flags & CLI_HIDDEN));
}

/* A sentence; NULL: clusterctl understands it. */
static char *wrong(const char *text, bool may_be_name)
{
	_cleanup_(line_free) struct line line = { 0 };
	_cleanup_(freep) char *said = NULL;
	struct cli_call call;
	size_t size = 0;
	FILE *err;
	int r;

	read_line(text, &line);
	if (may_be_name && is_name(&line))
		return NULL;
	err = open_memstream(&said, &size);
	r = cli_parse(&ctl_cli, line.argc, line.argv, err, &call);
	fclose(err);
	if (r < 0)
		return mem_strdup(said);
	/* What other tools call it is understood, and not taught. */
	if (call.command && !strstr(text, call.command->words))
		return mem_printf("unknown command: here it is %s", call.command->words);
	return call.command ? wrong_value(&call) : NULL;
}

/* ---- pages ---- */

static char *read_page(const char *path)
{
	struct buf text = { 0 };
	FILE *file = fopen(path, "r");
	int c;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	while ((c = fgetc(file)) != EOF)
		buf_append_byte(&text, (uint8_t)c);
	fclose(file);
	return buf_steal_str(&text);
}

/* A line that ends with a backslash goes on in the next one; mdoc writes that as \e. */
static void join_lines(char *text)
{
	for (char *at = text; (at = strchr(at, '\\')); at++) {
		size_t len = at[1] == 'e' ? 2 : 1;

		if (at[len] != '\n')
			continue;
		len += 1 + strspn(at + len + 1, " \t");
		*at = ' ';
		memmove(at + 1, at + len, strlen(at + len) + 1);
	}
}

/* Back over blanks, and over a variable of the environment that is set for one command. */
static const char *back(const char *line, const char *at)
{
	const char *word;

	while (at > line && at[-1] == ' ')
		at--;
	for (word = at; word > line && word[-1] != ' ';)
		word--;
	return memchr(word, '=', (size_t)(at - word)) ? back(line, word) : at;
}

/* Whether a line has a command there that is to be typed, and does not only speak of one. */
static bool is_typed(const char *text, const char *at, size_t indent)
{
	const char *line = at, *before;

	while (line > text && line[-1] != '\n')
		line--;
	before = back(line, at);
	return strspn(line, " ") >= indent && (before == line || strchr("$#|;&(", before[-1]));
}

/* `clusterctl WORDS`, which may go on in the next line of the sentence. */
static char *span(const char *at)
{
	struct buf text = { 0 };

	while (*at && *at != '`') {
		buf_append_byte(&text, *at == '\n' ? ' ' : (uint8_t)*at);
		at += *at == '\n' ? 1 + strspn(at + 1, " ") : 1;
	}
	return buf_steal_str(&text);
}

static void check(const char *page, const char *text, bool may_be_name)
{
	_cleanup_(freep) char *why = wrong(text, may_be_name);

	if (why) {
		printf("%s: %.*s\n  %s\n", page, (int)strcspn(text, "\n"), text, why);
		CU_FAIL("command");
	}
}

/* Returns how many commands there were. */
static size_t check_text(const char *name, char *text, size_t indent)
{
	size_t n = 0;

	join_lines(text);
	for (char *at = text; (at = strstr(at, PROGRAM)); at += strlen(PROGRAM)) {
		if (!strchr(" \n", at[strlen(PROGRAM)]))
			continue;
		if (at > text && at[-1] == '`') {
			_cleanup_(freep) char *command = span(at);

			check(name, command, true);
			n++;
		} else if (is_typed(text, at, indent)) {
			check(name, at, false);
			n++;
		}
	}
	return n;
}

static size_t check_pages(const char *pattern, size_t indent)
{
	const char *srcdir = getenv("srcdir");
	_cleanup_(freep) char *path = mem_printf("%s/%s", srcdir ? srcdir : ".", pattern);
	glob_t found;
	size_t n = 0;

	CU_ASSERT_EQUAL_FATAL(glob(path, 0, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		_cleanup_(freep) char *text = read_page(found.gl_pathv[i]);

		n += check_text(found.gl_pathv[i], text, indent);
		/* Code in fences would not be looked at. */
		CU_ASSERT_PTR_NULL(strstr(text, "```"));
	}
	globfree(&found);
	return n;
}

static void test_pages(void)
{
	size_t n = check_pages("doc/*.md", CODE_INDENT);

	n += check_pages("README.md", CODE_INDENT);
	n += check_pages("doc/*.8.in", 0);
	CU_ASSERT_TRUE(n >= COMMANDS_MIN);
}

static void test_help(void)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(&ctl_cli, i)); i++) {
		_cleanup_(freep) char *text = NULL;

		if (command->flags & CLI_HIDDEN)
			continue;
		text = mem_strdup(command->example);
		CU_ASSERT_TRUE(check_text(command->words, text, 0) > 0);
	}
}

/* ---- that all this would find something ---- */

static void test_mistakes(void)
{
	static const struct {
		const char *text, *why; /* NULL: there is nothing wrong */
	} cases[] = {
		{ "clusterctl vm migrate web1 n2", NULL },
		{ "clusterctl vm migrate web1 n2   to the other one", NULL },
		{ "clusterctl vm list | grep web", NULL },
		{ "clusterctl backup /root/$(date +%F - %T).backup", NULL },
		{ "clusterctl disarm --for 30m --reason 'new switch'", NULL },
		{ "clusterctl vm set web1 cpu=Skylake-Server", NULL },
		{ "clusterctl vm migrate web1 n2  to the other one", "unexpected argument" },
		{ "clusterctl vm move web1 n2", "unknown command" },
		{ "clusterctl vm migrate", "NAME is missing" },
		{ "clusterctl vm migrate web1 --cold", "unknown option" },
		{ "clusterctl vm set web1 prio=high", "unknown key" },
		{ "clusterctl vm set web1 priority=highest", "high|medium|low" },
		{ "clusterctl vm set web1 ha=n", "yes|no" },
		{ "clusterctl vm add web1 --set drain=fast", "live|quick|stop|leave" },
		{ "clusterctl vm import a.vhdx --format vhdx", "raw|qcow2" },
		{ "clusterctl settings get fence.selves", "no setting" },
		{ "clusterctl settings set fence.self maybe", "yes" },
		{ "clusterctl settings set fence.self yes", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *why = wrong(cases[i].text, false);

		if (!why != !cases[i].why || (why && !strstr(why, cases[i].why))) {
			printf("%s: %s\n", cases[i].text, why ? why : "nothing is wrong");
			CU_FAIL("case");
		}
	}
}

/* Which parts of a page are commands. */
static void test_found(void)
{
	static const struct {
		const char *text;
		size_t n;
	} cases[] = {
		{ "Ask clusterctl status.\n", 0 },
		{ "clusterctl status says more.\n", 0 },
		{ "Ask `clusterctl status`, or `clusterctl\nvm list`.\n", 2 },
		{ "    clusterctl status\n    $ clusterctl vm list\n", 2 },
		{ "    ssh n2 true && clusterctl status; clusterctl vm list\n", 2 },
		{ "    EDITOR=nano clusterctl vm edit web1\n", 1 },
		{ "    web1 waits: clusterctl vm start\n", 0 },
		{ "    clusterctl vm set web1 \\\n        ha=no\n", 1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *text = mem_strdup(cases[i].text);

		CU_ASSERT_EQUAL(check_text("case", text, CODE_INDENT), cases[i].n);
	}
}

UNIT_MAIN("clusterctl/pages", { "pages", test_pages }, { "help", test_help },
	  { "mistakes", test_mistakes }, { "found", test_found })
