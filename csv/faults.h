/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Faults of a volume on a node: bits of VolumeMember.faults. */
#ifndef CSV_FAULTS_H
#define CSV_FAULTS_H

enum volume_fault {
	VOLUME_DEGRADED = 1 << 0,	/* some of its paths are down; it works */
	VOLUME_NO_PATH = 1 << 1,	/* no path works */
	VOLUME_FENCED = 1 << 2,		/* the others have cut this node off */
	VOLUME_WITHDRAWN = 1 << 3,	/* the mount is dead, until this node boots anew */
	VOLUME_READ_ONLY = 1 << 4,
	VOLUME_FULL = 1 << 5,
	VOLUME_FOREIGN = 1 << 6,	/* the volume holds data of another cluster or system */
	VOLUME_LATE = 1 << 7,		/* a call about it hangs */
	VOLUME_REFUSED = 1 << 8,	/* an administrator must do what the reason says */
	VOLUME_STRAY = 1 << 9,		/* a disk is in use that the cluster does not know */
	VOLUME_KEEPS_LOCKS = 1 << 10,	/* long after its cut-off, the node still holds locks */
};

#endif
