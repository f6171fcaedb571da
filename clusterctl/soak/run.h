/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_RUN_H
#define CLUSTERCTL_SOAK_RUN_H

/*
 * A soak: test guests write, move and lose their power, and a witness for each judges what it says.
 * run.c makes them and has the schedule, disturb.c moves and cuts, and watch.c keeps the figures.
 * Every wait goes through soak_goes_on().
 */

#include "clusterctl/soak/listener.h"
#include "clusterctl/soak/plan.h"
#include "wire/soak.h"

/* A guest that is silent for so long is given up. */
enum { SOAK_SILENCE_MS = 5 * 60 * 1000 };

struct soak_guest {
	char name[32], uuid[SOAK_UUID_LEN + 1];
	bool writes;			/* it is not that of --iso */
	bool is_large;			/* it writes only to its memory */
	json_int_t node, start_ms;	/* at the last look */
	uint64_t moved_ms;
	struct witness heard;
	enum { SOAK_CALM, SOAK_MOVING, SOAK_CUT } phase;
	uint64_t pause_ms;		/* the longest in a phase that is not calm */
};

struct soak {
	struct ctl *ctl;
	const struct soak_plan *plan;
	char uuid[SOAK_UUID_LEN + 1];
	struct soak_listener *listener;
	struct soak_guest guests[SOAK_WRITERS_MAX + 1];
	size_t guests_n;
	bool is_over, is_cutting;
	uint64_t report_ms, say_ms;	/* when the next ones are due */

	uint64_t moves, cuts, faults, failover_max_ms, stall_max_ms;
	uint64_t paired[SOAK_WRITERS_MAX]; /* for each node, the bits of those it has sent to */
	uint64_t cut_nodes;		/* the same bits: id - 1 */
	uint64_t *pauses_ms;		/* sorted */
	size_t pauses_n;
	json_t *findings;
};

#define SOAK_EACH(soak, guest)                                                                     \
	for (struct soak_guest *guest = (soak)->guests;                                            \
	     guest < (soak)->guests + (soak)->guests_n; guest++)

/* Runs it, cleans up, prints the result, and returns the exit. */
int soak_run(struct ctl *ctl, const struct soak_plan *plan);

/* watch.c: waits a moment, and judges what the guests have said; false: the soak is to end. */
bool soak_goes_on(struct soak *soak);
/* Waits until the guest has written so much in all. */
bool soak_await_guest(struct soak *soak, struct soak_guest *guest, uint64_t writes);
/* Waits until all guests run, and notes where. */
bool soak_locate(struct soak *soak);
void soak_fault(struct soak *soak, const char *format, ...) __attribute__((format(printf, 2, 3)));
void soak_note_pause(struct soak *soak, uint64_t ms);
json_t *soak_figures(const struct soak *soak);
/* Puts them on record. False: that has to be repeated. */
bool soak_report(struct soak *soak);

/* The steps in which the large guest goes through its memory. */
uint64_t soak_large_steps(const struct soak *soak);

/* disturb.c: nodes by their ids. Both fetch a guest if the node has none. */
void soak_move(struct soak *soak, json_int_t from, json_int_t to);
void soak_cut(struct soak *soak, const json_t *cut);

#endif
