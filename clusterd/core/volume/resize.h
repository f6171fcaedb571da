/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_RESIZE_H
#define CLUSTERD_CORE_VOLUME_RESIZE_H

/*
 * Grows a volume to the size of its LUN, which was enlarged on the array, while guests use it. The
 * volume's record counts the requests, and has the number of the last one that was fulfilled.
 * Between the two
 *
 *	1. each node that may write asks the LUN for its size, by all paths, and tells it;
 *	2. when all tell the same, that goes on record (lun_mib), and a node that sees less does not
 *	   mount the volume: a file system that is larger than its device there would break down;
 *	3. the owner lets the file system have all of it, and says so.
 *
 * Nothing of it is remembered elsewhere: any owner, also one that comes back, goes on from there.
 */

#include <stdbool.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

/* The resize was asked for, and has not come true. */
bool resize_is_wanted(const Wire__Volume *volume);

/*
 * The node may have it mounted: it has neither let it go nor been cut off. A right that is not
 * known is one.
 */
bool resize_is_using(const Wire__VolumeMember *member);

/* The size, in MiB, that all nodes should see: the largest that one of them does. */
uint64_t resize_goal(const Wire__Volume *volume);

/* The node may use it, and does not see all of the LUN, or has not reported. */
bool resize_waits_for(const Wire__Volume *volume, const Wire__VolumeMember *member);

/* 2. is over: its owner may make the file system as large. */
bool resize_may_fill(const Wire__Volume *volume);

/*
 * Is there something of growing in the news that the log does not know? member: of the node that
 * they are from, in that record; NULL: none.
 */
bool resize_is_news(const Wire__Volume *volume, const Wire__VolumeMember *member,
		    const Wire__VolumeNews *news);

/* Is it another reason than the one on record? The record holds only as much as fits. */
bool resize_is_other_reason(const char *known, const char *now);

#endif
