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

static bool user_agrees(const char *question, const char *word)
{
	char answer[ANSWER_MAX] = "";

	fprintf(stderr, word ? "%s: " : "%s [y/N] ", question);
	if (fgets(answer, sizeof(answer), stdin))
		answer[strcspn(answer, "\n")] = '\0';
	return word ? strcmp(answer, word) == 0 : answer[0] == 'y' || answer[0] == 'Y';
}

bool confirm_offer(const char *question)
{
	return user_agrees(question, NULL);
}

bool confirm_ask(const char *question, const char *word)
{
	if (user_agrees(question, word))
		return true;
	ctl_say("Nothing was changed");
	return false;
}
