/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/reservation_test.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"

enum { A = 1, B = 2, BOTH = A | B, LOOKS = 3 };

enum want {
	DONE,
	REFUSED,
	ONE,		/* done by one of them, refused to the other */
	THAT_ONE,	/* the same one as before */
};

struct turn {
	const char *what;
	unsigned who;
	enum want want;
	const char *fault;	/* what a node is that does not behave so */
};

static const struct turn turns[] = {
	{ "tidy", A, DONE, "cannot remove the leftovers of an earlier test" },
	{ "look", BOTH, DONE, "still sees the leftovers of an earlier test" },

	{ "join", BOTH, DONE, "cannot register" },
	{ "hold", A, DONE, "cannot reserve the LUN" },
	{ "write", BOTH, DONE, "is registered but cannot write" },

	{ "leave", B, DONE, "cannot unregister" },
	{ "write", B, REFUSED, "can write without being registered" },
	{ "join", B, DONE, "cannot register again" },
	{ "write", B, DONE, "has registered again but cannot write" },

	{ "cut", A, DONE, "cannot cut off the other node" },
	{ "write", B, REFUSED, "was cut off but can still write" },
	{ "cut", B, REFUSED, "was cut off but can still cut off other nodes" },
	{ "write", A, DONE, "can no longer write after cutting off the other node" },

	/* The holder of the reservation is cut off like any other node. */
	{ "join", B, DONE, "cannot register after it was cut off" },
	{ "cut", B, DONE, "cannot cut off the reservation holder" },
	{ "write", A, REFUSED, "held the reservation and was cut off, but can still write" },
	{ "write", B, DONE, "can no longer write after cutting off the reservation holder" },

	{ "join", A, DONE, "cannot register after it was cut off" },
	{ "cut", BOTH, ONE, "and the other node tried to cut each other off at the same time, and "
	  "both or neither succeeded" },
	{ "write", BOTH, THAT_ONE,
	  "has the wrong write access after both nodes tried to cut each other off" },

	{ "tidy", A, DONE, "cannot clear all registrations" },
	{ "look", B, DONE, "still sees registrations" },
	{ "write", B, DONE, "cannot write, although all registrations were cleared" },
};

enum reservation_result reservation_script_result_named(const char *word)
{
	static const char *const words[] = {
		[SCRIPT_SILENT] = "", [SCRIPT_DONE] = "done", [SCRIPT_REFUSED] = "refused",
		[SCRIPT_UNFIT] = "unfit", [SCRIPT_UNKNOWN] = "unknown",
		[SCRIPT_FAILED] = "failed",
	};

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strcmp(words[i], word) == 0)
			return (enum reservation_result)i;
	return SCRIPT_UNKNOWN;
}

/* ---------------------------------------------------------------- judging */

static bool is_as_wanted(const struct turn *turn, unsigned i,
			 const struct reservation_answer now[2],
			 const enum reservation_result before[2])
{
	enum reservation_result result = now[i].result;

	switch (turn->want) {
	case DONE:
		return result == SCRIPT_DONE;
	case REFUSED:
		return result == SCRIPT_REFUSED;
	case ONE:
		return (result == SCRIPT_DONE && now[!i].result == SCRIPT_REFUSED) ||
		       (result == SCRIPT_REFUSED && now[!i].result == SCRIPT_DONE);
	case THAT_ONE:
		return result == before[i];
	}
	return false;
}

/* It is unknown whether the step was carried out, or still will be. */
static bool is_open(enum reservation_result result)
{
	return result == SCRIPT_SILENT || result == SCRIPT_UNKNOWN;
}

/* Nor does a LUN that is not to be touched say anything of the array. */
static bool answer_is_conclusive(const struct reservation_answer *answer)
{
	return !is_open(answer->result) && answer->result != SCRIPT_UNFIT;
}

static void test_blame(const struct reservation_script *script, const struct turn *turn,
		       unsigned i, const struct reservation_answer *answer,
		       struct reservation_script_end *end)
{
	const char *name = script->names[i];

	end->result = answer_is_conclusive(answer) ? SCRIPT_FAILED : answer->result;
	if (answer->result == SCRIPT_SILENT)
		snprintf(end->why, sizeof(end->why), "%s did not answer in time (%s)%s%s", name,
			 turn->what, *answer->why ? ": " : "", answer->why);
	else if (answer->result == SCRIPT_UNKNOWN)
		snprintf(end->why, sizeof(end->why),
			 "%s: %s, so the test of the array is inconclusive",
			 name, answer->why);
	else if (answer->result == SCRIPT_UNFIT)
		snprintf(end->why, sizeof(end->why), "%s: %s", name, answer->why);
	else
		snprintf(end->why, sizeof(end->why), "%s %s%s%s", name, turn->fault,
			 *answer->why ? ": " : "", answer->why);
}

/* To see what is on a LUN takes a busy node a while. It changes nothing: so ask again. */
static bool turn_is_late(const struct turn *turn, const struct reservation_answer now[2])
{
	if (strcmp(turn->what, "look") != 0)
		return false;
	return ((turn->who & A) && now[0].result == SCRIPT_SILENT) ||
	       ((turn->who & B) && now[1].result == SCRIPT_SILENT);
}

static bool take_turn(const struct reservation_script *script, const struct turn *turn,
		      enum reservation_result last[2], struct reservation_script_end *end)
{
	struct reservation_answer now[2];
	bool is_good = true;
	int looks = 0;

	do {
		memset(now, 0, sizeof(now));
		script->act(script->context, turn->what, turn->who, now);
	} while (turn_is_late(turn, now) && ++looks < LOOKS);
	/* One that says nothing of the array makes what the other one says worth nothing, too. */
	for (int is_said = 0; is_said < 2; is_said++) {
		for (unsigned i = 0; i < 2 && is_good; i++) {
			if (!(turn->who >> i & 1))
				continue;
			is_good = is_said ? is_as_wanted(turn, i, now, last)
					  : answer_is_conclusive(&now[i]);
			if (!is_good)
				test_blame(script, turn, i, &now[i], end);
		}
	}
	for (unsigned i = 0; i < 2; i++) {
		end->no_abort |= now[i].no_abort;
		last[i] = now[i].result;
	}
	return is_good;
}

static void add_why(struct reservation_script_end *end, const char *name, const char *text)
{
	size_t used = strlen(end->why);

	snprintf(end->why + used, sizeof(end->why) - used, "; %s%s", name, text);
}

/* lost: the nodes with a write whose result is unknown. */
static void keep_out(const struct reservation_script *script, unsigned lost,
		     struct reservation_script_end *end)
{
	static const char *const steps[] = { "join", "cut" };
	unsigned other = BOTH & ~lost, i = other == B;
	bool is_done = other != 0;

	for (size_t step = 0; step < ARRAY_SIZE(steps) && is_done; step++) {
		struct reservation_answer now[2] = { { .result = SCRIPT_SILENT } };

		script->act(script->context, steps[step], other, now);
		is_done = now[i].result == SCRIPT_DONE;
	}
	if (is_done)
		add_why(end, script->names[i],
			" blocks the pending write with a reservation, which the next test "
			"removes");
	else
		add_why(end, "", "the node's pending write may still complete: reboot the node "
			"before this LUN is used");
}

void reservation_script_run(const struct reservation_script *script,
			    struct reservation_script_end *ret)
{
	struct reservation_answer ignored[2] = { { .result = SCRIPT_SILENT } };
	enum reservation_result last[2] = { SCRIPT_SILENT, SCRIPT_SILENT };
	unsigned lost = 0;
	size_t i = 0;

	*ret = (struct reservation_script_end){ .result = SCRIPT_DONE };
	while (i < ARRAY_SIZE(turns) && take_turn(script, &turns[i], last, ret))
		i++;
	if (i == ARRAY_SIZE(turns))
		return;
	for (unsigned k = 0; k < 2 && strcmp(turns[i].what, "write") == 0; k++)
		lost |= is_open(last[k]) ? turns[i].who & 1u << k : 0;
	if (lost) {
		keep_out(script, lost, ret);
		return;
	}
	/*
	 * Each takes its own key away, and then one of them all that is left. The first is also for
	 * a LUN that is made a volume meanwhile: it has to wait for that.
	 */
	script->act(script->context, "leave", BOTH, ignored);
	if (ret->result != SCRIPT_UNFIT)
		script->act(script->context, "tidy", B, ignored);
}
