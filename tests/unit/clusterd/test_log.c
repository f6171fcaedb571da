/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests log lines that are buffered and written as one piece: none is ever lost. */
#include "clusterd/log.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/unit.h"

/* ---------------------------------------------------------------- in how many pieces */

enum { PIECES_MAX = 4, PIECE_MAX = 4096 };

static char pieces[PIECES_MAX][PIECE_MAX];

/* Runs talk in its own process, where each write is one piece. How many? */
static size_t listen_to(void (*talk)(void))
{
	int pair[2];
	size_t n = 0;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair), 0);
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		close(pair[0]);
		dup2(pair[1], STDERR_FILENO);
		unsetenv("JOURNAL_STREAM");
		log_open("test");
		talk();
		_exit(0);
	}
	close(pair[1]);
	memset(pieces, 0, sizeof(pieces));
	while (n < PIECES_MAX && recv(pair[0], pieces[n], PIECE_MAX - 1, 0) > 0)
		n++;
	close(pair[0]);
	CU_ASSERT_EQUAL(waitpid(pid, NULL, 0), pid);
	return n;
}

static void talk_at_once(void)
{
	log_info("one");
	log_info("two\nlines");
	log_debug("not shown");
}

static void test_at_once(void)
{
	CU_ASSERT_EQUAL(listen_to(talk_at_once), 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(pieces[0], " info    one\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(pieces[1], " info    two lines\n"));
}

static void talk_together(void)
{
	log_keep_blackbox("/dev/null");
	log_gather();
	log_info("one");
	log_error("two");
	log_write_gathered();
	log_info("three");
}

static void test_together(void)
{
	CU_ASSERT_EQUAL(listen_to(talk_together), 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(pieces[0], "one\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(pieces[0], "two\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(pieces[1], "three\n"));
}

/* ---------------------------------------------------------------- crashes */

static char name[40];

struct daemon {
	int stderr_fd;
	unsigned lines;
	const char *blackbox;	/* NULL: it has none */
	bool crashes;
};

static void run(void *context)
{
	const struct daemon *daemon = context;

	dup2(daemon->stderr_fd, STDERR_FILENO);
	log_open(name);
	if (daemon->blackbox)
		log_keep_blackbox(daemon->blackbox);
	log_gather();
	for (unsigned i = 0; i < daemon->lines; i++)
		log_info("line=%u of %0500u.", i, 0);
	if (daemon->crashes)
		abort();
	log_write_gathered();
}

/* How many whole lines came, each in its place. */
static unsigned lines_in(FILE *file)
{
	char line[2000], expected[40];
	unsigned n = 0;

	rewind(file);
	while (fgets(line, sizeof(line), file)) {
		snprintf(expected, sizeof(expected), " line=%u of 0000", n);
		n += strstr(line, expected) && strstr(line, "0.\n");
	}
	return n;
}

/* Shared memory that libqb has made for the process, which is gone. */
static size_t left_behind(void)
{
	char pattern[100];
	glob_t found = { 0 };
	size_t n;

	snprintf(pattern, sizeof(pattern), "/dev/shm/qb-%s-*", name);
	glob(pattern, 0, NULL, &found);
	n = found.gl_pathc;
	for (size_t i = 0; i < n; i++)
		unlink(found.gl_pathv[i]);
	globfree(&found);
	return n;
}

static void test_gathered(void)
{
	char dir[] = "/tmp/clusterd-test-log-XXXXXX", path[100];

	snprintf(name, sizeof(name), "clusterd-test-%d", (int)getpid());
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/blackbox", dir);
	for (unsigned i = 0; i < 8; i++) {
		FILE *file = tmpfile();
		struct daemon daemon = { fileno(file), i & 1 ? 3 : 1000, i & 2 ? path : NULL,
					 i & 4 };

		CU_ASSERT_EQUAL(unit_aborts(run, &daemon), daemon.crashes);
		CU_ASSERT_EQUAL(lines_in(file), daemon.lines);
		CU_ASSERT_EQUAL(left_behind(), 0);
		fclose(file);
	}
	unlink(path);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
}

UNIT_MAIN("clusterd/log", { "at once", test_at_once }, { "together", test_together },
	  { "gathered", test_gathered })
