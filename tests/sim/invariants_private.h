/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_INVARIANTS_PRIVATE_H
#define TESTS_SIM_INVARIANTS_PRIVATE_H

/*
 * Shared by the files of the invariants:
 *
 *	invariants.c		the log and the states
 *	invariants_disks.c	what the disks hold, if everything else were gone
 *	invariants_two_node.c	two voters, of which one goes on alone
 *	invariants_guests.c	guests, their disks, and the images of their memory
 *	invariants_requests.c	the requests and reports of nodes
 *	invariants_records.c	VMs on record, and what is believed of them
 *	invariants_damage.c	nodes proven off, and by which device
 *	invariants_balance.c	optional migrations
 */

#include "tests/sim/invariants.h"
#include "tests/sim/world_private.h"

enum {
	INVARIANTS_IMAGES = 256,
	LONG_US = 5000000,  /* after so long, all nodes concerned know a fact */
	SHORT_US = 1000000, /* what was decided before that is on record */
};

/* An entry that was applied somewhere. */
struct entry {
	uint64_t epoch, state;
	struct buf command;
	uint64_t learned_us;
	Wire__Verdict__Code verdict;
};

/* A node said READY, and by then had on disk what that says. */
struct said_ready {
	struct frame_round round;
	uint64_t epoch;
	uint32_t node;
	uint64_t boot_id, disk; /* of its daemon; the disk it had then */
};

/* Times in these two are the true ones at which a command was proposed; 0: never. */
struct balance_truth {
	const char *unrest; /* what holds the balancer back; NULL: nothing */
	uint64_t calm_ms;   /* when that has ended, or a VM of an incident has restarted */
	size_t restarts;    /* in the incidents on record */
	uint64_t paused_ms, paused_s;
};

struct balanced_vm {
	uint64_t id;
	uint64_t optional_op, moved_ms; /* the balancer's last migration */
	uint32_t left;                  /* the source of that */
	uint64_t asked_op, held_ms;     /* an administrator's last migration */
	uint32_t held_on;
};

struct guest_truth {
	char uuid[40];
	uint64_t disk;            /* stamp of what was written last */
	uint64_t runs;            /* bit n-1: on node n */
	uint64_t outside;         /* of those, the ones that were unmanaged meanwhile */
	Wire__Vm__Phase phase;    /* as it is on record */
	uint64_t held;            /* may have it, as is on record */
	uint64_t begun, begun_us; /* Vm.begun_ms, and when it came to that */
	uint64_t stray;           /* in any form, on node n, which is proven off and ran on */
	struct balanced_vm balanced;
};

/* A wrong proof of one node's death. */
struct lie {
	uint64_t proven; /* as it is on record */
	bool up;
	uint64_t answered_us; /* another machine's device last reported it off */
	bool told;            /* it is proven off, and has run on since */
	uint64_t heard;       /* the entry by which it was up again; 0 = none yet */
	bool known;           /* and that the device is not its own */
	uint64_t by;          /* that device */
};

struct image {
	char path[200];
	uint64_t memory;
	bool consumed;
};

struct invariants {
	struct world *world;
	const struct version *version; /* that knows the most: only that can follow the log */
	struct state *state;
	struct entry *entries; /* entry i has index i + 1 */
	size_t n, cap;
	struct idmap requests; /* by request: index of its entry */
	struct idmap epochs;   /* by epoch: struct frame_round that opened it */
	struct idmap wrong;    /* by digest, of states with a turned bit: the node */
	uint64_t last_epoch;
	size_t nodes;                /* on record */
	uint64_t nodes_us;           /* when there were others last */
	uint64_t disks_index;        /* last entry that named a voter's disk */
	size_t lost;                 /* nodes, by their records */
	uint64_t lost_us;            /* when that changed last */
	struct voters voters_before; /* the previous voters; n 0: none */
	uint64_t seen_index[WORLD_NODES + 1], seen_epoch[WORLD_NODES + 1];
	uint64_t ready_us[WORLD_NODES + 1];              /* since when it is READY; 0 = it is not */
	struct frame_round ready_round[WORLD_NODES + 1]; /* in which round it was, last */
	struct said_ready *said;                         /* of epochs that may be opened still */
	size_t said_n, said_cap;
	/* In which boot it saw an epoch open, with both of two voters; the last it opened alone. */
	unsigned together[WORLD_NODES + 1];
	uint64_t together_voters[WORLD_NODES + 1];
	unsigned boots[WORLD_NODES + 1];     /* of which its core was there last; … */
	uint64_t boot_note[WORLD_NODES + 1]; /* … and what its disk calls that one */
	unsigned met[WORLD_NODES + 1];       /* in which boot the other one was then */
	uint64_t alone[WORLD_NODES + 1];
	uint64_t to_be_alone[WORLD_NODES + 1]; /* promised, perhaps never opened */
	struct lie lies[WORLD_NODES + 1];
	struct balance_truth balance;
	struct guest_truth *guests;
	struct idmap by_uuid;
	struct idmap due; /* by id: the records of VMs that are checked after this entry */
	size_t guests_n;
	uint64_t last_stamp;
	struct image images[INVARIANTS_IMAGES];
	uint64_t looked; /* events at the last look at everything */
};

/* Voters with the disk that they became voters with: bit n-1 = node n. */
uint64_t invariants_countable(const struct invariants *invariants);
/* A node lost its power: of two voters it may have been the only one that knew that it has all. */
void invariants_may_be_hopeless(struct invariants *invariants);
/* A majority that came back would know all that is committed, and of each epoch. */
void invariants_check_disks(struct invariants *invariants);
/* Two voters: one that is or may become alone in an open epoch has all, and is the only one. */
void invariants_check_alone(struct invariants *invariants, const struct machine *machine);
/* One of two voters asks a power device, in no epoch. */
void invariants_check_shot(struct invariants *invariants, const struct machine *machine,
			   const struct ask *ask);
/* Each guest runs where the log lets it. */
void invariants_check_guests(struct invariants *invariants);
void invariants_check_due_guests(struct invariants *invariants);
struct guest_truth *invariants_guest(struct invariants *invariants, const char *uuid);
/* An entry was applied: no node starts a VM that another may have, and its reports are true. */
void invariants_check_records(struct invariants *invariants, const Wire__Entry *entry,
			      const Wire__Verdict *verdict);
/* An entry was applied: the balancer keeps to its limits. */
void invariants_check_balance(struct invariants *invariants, const Wire__Command *command,
			      const Wire__Verdict *verdict);
/* An entry was applied: every node that it declares dead is dead. */
void invariants_check_proofs(struct invariants *invariants);
/* An administrator wants its power cut, whatever else is lost. */
bool invariants_is_approved(const struct state *state, uint32_t node);

#endif
