/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/confirm.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clusterctl/client/session.h"

enum { ANSWER_MAX = 256 };

bool confirm_can_ask(const char *option)
{
	if (isatty(STDIN_FILENO))
		return true;
	ctl_say("Nothing was changed: use %s to confirm without a prompt", option);
	return false;
}

bool confirm_ask(const char *question, const char *word)
{
	char answer[ANSWER_MAX] = "";

	fprintf(stderr, word ? "%s: " : "%s [y/N] ", question);
	if (fgets(answer, sizeof(answer), stdin))
		answer[strcspn(answer, "\n")] = '\0';
	if (word ? strcmp(answer, word) == 0 : answer[0] == 'y' || answer[0] == 'Y')
		return true;
	ctl_say("Nothing was changed");
	return false;
}
