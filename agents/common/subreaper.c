/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/common/subreaper.h"
#include "process/clock.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

enum { PAUSE_MAX_MS = 50 };

static bool process_has_name(long pid, const char *name)
{
	char path[64], found[32] = "";
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%ld/comm", pid);
	file = name ? fopen(path, "re") : NULL;
	if (!file)
		return false;
	if (fscanf(file, "%31s", found) != 1)
		*found = '\0';
	fclose(file);
	return strcmp(found, name) == 0;
}

/* Returns whether there are any that have to be waited for. */
static bool kill_children(const char *harmless)
{
	FILE *children = fopen("/proc/thread-self/children", "re");
	bool any = !children;
	long pid;

	while (children && fscanf(children, "%ld", &pid) == 1) {
		kill((pid_t)pid, SIGKILL);
		any |= !process_has_name(pid, harmless);
	}
	if (children)
		fclose(children);
	return any;
}

void subreaper_end(const char *harmless)
{
	uint64_t pause_ms = 1;

	for (;;) {
		bool any = kill_children(harmless);
		pid_t pid;

		while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
			;
		/* A killed process may have left children, which are ours now. */
		if (pid < 0 || (!any && !kill_children(harmless)))
			return;
		clock_sleep(pause_ms);
		if (pause_ms < PAUSE_MAX_MS)
			pause_ms *= 2;
	}
}
