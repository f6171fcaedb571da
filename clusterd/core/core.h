/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CORE_H
#define CLUSTERD_CORE_CORE_H

/*
 * A core is the whole cluster logic of one node as a function of its state and the next
 * event: no clock, no I/O, no randomness. The shell feeds it events and carries out the
 * updates; a simulator can run any number of cores in one process.
 *
 * Life: core_new, core_load_* with everything the store holds, then core_step for ever.
 */

#include "clusterd/core/balance/balance.h"
#include "clusterd/core/event.h"
#include "clusterd/core/standing.h"
#include "clusterd/core/state/state.h"
#include "clusterd/core/update.h"
#include "clusterd/core/vm/location_check.h"

struct core;

struct core_config {
	uint32_t node;			/* own Corosync node id, never 0 */
	uint64_t boot_id;		/* random for each start of the daemon, never 0 */
	uint64_t disk_id;		/* random for each creation of the store, never 0 */
	const char *kernel_boot_id;	/* /proc/sys/kernel/random/boot_id; copied */
	uint64_t tenure;		/* another one each time another disk becomes the node's */
	uint64_t memory_mib;		/* declared memory; 0 = what the agent finds */
	uint64_t random;		/* seed for request ids */
	bool eager;			/* for tests: looks at everything at each step */
	const char *version;		/* of this program, for people; not copied; NULL: none */
};

/* Never fails: memory that cannot be had ends the process (base/mem.h). */
struct core *core_new(const struct core_config *config);
void core_free(struct core *core);

/*
 * The content of the store, to be loaded before the first step: the promise, what it knows of
 * epochs that it opened alone and together with the other of two voters, the position of the state
 * tables, the records in any order, the log entries in ascending order without a gap. A record that
 * cannot be read is -EBADMSG; the others follow all the same, for only core_load_done knows what to
 * make of it. It returns -EBADMSG when these do not fit together (a damaged store; the caller sets
 * it aside and starts with an empty one); -EPROTO if they may well, for a newer version: the
 * cluster's feature level is beyond what is known here; else 0.
 */
void core_load_promise(struct core *core, uint64_t promised);
/* The last PERSIST_ALONE and PERSIST_TOGETHER; 0, 0: there was none. */
void core_load_alone(struct core *core, uint64_t epoch, uint64_t voters);
void core_load_together(struct core *core, uint64_t boot, uint64_t voters);
void core_load_applied(struct core *core, uint64_t index, uint64_t epoch);
int core_load_record(struct core *core, uint32_t table, uint64_t id, const void *data, size_t size);
int core_load_entry(struct core *core, uint64_t index, uint64_t epoch, const void *data,
		    size_t size);
int core_load_done(struct core *core);

/*
 * Fills an empty store when a cluster begins: entry 1 of epoch 1, the given Genesis command,
 * committed and applied by definition. -EINVAL if it is not one.
 */
int core_genesis(const Wire__Command *genesis, struct update *update);

/* Appends to update, which the caller has initialised or reset. */
void core_step(struct core *core, const struct event *event, struct update *update);

/* The committed state as this node has applied it; valid until the next step. */
const struct state *core_state(const struct core *core);

void core_standing(const struct core *core, struct core_standing *ret_standing);

/*
 * For frames that are no affair of the core: what one to all members begins with, false without an
 * open epoch; and whether one came from a member of this cluster, as any node may send some.
 */
bool core_frame_header(const struct core *core, uint16_t type, struct frame_header *ret);
bool core_is_from_member(const struct core *core, const struct event_frame *frame);

/* This node's view of the others, for location checks (clusterd/core/vm/location_check.h). */
struct membership_view core_membership(const struct core *core);

/*
 * This node knows as much as the open epoch began with, its copy of the state is a majority's, and
 * it is one of those whose word is waited for before a VM that was not the cluster's is started
 * (clusterd/core/vm/location_check.h). Else a guest that may be the cluster's by now must not come
 * to life here by hand; why is the reason, to stand in a sentence.
 */
bool core_in_step(const struct core *core, char *ret_why, size_t size);

/* May a QEMU process of this VM come to life here now? Asked by the libvirt qemu hook. */
enum core_right { RIGHT_START, RIGHT_RESTORE, RIGHT_INCOMING };
/*
 * 1: yes; 0: no, and why is a sentence for the administrator; -ENOENT: not a VM of this
 * cluster, or one set managed=no.
 */
int core_may_run(const struct core *core, const char *uuid, enum core_right right,
		 char *ret_why, size_t size);

/* The last reported progress of a migration, from any node; NULL if none. */
const Wire__Progress *core_progress(const struct core *core, uint64_t vm);
/* The same of a disk that is moved, or merged. */
const Wire__Progress *core_disk_progress(const struct core *core, uint64_t vm);
/* The last reports of the jobs, by operation (clusterd/core/job/job.h). */
const struct idmap *core_job_reports(const struct core *core);
/* By that report, the VM's memory will have been copied in a few seconds. */
bool core_is_ending(const struct core *core, uint64_t vm);

/* The load of nodes and VMs, as far as it is known here; valid until the next step. */
struct balance_view core_balance(const struct core *core);

#endif
