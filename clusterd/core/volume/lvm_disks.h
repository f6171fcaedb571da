/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_LVM_DISKS_H
#define CLUSTERD_CORE_VOLUME_LVM_DISKS_H

/*
 * Disks of a volume that has no files: a logical volume of its LUN each. The volume's record says
 * which there are, and the nodes make it so:
 *
 *	asked for ---> WANTED ---> MADE ---> THERE ---> GOING ---> no more
 *
 *	WANTED	its owner makes it, and empties it: no other one waits for that
 *	MADE	each node that may use the volume takes it up
 *	THERE	a guest with it can start on any of them
 *	GOING	each node lets it go; when all have, its owner removes it. A node that still uses
 *		it reports that, and other disks that are made do not wait for it
 *
 * The steps of all nodes, after MADE and GOING, go by wishes that are counted as those to grow are
 * (resize.h).
 *
 * One that is on the LUN and not on record, as a log was lost, is taken in as MADE.
 * So are those that an existing volume comes with, which its owner lists for the first wish.
 *
 * A disk grows by a part: a WANTED disk that extends it. The owner empties the part, and joins the
 * two on the LUN. Then the part leaves the record, and the disk is MADE again, with its new size.
 *
 * The space of a removed disk goes to another. So no node may still have it: a node that does not
 * answer is waited for, until it is cut off.
 *
 * Only the owner changes what is on the LUN, and two nodes doing that would ruin it. The previous
 * owner may still be at it: the next one begins when that one has said that it is not, or is cut
 * off.
 */

#include <stdbool.h>
#include <stddef.h>

#include "clusterd/core/state/state.h"

/* Such a volume: it has disks and no files. */
bool lvm_disks_are_all(const Wire__Volume *volume);

/* The one of these that has the path; NULL: none has. */
const Wire__Volume *lvm_disks_volume_at(const struct state *state, const char *path);

/* The disk at that path; NULL: there is none. */
const Wire__VolumeDisk *lvm_disks_at(const Wire__Volume *volume, const char *path);

/*
 * A VM that has a disk at that path, or an image that is built on it, runs with it or is to get it;
 * NULL: none has.
 */
const Wire__Vm *lvm_disks_user(const struct state *state, const char *path);

/*
 * Can a VM be defined so? Its disks on such volumes must be there, as devices, and by their path
 * there, as two names of one disk would hide that two VMs write to it. False with a sentence: what,
 * why, what to do.
 */
bool lvm_disks_fit(const struct state *state, const Wire__Essence *essence, char *ret_why,
		   size_t size);

/*
 * Is there something of disks that are being made in the news of the volume's owner that the log
 * does not know: one that is whole, or what is in the way?
 */
bool lvm_disks_are_news(const Wire__Volume *volume, const Wire__VolumeNews *news);

/* A node that may use the volume has yet to let a disk go: none is removed until it has. */
bool lvm_disks_are_kept(const Wire__Volume *volume);

/* Another node was the owner, and may still change what is on the LUN. */
bool lvm_disks_have_other_hand(const Wire__Volume *volume);

#endif
