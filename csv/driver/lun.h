/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes our area of a LUN (csv/lun_layout.h), past all caches: owner, heartbeats,
 * leases. Calls block as long as the LUN does, so they belong into a process that can be abandoned.
 *
 * Errors are those of csv/storage/scsi.h, or the same of the kernel's device: -EBADE: this node is
 * cut off; -EIO: the path failed.
 */
#ifndef CSV_DRIVER_LUN_H
#define CSV_DRIVER_LUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/cleanup.h"
#include "csv/lun_layout.h"
#include "csv/storage/scsi.h"
#include "csv/vm_lease.h"

struct lun;

/* Opens a block device: /dev/sdb, or /dev/mapper/… with all of its paths. */
int lun_open(const char *path, struct lun **ret);
/* The same without writing, so that udev does not examine the disk again after the close. */
int lun_open_to_read(const char *path, struct lun **ret);
/* Uses SCSI commands alone. Takes scsi, also on failure. -EOPNOTSUPP: an unsupported block size. */
int lun_open_scsi(struct scsi *scsi, struct lun **ret);
void lun_close(struct lun *lun);
DEFINE_CLEANUP(struct lun *, lun_close);

uint64_t lun_size(const struct lun *lun);	/* in bytes */
struct scsi *lun_scsi(struct lun *lun);		/* for persistent_reservation.h */

/* ---------------------------------------------------------------- whose it is */

enum lun_owner {
	LUN_EMPTY,		/* no data */
	LUN_OURS,		/* the given volume of the given cluster */
	LUN_OTHER_VOLUME,	/* another volume of that cluster */
	LUN_OTHER_CLUSTER,
	LUN_IN_USE,		/* other data */
};
enum { LUN_WHAT_SIZE = 200 };

struct lun_content {
	enum lun_owner owner;
	uint64_t volume;		/* of LUN_OURS and LUN_OTHER_VOLUME: its id */
	char name[AREA_NAME_SIZE];	/* and its name */
	char what[LUN_WHAT_SIZE];	/* "an ext4 file system named root"; "" = empty */
};

/* Reads the first 8 MiB and the last one. */
int lun_identify(struct lun *lun, const char *cluster, uint64_t volume, struct lun_content *ret);

/*
 * Whether the LUN still has that volume, for a caller that writes beside the file system and has
 * not looked for long. -EEXIST: it does not, or the whole LUN was formatted, which may leave our
 * header.
 */
int lun_check(struct lun *lun, const char *cluster, uint64_t volume);

/*
 * Makes the LUN that volume, whatever it holds: ask lun_identify() before. The first 8 MiB and the
 * last one are emptied, sector 0 gets a protective MBR, which shows other systems a disk in use and
 * gives no partitions, and the header comes last. -EINVAL: an invalid header. -ENOSPC: the LUN is
 * too small.
 */
int lun_format(struct lun *lun, const struct lun_header *header);

/* Cuts off all keys of these clusters. */
int lun_cut_clusters(struct lun *lun, uint32_t node, uint64_t key, const char *const *clusters,
		     size_t clusters_n);

/*
 * Makes the LUN a volume of another cluster, as the header says, and leaves its data as it is. The
 * node has registered its new key. All keys of the old clusters are cut off before and after
 * writing the header: until then some nodes may write, and no other node may mount the volume.
 */
int lun_take_over(struct lun *lun, uint32_t node, uint64_t key, const char *const *from,
		  size_t from_n, const struct lun_header *header);

/* ---------------------------------------------------------------- heartbeats */

/*
 * Writes a heartbeat, which shows that this node may write. ret_write_us: how long that took; may
 * be NULL.
 */
int lun_beat(struct lun *lun, const struct lun_heartbeat *beat, uint32_t *ret_write_us);

/* The last heartbeat of each node that ever wrote one, by node. */
int lun_read_beats(struct lun *lun, struct lun_heartbeat ret[AREA_NODES], size_t *ret_n);
/* The same for nodes 1 to last, which reads less. */
int lun_read_beats_to(struct lun *lun, uint32_t last, struct lun_heartbeat ret[AREA_NODES],
		      size_t *ret_n);

/*
 * Whether the node's last heartbeat has a key of that cluster. 0: it has one of another cluster,
 * from which the volume was taken over since; -ENOENT: there is no readable one.
 */
int lun_has_written(struct lun *lun, uint32_t node, const char *cluster);

/* ---------------------------------------------------------------- cutting off */

/*
 * pr_cut(), after marking the victim's key on the LUN: a slow victim may register the key after it
 * was proven to be gone. Older keys of the victim's node are removed, too. node: the caller's node,
 * whose key is key.
 */
int lun_cut(struct lun *lun, uint32_t node, uint64_t key, uint64_t victim, bool *ret_no_abort);

/*
 * Whether the LUN marks this key as cut off. A node asks after it has registered its key by each
 * path, before it writes or mounts anything. -EBADE: it was cut off meanwhile, and must remove its
 * key by each path.
 */
int lun_check_key(struct lun *lun, uint64_t key);

/*
 * A key that is registered although it was cut off, because the command came late. The owner cuts
 * it off again. admitted: keys that may be registered. 0: none.
 */
int lun_find_returned(struct lun *lun, const uint64_t *admitted, size_t admitted_n, uint64_t *ret);

/* ---------------------------------------------------------------- leases */

/*
 * A node and its rights. Keys that the log has admitted count as registered, because a unit may
 * have lost them in a restart while their nodes run on.
 */
struct lun_node {
	uint32_t node;
	uint64_t key;		/* of csv/reservation_key.h, registered */
	const uint64_t *admitted;
	size_t admitted_n;
};

/*
 * Takes the lease of a VM for the node. Can be repeated. from: the node from which the VM migrates,
 * which keeps its lease until it drops it; 0: none.
 *
 *	-EBUSY		another node has it: see ret_other
 *	-EBADE		the node's own key is not registered
 *	-EAGAIN		there is no reservation, without which keys mean nothing: the owner makes it
 *	-ENOSPC		the node's table is full
 *	-EBADMSG	another node's record of it is damaged
 *	other		not known: take it again, or drop it
 */
int lun_take_lease(struct lun *lun, const struct lun_node *who, const char *vm, uint64_t generation,
		   uint32_t from, struct lun_vm_lease *ret_other);

/* Drops the node's leases of all other VMs. */
int lun_keep_leases(struct lun *lun, const struct lun_node *who,
		    const struct vm_lease_claim *claims, size_t n);

/* The lease of a VM, also the node's own. -ENOENT: none. */
int lun_read_lease(struct lun *lun, const struct lun_node *who, const char *vm,
		   struct lun_vm_lease *ret);

#endif
