/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_WORLD_PRIVATE_H
#define TESTS_TRACE_WORLD_PRIVATE_H

/*
 * What the files of a world share: its machines, the frames and the fence calls that are on
 * their way, the story. For tests/trace/world*.c alone; tests see world.h.
 */

#include "base/buf.h"
#include "fence/lease.h"
#include "tests/trace/build.h"
#include "tests/trace/disk.h"
#include "tests/trace/host.h"
#include "tests/trace/eager_core.h"
#include "tests/trace/world.h"

enum { WORLD_FLIGHTS = 8192, WORLD_FENCES = 64, WORLD_IMAGES = 32 };

/* A frame on its way; those of an older view never arrive. */
struct flight {
	struct buf frame;
	unsigned sender;
	unsigned side; /* of the split it was sent in */
};

struct machine {
	bool power, daemon;
	enum leave left;
	bool miswired; /* its device switches something that is off */
	unsigned plug; /* or that node; 0: its own */
	bool device_is_dead; /* its fence device does not answer */
	bool silent; /* its agent tells nothing by itself */
	bool spoiled; /* its core's state was tampered with */
	uint64_t lags_ms;    /* what is sent reaches it then; 0: as the others */
	uint64_t sync_ms;    /* how long its disk takes for a sync */
	uint64_t synced_ms;  /* when the present sync ends; 0: none is under way */
	struct flight *held; /* of that */
	size_t held_n;
	unsigned boots, starts;
	const struct build *build; /* that its next daemon is of */
	const struct build *runs;  /* that its daemon is of */
	struct core *core, *twin;
	struct disk disk, copy;
	uint64_t had_disk, tenure; /* clusterd/disk_history.h */
	struct host *host;
	uint64_t deadline_ms;
	uint64_t persisted, to_persist;
	unsigned side;
	char boot_id[40];
	struct lease_state beats;        /* of its clusterd-beat; node 0: it has not begun */
	Wire__RingOrder *ring_file, *ring; /* corosync.conf; what Corosync works with */
	const char *ring_fails;    /* why the file cannot be written; NULL: it can */
	const char *corosync;      /* its version; NULL: that of all */
	uint64_t ahead_ms;         /* its wall clock is */
	bool writes_late;          /* its guests' disks are on a network file system */
	bool has_old_beat;         /* its clusterd-beat is that of version 0.1.0 */
	Wire__BeatsOrder *ordered; /* NULL: nothing was, since the boot */
	struct buf beats_told;     /* to its daemon, packed */
};

struct world {
	unsigned nodes;
	bool sync_together;
	struct machine machines[WORLD_NODES + 1]; /* by node id; 0 is nobody */
	struct flight flights[WORLD_FLIGHTS];
	size_t first, last;
	uint64_t now_ms, tag, request;
	uint64_t beats_ms; /* the next beat; 0: nobody beats */
	bool keeps_ring;   /* the cluster does, in corosync.conf of its nodes */
	bool refuses_reload;
	uint64_t ring_ask[WORLD_NODES + 1]; /* by node; 0: nothing was asked for */
	Wire__RingOrder *ring_order[WORLD_NODES + 1];
	uint64_t probe_ask[WORLD_NODES + 1]; /* the same, whether it is set up as it was */
	bool probe_inquires[WORLD_NODES + 1]; /* that ask is for last words */
	uint64_t log_ask[WORLD_NODES + 1];   /* for a BMC's event log, which a test answers */
	const Wire__LastWords *last_words;   /* that every boot leaves; NULL: it leaves none */
	bool inquiry_fails;
	unsigned inquiries;
	struct buf story, told;
	Wire__Verdict *verdict;
	Wire__Verdict *marked_verdict;
	uint64_t verdict_tag;
	bool only_plan;
	const char *fence_fails;
	bool switches_on;
	uint64_t pulse;		/* whose heartbeats move on the LUN */
	char images[WORLD_IMAGES][160]; /* by path; "" = free */
	uint64_t volume_mib;            /* the file system on a LUN; 0 = as large as that was */
	char lun_cluster[40];           /* uuid of whose the LUN is; "" = nobody's */
	struct {
		unsigned node;
		uint64_t ask;
		unsigned target;
		bool status, on;
	} fences[WORLD_FENCES];
	size_t fences_n;
};

/* An event of that kind, now. */
struct event world_event(struct world *world, enum event_kind kind);
/* Lets the node's core take it, if it has one; carries out what follows, then checks. */
void world_take(struct world *world, unsigned node, const struct event *event);
/* The members have changed: frames in flight are lost, every daemon gets a view. */
void world_new_view(struct world *world);
/* The deadline of the core that is due next, UINT64_MAX if none has one. */
uint64_t world_next_deadline(const struct world *world);
/* Lets time pass up to then, by 1 ms at least, and those tick that are due. */
void world_pass_time(struct world *world, uint64_t to_ms);
/* world_beats.c: a daemon tells its clusterd-beat; that is no more; all beat, if it is time. */
void world_beats_order(struct world *world, unsigned node, const Wire__BeatsOrder *order);
void world_beats_off(struct world *world, unsigned node);
void world_beat(struct world *world);
/* world_ring.c: Corosync begins with the file that is there; an agent is asked, and does it. */
void world_ring_begin(struct world *world, unsigned node);
void world_ring_ask(struct world *world, unsigned node, const struct ask *ask);
bool world_ring_act(struct world *world);
void world_ring_free(struct world *world);
/* world_probe.c: an agent is asked how the node is set up, and tells it. */
void world_probe_ask(struct world *world, unsigned node, const struct ask *ask);
bool world_probe_act(struct world *world);
/* backups.c; ask 0: whichever its agent works on. */
void world_backup_ask(unsigned node, const struct ask *ask);
void world_backup_end(unsigned node, uint64_t ask);
bool world_backup_act(struct world *world);
/* peers.c; ask 0: all of that node. */
void world_peer_ask(unsigned node, const struct ask *ask);
void world_peer_end(unsigned node, uint64_t ask);
bool world_peer_act(struct world *world);
/* It lags no more, and never gets what it was to get. */
void world_drop_held(struct world *world, unsigned node);
/* The uuid of the guest with that name; the same for a name, always. */
void world_uuid(const char *name, char ret_uuid[40]);
/* Aborts with the story if something is as it must never be. */
void world_check(struct world *world);
void world_never(const struct world *world, const char *what);
/* The node's daemon is no more; its disk is as it is. */
void world_end_core(struct world *world, unsigned node);

#endif
