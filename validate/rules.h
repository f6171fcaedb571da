/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_RULES_H
#define VALIDATE_RULES_H

/*
 * The rules by which findings are judged, for the table of checks.c. Each looks at all findings of
 * the check's name, and says of which nodes something is wrong.
 */

#include "validate/check.h"

typedef void rules_fn(const struct check *check, const struct cluster_facts *site,
		      struct check_verdict *verdict);

/* "yes" is good; what else it says is what is wrong. */
rules_fn judge_trouble;
/* All nodes have the same, of the same thing. With the level PASS differences are only told. */
rules_fn judge_same;
/* No two nodes have the same. */
rules_fn judge_distinct;
/* Sets of words, with blanks between them: no node lacks what another one has. */
rules_fn judge_set;
/* No number reaches warn or fail; none is as low as that. */
rules_fn judge_most, judge_least;
/* The same as judge_least, and all numbers are told. */
rules_fn judge_speed;

/* Milliseconds of wall clocks, all read at one moment: none is off by `warn` from most of them. */
rules_fn judge_clock;
/*
 * The date when it was last seen to work; else what was wrong then. Reports the dates, and the
 * nodes without one.
 */
rules_fn judge_tried;
/* Processors that run guests: missing on all nodes is slow, on some a fault. */
rules_fn judge_kvm;
/* Libvirt starts what is a VM of the cluster, at boot and by itself. */
rules_fn judge_autostart;
/* Ways to prove that a node is dead; those of one value may fail together. */
rules_fn judge_proofs;
/*
 * For connections to other nodes, "link 0 to n2". Loss is a number that reaches warn or fail.
 * Latency and gap are microseconds. Times `warn` they must stay below Corosync's token: latency
 * once for each node, because the token goes round all of them; a gap once.
 */
rules_fn judge_loss, judge_latency, judge_gap;
/* The largest packets that pass, "link 0 to n2": the same on all ways of a link. */
rules_fn judge_mtu;
/* "n2: TCP 16514, …": "yes" is good; blames a node that keeps all out, or cannot get out. */
rules_fn judge_ports;
/* "yes" is good, and so are "not found" and "no answer in time" if no node finds that name. */
rules_fn judge_names;

#endif
