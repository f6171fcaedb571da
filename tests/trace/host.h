/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_HOST_H
#define TESTS_TRACE_HOST_H

/*
 * A host is the hypervisor of one node of a world, with the vm agent in front of it: it runs
 * guests as libvirt would, answers asks and tells news. One act at a time, so that a test
 * can stop between any two.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

struct host;

enum host_act_kind {
	HOST_START, HOST_MOVE, HOST_SAVE, HOST_STOP, HOST_RESTORE, HOST_DROP, HOST_CHANGE,
	HOST_CHECK, HOST_HAND_OVER, HOST_ARRIVAL, HOST_ACTS
};

struct host *host_new(void *world, unsigned node);
void host_free(struct host *host);
void host_meet(struct host *host, unsigned node, struct host *peer);

void host_agent_begins(struct host *host);	/* then the world tells the core */
void host_agent_up(struct host *host);
void host_agent_down(struct host *host);	/* guests run on */
void host_daemon_gone(struct host *host);	/* with all agents */
void host_power_off(struct host *host);
void host_peer_gone(struct host *host, unsigned node);
void host_fail(struct host *host, enum host_act_kind kind, const char *why);
/* From now on, only this VM's starts and arrivals fail as host_fail() says; 0: those of all. */
void host_fail_only(struct host *host, uint64_t vm);
/*
 * Saves have no result by their deadline, or are said to have failed if they do, and go on until
 * they are called off or end.
 */
void host_save_slowly(struct host *host, bool yes);
void host_copy_slowly(struct host *host, bool yes);
void host_save_ends(struct host *host, uint64_t vm);	/* one of those, late and well */
bool host_is_saving(const struct host *host, uint64_t vm);
/* A guest of that name does not answer when it is asked whether it is ready; NULL: all do. */
void host_unready(struct host *host, const char *name);
enum { HOST_LUN_MIB = 100000 };
/* It looks for that name (clusterd/core/vm/host_resources.h) in vain; NULL: it has all. */
void host_lack(struct host *host, const char *name);
void host_set_bridge(struct host *host, uint32_t mtu);
typedef void host_facts_fn(unsigned node, const Wire__Watch *watch, Wire__NodeFacts *facts);
void host_amend_facts(struct host *host, host_facts_fn *amend);
/* The bridge is known to have an uplink, so that VMs escape to it. */
void host_gain_uplink(struct host *host);
void host_lose_uplink(struct host *host);
void host_lack_libvirt(struct host *host, bool yes);	/* its next agent tells it */
/* It ends, and first the moves that it has begun, but answers nobody any more; or is back. */
void host_close_libvirt(struct host *host, bool yes);
void host_hang_libvirt(struct host *host, bool yes);
/* The agent answers its requests without a look at their guests, while libvirt works on. */
void host_time_out(struct host *host);
/* What is mounted in the volume's place is something else: there are no images in it. */
void host_lose_volume(struct host *host, bool yes);
/* The LUN takes nothing from it any more, with the key that it has, whatever the log says. */
void host_refuse(struct host *host);
/* Its file system gives up, until the node boots. */
void host_withdraw(struct host *host);
/* When it is cut off, it keeps the locks of the file system; at most until the node boots. */
void host_keep_locks(struct host *host, bool yes);
/* The heartbeats of these nodes move on the LUN, as it sees that: bit n-1 = node n. */
void host_pulse(struct host *host, uint64_t nodes);
/* On the LUN that node has the leases of all VMs; 0: nobody. */
void host_rival(struct host *host, unsigned node);
/* So large is the LUN of a volume there from now on, in MiB; it tells that when it has looked. */
void host_see_lun(struct host *host, uint64_t mib);
/* A complaint about its volume, which it reaches all the same; "": it has none. */
void host_complain(struct host *host, const char *text);
/*
 * Started by other tools; vm 0: not the cluster's so far. By the cluster's mark the agent knows
 * it, without one only when a Watch names it.
 */
void host_run_outside(struct host *host, uint64_t vm, const char *uuid, const char *name,
		      bool marked);
void host_all_outside(struct host *host);	/* as if all here had been */
void host_pause_outside(struct host *host, uint64_t vm);
void host_forget(struct host *host, uint64_t vm);	/* libvirt does, and the guest runs on */
void host_tell_live(struct host *host, uint64_t vm);	/* of images.h */
/* What other tools started there stands still, for that reason (migrate/libvirt/domain_state.h). */
void host_pause_strangers(struct host *host, const char *reason);
/* Its disk vda stops it, until there is room. */
void host_fill(struct host *host, uint64_t vm, bool yes);
/* Its requests wait, and are carried out when that is over. */
void host_stall_agent(struct host *host, bool yes);
/* Only its requests of that kind wait; NOT_SET: none do. */
void host_hold_kind(struct host *host, Wire__AgentRequest__BodyCase kind);
/* A save gets no answer until that is over, or until it is cancelled. */
void host_hold_saves(struct host *host, bool yes);
/* libvirt has the domain in that state from now on, and sends no event. */
void host_set_domain(struct host *host, uint64_t vm, Wire__DomainNews__State state,
		     const char *reason, bool has_job);
void host_guest_ends(struct host *host, uint64_t vm, Wire__VmReport__Cause cause);

void host_ask(struct host *host, uint64_t ask, const Wire__AgentRequest *request);
/* Carries out one step of one ask; false when there is nothing to do. */
bool host_act(struct host *host);

size_t host_running(const struct host *host, uint64_t *ret_vms, size_t max);
bool host_runs(const struct host *host, uint64_t vm);
/* The last request of that kind, for a start or a save; NULL: there was none. */
const Wire__AgentRequest *host_last_ask(const struct host *host, enum host_act_kind kind);
/* Does what it writes reach its disk? */
bool host_writes(const struct host *host, uint64_t vm);
/* The uuid of a guest here; was it started by other tools, and not taken over since? */
const char *host_uuid(const struct host *host, uint64_t vm);
bool host_is_outside(const struct host *host, uint64_t vm);

/* Given by the world, which has the volume: puts an image there, looks for it, removes it. */
void world_image_put(void *world, const char *path);
bool world_image_has(void *world, const char *path);
bool world_image_drop(void *world, const char *path);
/* What it does as the owner of a volume, as long as it wants to make it larger, does not end. */
void host_work_slowly(struct host *host, bool yes);
/* Nor does it make a disk of that size, in MiB, or a larger one; 0: it makes all. */
void host_make_slowly(struct host *host, uint64_t mib);
/* Somebody there uses the disks that go. */
void host_keep_disks(struct host *host, bool yes);
/* As world_fail_portals() and world_see_use(). */
void host_fail_portals(struct host *host, const char *why);
void host_see_use(struct host *host, const char *why);

/* How large the file system on the LUN is; grow_to: it becomes that large, 0: it stays as it is. */
uint64_t world_volume_mib(void *world, uint64_t grow_to_mib);
/* The uuid of the cluster that the LUN names, "" is none; next: it is that one's from now on. */
const char *world_lun_cluster(void *world, const char *next);
void world_news(void *world, unsigned node, const Wire__AgentNews *news);
void world_reply(void *world, unsigned node, uint64_t ask, const Wire__AgentReply *reply);
void world_tell(void *world, const char *line);

#endif
