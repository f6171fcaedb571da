/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/qemu_version.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "process/run.h"

enum { ANSWER_MS = 3000, ANSWER_MAX = 1000, PATH_SIZE = 32 };

unsigned qemu_version_read(const char *said)
{
	unsigned major, minor, micro = 0;

	if (sscanf(said, "QEMU emulator version %3u.%3u.%3u", &major, &minor, &micro) < 2)
		return 0;
	return QEMU_VERSION(major, minor, micro);
}

/*
 * An attacker who has broken out of a guest is QEMU's user and can run any program; we must not run
 * it.
 */
static bool is_trusted(int program)
{
	struct stat st;

	return fstat(program, &st) == 0 && (st.st_uid == 0 || st.st_uid == geteuid()) &&
	       !(st.st_mode & (S_IWGRP | S_IWOTH));
}

static unsigned qemu_ask_version(int program)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = ANSWER_MAX };

	argv_addf(&argv, "/proc/%d/fd/%d", (int)getpid(), program);
	argv_add(&argv, "--version");
	if (run_program(&run, NULL, 0, ANSWER_MS, &result) < 0 || !result.exited || result.status)
		return 0;
	return qemu_version_read(buf_str(&result.output));
}

/* The kernel keeps the program of a process, also when another one lies in its place. */
unsigned qemu_version_of(pid_t pid)
{
	char path[PATH_SIZE];
	unsigned version;
	int program;

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	program = open(path, O_PATH | O_CLOEXEC);
	if (program < 0)
		return 0;
	version = is_trusted(program) ? qemu_ask_version(program) : 0;
	close(program);
	return version;
}
