/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SITE_SITE_H
#define CLUSTERD_CORE_SITE_SITE_H

/*
 * A peer is another cluster or a vault. A replica has the points of a VM's backups
 * (backup/backup.h) sent to a peer, and more of them made, if its interval asks for that.
 *
 * Two clusters share no log, so each has its own word on whose the VM is:
 *
 *	HERE --LEAVE--> LEAVING --HAND--> AWAY --TAKE, STAY--> HERE, with a higher term
 *	  |                +----STAY----> HERE
 *	  +--it is off, and the peer has it with a higher term--> AWAY
 *
 * - A takeover adds a new record as AWAY, so no VM starts without its term.
 * - Only a VM that is HERE starts. After the site was down it also waits for the peer's word.
 * - A switch loses nothing: HAND names a point that was taken after LEAVE, and has arrived.
 * - A dead site looks like a cut line, so a VM may run at both. Neither is ended then, nothing is
 *   sent, and both sites warn until one has given it up.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

#define SITE_STATE(x) WIRE__VM_SITE__STATE__##x
#define SITE_THERE(x) WIRE__SITE_VM__THERE__##x

enum { SITE_PEERS_MAX = 4 };
enum { REPLICA_EVERY_MIN_S = 60, REPLICA_EVERY_MAX_S = 7 * 86400 };
enum { REPLICA_KEEP_DEFAULT = 24, REPLICA_KEEP_MAX = 48 };
enum { REPLICA_FAILURES_TOLD = 3 };	/* in a row; a line that fails now and then is no news */
/* No peer's word makes a term overflow. */
#define SITE_TERM_MAX (UINT64_C(1) << 52)

/* These return NULL if there is none. */
Wire__Peer *site_peer(const Wire__Cluster *cluster, uint64_t id);
Wire__Peer *site_peer_named(const Wire__Cluster *cluster, const char *name);
/* Where its points arrive. */
const Wire__Volume *site_peer_store(const struct state *state, const Wire__Peer *peer);
Wire__Replica *site_replica(const Wire__Vm *vm, uint64_t peer);
/* The one that is not to a vault. */
Wire__Replica *site_cluster_replica(const struct state *state, const Wire__Vm *vm);

/* For a text; also without a replica. */
const char *site_peer_name(const struct state *state, const Wire__Replica *replica);
Wire__VmSite__State site_state(const Wire__Vm *vm);
/* A takeover has added the record, and has not come to TAKE. */
bool site_is_arriving(const Wire__Vm *vm);
/* This site's word on the VM, for a peer. */
Wire__SiteVm__There site_word(const Wire__Vm *vm);

/* The peer takes the VM for its own, or has not denied that since a failover. */
bool replica_is_claimed(const Wire__Replica *replica);
/* The peer has the VM, or has had it, with a higher term. */
bool replica_outranks(const Wire__Vm *vm, const Wire__Replica *replica);
/* The peer's word differs from the record, and is not outdated by it. */
bool replica_is_news(const Wire__Replica *replica, const Wire__SiteVm *word);
/* Identifies the VM's last point, for Replica.served; 0: it has none. */
uint64_t replica_mark(const Wire__Vm *vm);
/* The peer gets each backup, the oldest first. Any other is best served by the newest point. */
bool replica_takes_each_backup(const struct state *state, const Wire__Replica *replica);
/* The last point is to be sent, once the peer answers. */
bool replica_is_pending(const Wire__Vm *vm, const Wire__Replica *replica);
/* For how long the peer has had no new point, if that is more than twice the interval; else 0. */
uint64_t replica_late_ms(const Wire__Vm *vm, const Wire__Replica *replica, uint64_t wall_ms);

/* The VM has a replica with an interval. */
bool site_has_interval(const Wire__Vm *vm);
/* One of them needs a new point. The answer changes only each SITE_TICK_MS. */
enum { SITE_TICK_MS = 5000 };
bool site_point_is_due(const struct state *state, const Wire__Vm *vm, uint64_t wall_ms);

/* No node that is up has booted since the peer was heard, or waited for in vain. */
bool site_peer_is_settled(const struct state *state, const Wire__Peer *peer);
/* So many have that the site was down. nodes: those that count, bit n-1 = node n. */
bool site_peer_is_awaited(const struct state *state, const Wire__Peer *peer, uint64_t nodes);
/* The VM must not start. said: the nodes whose records are of their present boot. */
bool site_holds(const struct state *state, const Wire__Vm *vm, uint64_t said);

#endif
