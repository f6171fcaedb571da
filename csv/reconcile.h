/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the next step of a volume's agent, from the wanted state (the order), the last look and
 * the results of the last steps; and tells which state the agent can report. Pure: the agent runs
 * the steps and passes the time, in ms of any clock that never goes back.
 *
 * One step at a time, on the way up from the device to the owner and down again:
 *
 *	          ATTACH          ADMIT            MOUNT           OWN
 *	detached -------> attached ----> may write -----> mounted -----> owned
 *	detached <------- attached <--------------------- mounted
 *	          DETACH                  UNMOUNT
 *
 * The first owner of a new LUN does FORMAT before ADMIT. When other VMs are to run here, LEASE
 * takes what they need on a LUN, and drops the rest. Each change needs a LOOK that began after the
 * last one, and after the order came. LOOK is also what is done when all is as it should be; and
 * now and then ATTACH, if a portal was down when the node logged in.
 *
 * When a volume is to grow, GROW asks the LUN for its size, before MOUNT, or while guests use it;
 * later the owner makes the file system as large. This may take long: LOOK and LEASE go on beside
 * it, other changes wait. On a volume of disks the same request makes disks come and go: each node
 * must attach new disks and release old ones. A node whose step failed has not completed the
 * request. A node that cannot release a disk yet, because it is in use, reports that and retries. A
 * node that still works on disks reports that, also when another one has become the owner.
 *
 * MAKE makes one of these disks, in turns if it is large. LOOK, LEASE and GROW run beside it,
 * unless that disk is no longer wanted. After a turn that did not finish its disk, the next disk
 * has a turn.
 *
 * CUT waits for nothing else: a mount may hang until another node has been cut off. Nor does EVICT,
 * which ends the guests that use the volume on a node that was itself cut off: they can no longer
 * write, and others may run in their place. EVICT repeats until no order asks for it. TALLY tells
 * the other nodes now and then how much space this one has used; it may wait for one of them, and
 * only UNMOUNT waits for it.
 *
 * A late call was killed, but may hang in the kernel. While a change hangs, no other change begins,
 * as it may still take effect. Hanging looks only block other looks, once there are
 * RECONCILE_LATE_MAX of them. While anything hangs, the node has not released the volume.
 *
 * Rights:
 *	- A volume of another cluster is mounted once the log says that it was taken over. Its owner
 *	  does OWN before, which proves it; a mount would wait for DLM, and DLM for the log.
 *	- An order without a key means: unmount, and never write again.
 *	- A node that was cut off (EBADE) tries nothing until an order comes with another key; and
 *	  what is still mounted from before is unmounted first, or old writes would pass with the
 *	  new key.
 *	- A key that was registered and is missing may have been taken away by the others. The same
 *	  one is registered again only under a newer order.
 *	- A mount that has withdrawn stays dead until the node boots anew.
 */
#ifndef CSV_RECONCILE_H
#define CSV_RECONCILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "csv/rights.h"
#include "csv/status.h"
#include "csv/vm_lease.h"

enum {
	RECONCILE_CUT_MAX = 64,
	RECONCILE_LATE_MAX = 4,         /* looks that hang */
	RECONCILE_PAUSE_MS = 1000,      /* after a failure; doubled with each one … */
	RECONCILE_PAUSE_MAX_MS = 30000, /* … up to this */
	RECONCILE_FAILOVER_MS = 60000,  /* if the order names no time */
	RECONCILE_PORTALS_MS = 30000,   /* between two logins to missing portals */
	RECONCILE_SYNC_USAGE_MS = 30000, /* between two TALLY */
	RECONCILE_LOCKS_MS = 30000,     /* for a node that is cut off to release its locks */
	RECONCILE_MAKE_MAX = 16,        /* disks that are made in turns */
};

enum reconcile_target {
	RECONCILE_NOTHING,
	RECONCILE_LOOK,
	RECONCILE_ATTACH,
	RECONCILE_FORMAT,
	RECONCILE_ADMIT,
	RECONCILE_MOUNT,
	RECONCILE_OWN,
	RECONCILE_LEASE,
	RECONCILE_CUT,
	RECONCILE_EVICT,
	RECONCILE_SYNC_USAGE,
	RECONCILE_UNMOUNT,
	RECONCILE_DETACH,
	RECONCILE_GROW,
	RECONCILE_MAKE,
	RECONCILE_COUNT,
};

/* The wanted state. */
struct reconcile_order {
	uint64_t number;
	bool attach, mount, own;
	bool format, overwrite;		/* may make a volume; also on a LUN with data */
	bool take_over;			/* … or take over the volume of another cluster */
	bool untaken;			/* the volume may still be another cluster's */
	uint64_t key, epoch;
	uint64_t cut[RECONCILE_CUT_MAX];
	size_t cut_n;
	uint64_t leases;		/* a digest of the leases that the node needs; 0: none */
	bool evict;			/* this node is cut off, as the log says */
	uint64_t failover_ms;		/* how long an array may be silent; 0: the usual time */
	unsigned login;			/* changes with the portals or the password of the LUN */
	uint32_t grow;			/* the last request to grow to the LUN's size; 0: none */
	uint64_t needs_mib;		/* with a smaller LUN the volume is not mounted */
	uint64_t lun_mib;		/* the size that other nodes see */
	bool fill;			/* all nodes see it: the owner grows the file system */
	uint64_t make[RECONCILE_MAKE_MAX]; /* disks for the owner to make, the first one first */
	size_t make_n;
};

/* The kind of volume: see struct volume_driver. */
struct reconcile_kind {
	bool has_lun, mounts, syncs_usage;
	bool has_disks;			/* and no files: only the owner may make or remove disks */
};

struct reconcile_step {
	enum reconcile_target what;
	uint64_t victim;		/* of CUT */
	uint64_t disk;			/* of MAKE */
	bool force;			/* of UNMOUNT: nothing answers; of FORMAT: overwrite */
	bool fill;			/* of GROW: the file system */
	uint64_t key;			/* of the order that the step belongs to … */
	uint64_t leases;		/* … its leases … */
	uint32_t grow;			/* … and its request to grow */
	uint64_t when_ms;		/* of NOTHING: when to ask again */
};

struct reconcile_end {
	int error;			/* 0 or -errno, as of csv/driver/driver.h */
	struct volume_status status;	/* of a LOOK */
	struct vm_lease_holders rivals;	/* of a LEASE */
	char why[VOLUME_WHY_SIZE];
};

struct reconcile_report {
	uint64_t order;
	enum volume_access access;
	uint32_t faults;
	const char *reason;		/* good until the next call */
	uint64_t key;
	bool owned, busy;
	bool works;			/* makes the volume or its disks, as its owner */
	uint32_t asked, grown;		/* requests to grow: last checked with the LUN, last done */
	bool keeps;			/* a disk that should go is still in use */
	uint64_t epoch;
	uint64_t cut[RECONCILE_CUT_MAX];
	size_t cut_n;
	uint64_t made[RECONCILE_MAKE_MAX]; /* the ordered disks that are complete */
	size_t made_n;
};

/* The latest results of a kind of step. */
struct reconcile_record {
	unsigned failures;		/* in a row */
	uint64_t again_ms;		/* no new try before */
	int error;			/* of the last try */
	unsigned running, late;		/* late: hang in the kernel */
	char why[VOLUME_WHY_SIZE];
};

/* A value; its fields are for reconcile.c. */
struct volume_reconciler {
	struct reconcile_kind kind;
	uint64_t period_ms;		/* between two looks */
	struct reconcile_order order;
	bool has_order;

	struct volume_status status;	/* the last good look */
	bool is_seen;			/* there was a good look */
	bool is_fresh;			/* no change and no order since that look began */
	bool is_unsure;			/* a failed mount may have left one behind */
	bool is_settling;		/* after a change, until a look has said something */
	bool is_told;			/* a look that began under this order has ended */
	bool look_counts;		/* the running look began after the last change */
	uint64_t look_ms;		/* when the next look is due */
	uint64_t silent_ms;		/* since when nothing answers; 0: the volume answers */
	uint64_t login_ms;		/* missing portals are not tried before */

	uint64_t cut_off_key;		/* the key with which this node was cut off */
	bool is_stale;			/* the present mount may be older than that */
	uint64_t had_key;		/* the key was registered … */
	bool is_lost;			/* … and then missing … */
	uint64_t lost_order;		/* … which was first seen under that order */
	bool is_dead;			/* withdrawn */
	bool was_formatted;		/* seen once; FORMAT is never done again */
	uint64_t has_leases, leases_key; /* digest of this node's leases; their key */
	bool is_released;		/* UNMOUNT went well, of a kind that is not mounted */
	bool has_leftover;		/* a step of an earlier agent still hangs */
	bool has_beats;			/* clusterd-beat still has the volume open */
	uint64_t locks_ms;		/* since when it is cut off with locks; 0: it is not */
	bool has_kept_locks;		/* that was reported during this cut-off */
	uint32_t asked, grown;		/* as in the news */
	bool keeps;

	uint64_t done_cut[RECONCILE_CUT_MAX];
	size_t done_cut_n;
	uint64_t made[RECONCILE_MAKE_MAX];
	size_t made_n, make_next;	/* make_next: index in order.make */
	uint64_t making;		/* the disk of the last MAKE */
	struct reconcile_record records[RECONCILE_COUNT];
};

/* is_there: something is mounted at the volume's path; the first look finds out what. */
void reconcile_init(struct volume_reconciler *reconciler, const struct reconcile_kind *kind,
		    bool is_there, uint64_t period_ms);
/* Replaces the last order. */
void reconcile_order(struct volume_reconciler *reconciler, const struct reconcile_order *order,
		     uint64_t now_ms);

/* Whether a step of an earlier agent still hangs, which counts as a late change. */
void reconcile_leftover(struct volume_reconciler *reconciler, bool is_there);
/*
 * Whether clusterd-beat still has a volume open that this node must release. It may hang until the
 * volume is unmounted by force. So only a forced unmount does not wait for it.
 */
void reconcile_heartbeats(struct volume_reconciler *reconciler, bool are_there);
/*
 * Whether this node holds locks of the file system. If it does so RECONCILE_LOCKS_MS after it was
 * cut off, it reports VOLUME_KEEPS_LOCKS, whatever hangs.
 */
void reconcile_locks(struct volume_reconciler *reconciler, bool are_held, uint64_t now_ms);

/* The next step to begin. The agent reports its begin, and asks again, until it is NOTHING. */
struct reconcile_step reconcile_next(const struct volume_reconciler *reconciler, uint64_t now_ms);
void reconcile_begun(struct volume_reconciler *reconciler, const struct reconcile_step *step,
		     uint64_t now_ms);
/* The step timed out and was killed, but has not ended. It ends later, or never. */
void reconcile_late(struct volume_reconciler *reconciler, const struct reconcile_step *step,
		    uint64_t now_ms);
/* The step ended. was_late: after reconcile_late(). */
void reconcile_ended(struct volume_reconciler *reconciler, const struct reconcile_step *step,
		     bool was_late, const struct reconcile_end *end, uint64_t now_ms);

/* False: nothing to report yet. */
bool reconcile_tell(const struct volume_reconciler *reconciler, uint64_t now_ms,
		    struct reconcile_report *ret);

/* Whether this node has all leases of the order. */
bool reconcile_has_leases(const struct volume_reconciler *reconciler);

/* "look", "mount", …; "?" for an unknown one. */
const char *reconcile_name(enum reconcile_target what);

#endif
