/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Subprocess: a program that does a part of a command's work, as qemu-img does with disk images.
 * process/run.h runs it; this module lets Ctrl-C end it, and words its failure.
 *
 * The files that it reads may be malicious, so it can be given limits. It always ends with
 * clusterctl, since no other process knows of it.
 */
#ifndef CLUSTERCTL_CLI_SUBPROCESS_H
#define CLUSTERCTL_CLI_SUBPROCESS_H

#include "base/argv.h"
#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* 0: no limit. */
struct subprocess_limits {
	uint64_t time_ms;
	uint64_t cpu_s;
	uint64_t memory_bytes; /* of address space */
};

struct subprocess {
	struct argv words;
	const char *directory; /* in which it runs; NULL: ours */
	struct subprocess_limits limits;
	/* Called with the program's stdout as it arrives; NULL: stdout is collected in out. */
	void (*heard)(void *context, const char *text);
	/* Called often while the program runs, whose output is not read meanwhile. NULL: none. */
	bool (*may_go_on)(void *context);
	void *context;
	bool talks;          /* to people: all that it writes goes to our stderr */
	struct buf out, err; /* the first TOOL_TEXT_MAX bytes each */
	int status;          /* its exit status after -ECHILD; -1: a signal has ended it */
};

enum { TOOL_TEXT_MAX = 1024 * 1024 };

/*
 * Runs the program to its end, with an empty stdin; only the owner can read its files. 0: success;
 * -ECHILD: it failed, and err may say why; -ETIMEDOUT; -EINTR: subprocess_interrupted();
 * -ECANCELED: may_go_on() has ended it; else -errno of starting it, -ENOENT: it is not installed.
 */
int subprocess_run(struct subprocess *tool);
void subprocess_free(struct subprocess *tool);

/* "qemu-img: it says this", one clean line of why that run ended so. The caller frees it. */
char *subprocess_why(const struct subprocess *tool, int error);

/*
 * Fills the piece from a stream, unless that ends, and returns its length. -ECANCELED:
 * subprocess_interrupted(); -ETIMEDOUT: nothing has arrived for 5 minutes.
 */
ssize_t subprocess_read(int stream, uint8_t *piece, size_t size);

/* Whether a program of that name is on the path. */
bool subprocess_is_there(const char *name);

/*
 * Until subprocess_let_signals(), Ctrl-C and other terminating signals end only the running
 * program, so that the caller can clean up. The pair may be nested.
 */
void subprocess_hold_signals(void);
void subprocess_let_signals(void);
bool subprocess_interrupted(void);
/* Whether that was so at the last subprocess_let_signals(). */
bool subprocess_was_interrupted(void);
/* Acts as Ctrl-C if the signals are held, and else returns false. A signal handler may call it. */
bool subprocess_interrupt(void);

#endif
