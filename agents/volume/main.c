/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-volume [--run-dir DIR] [--period MS] [--patience MS]: keeps one volume as it is
 * told to on descriptor 3. The times are those of its looks, for tests.
 */
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "agents/volume/agent.h"
#include "base/text.h"

static bool volume_option_parse(struct volume_options *options, const char *name, const char *value)
{
	if (strcmp(name, "--run-dir") == 0) {
		options->run_dir = value;
		return true;
	}
	if (strcmp(name, "--period") == 0)
		return text_parse_uint(value, 1, 3600000, &options->period_ms) == 0;
	if (strcmp(name, "--patience") == 0)
		return text_parse_uint(value, 1, 3600000, &options->patience_ms) == 0;
	return false;
}

int main(int argc, char **argv)
{
	struct volume_options options = {
		.run_dir = CLUSTERD_RUN_DIR,
		.period_ms = VOLUME_PERIOD_MS,
		.patience_ms = VOLUME_PATIENCE_MS,
		.driver_named = volume_driver_named,
	};
	bool ok = argc % 2 == 1;
	int r;

	for (int i = 1; ok && i < argc; i += 2)
		ok = volume_option_parse(&options, argv[i], argv[i + 1]);
	if (!ok) {
		fprintf(stderr,
			"usage: clusterd-agent-volume [--run-dir DIR] [--period MS] "
			"[--patience MS] (started by clusterd, which talks to it on descriptor "
			"3)\n");
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	r = volume_agent_run(&options);
	if (r < 0)
		fprintf(stderr, "agent kind=volume ended reason=\"%s\"\n", strerror(-r));
	return r < 0 ? 1 : 0;
}
