/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_INVARIANTS_H
#define TESTS_SIM_INVARIANTS_H

/*
 * The invariants know the true state, which no node may contradict. Checked after every event:
 *
 *	- an entry that was applied anywhere is at its index for ever, even if all power
 *	  fails now and just a majority of voters comes back; a command that was acknowledged
 *	  is such an entry;
 *	- states at the same index are the same, and are what the log says;
 *	  a node whose state has a flipped bit, its own or copied, does not act on it before it
 *	  was compared with others; and the cluster finds it;
 *	- an epoch is opened by one round, by the READY of a majority of the voters, each
 *	  with promise and log on the disk it votes with; and has all that was committed
 *	  before it;
 *	- no node starts a VM that another may have, and a VM on record as gone, complete or
 *	  not saved is so;
 *	- a guest runs once, where the log lets it, and never with memory that is older than
 *	  its disk: each time a guest begins to run its disk gets a new stamp, which it and
 *	  what is made of its memory carry on; a run with another stamp would destroy data;
 *	- nothing is asked of hypervisors and power devices but what is committed, and by a
 *	  node that is READY in an open epoch; no power is cut by a node that sees the other in
 *	  the ring, nor more often than the budget allows; and nothing at all by a node that
 *	  was removed, as it knows; a witness starts no guest;
 *	- a node proven off was off since its device was asked; another machine's device that
 *	  reported a running node as off is no longer trusted once that node is back, and
 *	  then each guest runs once again, whatever ran twice meanwhile;
 *	- of two voters, one that opens an epoch without the other, or asks for its power in none,
 *	  has all that was committed, and is the one that the rule allows it (core/log/replica.h);
 *	  the other is in no open epoch then;
 *	- no optional migration begins in an incident, a drain, a pause or the quiet time, beyond
 *	  the budget, or with a VM that is to stay; and each is a live pre-copy.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/update.h"
#include "clusterd/core/state/state.h"

struct disk;
struct machine;
struct invariants;
struct world;

struct invariants *invariants_new(struct world *world);
void invariants_free(struct invariants *invariants);

/* Entry 1, as it was made before any daemon ran. */
void invariants_genesis(struct invariants *invariants, const struct update *update);
/* A daemon has taken an event, or has just been loaded. */
void invariants_step(struct invariants *invariants, struct machine *machine);
void invariants_daemon_started(struct invariants *invariants, struct machine *machine);
/* A bit of its state has turned: from now on others may copy that. */
void invariants_turned(struct invariants *invariants, struct machine *machine);
/* Something was taken from a disk. */
void invariants_disk_changed(struct invariants *invariants, const struct machine *machine);
/* If the mains failed now, and a majority of voters came back: would anything be lost? */
bool invariants_survives(struct invariants *invariants);
/*
 * Is at most a minority of disks missing in each present or future set of voters? A greater loss
 * could not be repaired.
 */
bool invariants_may_lose(const struct invariants *invariants);
/*
 * Is everything decided that this disk's node has announced? An entry that it acknowledged may
 * still be committed, and a round that counts on its promise may still open an epoch.
 */
bool invariants_is_settled(const struct invariants *invariants, const struct disk *disk);
/* Does it know who votes? One from before may think that it is enough alone. */
bool invariants_knows_voters(const struct invariants *invariants, const struct disk *disk);
/*
 * Has a majority of the voters on disk that they are the voters? Until then the previous voters are
 * needed although the change is committed: the remaining nodes might not know that it is.
 */
bool invariants_voters_stand(const struct invariants *invariants);
/* All checks that run only now and then. */
void invariants_all(struct invariants *invariants);
/* The committed state; NULL before the first entry. */
const struct state *invariants_state(const struct invariants *invariants);

/* Checks a node's request to an agent. */
void invariants_asked(struct invariants *invariants, struct machine *machine,
		      const struct ask *ask);
/* The power of a node is cut, by order of another one. */
void invariants_cut(struct invariants *invariants, const struct machine *executor, uint32_t node);
/* An administrator was told that it is done. */
void invariants_acknowledged(struct invariants *invariants, const struct machine *machine,
			     uint64_t request, const Wire__Verdict *verdict);

/* The optional migration that is in the command's way, as far as that node knows; 0: none. */
uint64_t invariants_obstacle(const struct machine *machine, const Wire__Command *command);

/* Has the node applied the entry of that request? */
bool invariants_is_known(const struct invariants *invariants, uint32_t node, uint64_t request);

/* The stamp of a guest's disk, by its uuid. */
uint64_t invariants_disk(struct invariants *invariants, const char *uuid);
/* A guest begins to run there, with a memory that has that stamp. Returns its new one. */
uint64_t invariants_runs(struct invariants *invariants, uint32_t node, const char *uuid,
			 uint64_t memory);
/* The guest stops running. */
void invariants_rests(struct invariants *invariants, uint32_t node, const char *uuid);
/* A guest's process appears, running or not; and it ends. */
void invariants_begins(struct invariants *invariants, uint32_t node, const char *uuid);
void invariants_ends(struct invariants *invariants, uint32_t node, const char *uuid);
/* The device of another machine has said of that node that it is off. */
void invariants_called_off(struct invariants *invariants, uint32_t node);
void invariants_power_off(struct invariants *invariants, uint32_t node);
/* After everything was mended: no node keeps a guest from before it was wrongly reported off. */
void invariants_check_strays(struct invariants *invariants);

/* Images of guests on the volume: by path; consumed ones were restored. */
void invariants_image_put(struct invariants *invariants, const char *path, uint64_t memory);
/* Its stamp; 0: there is none. */
uint64_t invariants_image(const struct invariants *invariants, const char *path,
			  bool *ret_consumed);
void invariants_image_consume(struct invariants *invariants, const char *path);
bool invariants_image_drop(struct invariants *invariants, const char *path);

#endif
