/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses the command line by a table that is its grammar (clusterctl/cmdtable/).
 *
 * Each row describes one command: its words, arguments and options, the function that carries it
 * out, and its help. Parsing, --help, the shell's completion and the manual pages all read the same
 * rows, so a command, an option or a key is written once.
 *
 * Everything here borrows from the table and from argv; nothing is copied.
 */
#ifndef CLUSTERCTL_CLI_PARSE_H
#define CLUSTERCTL_CLI_PARSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "api/role.h"

struct ctl;
struct cli_call;

/* What a word stands for: what completion offers in its place. */
enum cli_kind {
	CLI_TEXT, /* anything: nothing to offer */
	CLI_FILE,
	CLI_VM,
	CLI_DISK, /* the target of a disk of the VM that the first argument names */
	CLI_SNAPSHOT, /* a snapshot of that VM */
	CLI_TAG,
	CLI_NODE,
	CLI_FENCE,
	CLI_VOLUME,
	CLI_PEER,
	CLI_NETWORK,
	CLI_SWITCH,
	CLI_COPY, /* a VM of which a peer has sent points */
	CLI_SETTING,
	CLI_OPERATION,
	CLI_INCIDENT,
	CLI_CHECKS, /* a kind of checks */
	CLI_KEYS, /* KEY=VALUE, of the command's keys */
	/*
	 * Nothing to offer either, but people write them in many ways
	 * (clusterctl/client/normalize.h).
	 */
	CLI_SIZE,
	CLI_TIME,
	CLI_SECONDS, /* a number of seconds */
	CLI_YES_NO,
	CLI_ADDRESS,
	CLI_MAC,
};

enum cli_count {
	CLI_ONE,
	CLI_OPTIONAL,
	CLI_MANY,
	CLI_SOME
}; /* MANY: one or more; SOME: none or more */

/*
 * A value is described by the words to choose from, with | between them. A word with a capital
 * stands for a free value: "yes|no", "NODE,...|all", "SIZE". old: an earlier name, which is
 * understood and not listed.
 */

/* A KEY that KEY=VALUE of a command knows. */
struct cli_key {
	const char *name;
	const char *value;
	const char *help;
	enum cli_kind kind; /* of a free value */
	const char *old; /* the name in records and requests */
};

struct cli_arg {
	const char *name; /* NULL ends the list */
	enum cli_kind kind;
	enum cli_count count;
	const char *const *words; /* to choose from; ends with NULL */
};

struct cli_option {
	const char *name;  /* without the dashes; NULL ends the list */
	const char *value; /* NULL for a switch */
	const char *help;  /* a default stands in brackets at its end */
	enum cli_kind kind;
	bool repeats;
	bool needed; /* for the synopsis; the command says itself what is missing */
	const char *old;
};

enum {
	CLI_CHANGES = 1 << 0, /* has --wait, --no-wait and --timeout */
	CLI_HIDDEN = 1 << 1,
	CLI_RAW = 1 << 2, /* everything behind its words is an argument, even -x */
	CLI_FIRST_KEY = 1 << 3, /* a word without '=' is the value of its first key */
	CLI_OLD = 1 << 4, /* an earlier name: understood, and not listed */
	CLI_ONE_VM = 1 << 5, /* a selection must mean one VM (clusterctl/client/selection.h) */
	CLI_DESTROYS = 1 << 6, /* a selection needs a confirmation; it has --yes */
	CLI_FORCE_DESTROYS = 1 << 7, /* the same, only with --force */
};

enum { CLI_ARGS = 4, CLI_OPTIONS = 28 };

struct cli_command {
	const char *words; /* "vm migrate" */
	enum role role;	     /* the lowest that may run it by a relay; not given: administrator */
	enum role plan_role; /* the same with --plan, if that is lower */
	enum vm_right right; /* allows it in place of that role, for the VM in its first word */
	/* Root runs a command of VM_RIGHT_KEEP for an owner, and only with these options: "a,b". */
	const char *owner_options;
	bool reads_as_root;  /* it only lists, but from files that belong to root */
	struct cli_arg args[CLI_ARGS];
	struct cli_option options[CLI_OPTIONS];
	const struct cli_key *keys; /* of CLI_KEYS; ends with a NULL name; NULL: any key */
	unsigned flags;
	const char *job;     /* the kind of operation that a long command is (client/job.h) */
	int (*run)(struct ctl *ctl, const struct cli_call *call);
	const char *brief;   /* one line: what it is for */
	const char *help;    /* sentences: the essentials; the rest is in the manual page */
	const char *example; /* lines */
};

/*
 * The commands of a manual page, clusterctl-NAME(8), the most needed first. Commands that begin
 * with the same word stand side by side.
 */
struct cli_page {
	const char *name;  /* NULL: clusterctl(8) itself */
	const char *title; /* above its commands in an overview */
	const char *brief; /* what it is about, in one line */
	const struct cli_command *commands;
	size_t commands_n;
};

struct cli {
	const char *program;
	const char *brief;
	const struct cli_page *const *pages;
	size_t pages_n;
	const struct cli_option *globals;  /* every command has them; ends with a NULL name */
	const struct cli_option *changing; /* those of CLI_CHANGES */
	const char *const *daily; /* the commands that --help lists first; ends with NULL */
};

struct cli_given {
	const struct cli_option *option;
	const char *value;
};

enum { CLI_GIVEN_MAX = 80, CLI_WORDS_MAX = 160 };

/* A command line that was understood. */
struct cli_call {
	const struct cli *cli;
	const struct cli_command *command; /* NULL: --help without a command */
	const char *words[CLI_WORDS_MAX];  /* arguments, and for the help of a group its words */
	size_t words_n;
	struct cli_given given[CLI_GIVEN_MAX];
	size_t given_n;
};

/*
 * Parses argv[1]…. 0, or -EINVAL after a sentence on err that names the nearest known word. With
 * --help, only the command is parsed.
 */
int cli_parse(const struct cli *cli, int argc, char *const *argv, FILE *err, struct cli_call *ret);

/*
 * Whether an option was given; its value, the last one if it was repeated, NULL if it was not
 * given.
 */
bool cli_has(const struct cli_call *call, const char *option);
const char *cli_value(const struct cli_call *call, const char *option);

/* The argument at a position, NULL if there is none. */
const char *cli_word(const struct cli_call *call, size_t position);

/* The keys of a selection of VMs (clusterctl/client/selection.h). */
extern const struct cli_key cli_selection_keys[];

/* Splits KEY=VALUE at the first '='. False if there is none or the key is empty. */
bool cli_split(const char *word, char *ret_key, size_t size, const char **ret_value);

/* The argument that a word at a position stands for; NULL behind the last. */
const struct cli_arg *cli_arg(const struct cli_command *command, size_t position);

/* The known key of that name, NULL if there is none. */
const struct cli_key *cli_key(const struct cli_command *command, const char *name);

/*
 * The option of that name as the command knows it, common ones included; NULL if there is none.
 * command may be NULL.
 */
const struct cli_option *cli_option(const struct cli *cli, const struct cli_command *command,
				    const char *name, size_t len);

/*
 * The command that the first words name, the longest one; *ret_used of them are its own. NULL if
 * none is named whole.
 */
const struct cli_command *cli_find(const struct cli *cli, const char *const *words, size_t words_n,
				   size_t *ret_used);

/* The command that is one word longer than the given one: plan export. NULL: there is none. */
const struct cli_command *cli_longer(const struct cli *cli, const struct cli_command *command,
				     const char *word);

/* The command at a position, all pages in a row; NULL behind the last. */
const struct cli_command *cli_command_at(const struct cli *cli, size_t position);

/* Whether help, completion and manual pages name it. */
bool cli_is_listed(const struct cli_command *command);

/*
 * Reads the next choice from the description of a value, and advances *at. False: there are no
 * more. description may be NULL.
 */
bool cli_next_choice(const char **at, char *ret, size_t size);

/* Whether a value may also be something else than one of the words. */
bool cli_is_free(const char *description);

/* Writes "vm migrate [--live] NAME [NODE]". */
void cli_write_synopsis(const struct cli_command *command, FILE *out);

/* Writes the help of a call: of its command, of the group its words begin, or of everything. */
void cli_write_help(const struct cli_call *call, FILE *out);

/* The advice that a message ends with. */
extern const char secret_advice[];

/* Adds an option of its command to a copy of a call. The last value of an option counts. */
void cli_give(struct cli_call *call, const char *name, const char *value);

/*
 * Writes text in lines as wide as those of the help, each with an indent. at: the column in which
 * the first one starts.
 */
void cli_write_wrapped(const char *text, int at, int indent, FILE *out);

#endif
