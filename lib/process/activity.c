/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/activity.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"

enum { PROCESSES_MAX = 1024, WORD_SIZE = 32 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(FILE *, fclose);

struct family {
	pid_t pids[PROCESSES_MAX];
	size_t n;
};

/* The figures include the children that it has waited for. Mapped files show only in the second. */
static uint64_t bytes_of(pid_t pid)
{
	_cleanup_(freep) char *path = mem_printf("/proc/%d/io", (int)pid);
	_cleanup_(fclosep) FILE *file = fopen(path, "re");
	uint64_t by_calls = 0, of_storage = 0;
	char number[WORD_SIZE];

	/*
	 * rchar, wchar, syscr, syscw, read_bytes, write_bytes: proc_pid_io(5). rchar is left out,
	 * because it also grows in a script that only starts the same program again and again.
	 */
	for (int line = 0; file && line < 6 && fscanf(file, "%*s %31s", number) == 1; line++)
		if (line == 1)
			by_calls += strtoull(number, NULL, 10);
		else if (line > 3)
			of_storage += strtoull(number, NULL, 10);
	return by_calls > of_storage ? by_calls : of_storage;
}

static void add_children(struct family *family, pid_t pid)
{
	_cleanup_(freep) char *tasks_path = mem_printf("/proc/%d/task", (int)pid);
	_cleanup_(closedirp) DIR *tasks = opendir(tasks_path);
	const struct dirent *entry;

	while (tasks && (entry = readdir(tasks))) {
		_cleanup_(freep) char *path =
			mem_printf("%s/%s/children", tasks_path, entry->d_name);
		_cleanup_(fclosep) FILE *file = fopen(path, "re");
		char number[WORD_SIZE];

		while (file && family->n < PROCESSES_MAX && fscanf(file, "%31s", number) == 1)
			family->pids[family->n++] = (pid_t)strtol(number, NULL, 10);
	}
}

bool activity_has_moved(pid_t pid, uint64_t *mark)
{
	struct family family = { { pid }, 1 };
	uint64_t bytes = 0;

	for (size_t i = 0; i < family.n; i++) {
		bytes += bytes_of(family.pids[i]);
		add_children(&family, family.pids[i]);
	}
	/* The sum falls when a process leaves the family, and then counts from there. */
	if (bytes < *mark)
		*mark = bytes;
	if (bytes - *mark < ACTIVITY_BYTES)
		return false;
	*mark = bytes;
	return true;
}
