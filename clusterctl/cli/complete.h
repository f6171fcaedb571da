/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Complete: writes the candidates for the last word of an unfinished command line, one per line.
 *
 * After a candidate that ends in '=' the shell adds no blank. The line ":files" asks the shell to
 * offer names of files.
 */
#ifndef CLUSTERCTL_CLI_COMPLETE_H
#define CLUSTERCTL_CLI_COMPLETE_H

#include "clusterctl/cli/parse.h"

#include <jansson.h>

/*
 * Returns the names of all things of a kind, or NULL; must be quick. The caller releases them.
 * first: the command's first argument; NULL: it has none yet.
 */
typedef json_t *(*complete_names)(void *context, enum cli_kind kind, const char *first);

/* words: those after the program's name; the last one, which may be "", is completed. */
void complete_write(const struct cli *cli, const char *const *words, size_t words_n,
		    complete_names names, void *context, FILE *out);

#endif
