/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/fence_agent_info.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "clusterctl/cli/subprocess.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { PROVES_NOTHING = 1 }; /* an exit status of that program */

static void take_params(const char *said, struct argv *params)
{
	while (*said) {
		size_t len = strcspn(said, "\n");

		if (len)
			argv_addf(params, "%.*s", (int)len, said);
		said += len + (said[len] == '\n');
	}
}

void fence_agent_look(const char *dir, const char *name, struct fence_agent *ret)
{
	_cleanup_(subprocess_free) struct subprocess program = { 0 };
	const char *said;
	int r;

	argv_addf(&program.words, "%s/clusterd-agent-fence", dir);
	argv_add_all(&program.words, "--kind", name, NULL);
	r = subprocess_run(&program);
	said = buf_str(&program.out);
	if (r == 0)
		take_params(said, &ret->params);
	else if (r == -ECHILD && program.status == PROVES_NOTHING && *said)
		ret->proves_nothing = mem_strndup(said, strcspn(said, "\n"));
}

void fence_agent_free(struct fence_agent *agent)
{
	free(agent->proves_nothing);
	argv_free(&agent->params);
	*agent = (struct fence_agent){ 0 };
}

/* Agents treat '-' and '_' alike. */
static bool param_names_equal(const char *a, const char *b)
{
	while (*a && (*a == *b || (strchr("-_", *a) && *b && strchr("-_", *b)))) {
		a++;
		b++;
	}
	return *a == *b;
}

bool fence_agent_takes(const struct fence_agent *agent, const char *key, const char **ret_near)
{
	const char *const *params = (const char *const *)agent->params.items;

	for (size_t i = 0; i < agent->params.count; i++)
		if (param_names_equal(key, params[i]))
			return true;
	if (agent->params.count == 0)
		return true;
	*ret_near = spelling_word(key, params, agent->params.count);
	return false;
}
