/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_FINDING_H
#define VALIDATE_FINDING_H

/*
 * A finding is one fact about a node, or about the cluster: what it is (name), which of several
 * things it is about ("" = there is one), and its value. Probes make them, judges read them. A fact
 * that is not known is not there.
 */

#include <stddef.h>

/* Values that judges compare, besides "yes". Nodes of all versions send them: they never change. */
#define FINDING_NOT_FOUND "not found"
#define FINDING_NO_ANSWER "no answer in time"

enum { FINDING_NO_LINK = -1 };

struct finding {
	char *name, *of, *value;
	char *peer;	/* the other node, of a finding about two; else NULL */
	long link;	/* Corosync's link to the peer, or FINDING_NO_LINK */
};

/* Owns its texts; { 0 } is an empty one. */
struct findings {
	struct finding *items;
	size_t n;
};

void findings_add(struct findings *findings, const char *name, const char *of, const char *format,
		  ...) __attribute__((format(printf, 4, 5)));
/* Sets peer and link of the finding that was added last. */
void findings_set_peer(struct findings *findings, const char *peer, long link);
/* The value of the first one of that name; NULL if there is none. */
const char *findings_value(const struct findings *findings, const char *name);
void findings_free(struct findings *findings);

#endif
