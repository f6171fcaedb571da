// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Two voters with power switches and a LUN, and the rule by which the LUN lets one go on alone.
 *
 * The log says which proof a voter needs to go on alone: SWITCH, as in two_node.pml, or DISK. The
 * two change that only together, for example to SWITCH while the array is away. A voter needs the
 * proof that its records name, and that of every change in its log that it has not applied.
 *
 * DISK is won in these steps, each of which may fail:
 *
 *	look	 read the other's claim, and give up if it counts
 *	register only if the LUN has no reservation, because the array has forgotten its keys
 *	take	 reserve the LUN, and remove the other's key, for which the own key is needed
 *	claim	 write the last promised epoch to the LUN
 *	check	 read the other's claim again, and give up if it counts
 *
 * A claim counts until the reader has seen a later epoch of both OPEN. The reservation breaks a
 * tie. The claims allow no more than one winner, also if the array forgets its keys. The array must
 * not forget what was written.
 *
 * Held: an epoch has all that was committed before it; never are both alone; no node gives an order
 * to switch off one that is alone. While the array keeps its keys, no race takes the LUN from a
 * node that is alone, and the loser cannot write to it. README.md says what the model leaves out.
 */

/* More faults and more changes at once have too many states. */
#if defined(WITH_MORE_FAULTS) || defined(BUG_ONE_BLOCK)
#define BUDGET 4			/* faults; shots that hit come on top */
#define CHANGES 0			/* of the proof that is needed */
#elif defined(WITH_TWO_CHANGES) || defined(BUG_ONLY_LAST_CHANGE)
#define BUDGET 1
#define CHANGES 2
#else
#define BUDGET 2
#define CHANGES 1
#endif
#ifndef EPOCHS
#define EPOCHS 4
#endif

#define OTHER (1 - n)
#define SWITCH 1
#define DISK 2

byte budget = BUDGET, changes = CHANGES;
bool link = true;

/* A node, as in two_node.pml. */
bool power[2], up[2];
byte epoch[2], length[2], promised[2];	/* on disk */
bool holder[2];				/* on disk: its last promise was to be alone */
bool has_claimed[2];			/* for the assertions: it has won the LUN for that promise */
bool seen_open[2];			/* in this boot of the machine */
bool sees[2], verified[2], ordered[2];
mtype = { CLOSED, READY, OPEN, PROMISED, ALONE, IDLE, LOOKED, MAY_REGISTER, TAKEN, CLAIMED, WON };
mtype at[2] = OPEN;

/* On its disk, too. */
byte applied[2], logged[2];		/* the proof, by its records and by the end of its log */
byte pending[2];			/* the proofs of all changes in between */
byte together_in[2];			/* the last epoch of both that it has seen OPEN */
mtype race[2] = IDLE;			/* in the daemon's memory */

/* The LUN. */
bool key[2], reserved = true;
bool marked[2];				/* that key is named as cut off (csv/driver/lun_fence.c) */
byte claim[2];
byte late_claim[2];			/* a write that has timed out, and may still arrive */
bool has_forgotten;			/* for the assertions only */

/* The round of both, with its source's log. */
byte round, round_epoch, round_length, round_applied, round_logged, round_pending;
bool in_round[2], was_ready[2];

/* The last entry that was committed. */
byte truth_epoch, truth_length;

#define HAS_ALL(e, l) ((e) > truth_epoch || ((e) == truth_epoch && (l) >= truth_length))
#define HAS_SOURCE(n) (epoch[n] == round_epoch && length[n] == round_length)
#define SAME_LOGS (epoch[0] == epoch[1] && length[0] == length[1])
#define REACHES(o) (link && up[o])
#define BOTH_OPEN (at[0] == OPEN && at[1] == OPEN)
#define IS_LEFT(n) (up[n] && !sees[n] && at[n] == CLOSED && promised[n] < EPOCHS)
#define MAY_WRITE(n) (key[n] || !reserved)

#if defined(BUG_ONLY_OLD_PROOF)
#define NEEDS(n, proof) (applied[n] == proof)
#elif defined(BUG_ONLY_NEW_PROOF)
#define NEEDS(n, proof) (logged[n] == proof)
#elif defined(BUG_ONLY_LAST_CHANGE)
#define NEEDS(n, proof) (applied[n] == proof || logged[n] == proof)
#else
#define NEEDS(n, proof) (((applied[n] | pending[n]) & proof) != 0)
#endif

#if defined(BUG_RESERVATION_IS_ENOUGH)
#define IS_BEATEN(n) (false)
#elif defined(BUG_READY_ENDS_CLAIM)
#define IS_BEATEN(n) (claim[1 - n] >= promised[n])
#else
#define IS_BEATEN(n) (claim[1 - n] >= together_in[n])
#endif

#ifdef BUG_CLAIMS_OPEN_EPOCH
#define TO_CLAIM(n) together_in[n]
#else
#define TO_CLAIM(n) promised[n]
#endif

/* The claim of a holder still counts, so it needs no array. */
#ifdef BUG_ANY_HOLDER
#define HAS_DISK(n) (!NEEDS(n, DISK) || race[n] == WON || holder[n])
#else
#define HAS_DISK(n) (!NEEDS(n, DISK) || race[n] == WON || (holder[n] && !NEEDS(n, SWITCH)))
#endif
#define ENTITLED(n) (seen_open[n] || holder[n])

#ifdef BUG_RACES_IN_VAIN
#define MAY_RACE(n) (!HAS_DISK(n))
#else
#define MAY_RACE(n) (!HAS_DISK(n) && (!NEEDS(n, SWITCH) || ENTITLED(n)))
#endif

#if defined(CAN_OUTLIVE_PULLED_CORD) || defined(CAN_BOOT_ALONE)
#define SWITCHES_WORK false
#else
#define SWITCHES_WORK true
#endif

#ifdef BUG_EITHER_PROOF
#define MAY_SHOOT(n) ENTITLED(n)
#define MAY_GO_ON(n) (race[n] == WON || verified[n])
#else
#define MAY_GO_ON(n) (HAS_DISK(n) && (!NEEDS(n, SWITCH) || verified[n]))
#ifdef BUG_LOSER_SHOOTS
#define MAY_SHOOT(n) ENTITLED(n)
#else
#define MAY_SHOOT(n) (SWITCHES_WORK && HAS_DISK(n) && ENTITLED(n))
#endif
#endif

inline forget_proofs(n)
{
	race[n] = (race[n] == WON -> WON : IDLE);
	verified[n] = false
}

/* The variables of a finished round are cleared, because they would only multiply the states. */
inline tidy_round()
{
	if
	:: (!in_round[0] || was_ready[0]) && (!in_round[1] || was_ready[1]) ->
		round_epoch = 0; round_length = 0;
		round_applied = 0; round_logged = 0; round_pending = 0
	:: else
	fi;
	if
	:: !in_round[0] && !in_round[1] -> round = 0; was_ready[0] = false; was_ready[1] = false
	:: else
	fi
}

inline daemon_ends(n)
{
	up[n] = false; at[n] = CLOSED; in_round[n] = false; sees[n] = false;
	race[n] = IDLE; verified[n] = false;
	tidy_round()
}

inline power_off(n)
{
	daemon_ends(n);
	power[n] = false; seen_open[n] = false
}

/* A claim goes to a block to which no older write is on its way, and the highest one counts. */
inline write_claim(n, value)
{
#ifdef BUG_ONE_BLOCK
	claim[n] = value
#else
	claim[n] = (value > claim[n] -> value : claim[n])
#endif
}

inline take_source(n)
{
	round_epoch = epoch[n]; round_length = length[n];
	round_applied = applied[n]; round_logged = logged[n]; round_pending = pending[n]
}

inline append_change(n)
{
	length[n]++;
	logged[n] = SWITCH + DISK - logged[n];
	pending[n] = pending[n] | logged[n]
}

inline commit(n)
{
	assert(HAS_ALL(epoch[n], length[n]));
	truth_epoch = epoch[n]; truth_length = length[n]
}

/* A rule that lets no node go on would have no error, either. */
inline reach_goals(n)
{
#if defined(CAN_OUTLIVE_PULLED_CORD)
	assert(power[OTHER]);
#elif defined(CAN_BOOT_ALONE)
	assert(seen_open[n] || holder[n] || power[OTHER]);
#elif defined(CAN_WIN_AFTER_FORGOTTEN_KEYS)
	assert(!has_forgotten || !key[n] || race[n] != WON);
#elif defined(CAN_WIN_AFTER_LOSING)
	assert(race[n] != WON || claim[OTHER] == 0);
#elif defined(CAN_DO_WITHOUT_ARRAY)
	assert(claim[n] > 0);
#endif
	skip
}

proctype node(byte n)
{
end:	do
	/* -------- a round of both: the newer log is the source */
	:: d_step { n == 0 && link && sees[0] && sees[1] && !(in_round[0] && in_round[1]) &&
		    promised[0] < EPOCHS && promised[1] < EPOCHS ->
		round = (promised[0] > promised[1] -> promised[0] : promised[1]) + 1;
		if
		:: epoch[0] > epoch[1] || (epoch[0] == epoch[1] && length[0] >= length[1]) ->
			take_source(0)
		:: else -> take_source(1)
		fi;
		assert(HAS_ALL(round_epoch, round_length));
		at[0] = CLOSED; at[1] = CLOSED;
		in_round[0] = true; in_round[1] = true;
		was_ready[0] = false; was_ready[1] = false;
		forget_proofs(0); forget_proofs(1)
	   }
	/* The log is copied first, and the promise is a write of its own. */
	:: d_step { in_round[n] && !was_ready[n] && !HAS_SOURCE(n) ->
		epoch[n] = round_epoch; length[n] = round_length;
		applied[n] = round_applied; logged[n] = round_logged; pending[n] = round_pending
	   }
	:: d_step { in_round[n] && !was_ready[n] && HAS_SOURCE(n) ->
		promised[n] = round; holder[n] = false; has_claimed[n] = false;
#ifndef BUG_OLD_WIN
		race[n] = IDLE;
#endif
		was_ready[n] = true;
		at[n] = READY;
		tidy_round()
	   }
	:: d_step { at[n] == READY && was_ready[OTHER] ->
		at[n] = OPEN;
		epoch[n] = round; length[n]++;
		seen_open[n] = true; together_in[n] = round;
		if
		:: epoch[OTHER] == round && truth_epoch <= round -> commit(n)
		:: else
		fi
	   }

	/* -------- the proof is changed: one has the entry, both have it, each applies it */
	:: d_step { at[n] == OPEN && changes > 0 &&
		    (SAME_LOGS && (!pending[n] || !pending[OTHER]) ||
		     epoch[n] != epoch[OTHER] && !pending[n]) ->
		changes--; append_change(n) }
	:: d_step { BOTH_OPEN && length[n] < length[OTHER] -> append_change(n); commit(n) }
	:: d_step { (at[n] == OPEN || at[n] == ALONE) && pending[n] &&
		    epoch[n] == truth_epoch && length[n] == truth_length ->
		applied[n] = logged[n]; pending[n] = 0 }
#ifdef BUG_CHANGES_ALONE
	:: d_step { at[n] == ALONE && changes > 0 && !pending[n] ->
		changes--; append_change(n); commit(n) }
#endif
	/* The log gives a node that was cut off a new key. */
	:: d_step { BOTH_OPEN && (!key[n] || marked[n]) ->
		key[n] = true; marked[n] = false; reserved = true;
		has_forgotten = false }

	/* -------- members come and go */
	:: d_step { sees[n] && (!REACHES(OTHER) || (in_round[n] && !in_round[OTHER])) ->
		sees[n] = false; in_round[n] = false; at[n] = CLOSED; tidy_round() }
	:: d_step { up[n] && !sees[n] && REACHES(OTHER) ->
		sees[n] = true; at[n] = CLOSED; forget_proofs(n) }

	/* -------- the race; a node without a way to the array takes none of these steps */
	:: d_step { IS_LEFT(n) && MAY_RACE(n) && race[n] == IDLE && !IS_BEATEN(n) ->
#ifdef BUG_MARKS_FIRST
		marked[OTHER] = marked[OTHER] || MAY_WRITE(n);
#endif
#ifdef BUG_REGISTERS_AGAIN
		race[n] = MAY_REGISTER
#else
		race[n] = (reserved -> LOOKED : MAY_REGISTER)
#endif
	   }
	:: d_step { race[n] == MAY_REGISTER && !marked[n] -> key[n] = true; race[n] = LOOKED }
	:: d_step { race[n] == LOOKED && key[n] ->
		assert(has_forgotten || at[OTHER] != ALONE);
		reserved = true; key[OTHER] = false; race[n] = TAKEN
	   }
	:: d_step { race[n] == TAKEN && MAY_WRITE(n) ->
		write_claim(n, TO_CLAIM(n));
#ifdef BUG_NO_SECOND_LOOK
		race[n] = WON
#else
		race[n] = CLAIMED
#endif
	   }
	:: d_step { race[n] == CLAIMED && !IS_BEATEN(n) -> race[n] = WON }
	/* A step fails, or its answer is lost. */
	:: d_step { race[n] != IDLE && race[n] != WON -> race[n] = IDLE }
	:: d_step { race[n] == TAKEN && late_claim[n] == 0 && budget > 0 ->
		budget--; late_claim[n] = TO_CLAIM(n); race[n] = IDLE }
	:: d_step { late_claim[n] > 0 && MAY_WRITE(n) ->
		write_claim(n, late_claim[n]); late_claim[n] = 0 }

	/* -------- the switch, which VMs with disks elsewhere need in any case */
	:: d_step { (IS_LEFT(n) || at[n] == ALONE) && MAY_SHOOT(n) && power[OTHER] && !ordered[n] ->
#ifndef BUG_EITHER_PROOF
		assert(at[OTHER] != ALONE);
#endif
		ordered[n] = true
	   }
	:: d_step { ordered[n] -> ordered[n] = false; power_off(OTHER) }
	:: d_step { IS_LEFT(n) && MAY_SHOOT(n) && !power[OTHER] && !MAY_GO_ON(n) ->
		verified[n] = true }

	/* -------- alone */
	:: d_step { IS_LEFT(n) && MAY_GO_ON(n) ->
		reach_goals(n);
		assert(HAS_ALL(epoch[n], length[n]));
		promised[n]++; holder[n] = true; seen_open[n] = true;
		has_claimed[n] = has_claimed[n] || race[n] == WON;
		at[n] = PROMISED
	   }
	:: d_step { at[n] == PROMISED ->
		assert(HAS_ALL(epoch[n], length[n]) && at[OTHER] != ALONE);
		epoch[n] = promised[n]; length[n]++;
		commit(n);
		at[n] = ALONE
	   }
	/* The log has the loser cut off, like any lost node. */
	:: d_step { at[n] == ALONE && has_claimed[n] && key[n] && !marked[OTHER] ->
		marked[OTHER] = true; key[OTHER] = false }
	:: d_step { at[n] == ALONE && has_claimed[n] && !has_forgotten &&
		    (!key[n] || marked[n] || MAY_WRITE(OTHER)) -> assert(false) }

	/* -------- faults */
	:: d_step { power[n] && budget > 0 -> budget--; power_off(n) }
	:: d_step { up[n] && budget > 0 -> budget--; daemon_ends(n) }
	:: d_step { !up[n] -> power[n] = true; up[n] = true }
	:: d_step { n == 0 && link && budget > 0 -> budget--; link = false }
	:: d_step { n == 0 && !link -> link = true }
	:: d_step { n == 0 && reserved && budget > 0 ->
		budget--; key[0] = false; key[1] = false; reserved = false; has_forgotten = true }
	od
}

inline begin(n)
{
	power[n] = true; up[n] = true; sees[n] = true; seen_open[n] = true; key[n] = true;
	in_round[n] = true; was_ready[n] = true;
	epoch[n] = 1; promised[n] = 1; together_in[n] = 1;
	applied[n] = round_logged; logged[n] = round_logged
}

/* Both are in epoch 1, with either proof. */
init
{
	atomic {
		if
		:: round_logged = DISK
#if CHANGES > 0 && !defined(CAN_DO_WITHOUT_ARRAY)
		:: round_logged = SWITCH
#endif
		fi;
		round = 1; truth_epoch = 1;
		begin(0); begin(1);
		run node(0); run node(1)
	}
}
