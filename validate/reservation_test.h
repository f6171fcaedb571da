/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_RESERVATION_TEST_H
#define VALIDATE_RESERVATION_TEST_H

/*
 * The turns of two nodes that test an array on an empty LUN: registered nodes may write, and nodes
 * that were cut off may not. Pure: the caller takes each turn to the nodes;
 * csv/driver/reservation_test.h carries it out.
 *
 * The last turn always removes what the others have left. After an interruption, the first turn of
 * the next test does that. So it does after a hanging write, which may be carried out much later:
 * the other node cuts off its author, and the reservation stays.
 */

#include <stdbool.h>

enum { SCRIPT_WHY_SIZE = 400 };

enum reservation_result {
	SCRIPT_SILENT,		/* no answer came */
	SCRIPT_DONE,
	SCRIPT_REFUSED,		/* the array says that this node has no right to it */
	SCRIPT_UNFIT,		/* the node did nothing: the LUN is not to be touched */
	SCRIPT_UNKNOWN,		/* a path was down, for example: that says nothing of the array */
	SCRIPT_FAILED,
};

/* As reservation_test_word() has them; "": silence, and any other one that nothing is known. */
enum reservation_result reservation_script_result_named(const char *word);

struct reservation_answer {
	enum reservation_result result;
	bool no_abort;		/* a node was cut off without PREEMPT AND ABORT */
	char why[SCRIPT_WHY_SIZE];
};

struct reservation_script {
	const char *names[2];	/* of the nodes */
	/*
	 * One of them, or both at the same moment, do that: bit 0 and bit 1. ret has been set to
	 * silence.
	 */
	void (*act)(void *context, const char *what, unsigned who,
		    struct reservation_answer ret[2]);
	void *context;
};

struct reservation_script_end {
	enum reservation_result result;	/* DONE: the array does as it should; never REFUSED */
	bool no_abort;
	char why[SCRIPT_WHY_SIZE * 2]; /* "" if it does */
};

void reservation_script_run(const struct reservation_script *script,
			    struct reservation_script_end *ret);

#endif
