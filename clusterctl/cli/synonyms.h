/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Synonyms: finds the command or key that an unknown word stands for: the last word of another
 * command, or the word of another tool.
 */
#ifndef CLUSTERCTL_CLI_SYNONYMS_H
#define CLUSTERCTL_CLI_SYNONYMS_H

#include "clusterctl/cli/parse.h"

/*
 * Lists commands that begin with the words understood so far and end with the typed word, with its
 * synonym, or with the one word that is spelled like it. Returns how many there are; writes at most
 * max.
 */
size_t synonym_commands(const struct cli *cli, const char *const *words, size_t words_n,
			const char *typed, const struct cli_command **ret, size_t max);

/*
 * The one command that a word after these clearly stands for; NULL if there is none. A command that
 * removes something is never clear.
 */
const struct cli_command *synonym_clearly(const struct cli *cli, const char *const *words,
					  size_t words_n, const char *typed);

/* Our word for a group of commands of other tools; NULL if there is none. */
const char *synonym_group(const char *typed);

/*
 * The command to type instead of words of another tool, like "vm poweroff", and a sentence about it
 * or NULL. False: they are unknown.
 */
bool synonym_phrase(const char *const *words, size_t words_n, const char *typed,
		    const char **ret_here, const char **ret_note);

/*
 * Whether other tools have that option of a command. ret_here: our option; "": none is needed;
 * NULL: its value is our next argument. words_n: how many arguments there are already.
 */
bool synonym_option(const struct cli_command *command, size_t words_n, const char *name, size_t len,
		    const char **ret_here);

/* A sentence that replaces an option of another tool; NULL if none is known. */
const char *synonym_instead(const struct cli_command *command, const char *option);

/* The key of a command for which other tools have that word; NULL if there is none. */
const struct cli_key *synonym_key(const struct cli_command *command, const char *typed);
/* The only command with the same group and verb that has the key, such as vm nic set; or NULL. */
const struct cli_command *synonym_key_owner(const struct cli *cli,
					    const struct cli_command *command, const char *key);

#endif
