/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lease of a node that ends its own VMs when it is cut off, and how the others know that it
 * has.
 *
 * Twice a second every node sends a heartbeat to all others: the time by its own clock, and the
 * newest time that it has received from each of them. Once a majority of the voters has repeated a
 * node's time t, that node holds a lease until t + lease_ms. It gives the lease up BEATS_END_MS
 * earlier, with its VMs, and never gets it back: a new lease is a new session. A voter may report a
 * session as silent when it has heard nothing of it for so long that the lease must have ended, and
 * the machine been reset. Afterwards it never repeats anything of that session.
 *
 * Once a majority of the same voters has reported that, the session is over, whatever was on its
 * way at the time: each time that could still have renewed the lease was repeated by one of these
 * voters, before its silence began. No clocks are compared with each other. They must only run
 * right to 8.3 %, the most by which chronyd corrects one (chrony.conf(5), maxslewrate). Each time
 * here is CLOCK_BOOTTIME of the node that reads it, in ms.
 *
 * A voter's report must outlast its process (lease_silenced()). After a boot the voter repeats
 * nothing until the log has noted that the boot has deleted its reports.
 *
 * This proof does not depend on the way of a heartbeat, nor on its age. So there is a second way, a
 * volume on which each node writes its heartbeats, for the failure of a switch that all nodes need.
 * A node without a majority of the voters in its ring is apart, and reads and writes there. A node
 * with a majority does neither; otherwise a node that is cut off alone would never lose its lease.
 * But a switch comes back port by port, so after an outage all nodes use the volume for another
 * BEATS_BACK_MS. That delays the end of a lease, or the begin of a silence, by no more than that
 * time, because a node that repeats a time has received it.
 */
#ifndef FENCE_LEASE_H
#define FENCE_LEASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	BEATS_NODES = 64,
	BEATS_EVERY_MS = 500,
	BEATS_END_MS = 2000,		/* before the deadline, for ending guests */
	BEATS_MARGIN_MS = 3000,		/* beside that for clocks: a reset, a guest's last start */
	BEATS_LAG_MS = 3000,		/* a node so far behind the others counts as silent */
	BEATS_LEASE_MAX_MS = 240000,
	BEATS_OUTAGE_MS = 10000,	/* a node apart for less had only to find its ring */
	BEATS_BACK_MS = 60000,		/* until the last port of a switch is up, with STP, too */
};

/* One node's echo of a session: the newest time that it has received. */
struct heartbeat_echo {
	uint64_t session;		/* 0: nothing was heard */
	uint64_t sent_ms;		/* by the clock of whose session it is */
};

struct heartbeat {
	uint32_t node;			/* 1 … BEATS_NODES */
	uint64_t session;		/* 0: it has none, and only repeats */
	uint64_t sent_ms;
	uint64_t disk;			/* on volumes: the one with which the node votes */
	struct heartbeat_echo echoes[BEATS_NODES];	/* [n - 1]: of node n */
};

/*
 *   NONE --begin--> SEEKING --majority--> HELD --deadline - BEATS_END_MS--> OVER
 *     ^                |                   |                                 |
 *     +----------------+------- drop ------+---------------------------------+
 */
enum lease_phase { BEATS_NONE, BEATS_SEEKING, BEATS_HELD, BEATS_OVER };

/* One node's view. Begin with lease_init(); read what you like, change nothing. */
struct lease_state {
	uint32_t node;
	uint64_t begun_ms;		/* since when it listens */
	enum lease_phase phase;
	uint64_t session, voters;	/* its own; bit n-1 = node n */
	uint64_t lease_ms, deadline_ms;
	uint64_t echoed_ms[BEATS_NODES];	/* the newest time of its session, by repeater */
	struct heartbeat_echo heard[BEATS_NODES];
	uint64_t heard_ms[BEATS_NODES];
	uint64_t spoke_ms[BEATS_NODES];	/* the last beat of each, with a session or without */
	uint64_t silent[BEATS_NODES];	/* of each node, the newest that is never repeated */
	uint64_t ring;			/* nodes in its ring that send heartbeats */
	uint64_t electorate;		/* the cluster's voters; 0: not known */
	uint64_t apart_ms;		/* since when it is apart; 0: it is not */
	uint64_t back_ms;		/* until then it uses volumes all the same */
	uint64_t disk, disks[BEATS_NODES]; /* its own; that of each voter, as the log has it */
};

void lease_init(struct lease_state *beats, uint32_t node, uint64_t now_ms);

/*
 * A session with nothing of which anybody believes anything yet; lease_ms from lease_length_ms().
 */
void lease_begin(struct lease_state *beats, uint64_t session, uint64_t voters, uint64_t lease_ms);
/* The same one after the process was started anew: it was held until then, or is over. */
void lease_resume(struct lease_state *beats, uint64_t deadline_ms, bool over);
/* Only when, by the log, no node relies on the session any more. */
void lease_drop(struct lease_state *beats);

/* OVER, although it might have been held on. */
void lease_give_up(struct lease_state *beats);

/* Makes OVER of HELD in time. Call it before all others that take the time. */
void lease_pass(struct lease_state *beats, uint64_t now_ms);
/* The heartbeat to send now. */
void lease_say(const struct lease_state *beats, uint64_t now_ms, struct heartbeat *ret);
/* Takes a heartbeat from another node or from this one. */
void lease_hear(struct lease_state *beats, const struct heartbeat *beat, uint64_t now_ms);

/* The other nodes in its ring that send heartbeats, by Corosync; and the voters, by the log. */
void lease_set_ring(struct lease_state *beats, uint64_t members);
void lease_set_electorate(struct lease_state *beats, uint64_t voters);
/*
 * A node that was removed may be on still, and another machine have its number by now. On a volume
 * both could write: so only the machine that has the voter's disk repeats anything there. disks: [n
 * - 1] of node n; 0: none.
 */
void lease_set_disks(struct lease_state *beats, uint64_t own, const uint64_t disks[BEATS_NODES]);
/* There is no majority where it is: no node there can prove that a node has been silent. */
bool lease_is_apart(const struct lease_state *beats);
/*
 * The heartbeat to write on volumes now. False: nothing, as it is not apart, nor was a moment ago.
 */
bool lease_write(struct lease_state *beats, uint64_t now_ms, struct heartbeat *ret);
/* A heartbeat found on a volume, however old. A node that writes none ignores it. */
void lease_read(struct lease_state *beats, const struct heartbeat *beat, uint64_t now_ms);

/*
 * The other nodes that beat, and so would repeat its times: bit n-1 = node n. While a ring forms no
 * node is heard, and all count that were there before, for half a lease.
 */
uint64_t lease_present(const struct lease_state *beats, uint64_t now_ms);

/*
 * Has nothing been heard of that session for silent_ms? If so, nothing of it is ever repeated again
 * by this node: that must be on record here before anybody is told.
 */
bool lease_is_silent(struct lease_state *beats, uint32_t node, uint64_t session, uint64_t silent_ms,
		     uint64_t now_ms);
/* It was said before this process began. */
void lease_silenced(struct lease_state *beats, uint32_t node, uint64_t session);

/*
 * How long a lease must be so that no single death ends another node's guests: two rings may have
 * to form after one another; ring_ms is how long that takes after a death, Corosync's token and
 * consensus as they are at run time.
 */
uint64_t lease_length_ms(uint64_t ring_ms);
/*
 * How long a voter has heard nothing when the lease is over and the machine reset, also if the
 * watchdog was fed once more at that moment, or when its feeder died a while later.
 */
uint64_t lease_silent_ms(uint64_t lease_ms, uint64_t watchdog_ms);

#endif
