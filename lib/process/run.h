/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs one program to its end or to a deadline, never by a shell.
 *
 * The program gets its own process group, its input on stdin, and no descriptor of ours except
 * three. Its output is kept up to a limit; the rest is read and dropped, so that a full pipe never
 * stops it. Processes that it leaves running are ended with it. Secrets belong into its input:
 * everybody can read its arguments.
 */
#ifndef PROCESS_RUN_H
#define PROCESS_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/argv.h"
#include "base/buf.h"

enum {
	RUN_TERM_MS = 500, /* between SIGTERM and SIGKILL to the group */
};
#define RUN_FOREVER UINT64_MAX /* in place of a timeout */

/* Zero is right for what is not needed. */
struct run {
	const struct argv *argv;       /* the first one is a path, or a name that PATH has */
	size_t output_max, errors_max; /* bytes kept */
	/* For what reads files that may have been made to do harm. */
	uint64_t memory_bytes; /* of address space */
	uint64_t cpu_s;
	/* Descriptors that end it when they hang up or become readable. */
	int stop_fds[2];
	uint64_t term_ms;       /* in place of RUN_TERM_MS */
	int stop_signal;        /* in place of SIGTERM */
	bool keeps_environment; /* ours; otherwise it has PATH and LC_ALL only */
	char *variable;         /* NAME=VALUE, beside these two */
	bool is_private;        /* the files it makes are for their owner alone */
	bool leaves_processes;  /* if it ends by itself, those that it has started go on */
	/*
	 * Sent to the program when the thread that started it ends; it would not notice otherwise.
	 */
	int death_signal;
	const char *directory; /* in which it runs; NULL: ours */
	bool joins_errors;     /* what it writes to stderr counts as its output */
	/* Called with its output as it comes, which then is not kept. */
	void (*heard)(void *context, const char *text);
	void *context;
};

struct run_result {
	bool timed_out; /* it was ended by us */
	bool exited;    /* by itself, with status */
	int status;     /* exit status, or the signal that ended it */
	struct buf output, errors;
	uint64_t took_ms; /* since it got its input */
};

/* 0: it was started, the result says what became of it. -errno: it could not be. */
int run_program(const struct run *run, const void *input, size_t len, uint64_t timeout_ms,
		struct run_result *ret);
void run_result_free(struct run_result *result);

/*
 * The same in two steps, for a program that is slow to begin (an interpreter) and does so while
 * something else goes on: it waits for its input. At most RUN_INPUT_MAX bytes of that.
 */
enum { RUN_INPUT_MAX = 64 * 1024 };
struct running;
int run_start(const struct run *run, struct running **ret);
/*
 * Gives it its input, waits for its end, and ends all that is left of its group. Frees running,
 * whatever happens. One that does not read its input is no error, and raises no SIGPIPE.
 */
int run_finish(struct running *running, const void *input, size_t len, uint64_t timeout_ms,
	       struct run_result *ret);
/* These hand our end of its stdin or stdout to the caller, for a stream of any length. */
int run_take_input(struct running *running);
int run_take_output(struct running *running);
/* Does not wait. */
bool run_has_ended(const struct running *running);
/* Ends it. NULL is fine. */
void run_drop(struct running *running);

/*
 * Runs an editor, for example: it has our terminal, and Ctrl-C is meant for it. 0: it ended well;
 * -ECHILD: it did not; else -errno of starting it.
 */
int run_at_terminal(const struct argv *argv);

/*
 * Starts a program that outlives us and our terminal. ret_output: the first bytes that it writes,
 * at most max, until it closes stdout and stderr.
 */
int run_detached(const struct argv *argv, size_t max, struct buf *ret_output);

#endif
