/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A driver implements one kind of volume on a node: dir, nfs, gfs2 or lvm.
 *
 * A driver keeps no state: it reads mounts, sysfs and the LUN, and changes them. So each call can
 * run in a process of its own that is abandoned when it hangs, and each call can be repeated after
 * any failure. Programs that a call has started end with it; systemd starts those that stay.
 *
 * Functions that a kind of volume does not need are NULL. why has VOLUME_WHY_SIZE bytes.
 *
 * Calls return 0 or -errno with a sentence in why: what happened, and what to do about it.
 *	-EBADE		this node may not write there; from look(): the others have cut it off
 *	-EEXIST		the storage has something that is not ours
 *	-EBUSY		the volume is in use
 *	-EAGAIN		not yet: another node or program must act first
 *	-ENOTSUP	this kind of volume has no such thing
 */
#ifndef CSV_DRIVER_DRIVER_H
#define CSV_DRIVER_DRIVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "csv/iscsi_target.h"
#include "csv/status.h"
#include "csv/vm_lease.h"
#include "csv/volume.h"
#include "csv/witness_race.h"

/* A disk of a volume that has no files. */
struct volume_disk {
	uint64_t id;			/* unique on the volume, never used again */
	const char *name;		/* VM/FILE, below path */
	uint64_t size_mib;
	bool made;			/* guests should find it */
	bool going;			/* to be removed */
	uint64_t extends;		/* the disk that it becomes the end of; 0: none */
	uint64_t total_mib;		/* the size of that disk then */
	bool stretched;			/* it may be larger on the LUN */
};

struct lun_place;

/* The volume, as the cluster knows it. */
struct volume_spec {
	const struct lun_place *place;	/* the place of its disks; NULL: this machine */
	uint64_t id;
	const char *name;		/* data1 */
	const char *target;		/* of dir: its path; of nfs: SERVER:/EXPORT */
	const char *path;		/* the guests' path: /clusterstorage/data1, or target */
	const char *wwid;		/* "" = not known yet */
	uint64_t lun_mib;		/* the size that other nodes see; 0 = not known */
	struct volume_iscsi iscsi;
	uint32_t array_failover_s;	/* how long writes wait for a LUN without paths */

	const char *cluster;		/* uuid */
	const char *const *before;	/* uuids of the clusters that it was forced from, … */
	size_t before_n;
	bool take_over;			/* … from which format() takes this volume over, as it is */
	bool existing;			/* format() only renames the volume that is there */
	uint64_t quiet_ms;		/* so long its heartbeats must stand still before */
	bool unlisted;			/* grow() lists the disks (existing/lvm_found.h) */
	const char *const *earlier;	/* for format(): clusters whose LUNs may still be in use */
	size_t earlier_n;
	const uint64_t *volumes;	/* all of the cluster, for format(); none: not known */
	size_t volumes_n;
	uint32_t node;
	uint32_t nodes_max;		/* the largest number of nodes */
	bool mount;			/* guests should find it; without this, no heartbeat */
	uint64_t key;			/* of this node; 0: it has no right to write */
	uint64_t epoch;
	const uint64_t *keys;		/* all that may be on the LUN */
	size_t keys_n;
	const struct vm_lease_claim *leases; /* all that this node needs there */
	size_t leases_n;
	const struct volume_disk *disks;
	size_t disks_n;
	bool spares_disks;		/* disks to be removed stay: another node still uses one */
	const struct witness_race *race; /* only for a race for the disk witness */
};

struct volume_driver {
	const struct volume_kind *kind;

	/* Whether the description can be valid; touches nothing. -EINVAL. NULL: always. */
	int (*check)(const struct volume_spec *spec, char *why);

	/* Reads the state, and writes this node's heartbeat if it may. */
	int (*look)(const struct volume_spec *spec, struct volume_status *ret, char *why);

	/*
	 * Makes an empty volume. force: existing data is lost. Without force: -EEXIST, and why
	 * names the data. With spec->existing nothing is ever made.
	 */
	int (*format)(const struct volume_spec *spec, bool force, char *why);

	/*
	 * Makes a disk, as the owner. A large one takes turns: -EAGAIN: it is not complete yet. May
	 * run beside all other calls.
	 */
	int (*make)(const struct volume_spec *spec, uint64_t disk, char *why);

	/*
	 * Follows a LUN that has grown. First each node reads the size by all paths; -EAGAIN: it
	 * sees less than others. Then one node grows the file system, while guests use it.
	 *
	 * On a volume of disks, each node first activates new disks and releases those to be
	 * removed; then the owner removes them. After 0 and -EAGAIN, this node has released them
	 * all; -EBUSY: one of them is still in use.
	 */
	int (*grow)(const struct volume_spec *spec, bool file_system, char *why);

	int (*attach)(const struct volume_spec *spec, char *why);
	int (*admit)(const struct volume_spec *spec, char *why);
	int (*mount)(const struct volume_spec *spec, char *why);
	int (*own)(const struct volume_spec *spec, char *why);
	int (*cut)(const struct volume_spec *spec, uint64_t victim, char *why);
	/* Gives this node these leases, and no others. -EBUSY: all but those in ret. */
	int (*lease)(const struct volume_spec *spec, struct vm_lease_holders *ret, char *why);

	/*
	 * Tells the other nodes now and then how much space this one has used on the mounted
	 * volume.
	 */
	int (*sync_usage)(const struct volume_spec *spec, char *why);
	/*
	 * This node is cut off, and its mount waits for storage in vain: makes all pending requests
	 * fail, as other nodes may wait for them. Repeated until the volume is unmounted.
	 */
	void (*give_up)(const struct volume_spec *spec);
	/*
	 * Whether other nodes may have to wait for locks of this one. The agent itself calls it, so
	 * it must never block. NULL: the volume has no locks.
	 */
	bool (*holds_locks)(const struct volume_spec *spec);

	int (*unmount)(const struct volume_spec *spec, bool force, char *why);
	int (*detach)(const struct volume_spec *spec, char *why);

	/*
	 * Whether a process can still write to the volume. NULL: if it has a file below path open.
	 */
	bool (*is_used_by)(const struct volume_spec *spec, pid_t pid);
};

/* NULL: there is no such driver. */
const struct volume_driver *volume_driver_named(const char *name);

#endif
