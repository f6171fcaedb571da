/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fill_page: makes a manual page from its source in doc/ and the tables of the programs, so that
 * commands, options, keys and settings are described once.
 *
 *     fill_page NAME <doc/NAME.in >doc/NAME
 *
 * A source is mdoc(7), with lines that begin with %:
 *
 *     %page vm         the head of clusterctl-vm(8), down to its synopsis
 *     %overview        all commands in a line each, by page
 *     %commands        the commands of that page, with arguments, options and keys
 *     %globals         the options of all commands
 *     %changing        those of commands that change something
 *     %settings        the settings of the cluster
 *     %for vm start    what the page says beyond the table, below that command; likewise
 *     %for vm set ha   below a key, and
 *     %for vm start --cold   below an option
 *     %end             ends each of these lists
 */
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/client/session.h"
#include "clusterd/core/state/settings.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DETAILS_MAX = 200, LINE_SIZE = 1000 };

/* What a page says beyond the table. */
struct detail {
	char *of;
	struct buf text;
	int line;
	bool used;
};

struct filling {
	const char *name;
	int line;
	const struct cli_page *page;
	void (*write)(struct filling *filling); /* the list that %end closes */
	struct detail details[DETAILS_MAX];
	size_t details_n;
};

static void __attribute__((format(printf, 3, 4), noreturn))
fail(const struct filling *filling, int line, const char *format, ...)
{
	va_list args;

	fprintf(stderr, "doc/%s.in:%d: ", filling->name, line);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fprintf(stderr, "\n");
	exit(1);
}

/* ---- texts of the table as mdoc ---- */

static void write_char(char c)
{
	if (c == '\\')
		fputs("\\e", stdout);
	else if (c == '^')
		fputs("\\(ha", stdout);
	else if (c == '-')
		fputs("\\-", stdout);
	else
		putchar(c);
}

/* Sentences, each on a line of its own. */
static void write_text(const char *text)
{
	bool begins = true;

	for (const char *at = text; *at; at++) {
		bool ends = at > text + 1 && at[0] == ' ' && at[-1] == '.' && at[-2] != '.' &&
			    at[1] != '(' && !islower((unsigned char)at[1]);

		if (begins && (*at == '.' || *at == '\''))
			fputs("\\&", stdout);
		if (ends)
			putchar('\n');
		else
			write_char(*at);
		begins = ends;
	}
	putchar('\n');
}

/* The help of an option or a key, which is part of a sentence, as a whole one. */
static void write_phrase(const char *help, const char *more)
{
	_cleanup_(freep) char *text = mem_printf("%s%s.", help, more);

	/* Not iSCSI. */
	if (!isupper((unsigned char)text[1]))
		text[0] = (char)toupper((unsigned char)text[0]);
	write_text(text);
}

/* ---- lists ---- */

/* before: a line between it and what the table says. */
static void write_detail(struct filling *filling, const char *of, const char *mark,
			 const char *name, const char *before)
{
	_cleanup_(freep) char *whole = mem_printf("%s%s%s", of, mark, name);

	for (size_t i = 0; i < filling->details_n; i++)
		if (strcmp(filling->details[i].of, whole) == 0) {
			printf("%s%s", before, buf_str(&filling->details[i].text));
			filling->details[i].used = true;
		}
}

static void write_args(const struct cli_command *command)
{
	for (size_t i = 0; i < CLI_ARGS && command->args[i].name; i++) {
		const struct cli_arg *arg = &command->args[i];
		bool optional = arg->count == CLI_OPTIONAL || arg->count == CLI_SOME;

		printf("%s Ar %s%s%s", optional ? " Oo" : "", arg->name,
		       arg->count >= CLI_MANY ? " ..." : "", optional ? " Oc" : "");
	}
}

/* Its words and arguments, and the options that it cannot do without. */
static void write_usage(const struct cli_command *command)
{
	bool any = false;

	write_args(command);
	for (size_t i = 0; i < CLI_OPTIONS && command->options[i].name; i++) {
		const struct cli_option *option = &command->options[i];

		if (option->needed)
			printf(" Fl -%s Ar %s", option->name, option->value);
		any |= !option->needed;
	}
	printf("%s\n", any ? " Op Ar option ..." : "");
}

static void write_options(struct filling *filling, const char *of,
			  const struct cli_option *options, size_t max)
{
	if (!max || !options->name)
		return;
	printf(".Bl -tag -width Ds%s\n", *of ? " -compact" : "");
	for (size_t i = 0; i < max && options[i].name; i++) {
		printf(".It Fl -%s%s%s\n", options[i].name, options[i].value ? " Ar " : "",
		       options[i].value ? options[i].value : "");
		write_phrase(options[i].help, options[i].repeats ? "; may be repeated" : "");
		write_detail(filling, of, *of ? " --" : "--", options[i].name, "");
	}
	puts(".El");
}

static void write_keys(struct filling *filling, const struct cli_command *command)
{
	bool any = false;

	for (size_t i = 0; i < CLI_ARGS; i++)
		any |= command->args[i].name && command->args[i].kind == CLI_KEYS;
	if (!any || !command->keys)
		return;
	puts(".Bl -tag -width Ds -compact");
	for (const struct cli_key *key = command->keys; key->name; key++) {
		printf(".It Cm %s= Ns Ar %s\n", key->name, key->value);
		write_phrase(key->help, "");
		write_detail(filling, command->words, " ", key->name, "");
	}
	puts(".El");
}

static void write_commands(struct filling *filling)
{
	puts(".Bl -tag -width Ds");
	for (size_t i = 0; i < filling->page->commands_n; i++) {
		const struct cli_command *command = &filling->page->commands[i];

		if (!cli_is_listed(command))
			continue;
		printf(".It Ic %s", command->words);
		write_usage(command);
		write_text(command->help);
		write_keys(filling, command);
		write_options(filling, command->words, command->options, CLI_OPTIONS);
		write_detail(filling, command->words, "", "", ".Pp\n");
	}
	puts(".El");
}

static void write_globals(struct filling *filling)
{
	write_options(filling, "", ctl_cli.globals, CLI_OPTIONS);
}

static void write_changing(struct filling *filling)
{
	write_options(filling, "", ctl_cli.changing, CLI_OPTIONS);
}

static int by_name(const void *a, const void *b)
{
	return strcmp((*(const struct setting *const *)a)->name,
		      (*(const struct setting *const *)b)->name);
}

/* "Values: 1 to 100 %; default: 80." */
static void write_values(const struct setting *setting)
{
	const char *value = *setting->value ? setting->value : "none";
	_cleanup_(buf_free) struct buf text = { 0 };

	if (setting->kind == SETTING_NUMBER)
		buf_printf(&text, "Values: %llu to %llu%s%s; default: ",
			   (unsigned long long)setting->min, (unsigned long long)setting->max,
			   *setting->unit ? " " : "", setting->unit);
	else if (setting->kind == SETTING_BOOL)
		buf_append_str(&text, "Values: yes, no; default: ");
	else if (setting->kind == SETTING_WORD)
		for (size_t i = 0; setting->words[i]; i++)
			buf_printf(&text, "%s%s%s", i ? ", " : "Values: ", setting->words[i],
				   setting->words[i + 1] ? "" : "; default: ");
	else
		buf_append_str(&text, "Default: ");
	buf_printf(&text, "%s.", value);
	write_text(buf_str(&text));
}

static void write_settings(struct filling *filling)
{
	_cleanup_(freep) const struct setting **sorted = mem_array(sizeof(*sorted), settings_n);

	for (size_t i = 0; i < settings_n; i++)
		sorted[i] = &settings[i];
	qsort(sorted, settings_n, sizeof(*sorted), by_name);
	puts(".Bl -tag -width Ds");
	for (size_t i = 0; i < settings_n; i++) {
		if (sorted[i]->kind == SETTING_INTERNAL)
			continue;
		printf(".It Cm %s\n", sorted[i]->name);
		write_phrase(sorted[i]->help, "");
		write_values(sorted[i]);
		write_detail(filling, sorted[i]->name, "", "", "");
	}
	puts(".El");
}

static void write_overview(struct filling *filling)
{
	for (size_t i = 0; i < ctl_cli.pages_n; i++) {
		const struct cli_page *page = ctl_cli.pages[i];

		printf(".Ss %s\n", page->title);
		if (page->name)
			printf(".Xr clusterctl-%s 8\n.Pp\n", page->name);
		puts(".Bl -tag -width \"volume maintenance\" -compact");
		for (size_t k = 0; k < page->commands_n; k++)
			if (cli_is_listed(&page->commands[k])) {
				printf(".It Ic %s\n", page->commands[k].words);
				write_text(page->commands[k].brief);
			}
		puts(".El");
	}
}

/* ---- the source ---- */

static void write_head(struct filling *filling, const char *name)
{
	for (size_t i = 0; i < ctl_cli.pages_n; i++)
		if (ctl_cli.pages[i]->name && strcmp(ctl_cli.pages[i]->name, name) == 0)
			filling->page = ctl_cli.pages[i];
	if (!filling->page)
		fail(filling, filling->line, "the table of commands has no page '%s'", name);
	printf(".Dt CLUSTERCTL-");
	for (const char *at = name; *at; at++)
		putchar(toupper((unsigned char)*at));
	printf(" 8\n.Os clusterd\n.Sh NAME\n.Nm clusterctl-%s\n.Nd %s\n.Sh SYNOPSIS\n", name,
	       filling->page->brief);
	for (size_t i = 0; i < filling->page->commands_n; i++) {
		const struct cli_command *command = &filling->page->commands[i];

		if (!cli_is_listed(command))
			continue;
		printf(".Nm clusterctl Ic %s", command->words);
		write_usage(command);
	}
}

static void close_list(struct filling *filling)
{
	if (!filling->write)
		fail(filling, filling->line, "%%end of no list");
	filling->write(filling);
	for (size_t i = 0; i < filling->details_n; i++) {
		struct detail *detail = &filling->details[i];

		if (!detail->used)
			fail(filling, detail->line, "the table has no '%s'", detail->of);
		free(detail->of);
		buf_free(&detail->text);
	}
	filling->details_n = 0;
	filling->write = NULL;
}

static void open_list(struct filling *filling, const char *name)
{
	static const struct {
		const char *name;
		void (*write)(struct filling *filling);
	} lists[] = {
		{ "%commands", write_commands }, { "%globals", write_globals },
		{ "%changing", write_changing }, { "%settings", write_settings },
		{ "%overview", write_overview },
	};

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		if (strcmp(lists[i].name, name) == 0)
			filling->write = lists[i].write;
	if (!filling->write || (filling->write == write_commands && !filling->page))
		fail(filling, filling->line, "%s is not known here", name);
}

static void take_line(struct filling *filling, const char *line)
{
	struct detail *detail = &filling->details[filling->details_n];

	if (strncmp(line, "%page ", 6) == 0) {
		write_head(filling, line + 6);
	} else if (strcmp(line, "%end") == 0) {
		close_list(filling);
	} else if (strncmp(line, "%for ", 5) == 0 && filling->write) {
		if (filling->details_n == DETAILS_MAX)
			fail(filling, filling->line, "too many %%for");
		*detail = (struct detail){ .of = mem_strdup(line + 5), .line = filling->line };
		filling->details_n++;
	} else if (*line == '%') {
		open_list(filling, line);
	} else if (!filling->write) {
		puts(line);
	} else if (filling->details_n) {
		buf_printf(&detail[-1].text, "%s\n", line);
	}
}

int main(int argc, char **argv)
{
	struct filling filling = { .name = argc > 1 ? argv[1] : "" };
	char line[LINE_SIZE];

	while (fgets(line, sizeof(line), stdin)) {
		filling.line++;
		line[strcspn(line, "\n")] = '\0';
		take_line(&filling, line);
	}
	if (!filling.line || filling.write)
		fail(&filling, filling.line, "the page ends too early");
	return fflush(stdout) == 0 && !ferror(stdout) ? 0 : 1;
}
