/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_PLANNER_TEXT_H
#define TESTS_UNIT_PLANNER_TEXT_H

/*
 * A notation in which tests write the planner's clusters and plans in one line.
 *
 *	nodes	"100 80 80"	what nodes 1, 2 and 3 have of memory
 *	VMs	"40@1 30@12^5"	a takes 40 and is on node 1; b is on 1 or 2, and of priority 5
 *		"20=23*3"	this one is nowhere, can be on 2 or 3 only, and prefers 3
 *		"20@1yl 9m"	the first one yields, and is leaving already; the second is meek
 *	rules	"ab/ cd+?"	a and b must be apart; c and d rather are together
 *	plan	"a>2 b1>3 c1> !d"	a starts on 2, b moves from 1 to 3, c stops, d has no place
 */

#include "tests/unit/planner_random.h"

void planner_text(struct planner_random *made, const char *nodes, const char *vms,
		  const char *rules);

/* Says so if the plan is another one. */
bool planner_text_is(const struct plan *plan, const char *text, const char *name);

#endif
