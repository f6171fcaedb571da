/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests running programs: output, limits, timeouts and orphans. */
#include "process/run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

/* The longest wait, enough for the busiest machine. */
enum { LONG_MS = 300000 };

static int run_sh(const char *script, const char *input, uint64_t timeout_ms, size_t max,
		  int stop_fd, struct run_result *ret)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = {
		.argv = &argv, .output_max = max, .errors_max = max, .stop_fds = { stop_fd, -1 }
	};

	argv_add_all(&argv, "/bin/sh", "-c", script, NULL);
	return run_program(&run, input, strlen(input), timeout_ms, ret);
}

static void test_ends(void)
{
	static const struct {
		const char *script, *input, *output, *errors;
		int status;
	} cases[] = {
		{ "exit 0", "", "", "", 0 },
		{ "echo out; echo err >&2; exit 7", "", "out\n", "err\n", 7 },
		{ "cat", "line\n", "line\n", "", 0 },
		{ "exit 2", "not read", "", "", 2 },
		{ "echo $PATH $LC_ALL $HOME", "", "/usr/sbin:/usr/bin:/sbin:/bin C.UTF-8\n", "",
		  0 },
		/* Two descriptors behind the three: the one ls opens, and none of ours. */
		{ "ls /proc/self/fd | wc -l", "", "4\n", "", 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(run_result_free) struct run_result result = { 0 };

		CU_ASSERT_EQUAL_FATAL(
			run_sh(cases[i].script, cases[i].input, 10000, 1000, -1, &result), 0);
		CU_ASSERT(result.exited && !result.timed_out);
		CU_ASSERT_EQUAL(result.status, cases[i].status);
		CU_ASSERT_STRING_EQUAL(buf_str(&result.output), cases[i].output);
		CU_ASSERT_STRING_EQUAL(buf_str(&result.errors), cases[i].errors);
	}
}

/* By the time it gets its input they hold. */
static void test_limits(void)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run run = { .argv = &argv,
			   .output_max = 100,
			   .errors_max = 100,
			   .memory_bytes = 1 << 30,
			   .cpu_s = 30 };

	argv_add_all(&argv, "/bin/sh", "-c", "read x; ulimit -v; ulimit -t", NULL);
	CU_ASSERT_EQUAL_FATAL(run_program(&run, "x\n", 2, LONG_MS, &result), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&result.output), "1048576\n30\n");
}

/* A zombie that is not yet reaped is gone, too. */
static bool is_gone(pid_t pid)
{
	char path[64], state = 'X';
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	file = fopen(path, "re");
	if (file && fscanf(file, "%*d (%*[^)]) %c", &state) != 1)
		state = 'X';
	if (file)
		fclose(file);
	return state == 'X' || state == 'Z';
}

static void test_killed(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };

	CU_ASSERT_EQUAL(run_sh("kill -KILL $$", "", 10000, 1000, -1, &result), 0);
	CU_ASSERT(!result.exited && !result.timed_out);
	CU_ASSERT_EQUAL(result.status, SIGKILL);
}

/* More than is kept is read all the same, or the program would hang. */
static void test_bounded(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };

	CU_ASSERT_EQUAL(run_sh("head -c 1000000 /dev/zero", "", 20000, 5000, -1, &result), 0);
	CU_ASSERT(result.exited && result.status == 0);
	CU_ASSERT_EQUAL(result.output.len, 5000);
}

/* Also one that ignores SIGTERM, and with all that it started. */
static void test_late(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	char script[200], path[] = "/tmp/clusterd-run-XXXXXX", text[32] = "";
	FILE *file;
	int fd = mkstemp(path);

	CU_ASSERT_FATAL(fd >= 0);
	close(fd);
	snprintf(script, sizeof(script), "trap '' TERM; sleep 600 & echo $! >%s; wait; sleep 600",
		 path);
	CU_ASSERT_EQUAL(run_sh(script, "", 300, 1000, -1, &result), 0);
	CU_ASSERT(result.timed_out && !result.exited);
	CU_ASSERT(result.took_ms >= 300 + RUN_TERM_MS && result.took_ms < LONG_MS);
	file = fopen(path, "re");
	CU_ASSERT_PTR_NOT_NULL_FATAL(fgets(text, sizeof(text), file));
	fclose(file);
	for (int i = 0; i < 6000 && !is_gone((pid_t)strtol(text, NULL, 10)); i++)
		usleep(10000);
	CU_ASSERT(is_gone((pid_t)strtol(text, NULL, 10)));
	unlink(path);
}

static void test_stopped(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	int fds[2];

	CU_ASSERT_EQUAL_FATAL(pipe(fds), 0);
	close(fds[1]);
	CU_ASSERT_EQUAL(run_sh("sleep 600", "", 600000, 1000, fds[0], &result), 0);
	CU_ASSERT(result.timed_out && result.took_ms < LONG_MS);
	close(fds[0]);
}

/* Processes that it left behind are neither waited for nor left running. */
static void test_orphans(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };

	CU_ASSERT_EQUAL(run_sh("sleep 600 & exit 3", "", 600000, 1000, -1, &result), 0);
	CU_ASSERT(result.exited && result.status == 3 && result.took_ms < LONG_MS);
}

/* Nor is one of those read for ever that goes on writing. */
static void test_orphan_that_writes(void)
{
	static const char *const scripts[] = {
		"yes & sleep 0.2; exit 3",
		"yes >&2 & sleep 0.2; exit 3",
	};

	for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
		_cleanup_(run_result_free) struct run_result result = { 0 };

		CU_ASSERT_EQUAL(run_sh(scripts[i], "", 600000, 1000, -1, &result), 0);
		CU_ASSERT(result.exited && result.status == 3 && result.took_ms < LONG_MS);
		CU_ASSERT(result.output.len <= 1000 && result.errors.len <= 1000);
	}
}

static void test_writes_without_end(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };

	CU_ASSERT_EQUAL(run_sh("trap '' TERM; yes & yes >&2", "", 300, 1000, -1, &result), 0);
	CU_ASSERT(result.timed_out && result.took_ms < LONG_MS);
	CU_ASSERT_EQUAL(result.output.len, 1000);
	CU_ASSERT_EQUAL(result.errors.len, 1000);
}

static bool wait_for_file(const char *path)
{
	for (int i = 0; i < 6000 && access(path, F_OK) < 0; i++)
		usleep(10000);
	return access(path, F_OK) == 0;
}

/* It has closed its stdin before it gets anything on it. */
static void test_input_not_wanted(void)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run run = { .argv = &argv, .output_max = 100 };
	struct running *running = NULL;
	char script[200], directory[] = "/tmp/clusterd-run-XXXXXX", mark[64];

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(mark, sizeof(mark), "%s/closed", directory);
	snprintf(script, sizeof(script), "exec <&-; : >%s; sleep 0.2; exit 4", mark);
	argv_add_all(&argv, "/bin/sh", "-c", script, NULL);
	CU_ASSERT_EQUAL_FATAL(run_start(&run, &running), 0);
	CU_ASSERT(wait_for_file(mark));
	CU_ASSERT_EQUAL(run_finish(running, "late", 4, 10000, &result), 0);
	CU_ASSERT(result.exited && result.status == 4);
	unlink(mark);
	rmdir(directory);
}

static void test_two_steps(void)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run run = { .argv = &argv, .output_max = 100 };
	struct running *running = NULL;

	argv_add_all(&argv, "/bin/cat", NULL);
	CU_ASSERT_EQUAL_FATAL(run_start(&run, &running), 0);
	CU_ASSERT_EQUAL(run_finish(running, "late", 4, 10000, &result), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&result.output), "late");
	CU_ASSERT_EQUAL_FATAL(run_start(&run, &running), 0);
	run_drop(running);
	run_drop(NULL);
	argv.items[0][1] = 'n';
	CU_ASSERT_EQUAL(run_start(&run, &running), -ENOENT);
}

static void hear(void *context, const char *text)
{
	buf_append_str(context, text);
}

/* As a person would start it. */
static void test_as_ours(void)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(buf_free) struct buf heard = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	struct run run = {
		.argv = &argv,
		.keeps_environment = true,
		.is_private = true,
		.directory = "/usr/..",
		.heard = hear,
		.context = &heard,
	};

	setenv("OURS", "kept", 1);
	argv_add_all(&argv, "sh", "-c", "echo $OURS; pwd -P; umask", NULL);
	CU_ASSERT_EQUAL_FATAL(run_program(&run, NULL, 0, RUN_FOREVER, &result), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&heard), "kept\n/\n0077\n");
	CU_ASSERT_EQUAL(result.output.len, 0);
	run.directory = "/nowhere";
	CU_ASSERT_EQUAL(run_program(&run, NULL, 0, RUN_FOREVER, &result), -ENOENT);
}

static void test_at_terminal(void)
{
	_cleanup_(argv_free) struct argv argv = { 0 };

	/* Ctrl-C ends neither us nor one that handles it. */
	argv_add_all(&argv, "sh", "-c", "trap 'exit 0' INT; kill -INT $PPID $$; exit 1", NULL);
	CU_ASSERT_EQUAL(run_at_terminal(&argv), 0);
	argv_free(&argv);
	argv_add_all(&argv, "sh", "-c", "exit 1", NULL);
	CU_ASSERT_EQUAL(run_at_terminal(&argv), -ECHILD);
	argv_free(&argv);
	argv_add(&argv, "no-such-program-anywhere");
	CU_ASSERT_EQUAL(run_at_terminal(&argv), -ENOENT);
}

/* It lives on when it has closed its output. */
static void test_detached(void)
{
	static const char script[] = "echo $$; echo said >&2; exec >&- 2>&-; exec sleep 600";
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(buf_free) struct buf said = { 0 };
	pid_t pid;

	argv_add_all(&argv, "sh", "-c", script, NULL);
	CU_ASSERT_EQUAL_FATAL(run_detached(&argv, 100, &said), 0);
	pid = (pid_t)strtol(buf_str(&said), NULL, 10);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "\nsaid\n"));
	CU_ASSERT_FATAL(pid > 1);
	CU_ASSERT_EQUAL(getsid(pid), pid);
	CU_ASSERT_EQUAL(kill(pid, SIGKILL), 0);
}

UNIT_MAIN("process/run", { "as ours", test_as_ours }, { "at terminal", test_at_terminal },
	  { "detached", test_detached }, { "ends", test_ends }, { "limits", test_limits },
	  { "killed", test_killed }, { "bounded", test_bounded }, { "late", test_late },
	  { "stopped", test_stopped }, { "orphans", test_orphans },
	  { "orphan that writes", test_orphan_that_writes },
	  { "writes without end", test_writes_without_end },
	  { "input not wanted", test_input_not_wanted }, { "two-steps", test_two_steps })
