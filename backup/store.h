/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A store is its own catalogue: a directory for each VM, and in that one for each point. */
#ifndef BACKUP_STORE_H
#define BACKUP_STORE_H

#include "backup/point.h"
#include "base/argv.h"
#include "file/volume_mark.h"

/* The names of points in the making begin so: this site's, and those that a peer sends. */
#define BACKUP_DRAFT ".draft-"
#define BACKUP_ARRIVING ".arriving"
/* A file with the points that a retention is removing. */
#define BACKUP_REMOVALS ".removals"

struct backup_vm {
	char *path; /* STORE/NAME-UUID */
	char *name; /* at its first backup; each point has the name of its time */
	char *uuid;
};

struct backup_vms {
	struct backup_vm *items; /* by name */
	size_t n;
};

/* -ENOENT: it is neither a mount point nor marked. */
int backup_store_check_mounted(const char *store, struct buf *why);

int backup_store_list(const char *store, struct backup_vms *ret, struct buf *why);
void backup_vms_free(struct backup_vms *vms);
/* NULL: it has no directory there. */
const struct backup_vm *backup_vms_find(const struct backup_vms *vms, const char *uuid);

/* The points of one VM, the oldest first. Those with a flaw come before all others. */
struct backup_catalogue {
	struct backup_point **points;
	size_t n;
};

int backup_catalogue_read(const char *vm_path, struct backup_catalogue *ret, struct buf *why);
void backup_catalogue_free(struct backup_catalogue *catalogue);
/* NULL: there is none. The newest one has no flaw. */
struct backup_point *backup_catalogue_find(const struct backup_catalogue *catalogue,
					   const char *name);
struct backup_point *backup_catalogue_newest(const struct backup_catalogue *catalogue);
/* Whether the point with that path is known to be deleted. */
bool backup_point_is_gone(const char *path);
/* The sequence of a point that is added now. */
uint64_t backup_catalogue_next_sequence(const struct backup_catalogue *catalogue);

/* Appends the names of its points that are no longer in the store. */
void backup_catalogue_gone(const struct backup_catalogue *catalogue, struct argv *names);
/* "A, B, C" for people, who get about 20 names and the last one; for the caller to free. */
char *backup_names_text(const struct argv *names);

/*
 * Locks a VM's directory: shared to read or add points, exclusive to remove one. Points are opened
 * after that, because a removal changes them. The lock lasts until *ret_fd is closed, in children,
 * too (closep()). That is -1 for a reader of a store that has no locks and takes none.
 * -EBUSY: somebody else has it; nothing waits.
 */
enum backup_lock { BACKUP_LOCK_SHARED, BACKUP_LOCK_EXCLUSIVE };
int backup_lock(const char *vm_path, enum backup_lock kind, int *ret_fd, struct buf *why);
/*
 * Asks the retention of a backup to give up its exclusive lock, until the returned descriptor is
 * closed. That is -1 if the store does not allow it.
 */
int backup_lock_demand(const char *vm_path);
bool backup_lock_is_demanded(const char *vm_path);
/* Takes the shared lock of the point's VM, and then opens the point. */
int backup_point_open_locked(const char *path, struct backup_point **ret, int *ret_fd,
			     struct buf *why);

#endif
