/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when the user is asked to confirm, at a real terminal. */
#include <pty.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "clusterctl/client/confirm.h"
#include "tests/unit/unit.h"

/* In a process of its own, whose terminal answers so; ret_said: all that was seen there. */
static bool answer(const char *word, const char *typed, char *ret_said, size_t size)
{
	int master, status = 0;
	pid_t child = forkpty(&master, NULL, NULL, NULL);
	size_t len = 0;
	ssize_t n;

	CU_ASSERT_FATAL(child >= 0);
	if (!child)
		_exit(confirm_can_ask("--yes") && confirm_ask("Sure?", word) ? 0 : 1);
	CU_ASSERT_EQUAL(write(master, typed, strlen(typed)), (ssize_t)strlen(typed));
	while (len + 1 < size && (n = read(master, ret_said + len, size - len - 1)) > 0)
		len += (size_t)n;
	ret_said[len] = '\0';
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	close(master);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static void test_answers(void)
{
	static const struct {
		const char *word, *typed;
		bool agreed;
	} cases[] = {
		{ NULL, "y\n", true }, { NULL, "Yes\n", true }, { NULL, "n\n", false },
		{ NULL, "\n", false }, { "n3", "n3\n", true }, { "n3", "y\n", false },
		{ "n3", "n33\n", false }, { "n3", "\n", false }, { "n3", "\x04", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char said[500];

		CU_ASSERT_EQUAL(answer(cases[i].word, cases[i].typed, said, sizeof(said)),
				cases[i].agreed);
		CU_ASSERT_PTR_NOT_NULL(strstr(said, cases[i].word ? "Sure?: " : "Sure? [y/N] "));
		CU_ASSERT_EQUAL(strstr(said, "Nothing was changed") == NULL, cases[i].agreed);
	}
}

UNIT_MAIN("clusterctl/client/confirm", { "answers", test_answers })
