/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks people to confirm what a command is about to do. That needs a terminal; a script confirms by
 * an option.
 */
#ifndef CLUSTERCTL_CLIENT_CONFIRM_H
#define CLUSTERCTL_CLIENT_CONFIRM_H

#include <stdbool.h>

/* Whether a user could answer. If not, prints that `option` does it without a question. */
bool confirm_can_ask(const char *option);

/*
 * Asks the question; the caller has already explained what would be lost. The answer must be this
 * word, or y if word is NULL. False: it has printed that nothing was changed.
 */
bool confirm_ask(const char *question, const char *word);

/* Asks whether to do something more after a command has succeeded. */
bool confirm_offer(const char *question);

#endif
