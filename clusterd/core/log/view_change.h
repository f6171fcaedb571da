/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_LOG_VIEW_CHANGE_H
#define CLUSTERD_CORE_LOG_VIEW_CHANGE_H

/*
 * The inside of a replica, shared by the files that make it up and by no others:
 *
 *	replica.c	life, frames in and out, standing
 *	view_change.c		views and rounds, up to the open epoch
 *	view_decide.c	what follows from the HELLOs of a round
 *	explain.c		why nothing is open, in words
 *	catch_up.c		log and snapshot chunks, from the source to those behind
 *	commit.c	an open epoch: appending, acknowledging, committing, applying
 *	two_node.c		going on without the other of two voters
 *	reconfigure.c	whose acknowledgements count, as the log changes the voters
 *	entries.c		the entries in memory
 */

#include <stdarg.h>

#include "clusterd/core/log/catch_up.h"
#include "clusterd/core/log/entries.h"
#include "clusterd/core/log/replica.h"

/* Epochs and indices beyond this are nonsense; sums of two are still numbers. */
#define ROUND_NUMBER_MAX (UINT64_C(1) << 62)

/* The machine is drawn in view_change.c. */
enum phase { PHASE_IDLE, PHASE_HELLO, PHASE_WAIT, PHASE_OUT, PHASE_SYNC, PHASE_STORE, PHASE_READY };

/* The last_digest of a log that does not hold its last entry. */
enum { HELLO_NO_ENTRY = 1 };

/* A member's HELLO. */
struct hello {
	uint64_t boot_id, disk_id;
	uint64_t promised, last_epoch, last_index, applied, first_index;
	uint64_t last_digest;			/* of its last entry; 0: the released version */
	uint64_t against;			/* sources whose logs it contradicts */
	/* Changes of voters in its log above what it has applied: the last two, oldest first. */
	struct voters pending[2];
	size_t pending_n;
	uint64_t voters_index;
	bool entitled;				/* of two voters, to go on without the other */
	uint32_t other_off;			/* which is off; 0 = not known to be */
	uint16_t proto_min, proto_max;
	uint32_t feature_max, feature_level;
	char version[32];			/* of its program; "" = unknown */
};

/* The nodes that were heard and can take part together, and in which protocol. */
struct compatible_members {
	uint64_t nodes;
	uint16_t protocol;
	uint32_t level;				/* of features, that a member has to know */
};

/*
 * The sets whose majorities decide: the voters, and, while a change of them is in the log and not
 * known to be committed, the new ones as well.
 */
struct voter_sets {
	size_t n;				/* 0: no member knows a cluster */
	struct voters voters[2];		/* the change is the second */
	/* The voters of each set that take part with the disk they became voters with. */
	uint64_t counted[2];
	/* How many of these decide: a majority of the set, or one of two whose other one is off. */
	size_t needed[2];
};

/* Sets of nodes are bits, node n is bit n - 1; arrays of nodes are indexed the same way. */
struct view_change {
	enum phase phase;
	struct frame_round id;			/* sequence 0: none in this view yet */
	uint64_t begun_ms;
	bool starting;				/* an own SYNC_START is under way */
	bool closing;				/* this node opened it and has sent its CLOSE */
	bool said_hello;
	uint64_t hello_batch;			/* HELLO when this is on disk */
	uint64_t close_at_ms;			/* opener: a majority answered, the rest is late */
	uint64_t heard;				/* whose HELLO came */
	struct hello hello[REPLICA_NODE_MAX];
	/* As known to the member that has applied the most, among those that answered. */
	struct voters voters;
	uint64_t voters_applied;
	uint32_t voters_by;			/* 0 = no member knows a cluster */

	/* decided by CLOSE, the same on every member */
	struct compatible_members able;			/* nodes 0: not closed yet */
	uint64_t nodes;				/* the participants */
	/* Then it follows the log: of a READY member, all that was delivered. */
	struct voter_sets electorate;
	uint32_t source;
	uint64_t base, base_epoch;		/* the source's last entry */
	uint64_t epoch;

	const char *contradicted;		/* what speaks against the source's log; static */
	uint64_t ready_batch;			/* READY when this is on disk */
	uint64_t ready;				/* whose READY came */
	bool open;
	uint64_t acked[REPLICA_NODE_MAX];
	uint64_t ack_sent;			/* 0 = only READY */
	uint64_t ack_again_ms;			/* neither has come back: say it again then */
};

/* An APPEND that waits until this node's log is the source's. */
struct waiting {
	struct buf *commands;
	size_t n, cap, bytes;
};

struct replica {
	struct replica_config config;
	struct rlog log;
	uint64_t promised, committed;
	uint64_t alone, alone_voters;		/* the last epoch opened alone, by which voters */
	uint64_t together, together_voters;	/* boot in which one of both, or alone, was open */
	uint32_t other_off;			/* of two voters; 0 = not known to be */
	uint64_t batch;				/* number of the next batch of persists */
	uint64_t durable;			/* batches up to this one are on disk */

	uint64_t members, ring;
	uint32_t stranger;			/* a member with an id beyond the limit; 0 = none */
	uint64_t foreigners;			/* members of another cluster */
	uint64_t superseders;			/* of those: of one forced from this one */
	uint32_t sequence;			/* of the last round started here */
	uint64_t restart_at_ms;			/* a member asked for a new round */
	uint64_t retry_at_ms;			/* then do not wait any longer */
	unsigned int retries;
	uint64_t against;			/* sources whose logs this one contradicts */
	struct view_change round;
	struct catch_up sync;
	struct waiting waiting;

	bool gone;				/* told to leave: does nothing more */
	uint64_t refused;
	char *why;
};

/* A delivered frame that has passed the checks every frame must pass. */
struct delivery {
	uint64_t now_ms;
	uint32_t sender;
	const struct frame_header *header;
	const ProtobufCMessage *body;
	struct update *update;
};

static inline uint64_t node_bit(uint32_t node)
{
	return UINT64_C(1) << (node - 1);
}

static inline size_t nodes_count(uint64_t nodes)
{
	return (size_t)__builtin_popcountll(nodes);
}

/* 0 for none. */
static inline uint32_t nodes_lowest(uint64_t nodes)
{
	return nodes ? (uint32_t)__builtin_ctzll(nodes) + 1 : 0;
}

/* ---------------------------------------------------------------- replica.c */

/* Encodes a frame of this round. Errors as of frame_encode(). */
int replica_encode(const struct replica *replica, uint16_t type, uint64_t request,
		   const ProtobufCMessage *body, struct buf *ret_frame);
/* The same, into the update, for a body that is known to be within its limits. */
void replica_send(struct replica *replica, uint16_t type, const ProtobufCMessage *body,
		  struct update *update);
/* And of another round. */
void replica_send_as(struct replica *replica, uint16_t type, const struct frame_round *round,
		     const ProtobufCMessage *body, struct update *update);
uint64_t replica_applied(const struct replica *replica);
/* The node cannot go on with what it has: why is static. */
void replica_leave(struct replica *replica, enum leave leave, const char *why,
		   struct update *update);

/* ---------------------------------------------------------------- view_change.c */

bool view_change_same(const struct frame_round *a, const struct frame_round *b);
void view_change_view(struct replica *replica, const struct event *event, struct update *update);
/* Begins a round. */
void view_change_start(struct replica *replica, struct update *update);
void view_change_persisted(struct replica *replica, uint64_t now_ms, struct update *update);
void view_change_tick(struct replica *replica, uint64_t now_ms, struct update *update);
/* The next time at which view_change_tick() has something to do; 0 = none. */
uint64_t view_change_wake_ms(const struct replica *replica);
void view_change_take_start(struct replica *replica, const struct delivery *delivery);
void view_change_take_hello(struct replica *replica, const struct delivery *delivery);
void view_change_take_close(struct replica *replica, const struct delivery *delivery);
void view_change_take_ready(struct replica *replica, const struct delivery *delivery);
void view_change_take_rejoin(struct replica *replica, const struct delivery *delivery);
/* The sender has reported that it belongs to another cluster. */
void view_change_take_foreigner(struct replica *replica, const struct delivery *delivery);
/*
 * The sender goes on with a cluster that was forced from this one. This one cannot know what that
 * has started since: it rests for as long as the sender is a member.
 */
void view_change_take_superseded(struct replica *replica, const struct delivery *delivery);
/*
 * This node holds what the source's log excludes: some disk was turned back. Only a majority can
 * tell which is right. If the epoch opens without this node, it starts over; if it does not, the
 * next round knows which logs conflict, and may take another source. All such sources are
 * remembered until this log is a source's: else two of them would alternate for ever.
 */
void view_change_contradict(struct replica *replica, const char *what,
			    const struct delivery *delivery);
/* The log is the source's now. */
void view_change_synced(struct replica *replica, uint64_t now_ms, struct update *update);
/* The round moves on: wait anew before giving up on it. */
void view_change_progress(struct replica *replica, uint64_t now_ms);
/*
 * Members that are in the ring too: others are ghosts, of which CPG has not let go. Those of
 * another cluster are left out, as they have no answer for this one.
 */
uint64_t view_change_awaited(const struct replica *replica);

/* ---------------------------------------------------------------- view_decide.c */

/* A node of the epoch runs the released version, which reports no digest. */
bool view_change_has_released(const struct view_change *round);
/*
 * Whether a last entry with this digest is another one than the source's. That happens at the same
 * index and epoch if a daemon ended before commit_cut_unconfirmed() was on its disk.
 */
bool view_change_ends_differently(const struct view_change *round, uint64_t digest);
/* Does a HELLO make sense at all? */
bool view_change_hello_fits(const Wire__Hello *body);
/* Takes the voters from a HELLO, unless a member that applied more has reported them. */
void view_change_learn_voters(struct view_change *round, uint32_t node, const Wire__Hello *body);
/*
 * Versions may differ. A member must know the feature level that any member has applied: else it
 * would apply entries otherwise than the rest. Among these, members with a common protocol take
 * part; where there is none common to all, the one with most voters goes on, and if that leaves a
 * choice, with most nodes, and then the highest. A member that is left out waits for another view.
 */
struct compatible_members view_change_able(const struct view_change *round);
/* Voters that answered and can take part, with the disk they became voters with. */
uint64_t view_change_counted(const struct view_change *round, const struct voters *voters);
/* The sets whose majorities decide, if the log is this node's; by the HELLOs so far. */
void view_change_electorate(const struct view_change *round, uint32_t source,
			    struct voter_sets *ret);
/* The nodes have a majority of each set of voters. */
bool electorate_has(const struct voter_sets *electorate, uint64_t nodes);
/* The same if the newest log that was reported so far is the source's. */
void view_change_electorate_so_far(const struct view_change *round, struct voter_sets *ret);
/* Do the nodes that answered decide something, by their HELLOs so far? */
bool view_change_quorate(const struct view_change *round);
/* The same at CLOSE; and then the participants, the source, its last entry, the epoch. */
bool view_change_decide(struct view_change *round);

/* ---------------------------------------------------------------- two_node.c */

/* May this voter go on alone, once the other one is off (replica.h)? */
bool two_node_entitled(const struct replica *replica);
/* The same with a disk witness, which may ask for more, or for less. */
bool two_node_may_go_alone(const struct replica *replica);
/* The other voter, if only its new disk keeps the epoch closed; else 0. */
uint32_t two_node_emptied(const struct replica *replica);
/* Decided by CLOSE: the epoch is of one of two voters, whose other one is off. */
bool two_node_in(const struct view_change *round);
/* The epoch is promised: it is on record if this node opens it alone. */
void two_node_promised(struct replica *replica, struct update *update);
/* Notes that an epoch of both voters is open, in this boot of the machine. */
void two_node_note_together(struct replica *replica, struct update *update);
/* A snapshot takes the place of log and state: the notes about these are dropped. */
void two_node_forget(struct replica *replica, struct update *update);
/* A round that waits may go on by what is known now. */
void two_node_start_again(struct replica *replica, struct update *update);
/* In PHASE_WAIT: see replica_standing. */
uint32_t two_node_awaited(const struct replica *replica);

/* ---------------------------------------------------------------- reconfigure.c */

/* The last two changes of voters that are in this node's log above its state; returns how many. */
size_t reconfigure_pending(const struct replica *replica, struct voters ret_pending[2]);
/* An entry was appended in the open epoch. */
void reconfigure_appended(struct replica *replica, uint64_t index, const void *command,
			  size_t size);
/*
 * The last entry that the electorate has committed by its acknowledgements, which may change it in
 * turn.
 */
uint64_t reconfigure_committable(const struct view_change *round);
/* Entries up to this one are committed. True: the electorate is another one now. */
bool reconfigure_settle(struct view_change *round, uint64_t committed);
/* May a command be proposed? All but changes of voters that cannot be right now. */
bool reconfigure_timely(const struct replica *replica, const struct buf *command);

/* ---------------------------------------------------------------- explain.c */

void view_change_why(const struct replica *replica, char *ret_why, size_t size);
/* Says why a node's version keeps it out of the round, and what to do; there: "there", "here". */
void view_change_say_left_out(const struct view_change *round, uint32_t node, const char *there,
			      struct buf *text);

/* ---------------------------------------------------------------- commit.c */

/* The epoch is open: its first entry is the same NOOP on every member. */
void commit_open(struct replica *replica, struct update *update);
/* Appends what waited for the log to be the source's. */
void commit_flush(struct replica *replica, struct update *update);
/* The round ends: drops the entries that no commit rests on, whose index may be wrong. */
void commit_cut_unconfirmed(struct replica *replica, bool at_view, struct update *update);
void commit_forget(struct replica *replica);
/* Acknowledges the base, and again until that has come back: the group may lose a message. */
void commit_say_ready(struct replica *replica, uint64_t now_ms, struct update *update);
/* Acknowledges what is on disk. */
void commit_persisted(struct replica *replica, uint64_t now_ms, struct update *update);
void commit_tick(struct replica *replica, uint64_t now_ms, struct update *update);
/* Looks for newly committed entries and applies them. */
void commit_advance(struct replica *replica, struct update *update);
void commit_take_append(struct replica *replica, const struct delivery *delivery);
void commit_take_ack(struct replica *replica, const struct delivery *delivery);

#endif
