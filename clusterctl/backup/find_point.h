/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds one point from what people type, and holds it for reading. */
#ifndef CLUSTERCTL_BACKUP_FIND_POINT_H
#define CLUSTERCTL_BACKUP_FIND_POINT_H

#include "clusterctl/backup/find_vms.h"

/*
 * Chooses among the points of one VM; the results are borrowed from vms. The point may have a flaw
 * if it was named. The newest one is not known while a store cannot be read.
 */
bool choose_point(struct stored_vms *vms, const char *typed, const struct stored_vm **ret_vm,
		  const struct backup_point **ret_point, struct ctl_error *ret_error);

struct found_point {
	struct backup_point *point;	/* opened under the lock; its chains are not checked yet */
	char *name;			/* of its VM: in the cluster, as typed, or in the point */
	bool is_held;
	int lock;			/* the reader's, while it is held; may be -1 */
	struct store_watch *watch;	/* ends clusterctl if the store hangs (store_watch.h) */
};

/* -ESTALE: its removal has changed or taken an image, which is no damage. That replaces `why`. */
int refuse_merged_point(const struct backup_point *point, struct buf *why);

/* A reader's rank against a removal of points. Only the retention of a backup gives way. */
enum reader_rank {
	READER_WAITS_BRIEFLY, /* a minute at most, because other VMs wait for their turn */
	READER_WAITS,
	READER_OUTRANKS,
};

/*
 * Takes the shared lock for that point of the VM, and waits for a removal until --timeout. A plan
 * goes on without the lock instead, and gets -1. -ENOENT: the point is gone.
 */
int store_lock_point(struct ctl *ctl, const struct backup_point *point, enum reader_rank rank,
		     int *ret_fd, struct buf *why);

/* *ret is zero before, and the caller frees it in any case. */
bool find_point(struct ctl *ctl, const struct find_query *query, enum reader_rank rank,
		struct found_point *ret, struct ctl_error *ret_error);
/*
 * Mends the headers of a VM's images as backup/headers.h says, and warns of each damaged one.
 * A plan repairs nothing. The caller has the lock.
 */
void store_mend_headers(const struct ctl *ctl, const char *vm_path, unsigned int how);
/* The same before the disks of a point are read, which works also in a store that is read-only. */
void found_point_mend(const struct ctl *ctl, const struct found_point *found);
/* Ends the lock and the watch; the rest stays. */
void found_point_release(struct found_point *found);
void found_point_free(struct found_point *found);

#endif
