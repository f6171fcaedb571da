/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_VOLUME_H
#define CLUSTERD_CORE_VOLUME_VOLUME_H

/*
 * The small questions that all modules ask of a volume's record, and the record as the volume
 * machine (csv/rights.h) sees it.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/standing.h"
#include "clusterd/core/state/state.h"
#include "csv/iscsi_target.h"
#include "csv/rights.h"

/* The cluster mounts it, and says which nodes may have it. Others are there by themselves. */
bool volume_is_mounted(const Wire__Volume *volume);

/* The volume on which that path is, by its spelling alone; NULL: none. */
const Wire__Volume *volume_of_path(const struct state *state, const char *path);

/* Whether the node's facts say that its guests can use it. */
bool volume_is_reached(const struct state *state, const Wire__Volume *volume, uint32_t node);
/* Whether they say that its directory lacks the mark or, for a backup store, the mount. */
bool volume_is_unmarked_on(const Wire__Volume *volume, const Wire__NodeFacts *facts);
/*
 * The name of a volume whose mark the VM's node lacks, with a disk of the VM, which runs there or
 * is about to be resumed; NULL: none.
 * target: only that disk counts; NULL: all do.
 */
const char *volume_unmarked_on_owner(const struct state *state, const Wire__Vm *vm,
				     const char *target);

/* How its LUN is reached, borrowed from the record and without the password; all 0: by itself. */
struct volume_iscsi volume_iscsi_of(const Wire__Volume *volume);

/* NULL: the node never had anything to do with it. */
const Wire__VolumeMember *volume_member(const Wire__Volume *volume, uint32_t node);
/* The same in a copy of the record; made if there is none. */
Wire__VolumeMember *volume_member_make(Wire__Volume *volume, uint32_t node);

/*
 * Why a node does not have the volume, of what its agent says: as the cluster's feature level has
 * messages, and with room for the reasons of 64 nodes in one record. The caller frees it.
 */
enum { VOLUME_REASON_MAX = 300 };
char *volume_keep_reason(const char *said, uint32_t level);

/* The key with which the member registers, and is cut off. */
uint64_t volume_member_key(const struct state *state, const Wire__VolumeMember *member);

/* Is that node one of those that are to have it? */
bool volume_is_for(const Wire__Volume *volume, const Wire__Node *node);

/*
 * Is it from before a new cluster was forced, and was not taken over since? Its LUN still names the
 * cluster before, whose nodes may write there; no node of this one can.
 */
bool volume_is_of_before(const struct state *state, const Wire__Volume *volume);
/* The same of a LUN, which can be taken over, and is used for nothing new before that. */
bool volume_is_untaken(const struct state *state, const Wire__Volume *volume);
/* Nor was a takeover requested: no key of this cluster was ever registered there. */
bool volume_is_foreign(const struct state *state, const Wire__Volume *volume);
/*
 * Another one that is untaken, because of which this one's mount may wait: DLM has one answer for
 * all file systems, about a node that is gone. NULL: there is none.
 */
const Wire__Volume *volume_waits_for(const struct state *state, const Wire__Volume *volume);
/*
 * Is the volume taken over when its owner reports that it owns it, with these faults
 * (csv/faults.h)?
 */
bool volume_ends_take_over(const Wire__Volume *volume, uint32_t faults);

/* Whether a node says that an existing volume must not be opened, and the record lacks that. */
bool volume_is_new_refusal(const Wire__Volume *volume, Wire__VolumeMember__Access access,
			   uint32_t faults, const char *reason);

/*
 * An agent reads a definition without the cluster's volumes, so it takes the firmware's variables
 * and the TPM for files of its node. This corrects the essence for those that are on a volume.
 */
void volume_sort_state(const struct state *state, Wire__Essence *essence);

/* A disk, or another file that the VM writes: without its firmware variables it would boot anew. */
bool volume_has_part_of(const Wire__Volume *volume, const Wire__Essence *essence);
/* A device below one of its snapshots, or the file on top of that. */
bool volume_has_layer_of(const Wire__Volume *volume, const Wire__Vm *vm);
/* Either of these, as the VM runs or as it is defined. */
bool volume_has_disk_of(const Wire__Volume *volume, const Wire__Vm *vm);

/*
 * The VM that would miss it: it may run, or its memory is saved there; NULL: none. idle: also one
 * that is off and has a disk on it.
 */
const Wire__Vm *volume_user(const struct state *state, const Wire__Volume *volume, bool idle);

/*
 * The first volume for whose sake the node cannot be forgotten yet: it may write there, and has to
 * let go or be cut off. A node that is proven off is not waited for, nor one that is gone where no
 * node can be cut off. NULL: none.
 */
const Wire__Volume *volume_held_by(const struct state *state, const Wire__Node *node);

/* Does or did the node have a right to a file system that others share, and so perhaps locks? */
bool volume_locks_bind(const struct state *state, uint32_t node);

/*
 * DLM asks: can nothing that this node did before reach a file system that others share by a LUN?
 * It is proven off, or has no right to any: cut off, let go, or never had. A node that is up and
 * about to have one joins DLM by itself, and is waited for; one that lost the volume, but not the
 * cluster, cannot have one before it has let go of the old one. NULL, or why not, in words
 * (static). The standing is that of the core whose state it is.
 */
const char *volume_may_write(const struct state *state, const struct core_standing *standing,
			     uint32_t node);

/*
 * Is the node cut off from every disk of the VM, so that a guest which still runs there writes to
 * none? Then it may be started elsewhere, whatever became of that node. This holds for as long as
 * that guest can live: before the node gets a new right it has let go, or booted.
 */
bool volume_cuts_off(const struct state *state, const Wire__Vm *vm, uint32_t node);
/* Whether that would be so once a node is cut off from all LUNs. */
bool volume_could_cut_off(const struct state *state, const Wire__Vm *vm);

/*
 * May that node make an empty volume of the LUN, if it was said so? It owns it, and no other one
 * may still be at it, as it is away, or was the owner and has not said yet that it has stopped:
 * that one could write over the new volume later. A volume that is taken over stays as it is, so no
 * node is waited for: an absent one is cut off after it.
 */
bool volume_may_format(const struct state *state, const Wire__Volume *volume, uint32_t node);

/*
 * The input of the rules in csv/rights.h. ready, ring: bit n-1 = node n does what the log says, is
 * in the ring; no node is taken for lost while half of the cluster or more is. room holds the
 * nodes.
 */
enum { VOLUME_NODES_MAX = 64 };
void volume_view_fill(const struct state *state, const Wire__Volume *volume, uint64_t ready,
		      uint64_t ring, struct volume_node room[VOLUME_NODES_MAX],
		      struct volume_rights_view *ret);

#endif
