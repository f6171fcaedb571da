/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_WORLD_H
#define TESTS_TRACE_WORLD_H

/*
 * A world is a small cluster in one process for trace tests: several real cores, and around
 * them a group that orders messages, disks that keep what was synced, hypervisors that run
 * guests and power switches. Time passes only when nothing else is left to do. What happens
 * outside of the cores is written down, line by line, and compared with the expected story.
 *
 * After every event the world checks what must never happen: two nodes running one VM, a
 * node running what it may not hold, an image to be removed that a record names, two states that
 * differ at one index.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/core.h"
#include "tests/trace/build.h"
#include "tests/unit/said.h"

enum { WORLD_NODES = 7 };

struct world;

/*
 * n nodes n1..nN; voters: the first 3 or 5, or both of two, whose devices were tested. A cluster
 * has begun and an epoch is open.
 */
struct world *world_new(unsigned nodes);
/* The same, with n1 a witness. */
struct world *world_new_led_by_witness(unsigned nodes);
/*
 * The same, whose nodes have corosync.conf from the cluster
 * (clusterd/core/cluster/corosync_conf.h).
 */
struct world *world_new_with_ring(unsigned nodes);
void world_free(struct world *world);
/* Adds a machine that is off, and is no node yet. Returns its number. */
unsigned world_add_machine(struct world *world);

/* What happened so far; emptied by asking. The text is good until the next call. */
const char *world_story(struct world *world);
/* How many events of that node have all of these messages, or any (SAID in tests/unit/said.h). */
#define world_events(world, node, ...)                                                             \
	said_events(core_state(world_core(world, node)), SAID(__VA_ARGS__))
#define world_events_any(world, node, ...)                                                         \
	said_events_any(core_state(world_core(world, node)), SAID(__VA_ARGS__))
/* How many are exactly this text, which is no message: a test has put it there. */
size_t world_own_events(struct world *world, unsigned node, const char *text);
/* The event that world_spoil() forges. */
#define WORLD_FORGED_EVENT "what never happened"
/* How the node's daemon has last ended by itself. */
enum leave world_left(const struct world *world, unsigned node);
/* Lets everything happen that is due, then time pass, until nothing changes for idle_ms. */
void world_settle(struct world *world, uint64_t idle_ms);
/* One thing happens; false when nothing is due now. For tests that stop in the middle. */
bool world_step(struct world *world);
/* One step; if there is nothing to do, time passes until there is. */
void world_tick(struct world *world);
/* The timer of that daemon for its sign of life fires; the world has no such timers itself. */
void world_sign_of_life(struct world *world, unsigned node);
/* Steps until the story contains the text; false if that never came. */
bool world_until(struct world *world, const char *text);

/* All disks are equally fast: what is due on each is synced before the next frame. */
void world_sync_together(struct world *world);
/* From now on, each sync of that node's disk takes so long. */
void world_slow_disk(struct world *world, unsigned node, uint64_t sync_ms);

/* Until then, from now, nothing that is sent reaches the node; then all of it does. */
void world_lag(struct world *world, unsigned node, uint64_t for_ms);
/* Whether something has been sent that has reached others, and not that one. */
bool world_is_behind(const struct world *world, unsigned node);

/* Another version is installed: the node's next daemon is of it. All begin with build_this. */
void world_install(struct world *world, unsigned node, const struct build *build);

/* The plug, the daemon, the agent, the network. */
void world_kill_node(struct world *world, unsigned node);
void world_start_node(struct world *world, unsigned node);
void world_kill_daemon(struct world *world, unsigned node);
void world_start_daemon(struct world *world, unsigned node);
void world_kill_agent(struct world *world, unsigned node);
/* It answers what it is asked, and tells nothing by itself. */
void world_silence_agent(struct world *world, unsigned node, bool yes);
/* It tells how busy the node is. */
void world_load(struct world *world, unsigned node, Wire__Load *load);
void world_stop_agent(struct world *world, unsigned node);	/* libvirt and all */
void world_start_agent(struct world *world, unsigned node);
/* None is installed there, or one is again: the next agent tells it. */
void world_lack_libvirt(struct world *world, unsigned node, bool yes);
/* Its libvirtd is told to end, answers nobody, but first ends its moves; or another is there. */
void world_close_libvirt(struct world *world, unsigned node, bool yes);
/* The node gets a bridge br0 with that MTU. */
void world_set_bridge(struct world *world, unsigned node, uint32_t mtu);
/*
 * The function adds to each report of the node's facts, which it sends at once. What it adds must
 * outlast the call. watch may be NULL or empty.
 */
void world_amend_facts(struct world *world, unsigned node,
		       void (*amend)(unsigned node, const Wire__Watch *watch,
				     Wire__NodeFacts *facts));
/* That bridge has no uplink from now on. */
void world_lose_uplink(struct world *world, unsigned node);
/* Adds a VM without disks, with a NIC on that bridge. */
const char *world_add_vm_on_bridge(struct world *world, const char *name);
/* It answers nobody and does nothing; or it does again. */
void world_hang_libvirt(struct world *world, unsigned node, bool yes);
/* It does not have what VMs name so; NULL: it has all. Told with its next Watch. */
void world_lack(struct world *world, unsigned node, const char *name);
void world_stop_daemon(struct world *world, unsigned node);	/* SIGTERM */
/* Bit n-1 = node n: these on one side, the others on the other; 0 heals. */
void world_split(struct world *world, unsigned side);
/* What its guests write may still arrive when they have ended, until it is reset. */
void world_write_late(struct world *world, unsigned node);
void world_scatter(struct world *world);	/* every node on a side of its own */

/* A record of the node's state turns into another one, in memory, behind its core's back. */
void world_spoil(struct world *world, unsigned node);
/* The same, of the clock (clusterd/core/state/cluster_clock.h): it leaps by weeks. */
void world_spoil_clock(struct world *world, unsigned node);
/* A copy is made of a node's disk; later, while its daemon is down, the copy takes its place. */
void world_copy_disk(struct world *world, unsigned node);
void world_turn_back_disk(struct world *world, unsigned node);
/* While its daemon is down, the node gets a new, empty disk. */
void world_new_disk(struct world *world, unsigned node);
/* On such a disk a cluster of all nodes begins, as after clusterd --init. witness: a node, or 0. */
void world_genesis(struct world *world, unsigned node, const char *uuid, unsigned witness);
/*
 * Its daemon is down: it is made the only voter of a new cluster (clusterd/core/cluster/force.h).
 * What runs anywhere is none of that one's until it takes it over. restore: it gets another disk,
 * that is as the copy of its disk was. What refused it, or "".
 */
const char *world_force(struct world *world, unsigned node, bool restore);
/* The node's history is another one than that of the others: their states are not compared. */
void world_expect_other_state(struct world *world, unsigned node);

/* The node cannot write its corosync.conf, for that reason; "": nobody answers; NULL: it can. */
void world_fail_ring(struct world *world, unsigned node, const char *why);
/* Corosync reads no other one, on no node. */
void world_refuse_reload(struct world *world, bool yes);
/* An administrator starts Corosync on a new node, with the file of another one. */
void world_copy_ring(struct world *world, unsigned from, unsigned to);
/* The version of that file; and of the one that Corosync there works with. 0: none. */
uint64_t world_ring_file(const struct world *world, unsigned node);
uint64_t world_ring_runs(const struct world *world, unsigned node);

/* The node's daemon learns the links of its Corosync: one, unless its corosync.conf has two. */
void world_tell_links(struct world *world, unsigned node);

/* The version of Corosync that is installed there; at first "3.1.7"; "": it is too slow to say. */
void world_set_up(struct world *world, unsigned node, const char *corosync);

/* The node's wall clock is so much ahead of the others'. */
void world_set_clock(struct world *world, unsigned node, uint64_t ahead_ms);

/* What the hypervisors do when asked. */
/* "unfit…": it cannot run the VM as it is defined; NULL: it works. */
void world_fail_starts(struct world *world, unsigned node, const char *why);
/* "hopeless…": by the VM's limits; "hopeless below 5000 ms": if its pause may not be as long. */
void world_fail_moves(struct world *world, const char *why);
/* No live migration reaches the node. */
void world_fail_arrivals(struct world *world, unsigned node, bool yes);
/* A firewall keeps live migrations from connecting to that node. */
void world_wall_off(struct world *world, unsigned node, bool yes);
/* Starts and arrivals that are set to fail do so only for this VM. */
void world_fail_only(struct world *world, const char *vm);
void world_fail_saves(struct world *world, const char *why);
void world_fail_stops(struct world *world, const char *why);	/* of a Windows */
void world_fail_restores(struct world *world, unsigned node, const char *why);
void world_fail_drops(struct world *world, unsigned node, const char *why);
void world_fail_changes(struct world *world, unsigned node, const char *why);
/* "unfit…": its guests could not run again; else the check has no result. */
void world_fail_checks(struct world *world, unsigned node, const char *why);
/* What its agent was asked last; NULL: nothing of that kind. */
const Wire__AgentRequest *world_last_start(const struct world *world, unsigned node);
const Wire__AgentRequest *world_last_save(const struct world *world, unsigned node);
/* Saves have no result in time and go on until they are called off, or end late after all. */
void world_save_slowly(struct world *world, bool yes);
void world_save_ends(struct world *world, const char *vm);
/* The memory of guests that are moved arrives when that is over; and how long that will take. */
void world_copy_slowly(struct world *world, bool yes);
void world_foretell(struct world *world, const char *vm, uint64_t eta_ms);
bool world_is_saving(struct world *world, const char *vm);
/* What the node has mounted in the volume's place is something else. */
void world_lose_volume(struct world *world, unsigned node, bool yes);
/* The LUN takes nothing from it any more, with the key that it has, whatever the log says. */
void world_refuse(struct world *world, unsigned node);
/* Its file system on the LUN gives up, until the node boots. */
void world_withdraw(struct world *world, unsigned node);
/* When it is cut off, it keeps the locks of that file system; at most until the node boots. */
void world_keep_locks(struct world *world, unsigned node, bool yes);
/* On the LUN all see the heartbeats of these nodes move: bit n-1 = node n. At first none. */
void world_pulse(struct world *world, uint64_t nodes);
/* On the LUN that one has the leases of all VMs, whatever the log says; 0: nobody. */
void world_rival(struct world *world, unsigned rival);
/* What that one says of its volume, which it reaches all the same; "": nothing. */
void world_complain(struct world *world, unsigned node, const char *text);
/* So large is the LUN there from now on, in MiB. It was HOST_LUN_MIB on all nodes. */
void world_see_lun(struct world *world, unsigned node, uint64_t mib);
/* What that node does as the owner of a volume, to enlarge it or to make disks, does not end. */
void world_work_slowly(struct world *world, unsigned node, bool yes);
/* No node makes disks of that size, in MiB, or larger ones to the end; 0: all do. */
void world_make_slowly(struct world *world, uint64_t mib);
/* Somebody on that node uses the disks that are to go. */
void world_keep_disks(struct world *world, unsigned node, bool yes);
/* Other portals fail their trial on that node, for this reason; NULL: they pass. */
void world_fail_portals(struct world *world, unsigned node, const char *why);
/* The node refuses to open an existing volume, for this reason; NULL: it opens it. */
void world_see_use(struct world *world, unsigned node, const char *why);
/* How many images of guests there are on the volume. */
size_t world_images(const struct world *world);
/* That guest does not answer when it is asked whether it is ready; NULL: all do. */
void world_unready(struct world *world, const char *vm);
/* "…not run…": so the device was told nothing. NULL: it works. */
void world_fence_fails(struct world *world, const char *why);
/* Power devices switch on, too; at first they refuse that, and who is off waits for the test. */
void world_let_switch_on(struct world *world);
/* The node's device switches another machine, which is off. */
void world_miswire(struct world *world, unsigned node, bool yes);
/* It switches that other node. */
void world_plug(struct world *world, unsigned node, unsigned other);
/*
 * Somebody starts a guest with other tools; before it is the cluster's, or while it is not.
 * marked: with the cluster's mark, as after a virsh migrate.
 */
void world_run_by_hand(struct world *world, unsigned node, const char *vm, bool marked);
void world_pause_by_hand(struct world *world, unsigned node, const char *vm);
/* The agent there has seen that other tools have changed the images of that guest (images.h). */
void world_tell_live(struct world *world, unsigned node, const char *vm);
/* libvirt there has lost a guest, which runs on. */
void world_forget(struct world *world, unsigned node, const char *vm);
/*
 * All that was started so on that node stands still, for that reason
 * (migrate/libvirt/domain_state.h).
 */
void world_pause_strangers(struct world *world, unsigned node, const char *reason);
/* There is no room left for its disk vda, which stops it; or there is some again. */
void world_fill_disk(struct world *world, const char *vm, bool yes);
/* A guest ends by itself. */
void world_guest_dies(struct world *world, const char *vm, Wire__VmReport__Cause cause);
/* What is there of it on that node ends, whether it runs or not. */
void world_copy_ends(struct world *world, const char *vm, unsigned node,
		     Wire__VmReport__Cause cause);

/*
 * An administrator at a node. The verdict's text, "" if it was carried out without a word;
 * something else if the node's daemon ends before.
 */
const char *world_ask(struct world *world, unsigned node, Wire__Command *command);
/* All of that verdict; good until the next one. */
const Wire__Verdict *world_verdict(const struct world *world);
/* The same with the marks of its messages, as the daemon gets it from the core. */
const Wire__Verdict *world_marked_verdict(const struct world *world);
/* From now on they only ask what would come of it; or mean it again. */
void world_only_plan(struct world *world, bool yes);
/* Shorthand for the usual ones. */
const char *world_add_vm(struct world *world, const char *name, unsigned memory_mib);
/* The same, with an image in its CD-ROM, and a device of its host's; NULL: none. */
const char *world_add_vm_with(struct world *world, const char *name, const char *image,
			      const char *device);
/*
 * The same, with disks at these paths; NULL: no second one. A node can be cut off from the disks
 * below WORLD_LUN. A first disk that is no absolute path is a network disk.
 */
#define WORLD_LUN "/clusterstorage/data1/"
const char *world_add_vm_on(struct world *world, const char *name, const char *disk,
			    const char *second);
const char *world_remove_vm(struct world *world, const char *vm);
const char *world_set(struct world *world, const char *vm, const char *key, const char *value);
const char *world_set_cluster(struct world *world, const char *name, const char *value);
const char *world_set_node(struct world *world, const char *node, const char *key,
			   const char *value);
const char *world_raise_level(struct world *world, uint32_t level);
/* A new world has tested its fence devices only if it has two nodes. */
void world_test_fences(struct world *world);
const char *world_accept(struct world *world, const char *vm, Wire__VmAccept__What what);
const char *world_want(struct world *world, const char *vm, Wire__Vm__Wanted wanted);
const char *world_stop_by_force(struct world *world, const char *vm);
const char *world_move(struct world *world, const char *vm, unsigned to, Wire__VmMove__How how);
const char *world_cancel(struct world *world, const char *vm);
/* It gets a device, and so much memory, while it runs. */
const char *world_change(struct world *world, const char *vm, const char *device,
			 unsigned memory_mib);

/* The node that runs the VM, 0 if none; the record as the lowest live node has it. */
unsigned world_runs(struct world *world, const char *vm);
const Wire__Vm *world_vm(struct world *world, const char *vm);
/* It runs on that node and can be nowhere else. */
bool world_has(struct world *world, const char *vm, unsigned node);
/* It is off, for a reason with these messages (SAID); if not, says what is. */
#define world_waits_for(world, vm, ...)                                                            \
	world_is_off(world, vm, said_has(world_vm(world, vm)->detail, SAID(__VA_ARGS__)))
bool world_is_off(struct world *world, const char *vm, bool has_reason);
const struct core *world_core(struct world *world, unsigned node);	/* NULL: no daemon */
bool world_has_power(const struct world *world, unsigned node);
uint64_t world_now(struct world *world);
uint64_t world_wall_ms(struct world *world);

#endif
