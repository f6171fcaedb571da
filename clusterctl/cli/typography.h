/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Undoes the typography of a command line that was copied from a web page or a word processor.
 * These replace quotes and dashes by signs that no shell knows: “new switch” comes as two words
 * with signs in them, and --json as –json.
 */
#ifndef CLUSTERCTL_CLI_TYPOGRAPHY_H
#define CLUSTERCTL_CLI_TYPOGRAPHY_H

#include "clusterctl/cli/parse.h"

struct typography {
	int argc;
	char **argv; /* ends with NULL */
	char **own;  /* those of its words that were written anew; the others are borrowed */
	size_t own_n;
};

/*
 * Restores the command line as it was before it was pasted. A word that merely contains such a sign
 * stays as it is. Rewritten words are wiped in argv, which all local users can read: one may be a
 * token.
 */
void typography_read(const struct cli *cli, int argc, char *const *argv, struct typography *ret);
void typography_free(struct typography *pasted);

#endif
