/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_CHECK_H
#define VALIDATE_CHECK_H

/*
 * A check is one question about a cluster: which finding answers it, which function judges that,
 * why it matters, and what to do. All of them are in the table of checks.c; their judges compare
 * the nodes and know nothing else.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "validate/finding.h"

enum check_result {
	CHECK_NONE,		/* no node reported it, or there is nothing to judge */
	CHECK_PASS,
	CHECK_WARN,		/* the cluster works, and less well than it could */
	CHECK_FAIL,		/* something of what it promises does not hold */
};

enum { SITE_NODES_MAX = 64 };

struct node_findings {
	const char *name;
	bool is_witness;		/* runs no VMs */
	struct findings findings;
};

/* The cluster, as far as it is known. Names are borrowed, findings owned. */
struct cluster_facts {
	struct node_findings *nodes;
	size_t nodes_n;
	struct findings findings;	/* of all of it */
};
void cluster_facts_free(struct cluster_facts *site);

struct check_verdict {
	enum check_result result;	/* the worst */
	uint64_t nodes[CHECK_FAIL + 1];	/* by result, the nodes that it is about: bit i */
	struct buf detail;		/* what was found, for people */
};
void check_verdict_free(struct check_verdict *verdict);

struct check {
	const char *id;			/* "system.clock"; the word before the dot is its kind */
	const char *title;		/* what is so if all is well */
	const char *why;		/* it matters */
	const char *remedy;		/* one sentence */
	void (*judge)(const struct check *check, const struct cluster_facts *site,
		      struct check_verdict *verdict);
	const char *finding;		/* that it judges */
	const char *unit;		/* of its numbers */
	enum check_result level;	/* if it is not as it should be */
	uint64_t warn, fail;		/* the first numbers that are not good; 0 = none */
	bool of_hosts;			/* witnesses need not have it */
};
extern const struct check checks[];
extern const size_t checks_n;

/* "system"; NULL behind the last one. */
const char *check_kind(size_t i);
bool check_is_of(const struct check *check, const char *kind);

/* ret_verdict: for check_verdict_free(). */
void check_judge(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *ret_verdict);
/* "pass", "warn", "fail", "-" */
const char *check_word(enum check_result result);

#endif
