/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cli/typography.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

#include <string.h>

/* A no-break space, and two that have no width. */
static const char *const blanks[] = { "\u00a0", "\u202f" }, *const nothing[] = { "\u200b",
										 "\ufeff" };
static const char *const dashes[] = { "-", "\u2010", "\u2011", "\u2012", "\u2013", "\u2014",
				      "\u2212" };
/* English, German and French ones. */
static const char *const opening[] = { "\u201c", "\u2018", "\u201e", "\u201a", "\u00ab" };
static const char *const closing[] = { "\u201d", "\u2019", "\u201c", "\u2018", "\u00bb" };

/* The length of the sign with which text begins; 0: there is none. */
static size_t leading_sign_len(const char *text, const char *const *signs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strncmp(text, signs[i], strlen(signs[i])) == 0)
			return strlen(signs[i]);
	return 0;
}

/* The same at its end. */
static size_t trailing_sign_len(const char *text, const char *const *signs, size_t n)
{
	size_t len = strlen(text);

	for (size_t i = 0; i < n; i++)
		if (len > strlen(signs[i]) &&
		    strcmp(text + len - strlen(signs[i]), signs[i]) == 0)
			return strlen(signs[i]);
	return 0;
}

static void typography_add_word(struct typography *to, char *word)
{
	to->argv = mem_resize(to->argv, (size_t)to->argc + 2, sizeof(*to->argv));
	to->argv[to->argc++] = word;
	to->argv[to->argc] = NULL;
}

static void add_own(struct typography *to, char *word)
{
	to->own = mem_resize(to->own, to->own_n + 1, sizeof(*to->own));
	to->own[to->own_n++] = word;
	typography_add_word(to, word);
}

/* ---- options ---- */

static bool is_option(const struct cli *cli, const char *name)
{
	size_t len = strcspn(name, "=");
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
		if (cli_option(cli, command, name, len))
			return true;
	return false;
}

/* –json is --json; a text that begins with a dash stays a text. NULL: it is none. */
static char *normalize_option(const struct cli *cli, const char *word)
{
	const char *name = word;
	size_t n;

	while ((n = leading_sign_len(name, dashes, ARRAY_SIZE(dashes))) > 0)
		name += n;
	if (name == word || (name - word <= 2 && word[0] == '-') || !is_option(cli, name))
		return NULL;
	return mem_printf("--%s", name);
}

/* ---- quotes ---- */

/* Where the quotes of a word begin: at once, or behind KEY=. NULL: it has none. */
static const char *find_quote(const char *word)
{
	const char *equals = strchr(word, '=');

	if (leading_sign_len(word, opening, ARRAY_SIZE(opening)))
		return word;
	return equals && leading_sign_len(equals + 1, opening, ARRAY_SIZE(opening)) ? equals + 1
										    : NULL;
}

/*
 * Joins the words up to the closing quote, without the quotes. Returns their number; 0: the quote
 * is not closed.
 */
static int normalize_quoted(char *const *words, int n, char **ret)
{
	const char *quote = find_quote(words[0]);
	size_t open = quote ? leading_sign_len(quote, opening, ARRAY_SIZE(opening)) : 0;
	struct buf text = { 0 };

	for (int i = 0; quote && i < n; i++) {
		const char *part = i ? words[i] : quote + open;
		size_t close = trailing_sign_len(i ? part : quote, closing, ARRAY_SIZE(closing));

		if (i == 0)
			buf_append(&text, words[0], (size_t)(quote - words[0]));
		buf_printf(&text, "%s%.*s", i ? " " : "", (int)(strlen(part) - close), part);
		if (close) {
			*ret = buf_steal_str(&text);
			return i + 1;
		}
	}
	buf_free(&text);
	return 0;
}

/* ---- blanks ---- */

static bool is_of_command(const struct cli *cli, const char *word, size_t len)
{
	const struct cli_command *command;

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
		for (const char *at = command->words; *at; at += strspn(at, " ")) {
			size_t n = strcspn(at, " ");

			if (n == len && memcmp(at, word, len) == 0)
				return true;
			at += n;
		}
	return false;
}

/*
 * "vm start" with a no-break space is two words; in a text it may stand. Returns what is left of
 * the word.
 */
static const char *add_parts(const struct cli *cli, const char *word, struct typography *to)
{
	for (const char *at = word; *at; at++) {
		size_t n = leading_sign_len(at, blanks, ARRAY_SIZE(blanks));

		if (!n || !is_of_command(cli, word, (size_t)(at - word)))
			continue;
		add_own(to, mem_strndup(word, (size_t)(at - word)));
		word = at + n;
		at = word - 1;
	}
	return word;
}

/* ---- all of it ---- */

static char *without_nothing(const char *word)
{
	struct buf text = { 0 };

	while (*word) {
		size_t n = leading_sign_len(word, nothing, ARRAY_SIZE(nothing));

		if (!n)
			buf_append(&text, word, 1);
		word += n ? n : 1;
	}
	return buf_steal_str(&text);
}

static void typography_normalize_word(const struct cli *cli, char *typed, struct typography *ret)
{
	_cleanup_(freep) char *word = without_nothing(typed);
	char *option = normalize_option(cli, word);
	const char *rest;

	if (option) {
		add_own(ret, option);
		explicit_bzero(typed, strlen(typed));
		return;
	}
	rest = add_parts(cli, word, ret);
	if (strcmp(rest, typed) == 0) {
		typography_add_word(ret, typed);
		return;
	}
	add_own(ret, mem_strdup(rest));
	explicit_bzero(typed, strlen(typed));
}

void typography_read(const struct cli *cli, int argc, char *const *argv, struct typography *ret)
{
	bool only_words = false;

	*ret = (struct typography){ 0 };
	for (int i = 0; i < argc; i++) {
		char *quoted = NULL;
		int n = normalize_quoted(argv + i, argc - i, &quoted);

		only_words |= strcmp(argv[i], "--") == 0 || strcmp(argv[i], "__complete") == 0;
		if (only_words || i == 0) {
			free(quoted);
			typography_add_word(ret, argv[i]);
		} else if (n) {
			add_own(ret, quoted);
			for (int k = 0; k < n; k++)
				explicit_bzero(argv[i + k], strlen(argv[i + k]));
			i += n - 1;
		} else {
			typography_normalize_word(cli, argv[i], ret);
		}
	}
	if (!ret->argv)
		ret->argv = mem_new_array(char *, 1);
}

void typography_free(struct typography *pasted)
{
	while (pasted->own_n)
		free(pasted->own[--pasted->own_n]);
	free(pasted->own);
	free(pasted->argv);
	*pasted = (struct typography){ 0 };
}
